package io.hereabouts.tracker.geofence;

import io.hereabouts.model.event.Fix;
import io.hereabouts.rules.event.CollectionRule;
import io.hereabouts.rules.event.GeofenceSource;
import io.hereabouts.runtime.ops.SharedBudget;
import io.hereabouts.schemas.kafka.Keys;
import io.hereabouts.schemas.kafka.Partitions;
import io.hereabouts.schemas.kafka.RerouteHeader;
import io.hereabouts.schemas.mqtt.FixSources;
import io.hereabouts.schemas.mqtt.ItemRemoval;
import io.hereabouts.schemas.mqtt.TrackerTopics;
import io.hereabouts.schemas.mqtt.UserPropertyNames;
import io.hereabouts.schemas.record.UndecodableException;
import io.hereabouts.tracker.geofence.Trail.Position;
import io.hereabouts.tracker.message.ForgetRequest;
import io.hereabouts.tracker.message.Report;
import io.hereabouts.tracker.time.ClockSetBack;
import io.hereabouts.tracker.time.Uptime;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Predicate;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.jspecify.annotations.Nullable;

/**
 * The {@link MovingGeofences} of all collections, which all tasks of a tracker share. Their positions are known for a
 * span of time: from the <em>horizon</em>, before which no task has anything left to do, until the time to which all
 * partitions of {@code publications} have been read. Each task can thus test a fix against the positions of its own
 * time, however far the tasks are behind.
 *
 * <p>Times are Kafka's append times in epoch milliseconds. Only one thread may call {@link #startAt}, {@link #apply}
 * and {@link #trim}; the other methods are thread-safe.
 */
public final class MovingEntities {

    /** Supplies the positions. */
    public interface Source {

        /**
         * Loads the positions for collections with moving geofences, and keeps them up to date until the next call.
         * Blocks until the existing positions are loaded.
         */
        MovingEntities follow(List<CollectionRule> rules) throws InterruptedException;
    }

    /**
     * The limits for all collections together.
     *
     * @param geofenceBytes the heap for the geofences, which their owners share
     * @param positionBytes the heap for the positions of all geofences; at least twice {@code geofenceBytes}
     * @param timeout how long a task waits for positions. The task's transaction is open meanwhile, and Kafka aborts it
     *     after 10 s.
     */
    public record Limits(long geofenceBytes, long positionBytes, Duration timeout) {

        private static final int POSITION_BYTES = 96;

        public Limits(long geofenceBytes, long positionBytes) {
            this(geofenceBytes, positionBytes, Duration.ofSeconds(7));
        }

        long positions() {
            return positionBytes / POSITION_BYTES;
        }
    }

    /** The instance for rules without moving geofences. */
    public static final MovingEntities NONE = new MovingEntities(List.of(), Duration.ZERO, new Limits(0, 0), 0);

    /** The time by which the positions may be behind a fix. An index can be another second behind. */
    private static final long MAX_LAG = 800;

    /** The time by which the timers of a task can be behind its publications. */
    private static final long TIMER_LAG = 30_000;

    private final List<MovingGeofences> collections = new ArrayList<>();
    private final long maxAge;
    private final Limits limits;
    private final SharedBudget memory;
    private final long createdAt;
    private final AtomicLong requested = new AtomicLong();
    private volatile Uptime processed = Uptime.NONE;
    private volatile long horizon;
    private volatile long completeUntil;
    private volatile long forgottenAt;

    /** The time that a task has awaited in vain. Guarded by this object's monitor. */
    private long overdue;

    private long newest;
    private long positions;

    /**
     * Creates an instance without positions for those of the rules that have moving geofences.
     *
     * @param now the time by this process's clock
     */
    public MovingEntities(List<CollectionRule> rules, Duration maxAge, Limits limits, long now) {
        this.maxAge = maxAge.toMillis();
        this.limits = limits;
        this.memory = new SharedBudget(limits.geofenceBytes());
        this.createdAt = now;
        for (CollectionRule rule : rules) {
            if (rule.geofences() instanceof GeofenceSource.Moving moving) {
                collections.add(new MovingGeofences(rule, moving.pattern(), this));
            }
        }
        this.completeUntil = collections.isEmpty() ? Long.MAX_VALUE : 0;
    }

    public List<CollectionRule> rules() {
        return collections.stream().map(MovingGeofences::rule).toList();
    }

    public List<MovingGeofences> collections() {
        return collections;
    }

    /** Returns the collection with this name; null unless it has moving geofences. */
    @Nullable
    MovingGeofences collection(String name) {
        for (MovingGeofences collection : collections) {
            if (collection.rule().name().equals(name)) {
                return collection;
            }
        }
        return null;
    }

    /** Returns the number of geofences in all collections together. */
    int size() {
        return collections.stream().mapToInt(MovingGeofences::size).sum();
    }

    Limits limits() {
        return limits;
    }

    /** Charges a new geofence to its owner. Returns false if it exceeds the owner's share of the memory. */
    boolean admit(Trail trail) {
        return memory.tryAdd(userOf(trail), trail.heapBytes());
    }

    void release(Trail trail) {
        memory.add(userOf(trail), -trail.heapBytes());
    }

    private static @Nullable String userOf(Trail trail) {
        return trail.owner().equals(Report.NO_USER) ? null : trail.owner();
    }

    void onForgotten(long time) {
        forgottenAt = time;
    }

    /** Returns when a geofence was last forgotten, after which the tasks must end its visits; 0 if none was. */
    public long forgottenAt() {
        return forgottenAt;
    }

    /** Returns the milliseconds for which a fix is recent. */
    long maxAge() {
        return maxAge;
    }

    boolean isRecent(Position position, long time) {
        return position.time() + maxAge >= time;
    }

    /**
     * Returns when a position becomes stale, which outages postpone.
     *
     * @param position null if an entity has none, which means that its last fix was before this instance was created
     */
    long staleAt(@Nullable Position position, Uptime uptime) {
        return position == null
                ? uptime.due(createdAt, maxAge)
                : uptime.due(position.since(), Math.max(0, position.time() + maxAge - position.since()));
    }

    /**
     * Sets the first horizon, and returns the time from which the publications must be applied.
     *
     * @param processedUntil a time before which the trackers have processed all publications
     */
    long startAt(long processedUntil) {
        horizon = processedUntil - TIMER_LAG;
        return Math.max(0, horizon - maxAge);
    }

    /**
     * Applies a record of the Kafka topic {@code publications}, and returns whether it has a live fix of a moving
     * geofence. The records of a partition must be passed in their order. The {@code EntityQuota} does not apply,
     * because the positions have their own limits.
     */
    public boolean apply(ConsumerRecord<byte[], byte[]> record, int partitions, UserPropertyNames names)
            throws UndecodableException {
        byte[] key = record.key();
        long time = record.timestamp();
        if (time < horizon && ClockSetBack.isBetween(completeUntil, time)) {
            setBackTo(time);
        }
        newest = Math.max(newest, time);
        if (key == null || key.length == 0 || record.value() == null) {
            return false;
        }
        Predicate<byte[]> belongsHere = entity -> Partitions.partitionOf(entity, partitions) == record.partition();
        if (Keys.isForgetPrefix(key)) {
            String prefix = ForgetRequest.decode(record.value(), time).prefix();
            Predicate<String> isMeant =
                    entity -> entity.startsWith(prefix) && belongsHere.test(entity.getBytes(StandardCharsets.UTF_8));
            collections.forEach(collection -> collection.forget(isMeant, time));
            return false;
        }
        if (!Keys.isEntity(key)
                || !includes(new String(key, StandardCharsets.UTF_8))
                || RerouteHeader.isIn(record.headers())
                || !belongsHere.test(key)) {
            return false;
        }
        Report report = Report.decode(key, record.value(), record.headers(), time, names);
        if (TrackerTopics.isExpiry(report.publication())) {
            long deletedAt = report.publication().getEventTime();
            collections.forEach(collection -> collection.forgetUnlessMoved(report.entity(), deletedAt, time));
            return false;
        }
        if (ItemRemoval.isIn(report.publication())) {
            ItemRemoval item = ItemRemoval.of(report.publication());
            collections.forEach(collection -> collection.removeItem(report.entity(), item, time));
            return false;
        }
        if (report.isForgetRequest()) {
            collections.forEach(collection -> collection.forget(report.entity(), time));
            return false;
        }
        Fix fix = report.fix();
        if (fix == null || !report.isLive() || !report.changesState() || report.isWill()) {
            return false;
        }
        for (MovingGeofences collection : collections) {
            if (collection.includes(report.entity())) {
                positions += collection.move(fix, report.sender(), time) ? 1 : 0;
                collection.addSource(report.entity(), FixSources.of(report.publication()));
            }
        }
        if (positions > limits.positions()) {
            trim();
        }
        return true;
    }

    /** Follows Kafka's clock back, because the tasks would ignore every fix before the horizon. */
    private synchronized void setBackTo(long time) {
        horizon = time - TIMER_LAG;
        newest = time;
        completeUntil = time;
        overdue = 0;
        requested.set(time);
    }

    private boolean includes(String entity) {
        for (MovingGeofences collection : collections) {
            if (collection.includes(entity)) {
                return true;
            }
        }
        return false;
    }

    /**
     * Advances the horizon, and removes the positions before it. If too many positions remain, the horizon passes
     * publications that the tasks have not processed yet. Takes time for each geofence.
     */
    void trim() {
        long margin = positions > limits.positions() ? limits.positions() / 10 : 0;
        trim(Math.max(horizon, processed.until() - TIMER_LAG));
        if (margin > 0) {
            trimLargestOwner(limits.positions() - margin);
        }
        while (positions > limits.positions() - margin) {
            trim(horizon + 1 + Math.abs(newest - horizon) / 16);
        }
    }

    /** Removes the oldest positions of an owner who has more than all others together, so that these keep theirs. */
    private void trimLargestOwner(long target) {
        Map<String, Long> byOwner = new HashMap<>();
        collections.forEach(collection -> collection.countPositions(byOwner));
        byOwner.forEach((owner, own) -> {
            long others = positions - own;
            long cut = horizon;
            while (others > 0 && positions > Math.max(target, 2 * others) && cut < newest) {
                cut += Math.max(MAX_LAG, (newest - cut) / 16);
                for (MovingGeofences collection : collections) {
                    positions -= collection.trimOwner(owner, cut);
                }
            }
        });
    }

    private void trim(long newHorizon) {
        horizon = newHorizon;
        positions = collections.stream()
                .mapToLong(collection -> collection.trim(newHorizon, processed))
                .sum();
    }

    /** Notes the uptime until which the trackers have processed all partitions. */
    public void onProcessed(Uptime everywhere) {
        processed = everywhere;
    }

    /** Returns the time before which positions may have been removed. */
    long horizon() {
        return horizon;
    }

    /** Returns the time up to which the positions include all publications. */
    public long completeUntil() {
        return completeUntil;
    }

    /** Asks for the positions up to a time that has passed, and returns at once how far they are complete by now. */
    public long request(long time) {
        requested.accumulateAndGet(time, Math::max);
        return Math.min(time, completeUntil);
    }

    /** Returns the latest time that is known to have passed. Only the thread that calls {@link #apply} may ask. */
    long wanted() {
        return Math.max(newest, requested.get());
    }

    /** Notes that all publications up to a time have been applied. */
    public synchronized void onComplete(long time) {
        completeUntil = Math.max(completeUntil, time);
        notifyAll();
    }

    /**
     * Waits until the positions at a time that has passed are known, which they nearly always are. Returns false if the
     * time is before the horizon, or if the positions are overdue. After one timeout, no task waits again before those
     * positions have arrived, so that everything else goes on.
     */
    boolean awaitPositions(long time) {
        return (time - MAX_LAG <= completeUntil || await(time)) && time >= horizon;
    }

    private synchronized boolean await(long time) {
        long deadline = System.nanoTime() + limits.timeout().toNanos();
        try {
            while (request(time) < time - MAX_LAG && completeUntil >= overdue) {
                long left = deadline - System.nanoTime();
                if (left <= 0) {
                    overdue = time - MAX_LAG;
                }
                TimeUnit.NANOSECONDS.timedWait(this, left);
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
        return time - MAX_LAG <= completeUntil;
    }
}
