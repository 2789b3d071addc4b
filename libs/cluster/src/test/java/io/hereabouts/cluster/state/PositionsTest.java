package io.hereabouts.cluster.state;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.time.ZoneOffset;
import org.junit.jupiter.api.Test;

class PositionsTest {

    private long now = 1_000_000;
    private final InstantSource time = () -> Instant.ofEpochMilli(now);
    private final Positions positions = new Positions(Duration.ofMinutes(5), time.withZone(ZoneOffset.UTC));

    @Test
    void shouldEndAPositionByTheTimeOfItsFix() {
        positions.put("bus/7", new Position(1, 50, 0, now - 100_000));

        now += 200_000;
        assertThat(positions.of("bus/7")).isNotNull();

        now++;
        assertThat(positions.of("bus/7")).isNull();
    }
}
