package io.hereabouts.connectors.source.feed;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class PollScheduleTest {

    private final PollSchedule schedule = new PollSchedule(Duration.ofSeconds(30));

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
                    {"data": {"ttl": 5}, "ttl": 60, "last_updated": 1} | 60
                    {"last_updated": 1, "ttl": 10}                     | 30
                    {"ttl": 60000}                                     | 30
                    no JSON                                            | 30
                    """)
    void shouldObeyALongerTtlOfGbfs(String answer, long seconds) {
        schedule.onAnswer(answer.getBytes(UTF_8));

        assertThat(schedule.afterSuccess()).hasSeconds(seconds);
    }

    @Test
    void shouldBackOffAndObeyRetryAfter() {
        assertThat(Stream.generate(() -> schedule.afterFailure(Duration.ZERO).toSeconds())
                        .limit(5))
                .containsExactly(60L, 120L, 240L, 300L, 300L);
        assertThat(schedule.afterFailure(Duration.ofHours(1))).hasHours(1);
        assertThat(schedule.afterSuccess()).hasSeconds(30);
    }
}
