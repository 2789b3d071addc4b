package io.hereabouts.world;

import io.hereabouts.cluster.state.Position;
import io.hereabouts.cluster.state.Positions;
import io.hereabouts.model.entity.EntityId;
import io.hereabouts.model.geofence.Location;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * The positions from the Kafka topic {@code state}, as a source for resolutions. The topic is read only from the first
 * question on, so a process pays nothing until somebody follows a moving entity. Thread-safe.
 */
public final class RecentPositions implements PositionSource, AutoCloseable {

    private final Positions positions;
    private final Duration loadTimeout;
    private @Nullable Loading loading;

    /** The first read of the Kafka topic, with a second future that also completes after the timeout. */
    private record Loading(CompletableFuture<Void> done, CompletableFuture<Void> doneOrLate) {}

    /**
     * @param loadTimeout how long questions wait for the Kafka topic to be read, counted from the first question. Later
     *     questions fail at once until it is read, so that many of them cannot occupy the caller's threads.
     */
    public RecentPositions(Positions positions, Duration loadTimeout) {
        this.positions = positions;
        this.loadTimeout = loadTimeout;
    }

    @Override
    public Optional<Location> of(EntityId entity) throws UnresolvableException {
        Loading first = loading();
        first.doneOrLate.join();
        if (!first.done.isDone()) {
            throw UnresolvableException.positionsUnavailable();
        }
        return ifLoaded(entity);
    }

    /** Returns the recent position of an entity without waiting; empty while the Kafka topic has not been read. */
    public Optional<Location> ifLoaded(EntityId entity) {
        return Optional.ofNullable(positions.of(entity.value())).map(Position::location);
    }

    /** Closes the {@link Positions}. */
    @Override
    public void close() {
        positions.close();
    }

    private synchronized Loading loading() {
        if (loading == null) {
            CompletableFuture<Void> done = positions.load();
            loading =
                    new Loading(done, done.copy().completeOnTimeout(null, loadTimeout.toNanos(), TimeUnit.NANOSECONDS));
        }
        return loading;
    }
}
