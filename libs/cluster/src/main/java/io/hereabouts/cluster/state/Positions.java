package io.hereabouts.cluster.state;

import io.hereabouts.model.entity.EntityId;
import io.hereabouts.model.event.MessageTime;
import io.hereabouts.runtime.kafka.KafkaConnection;
import io.hereabouts.runtime.ops.HealthCheck;
import io.hereabouts.runtime.ops.HeapSizes;
import io.hereabouts.runtime.ops.SharedBudget;
import io.hereabouts.schemas.kafka.OwnPositionHeader;
import io.hereabouts.schemas.kafka.TopicCatalogue;
import io.hereabouts.schemas.kafka.UserHeader;
import io.hereabouts.schemas.record.UndecodableException;
import io.micrometer.core.instrument.Counter;
import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import java.time.Clock;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Consumer;
import java.util.function.Function;
import org.apache.kafka.common.header.Headers;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The positions of all entities whose last live fix is recent, as the Kafka topic {@code state} has them. The topic is
 * read only once somebody has asked for a position, and the positions may take a part of the heap, which their
 * owners share. An entity that does not fit has no position. Thread-safe.
 */
public final class Positions implements HealthCheck, AutoCloseable {

    private static final Logger LOG = LoggerFactory.getLogger(Positions.class);
    private static final long EVICTION_INTERVAL_NANOS = Duration.ofMinutes(1).toNanos();

    /** The heap of a position and its entry in the map, without the entity id. */
    private static final int ENTRY_BYTES = 110;

    private static final Duration ANY_AGE = Duration.ofMillis(Long.MAX_VALUE / 2);

    private record Known(Position position, @Nullable String owner, boolean hasOwnPosition) {}

    private final Duration maxAge;
    private final Clock clock;
    private final @Nullable Function<Positions, StateFollower> followerOf;
    private final Map<String, Known> positions = new ConcurrentHashMap<>();
    private final SharedBudget memory;
    private final CompletableFuture<Void> loaded = new CompletableFuture<>();

    /** Guarded by this object's monitor. */
    private boolean mayStart = true;

    private volatile @Nullable StateFollower follower;
    private volatile boolean hasWarned;

    /** Creates a table without Kafka, which has only the positions that are passed to {@link #put}. */
    public Positions(Duration maxAge, Clock clock) {
        this(maxAge, clock, HeapSizes.usableBytes() / 8, null);
        loaded.complete(null);
    }

    private Positions(
            Duration maxAge, Clock clock, long maxBytes, @Nullable Function<Positions, StateFollower> followerOf) {
        this.memory = new SharedBudget(maxBytes);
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
                HeapSizes.usableBytes() / 8,
                positions -> new StateFollower(
                        kafka, topics, clientId, positions.new Feed(entity -> updates.increment()), badRecords));
    }

    /**
     * Creates a table like {@link #following}, in which a fix never becomes too old.
     *
     * @param onChange receives the id of an entity whose position has changed or was deleted, on the reader's thread
     */
    public static Positions ofAnyAge(
            KafkaConnection kafka, TopicCatalogue topics, String clientId, long maxBytes, Consumer<String> onChange) {
        Counter badRecords = new SimpleMeterRegistry().counter("bad.records");
        return new Positions(
                ANY_AGE,
                Clock.systemUTC(),
                maxBytes,
                positions -> new StateFollower(kafka, topics, clientId, positions.new Feed(onChange), badRecords));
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
        return isLoaded() ? readSoFar(entity) : null;
    }

    /** Works like {@link #of}, but also answers from the part that has been read while the positions are loading. */
    public @Nullable Position readSoFar(String entity) {
        Known known = positions.get(entity);
        return known != null && isRecent(known.position) ? known.position : null;
    }

    /** Returns whether an entity with a position was marked by the {@link OwnPositionHeader}. */
    public boolean hasOwnPosition(String entity) {
        Known known = positions.get(entity);
        return known != null && known.hasOwnPosition;
    }

    /** Returns false while the Kafka topic is being read for the first time, or again after a truncation. */
    public boolean isLoaded() {
        return follower == null || follower.isLoaded();
    }

    private boolean isRecent(Position position) {
        return position.time() >= clock.millis() - maxAge.toMillis();
    }

    /** Sets or removes the position of an entity. Only one thread may call this method. */
    public void put(String entity, @Nullable Position position) {
        var _ = put(entity, position, null, /* hasOwnPosition= */ false);
    }

    /** Returns whether the entity has a new position, or has lost its position. */
    private boolean put(String entity, @Nullable Position position, @Nullable String owner, boolean hasOwnPosition) {
        Known before = positions.get(entity);
        if (position == null || !isRecent(position)) {
            remove(entity);
            return before != null;
        }
        if (before == null && !admit(entity, owner)) {
            return false;
        }
        positions.put(entity, new Known(position, before == null ? owner : before.owner, hasOwnPosition));
        return before == null || !position.equals(before.position);
    }

    private boolean admit(String entity, @Nullable String owner) {
        boolean fits = memory.tryAdd(owner, bytesOf(entity));
        if (!fits && !hasWarned) {
            hasWarned = true;
            LOG.warn("Entities such as {} have no position, because their user's memory is full; raise -Xmx", entity);
        }
        return fits;
    }

    private void remove(String entity) {
        Known removed = positions.remove(entity);
        if (removed != null) {
            memory.add(removed.owner, -bytesOf(entity));
        }
    }

    private static long bytesOf(String entity) {
        return ENTRY_BYTES + HeapSizes.bytesOf(entity);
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
        private final Consumer<String> onChange;
        private long evictedAt = System.nanoTime();

        Feed(Consumer<String> onChange) {
            this.onChange = onChange;
        }

        @Override
        public void apply(EntityId id, byte @Nullable [] value, @Nullable String owner) throws UndecodableException {
            update(id, value, owner, /* hasOwnPosition= */ false);
        }

        @Override
        public void applyRecord(EntityId id, byte @Nullable [] value, Headers headers) throws UndecodableException {
            update(id, value, UserHeader.read(headers), OwnPositionHeader.isIn(headers));
        }

        private void update(EntityId id, byte @Nullable [] value, @Nullable String owner, boolean hasOwnPosition)
                throws UndecodableException {
            if (put(id.value(), Position.decode(value), owner, hasOwnPosition)) {
                onChange.accept(id.value());
            }
        }

        @Override
        public void clear() {
            positions.keySet().forEach(Positions.this::remove);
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
                hasWarned = false;
                positions.forEach((entity, known) -> {
                    if (!isRecent(known.position)) {
                        remove(entity);
                    }
                });
            }
        }
    }
}
