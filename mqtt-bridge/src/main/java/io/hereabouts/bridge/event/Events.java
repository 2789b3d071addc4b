package io.hereabouts.bridge.event;

import io.hereabouts.bridge.config.HeapPlan;
import io.hereabouts.bridge.runtime.EdgeMetrics;
import io.hereabouts.bridge.subscription.SubscriptionTable;
import io.hereabouts.model.event.Fix;
import io.hereabouts.model.geofence.Area;
import io.hereabouts.model.geofence.Event;
import io.hereabouts.model.topic.TopicFilter;
import io.hereabouts.model.topic.TopicTree;
import io.hereabouts.schemas.avro.StoredEvents;
import io.hereabouts.schemas.avro.WaitingDelivery;
import io.hereabouts.schemas.mqtt.FixSources;
import io.hereabouts.schemas.record.UndecodableException;
import io.hereabouts.schemas.subscription.Subscription;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.PriorityQueue;
import java.util.Set;
import java.util.function.BiConsumer;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Detects geofence events (enter, exit, cross and so on) for the sessions of an edge. The event state of a session is
 * stored with the session's cursor, so detection continues after a restart or on another edge.
 *
 * <p>A fix costs one lookup for each distinct topic filter that it matches, and one test for each geofence that it is
 * in, leaves or crosses. Sessions with other geofences cost nothing. Does no I/O. Confined to the edge loop.
 */
public final class Events implements SubscriptionTable.DetectionListener {

    /** The limit on the memory for the event state of all sessions. */
    public static final long MAX_BYTES = HeapPlan.EVENT_STATE.bytes();

    /** The prefix of the name under which the replayed fixes of a thing are tracked. */
    static final String REPLAYED = "\1";

    /**
     * The event state of a session in the form that is stored in Kafka.
     *
     * @param pages the encoded {@link TrackPage}s, ordered by number. A page keeps the same array while it exists.
     */
    public record Stored(StoredEvents cursor, Map<Long, byte[]> pages) {}

    /**
     * The events that a fix would cause for one subscription.
     *
     * @param hasEntered whether the moving thing is already inside the subscription's area before the fix
     * @param isLate whether the session has already processed a newer fix of the same thing
     * @param waits whether the fix is a jump, so that it causes its events later, or never if the next fix returns
     */
    public record Preview(boolean hasEntered, boolean isLate, boolean waits, List<Event> events) {}

    private final Map<String, TrackLog> byClient = new HashMap<>();
    private final Set<TrackLog> withWaiting = new LinkedHashSet<>();
    private final TopicTree<DetectorGroup> byFilter = new TopicTree<>();
    private final ThingIndex index = new ThingIndex();
    private final EdgeMetrics metrics;
    private final long maxBytes;
    private final Function<String, @Nullable String> userOf;
    private final Predicate<String> catchingUp;
    private long bytes;

    /**
     * Creates the event state of an edge without sessions.
     *
     * @param maxBytes the memory limit. Beyond it, the oldest tracks are evicted from the largest sessions of the user
     *     who uses the most memory.
     * @param userOf returns the user of a client id; null without a security file
     * @param catchingUp returns whether a client's session is still reading deliveries that it has missed
     */
    public Events(
            EdgeMetrics metrics,
            long maxBytes,
            Function<String, @Nullable String> userOf,
            Predicate<String> catchingUp) {
        this.catchingUp = catchingUp;
        this.userOf = userOf;
        this.metrics = metrics;
        this.maxBytes = maxBytes;
    }

    @Override
    public void put(Subscription subscription, @Nullable Area area) {
        TrackLog log = byClient.computeIfAbsent(
                subscription.client(), client -> new TrackLog(client, catchingUp, withWaiting));
        log.detectors
                .computeIfAbsent(subscription.topicFilter(), filter -> {
                    DetectorGroup group =
                            byFilter.computeIfAbsent(filter, () -> new DetectorGroup(filter, index, this::account));
                    Detector detector = new Detector(log, group, this::account);
                    group.detectors.add(detector);
                    return detector;
                })
                .put(subscription, area);
    }

    @Override
    public void removed(Subscription subscription) {
        TopicFilter filter = subscription.topicFilter();
        TrackLog log = Objects.requireNonNull(byClient.get(subscription.client()));
        Detector detector = Objects.requireNonNull(log.detectors.get(filter));
        detector.remove(subscription);
        if (!detector.fences.isEmpty()) {
            return;
        }
        log.forget(detector);
        detector.close();
        if (detector.group.detectors.isEmpty()) {
            detector.group.fixes.clear();
            byFilter.remove(filter);
        }
        if (log.detectors.remove(filter, detector) && log.detectors.isEmpty()) {
            byClient.remove(subscription.client());
        }
    }

    /** Returns whether no client has a subscription to events. */
    public boolean isEmpty() {
        return byClient.isEmpty();
    }

    /** Returns whether the client has a subscription to events. */
    public boolean areDetectedFor(String client) {
        return byClient.containsKey(client);
    }

    /** Returns a read-only view of the ids of the clients that have a subscription to events. */
    public Set<String> clients() {
        return Collections.unmodifiableSet(byClient.keySet());
    }

    /**
     * Applies a fix to the sessions that it may affect, and returns the resulting events, sorted by {@link Event}.
     * They include the events of the {@linkplain Detected#waited waiting fixes} that this fix confirms.
     *
     * @param handles identify the neighborhoods and regions that the delivery of the fix has matched
     * @param source the {@linkplain FixSources#of source} of the fix
     * @param delivery supplies that delivery, if the fix has to wait
     * @param isForAll whether the fix is meant for all sessions that are not catching up. If not, it cannot be recorded
     *     once for all of them, so it is offered to every session that detects {@code cross}.
     * @param sessions receives the client id of each affected session, with a task that applies the fix. The callback
     *     must run that task if the fix is new to the session.
     */
    public List<Detected> detect(
            String topic,
            List<Long> handles,
            Fix fix,
            long source,
            Supplier<WaitingDelivery> delivery,
            boolean isForAll,
            BiConsumer<String, Runnable> sessions) {
        Fix tracked = fix.isLive() ? fix : ofReplayedThing(fix);
        List<Detected> detected = new ArrayList<>();
        BiConsumer<Detector, Detector.Offer> detection =
                (detector, offer) -> sessions.accept(detector.log.client, () -> {
                    if (!detector.detect(offer, detected)) {
                        metrics.lateFix();
                    }
                    detector.addSource(tracked.thing(), source);
                });
        byFilter.forEachMatching(topic, group -> {
            group.offer(topic, tracked, handles, delivery, isForAll, detection);
            SharedFixes.Entry shared = group.fixes.get(tracked.thing());
            if (shared != null) {
                shared.addSource(source);
            }
            evictIfFull();
        });
        return counted(detected);
    }

    /** Runs the detection of one session for a delivery that has waited. */
    public interface Release {
        void run(String client, WaitingDelivery delivery, Runnable detection);
    }

    /**
     * Lets the fixes count that have waited in vain for a next fix, and returns their events. Must be called
     * periodically. Takes time proportional to the number of waiting fixes.
     *
     * @param now milliseconds since 1970
     */
    public List<Detected> releaseDue(long now, Release sessions) {
        List<Track> due = new ArrayList<>();
        for (TrackLog log : withWaiting) {
            if (!log.isCatchingUp()) {
                log.waiting.stream()
                        .filter(track -> Objects.requireNonNull(track.waiting).isDue(now))
                        .forEach(due::add);
            }
        }
        List<Detected> detected = new ArrayList<>();
        for (Track track : due) {
            Jump jump = track.waiting;
            if (jump != null) {
                Detector detector = track.detector;
                sessions.run(detector.log.client, jump.stored.getDelivery(), () -> detector.release(track, detected));
            }
        }
        return counted(detected);
    }

    /** Passes on the Kafka topic and the offset of each delivery that waits for a client, and so must be kept. */
    public void forEachWaiting(String client, BiConsumer<String, Long> each) {
        log(client).ifPresent(log -> log.forEachWaiting(each));
    }

    /** Returns the lowest offset of the waiting deliveries in a Kafka topic; {@link Long#MAX_VALUE} if none waits. */
    public long lowestWaitingIn(String topic) {
        Map<String, Long> lowest = new HashMap<>();
        withWaiting.forEach(log -> log.forEachWaiting((in, offset) -> lowest.merge(in, offset, Math::min)));
        return lowest.getOrDefault(topic, Long.MAX_VALUE);
    }

    private List<Detected> counted(List<Detected> detected) {
        detected.sort(Comparator.comparing(Detected::event));
        detected.forEach(each -> metrics.event(each.event()));
        return detected;
    }

    /**
     * Deletes the fixes and visits of forgotten entities, and returns the exits of their live visits. Their next fix
     * inside is an enter, whatever its time. The cost is proportional to the sessions and topic filters that know these
     * entities. A prefix also costs a test of each distinct thing.
     *
     * @param offset the offset of the request in the deliveries
     * @param isForAll whether the request is meant for all sessions that are not catching up
     * @param isNew selects the clients whose sessions have not yet processed the request
     */
    public List<Detected> forget(ForgottenEntities entities, long offset, boolean isForAll, Predicate<String> isNew) {
        List<Detected> exits = new ArrayList<>();
        for (ThingIndex.State state : entities.statesIn(index)) {
            if (state instanceof Track track && isNew.test(track.detector.log.client)) {
                if (entities.removeSourcesFrom(track)) {
                    track.detector.forget(track.thing, offset, exits);
                } else {
                    track.detector.log.trackChanged(track);
                }
            } else if (state instanceof SharedFixes.Entry shared && isForAll && entities.removeSourcesFrom(shared)) {
                shared.remove();
            }
        }
        exits.forEach(each -> metrics.event(each.event()));
        return exits;
    }

    /**
     * Returns the fix under a name that no entity or publisher can have. A replayed trip thus gets a track of its own,
     * and does not move the live thing.
     */
    private static Fix ofReplayedThing(Fix fix) {
        return new Fix(
                REPLAYED + fix.thing(),
                fix.location(),
                fix.accuracy(),
                fix.time(),
                fix.arrival(),
                fix.isLive(),
                fix.offset(),
                fix.appendedAt());
    }

    private void account(long change) {
        bytes += change;
    }

    private record Share(TrackLog log, long bytes) {}

    /** The memory for the event state of one user's sessions, with the largest session first. */
    private static final class UserShare {
        final PriorityQueue<Share> sessions =
                new PriorityQueue<>(1, Comparator.comparingLong(Share::bytes).reversed());
        long bytes;

        void add(Share session) {
            sessions.add(session);
            bytes += session.bytes;
        }
    }

    /**
     * Evicts tracks if the memory limit is exceeded. It frees 5 % of the limit at once, so that the sessions rarely
     * have to be sorted by size.
     */
    private void evictIfFull() {
        if (bytes <= maxBytes) {
            return;
        }
        Map<@Nullable String, UserShare> byUser = new HashMap<>();
        byClient.forEach((client, log) -> byUser.computeIfAbsent(userOf.apply(client), user -> new UserShare())
                .add(new Share(log, log.bytes())));
        PriorityQueue<UserShare> users = new PriorityQueue<>(Comparator.comparingLong(user -> -user.bytes));
        users.addAll(byUser.values());
        while (bytes > maxBytes - maxBytes / 20) {
            UserShare user = users.remove();
            Share share = user.sessions.remove();
            Detector detector =
                    Collections.max(share.log.detectors.values(), Comparator.comparingLong(Detector::bytes));
            for (int evicted = detector.evict(); evicted > 0; evicted--) {
                metrics.trackEvicted();
            }
            Share rest = new Share(share.log, share.log.bytes());
            user.bytes -= share.bytes;
            user.add(rest);
            users.add(user);
        }
    }

    /**
     * Computes the events that a fix would cause for a subscription, without applying the fix. The subscription must be
     * an active subscription to events.
     */
    public Preview preview(Subscription subscription, Fix fix) {
        return log(subscription.client())
                .map(log -> log.detectors.get(subscription.topicFilter()))
                .orElseThrow()
                .preview(subscription, fix);
    }

    /** Returns whether the client has had an event, or one of its areas has changed, since the last {@link #encode}. */
    public boolean haveChanged(String client) {
        TrackLog log = byClient.get(client);
        return log != null && log.isOutdated();
    }

    /**
     * Returns whether the client's session must resume at its own cursor, because its stored event state may lack later
     * fixes. If not, the stored state is also valid at the edge's checkpoint, and the session needs no further writes.
     */
    public boolean needOwnCursor(String client) {
        TrackLog log = byClient.get(client);
        return log != null && log.needsOwnCursor();
    }

    /** Encodes the event state to store with the client's cursor; empty if the client has no subscription to events. */
    public Optional<Stored> encode(String client) {
        Optional<Stored> stored = log(client).map(TrackLog::encode);
        evictIfFull();
        return stored;
    }

    /**
     * Restores the event state of a session. Its subscriptions must have been restored first.
     *
     * @throws UndecodableException if a page cannot be read; the pages before it stay restored
     */
    public void restore(String client, Stored stored) throws UndecodableException {
        TrackLog log = byClient.get(client);
        if (log != null) {
            log.restore(stored);
        }
    }

    /**
     * Starts or continues recording the history of the client's event state, so that {@link #export} can return an
     * earlier state. Discards the history before the offset {@code from}.
     *
     * @param position the session's current offset in the deliveries, at which the history begins on the first call
     */
    public void retain(String client, long from, long position) {
        log(client).ifPresent(log -> log.retain(from, position));
    }

    /**
     * Returns the client's event state as it was at the offset {@code from}, for a session that moves to another field
     * edge. Processing the later deliveries from that state causes the same events again.
     *
     * <p>Call {@link #retain} with the same offset first. Tracks that do not fit into one page are omitted. Returns
     * empty if the recorded history does not reach back to the offset.
     */
    public Optional<StoredEvents> export(String client, long from) {
        return log(client).map(log -> log.export(from));
    }

    private Optional<TrackLog> log(String client) {
        return Optional.ofNullable(byClient.get(client));
    }

    /** Returns the estimated memory of the event state of all sessions, in bytes. */
    public long bytes() {
        return bytes;
    }
}
