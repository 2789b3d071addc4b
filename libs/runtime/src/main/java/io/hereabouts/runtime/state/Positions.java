package io.hereabouts.runtime.state;

import io.hereabouts.model.entity.EntityId;
import io.hereabouts.model.event.FixOrder;
import io.hereabouts.runtime.kafka.KafkaConnection;
import io.hereabouts.runtime.ops.HealthCheck;
import io.hereabouts.schemas.kafka.TopicCatalogue;
import io.hereabouts.schemas.record.UndecodableException;
import io.micrometer.core.instrument.Counter;
import io.micrometer.core.instrument.MeterRegistry;
import java.time.Clock;
import java.time.Duration;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * The positions of all entities whose last live fix is recent, as the Kafka topic {@code state} has them. The topic is
 * read only once somebody has asked for a position, and a position takes about 150 bytes. Thread-safe.
 */
public final class Positions implements HealthCheck, AutoCloseable {

    /** Receives the changes of one entity's position on the thread that reads Kafka, and must not block. */
    public interface Listener {

        /**
         * Called when loading has found a position, after each new fix, and when the position has ended.
         *
         * @param position null if the fix has become too old, or if the entity was forgotten
         */
        void moved(String entity, @Nullable Position position);
    }

    private static final long EXPIRY_INTERVAL_NANOS = Duration.ofMillis(500).toNanos();
    private static final long EVICTION_INTERVAL_NANOS = Duration.ofMinutes(1).toNanos();

    /** The listeners of one entity, and the position that they know. */
    private static final class Watch {
        final Set<Listener> listeners = new LinkedHashSet<>();

        @Nullable
        Position known;

        Watch(@Nullable Position known) {
            this.known = known;
        }
    }

    private final Duration maxAge;
    private final Clock clock;
    private final @Nullable StateFollower follower;
    private final Map<String, Position> positions = new ConcurrentHashMap<>();
    private final CompletableFuture<Void> loaded = new CompletableFuture<>();

    // The remaining fields are guarded by this object's monitor.
    private final Map<String, Watch> watches = new HashMap<>();
    private boolean mayStart = true;

    /** Creates a table without Kafka, which has only the positions that are passed to {@link #put}. */
    public Positions(Duration maxAge, Clock clock) {
        this(maxAge, clock, positions -> null);
        loaded.complete(null);
    }

    private Positions(Duration maxAge, Clock clock, Function<Positions, @Nullable StateFollower> followerOf) {
        this.maxAge = maxAge;
        this.clock = clock;
        this.follower = followerOf.apply(this);
    }

    /**
     * Creates a table that follows the Kafka topic {@code state} from the first call of {@link #load} or
     * {@link #watch}.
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

    public Duration maxAge() {
        return maxAge;
    }

    /**
     * Starts reading Kafka, unless that has happened already, and returns at once.
     *
     * @return a future that completes when the existing positions are known. It never fails, so it stays incomplete
     *     while Kafka is down.
     */
    public synchronized CompletableFuture<Void> load() {
        if (mayStart && follower != null) {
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

    /** Adds a listener for an entity. To miss no change, call this method first, and then {@link #of}. */
    public synchronized void watch(String entity, Listener listener) {
        watches.computeIfAbsent(entity, id -> new Watch(of(id))).listeners.add(listener);
        var unused = load();
    }

    /** Removes a listener. A call that is already under way can still reach it. */
    public synchronized void unwatch(String entity, Listener listener) {
        Watch watch = watches.get(entity);
        if (watch != null && watch.listeners.remove(listener) && watch.listeners.isEmpty()) {
            watches.remove(entity);
        }
    }

    /**
     * Sets or removes the position of an entity, and notifies its listeners. Only one thread may call this method and
     * {@link #expire}.
     */
    public void put(String entity, @Nullable Position position) {
        if (position == null || !isRecent(position)) {
            positions.remove(entity);
        } else if (!position.isSameFix(positions.get(entity))) {
            positions.put(entity, position);
        }
        notifyOf(entity);
    }

    /** Notifies the listeners of each entity whose fix has become too old. */
    public void expire() {
        watchedEntities().forEach(this::notifyOf);
    }

    private synchronized List<String> watchedEntities() {
        return List.copyOf(watches.keySet());
    }

    private void notifyOf(String entity) {
        Position position;
        List<Listener> listeners;
        synchronized (this) {
            Watch watch = watches.get(entity);
            position = watch == null ? null : of(entity);
            if (watch == null || Objects.equals(position, watch.known)) {
                return;
            }
            watch.known = position;
            listeners = List.copyOf(watch.listeners);
        }
        listeners.forEach(listener -> listener.moved(entity, position));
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
        private long expiredAt = System.nanoTime();
        private long evictedAt = System.nanoTime();

        Feed(Counter updates) {
            this.updates = updates;
        }

        @Override
        public void apply(EntityId id, byte @Nullable [] value, @Nullable String owner) throws UndecodableException {
            Position position = Position.decode(value);
            boolean isNew = position != null && isRecent(position) && !position.isSameFix(positions.get(id.value()));
            put(id.value(), position);
            if (isNew) {
                updates.increment();
            }
        }

        @Override
        public void clear() {
            positions.clear();
            expire();
        }

        @Override
        public long oldestNeeded() {
            return clock.millis() - maxAge.toMillis() - FixOrder.MAX_AHEAD;
        }

        @Override
        public void maintain() {
            long now = System.nanoTime();
            if (!loaded.isDone() || now - expiredAt >= EXPIRY_INTERVAL_NANOS) {
                expiredAt = now;
                expire();
                loaded.complete(null);
            }
            if (now - evictedAt >= EVICTION_INTERVAL_NANOS) {
                evictedAt = now;
                positions.values().removeIf(position -> !isRecent(position));
            }
        }
    }
}
