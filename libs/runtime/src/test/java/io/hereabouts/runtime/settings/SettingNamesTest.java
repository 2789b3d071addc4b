package io.hereabouts.runtime.settings;

import static org.assertj.core.api.Assertions.assertThat;

import io.smallrye.config.ConfigMappings.ConfigClass;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class SettingNamesTest {

    @ParameterizedTest
    @CsvSource({
        "mqtt.listener, mqtt.listeners",
        "kafka.bootstrap.servers, kafka.bootstrap-servers",
        "bootstrap.servers, kafka.bootstrap-servers",
        "partitions, topics.partitions",
        "kafka.security.protocol, kafka.settings.security.protocol",
        "sasl.mechanism, kafka.settings.sasl.mechanism",
        "port,",
        "nonsense,"
    })
    void shouldSuggestTheSettingThatWasMeant(String key, String meant) {
        assertThat(SettingNames.suggest(key)).isEqualTo(Optional.ofNullable(meant));
    }

    @Test
    void shouldDocumentEverySettingWithItsDefault() throws IOException {
        Set<String> settings = new TreeSet<>();
        ConfigClass.configClass(StackSettings.class).getProperties().forEach((key, value) -> {
            if (!key.endsWith("[*]")) {
                String name = key.replace("hereabouts.", "").replace("*", "<name>");
                settings.add("`" + name + "`" + (value == null ? "" : " (`" + value + "`)"));
            }
        });
        String page = Files.readString(Path.of("../../docs/reference/configuration.md"));

        assertThat(Pattern.compile("(?m)^- (`.*?):\\s")
                        .matcher(page)
                        .results()
                        .flatMap(entry -> Stream.of(entry.group(1).split(", ", -1))))
                .containsExactlyInAnyOrderElementsOf(settings);
    }

    @Test
    void shouldWarnOnlyOfVariablesThatResembleASetting() {
        Set<String> variables = Set.of(
                "HEREABOUTS_KAFKA_BOOTSTRAP_SERVER",
                "HEREABOUTS_MQTT_PORT",
                "HEREABOUTS_KAFKA_SETTINGS_SECURITY_PROTOCOL",
                "HEREABOUTS_MQTT_USERNAME",
                "HEREABOUTS_MQTT_PASSWORD",
                "HEREABOUTS_JAVA_OPTS",
                "HEREABOUTS_PLUGINS",
                "HEREABOUTS_LOG",
                "HEREABOUTS_LOG_CONNECTIONS",
                "HEREABOUTS_DEBUG",
                "HEREABOUTS_REGISTRY",
                "HEREABOUTS_SOURCE_USERNAME",
                "HEREABOUTS_SOURCE_PASSWORD",
                "HEREABOUTS_PORT",
                "HEREABOUTS_EDGE_SERVICE_HOST",
                "MQTT_PROT");

        assertThat(SettingNames.warnings(variables))
                .containsExactly(
                        "The environment variable HEREABOUTS_KAFKA_BOOTSTRAP_SERVER is not a setting and is ignored"
                                + " (did you mean 'HEREABOUTS_KAFKA_BOOTSTRAP_SERVERS'?)");
    }
}
