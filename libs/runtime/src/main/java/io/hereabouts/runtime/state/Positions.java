package io.hereabouts.runtime.state;

import io.hereabouts.model.entity.EntityId;
import io.hereabouts.model.event.MessageTime;
import io.hereabouts.runtime.kafka.KafkaConnection;
import io.hereabouts.runtime.ops.HealthCheck;
import io.hereabouts.schemas.kafka.TopicCatalogue;
import io.hereabouts.schemas.record.UndecodableException;
import io.micrometer.core.instrument.Counter;
import io.micrometer.core.instrument.MeterRegistry;
import java.time.Clock;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * The positions of all entities whose last live fix is recent, as the Kafka topic {@code state} has them. The topic is
 * read only once somebody has asked for a position, and a position takes about 150 bytes. Thread-safe.
 */
public final class Positions implements HealthCheck, AutoCloseable {

    private static final long EVICTION_INTERVAL_NANOS = Duration.ofMinutes(1).toNanos();

    private final Duration maxAge;
    private final Clock clock;
    private final @Nullable Function<Positions, StateFollower> followerOf;
    private final Map<String, Position> positions = new ConcurrentHashMap<>();
    private final CompletableFuture<Void> loaded = new CompletableFuture<>();

    /** Guarded by this object's monitor. */
    private boolean mayStart = true;

    private volatile @Nullable StateFollower follower;

    /** Creates a table without Kafka, which has only the positions that are passed to {@link #put}. */
    public Positions(Duration maxAge, Clock clock) {
        this(maxAge, clock, null);
        loaded.complete(null);
    }

    private Positions(Duration maxAge, Clock clock, @Nullable Function<Positions, StateFollower> followerOf) {
        this.maxAge = maxAge;
        this.clock = clock;
        this.followerOf = followerOf;
    }

    /**
     * Creates a table that follows the Kafka topic {@code state} from the first call of {@link #load}. No Kafka client
     * is created before that, so a command that needs no position works without Kafka.
     *
     * @param maxAge the setting {@code positions.max-age}
     */
    public static Positions following(
            KafkaConnection kafka, TopicCatalogue topics, String clientId, Duration maxAge, MeterRegistry metrics) {
        Counter updates = metrics.counter("hereabouts.positions.updates");
        Counter badRecords = metrics.counter("hereabouts.positions.bad.records");
        return new Positions(
                maxAge,
                Clock.systemUTC(),
                positions -> new StateFollower(kafka, topics, clientId, positions.new Feed(updates), badRecords));
    }

    /**
     * Starts reading Kafka, unless that has happened already, and returns at once.
     *
     * @return a future that completes when the existing positions are known. It never fails, so it stays incomplete
     *     while Kafka is down.
     */
    public synchronized CompletableFuture<Void> load() {
        if (mayStart && followerOf != null) {
            follower = followerOf.apply(this);
            mayStart = false;
            follower.start();
        }
        return loaded.copy();
    }

    /** Returns where an entity is; null if it has no recent live fix, and while the positions are not loaded. */
    public @Nullable Position of(String entity) {
        Position position = follower == null || follower.isLoaded() ? positions.get(entity) : null;
        return position != null && isRecent(position) ? position : null;
    }

    private boolean isRecent(Position position) {
        return position.time() >= clock.millis() - maxAge.toMillis();
    }

    /** Sets or removes the position of an entity. Only one thread may call this method. */
    public void put(String entity, @Nullable Position position) {
        if (position == null || !isRecent(position)) {
            positions.remove(entity);
        } else if (!position.equals(positions.get(entity))) {
            positions.put(entity, position);
        }
    }

    @Override
    public Optional<String> dead() {
        return follower == null ? Optional.empty() : follower.dead();
    }

    /** Returns the reason if reading has started, and the Kafka topic currently cannot be read. */
    @Override
    public List<String> notReady() {
        return follower == null ? List.of() : follower.notReady();
    }

    @Override
    public void close() {
        synchronized (this) {
            mayStart = false;
        }
        if (follower != null) {
            follower.close();
        }
    }

    /** Applies the Kafka topic to the positions, on the follower's thread. */
    private final class Feed implements StateFollower.Table {
        private final Counter updates;
        private long evictedAt = System.nanoTime();

        Feed(Counter updates) {
            this.updates = updates;
        }

        @Override
        public void apply(EntityId id, byte @Nullable [] value, @Nullable String owner) throws UndecodableException {
            Position position = Position.decode(value);
            boolean isNew = position != null && isRecent(position) && !position.equals(positions.get(id.value()));
            put(id.value(), position);
            if (isNew) {
                updates.increment();
            }
        }

        @Override
        public void clear() {
            positions.clear();
        }

        @Override
        public long oldestNeeded() {
            return clock.millis() - maxAge.toMillis() - MessageTime.MAX_AHEAD;
        }

        @Override
        public void maintain() {
            loaded.complete(null);
            long now = System.nanoTime();
            if (now - evictedAt >= EVICTION_INTERVAL_NANOS) {
                evictedAt = now;
                positions.values().removeIf(position -> !isRecent(position));
            }
        }
    }
}
