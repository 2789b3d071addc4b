package io.hereabouts.cli.common;

import io.hereabouts.cli.launcher.Wiring;
import io.hereabouts.model.entity.EntityId;
import io.hereabouts.model.geofence.Location;
import io.hereabouts.runtime.state.Positions;
import io.hereabouts.world.PositionSource;
import io.hereabouts.world.RecentPositions;
import io.hereabouts.world.UnresolvableException;
import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import java.time.Duration;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * The positions of moving entities for one command. No Kafka client is created until a position is needed, because a
 * command on a world model in PostGIS works without Kafka. Thread-safe.
 */
public final class LazyPositions implements PositionSource, AutoCloseable {

    private static final Duration LOAD_TIMEOUT = Duration.ofSeconds(30);

    private final Wiring wiring;
    private @Nullable Positions positions;
    private @Nullable RecentPositions recent;

    public LazyPositions(Wiring wiring) {
        this.wiring = wiring;
    }

    @Override
    public synchronized Optional<Location> of(EntityId entity) throws UnresolvableException {
        if (recent == null) {
            Duration maxAge = wiring.resolver().positionMaxAge();
            positions = Positions.following(
                    wiring.kafka(), wiring.topics(), "hereabouts-positions", maxAge, new SimpleMeterRegistry());
            recent = new RecentPositions(positions, LOAD_TIMEOUT);
        }
        return recent.of(entity);
    }

    @Override
    public synchronized void close() {
        if (positions != null) {
            positions.close();
        }
    }
}
