package io.hereabouts.world.postgis;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowable;

import java.time.Duration;
import org.assertj.core.util.Throwables;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class PostgisConnectionTest {

    @ParameterizedTest
    @ValueSource(
            strings = {
                "jdbc:postgresql://127.0.0.1:1/world?user=ann&password=hunter2",
                "jdbc:postgresql://127.0.0.1:1/world?sslpassword=a b;hunter2",
                "jdbc:postgresql://127.0.0.1:1/world?password=hunter2%",
                "jdbc:postgresql://127.0.0.1:1/world;password=hunter2",
                "jdbc:postgresql://127.0.0.1:1?password=hunter2",
                "jdbc:postgresql://127.0.0.1:99999/world?password=hunter2",
                "jdbc:postgresql://ann:hunter2@127.0.0.1:1/world",
                "jdbc:postgresql://ann:hunter2?@127.0.0.1:1/world",
                "postgres://ann:hunter2@127.0.0.1:1/world",
                "host=127.0.0.1 password=hunter2"
            })
    void shouldKeepThePasswordOutOfErrorsAndTheirCauses(String url) {
        Throwable error = catchThrowable(() -> Transactions.open(PostgisConnection.of(url, "", ""), Duration.ZERO));

        assertThat(error).hasMessageContaining("jdbc:postgresql://");
        assertThat(Throwables.getStackTrace(error)).doesNotContain("hunter2");
    }
}
