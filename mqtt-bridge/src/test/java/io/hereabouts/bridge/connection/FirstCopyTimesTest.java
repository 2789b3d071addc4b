package io.hereabouts.bridge.connection;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class FirstCopyTimesTest {

    @ParameterizedTest
    @CsvSource({
        "node/1, t, 7, a, 599999, 100",
        "node/1, t, 7, a, 600000, 200",
        "node/2, t, 7, a, 1, 200",
        "node/1, u, 7, a, 1, 200",
        "node/1, t, 8, a, 1, 200",
        "node/1, t, 7, b, 1, 200"
    })
    void shouldGiveTheFirstTimeOnlyToARecentEqualMessage(
            String entity, String topic, String id, String payload, long now, long expected) {
        var copies = new FirstCopyTimes();
        assertThat(copies.timeOf("node/1", "t", "7", UTF_8.encode("a"), 100, 0)).isEqualTo(100);

        assertThat(copies.timeOf(entity, topic, id, UTF_8.encode(payload), 200, now))
                .isEqualTo(expected);
    }
}
