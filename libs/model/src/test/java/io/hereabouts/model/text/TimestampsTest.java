package io.hereabouts.model.text;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Instant;
import java.util.Random;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class TimestampsTest {

    @Test
    void shouldParseWhatItFormatsLikeTheSameTimeWithAnOffset() {
        long first = Instant.parse("0000-01-01T00:00:00Z").toEpochMilli();
        long last = Instant.parse("9999-12-31T23:59:59Z").toEpochMilli();
        for (long time : new Random(1).longs(1_000, first, last).toArray()) {
            for (long millis : new long[] {time, time / 1_000 * 1_000}) {
                String text = Timestamps.format(millis);

                assertThat(Timestamps.parse(text))
                        .hasValue(millis)
                        .isEqualTo(Timestamps.parse(text.replace("Z", "+00:00")));
            }
        }
    }

    @ParameterizedTest
    @ValueSource(
            strings = {"2023-02-29T12:00:00Z", "2024-13-01T12:00:00Z", "2024-03-01T24:00:00Z", "2024-03-01T23:59:60Z"})
    void shouldRefuseATimeThatDoesNotExist(String text) {
        assertThat(Timestamps.parse(text)).isEmpty();
    }
}
