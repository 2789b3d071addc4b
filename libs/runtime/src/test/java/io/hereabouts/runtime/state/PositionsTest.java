package io.hereabouts.runtime.state;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.time.ZoneOffset;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

class PositionsTest {

    private long now = 1_000_000;
    private final InstantSource time = () -> Instant.ofEpochMilli(now);
    private final Positions positions = new Positions(Duration.ofMinutes(5), time.withZone(ZoneOffset.UTC));
    private final List<String> moves = new ArrayList<>();
    private final Positions.Listener listener =
            (entity, position) -> moves.add(entity + (position == null ? " gone" : " at " + position.lon()));

    @Test
    void shouldEndAPositionByTheTimeOfItsFix() {
        positions.put("bus/7", new Position(1, 50, now - 100_000, now));
        positions.watch("bus/7", listener);

        now += 200_000;
        positions.expire();
        assertThat(positions.of("bus/7")).isNotNull();
        assertThat(moves).isEmpty();

        now++;
        assertThat(positions.of("bus/7")).isNull();
        positions.expire();
        positions.expire();
        assertThat(moves).containsExactly("bus/7 gone");
    }

    @Test
    void shouldReportOnlyNewFixesOfAWatchedEntity() {
        positions.watch("bus/7", listener);

        positions.put("bus/7", new Position(1, 50, now, now));
        positions.put("bus/7", new Position(1, 50, now, now + 5));
        positions.put("bus/8", new Position(2, 50, now, now));
        positions.put("bus/7", new Position(3, 50, now + 9, now + 9));
        positions.unwatch("bus/7", listener);
        positions.put("bus/7", null);

        assertThat(moves).containsExactly("bus/7 at 1.0", "bus/7 at 3.0");
    }
}
