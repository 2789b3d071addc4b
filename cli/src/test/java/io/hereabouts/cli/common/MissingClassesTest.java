package io.hereabouts.cli.common;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.Map;
import org.apache.kafka.common.security.scram.ScramLoginModule;
import org.junit.jupiter.api.Test;

class MissingClassesTest {

    @Test
    void shouldNameAMissingLoginModuleButNotItsPassword() {
        assertThat(MissingClasses.in(Map.of("sasl.jaas.config", "org.example.Login required password=\"secret\";")))
                .get()
                .asString()
                .contains("org.example.Login")
                .doesNotContain("secret");
    }

    @Test
    void shouldAcceptExistingClassesAndPlaceholders() {
        assertThat(MissingClasses.in(Map.of(
                        "sasl.jaas.config", ScramLoginModule.class.getName() + " required;",
                        "consumer.sasl.jaas.config", "com.sun.security.auth.module.Krb5LoginModule required;",
                        "sasl.login.class", "${file:login}")))
                .isEmpty();
    }
}
