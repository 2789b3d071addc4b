package io.hereabouts.bridge.event;

import io.hereabouts.bridge.runtime.EdgeMetrics;
import io.hereabouts.bridge.subscription.Subscription;
import io.hereabouts.bridge.subscription.SubscriptionTable;
import io.hereabouts.model.event.Fix;
import io.hereabouts.model.geofence.Area;
import io.hereabouts.model.geofence.Event;
import io.hereabouts.model.topic.TopicFilter;
import io.hereabouts.model.topic.TopicTree;
import io.hereabouts.schemas.avro.StoredEvents;
import io.hereabouts.schemas.record.UndecodableException;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.PriorityQueue;
import java.util.Set;
import java.util.function.BiConsumer;
import java.util.function.Function;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * Detects events for the sessions of an edge. The state of a session is stored with the session's cursor, and detection
 * continues from there after a restart or on another edge.
 *
 * <p>A fix costs one lookup for each distinct topic filter that it matches, and a test for each geofence that it is in,
 * leaves or crosses. Other sessions cost nothing. This class does no I/O. Confined to the edge loop.
 */
public final class Events implements SubscriptionTable.DetectionListener {

    /** The limit on the memory for the event state of all sessions. */
    public static final long MAX_BYTES = 256L << 20;

    /**
     * The event state of a session in the form that is stored in Kafka.
     *
     * @param pages the encoded {@link TrackPage}s, ordered by number. A page keeps the same array while it exists.
     */
    public record Stored(StoredEvents cursor, Map<Long, byte[]> pages) {}

    /**
     * The events that a fix would cause.
     *
     * @param hasEntered whether the moving thing is already inside before the fix
     * @param isLate whether the session has already processed a newer fix of the same thing
     */
    public record Preview(boolean hasEntered, boolean isLate, List<Event> events) {}

    private final Map<String, TrackLog> byClient = new HashMap<>();
    private final TopicTree<DetectorGroup> byFilter = new TopicTree<>();
    private final EdgeMetrics metrics;
    private final long maxBytes;
    private final Function<String, @Nullable String> userOf;
    private final Predicate<String> catchingUp;
    private long bytes;

    /**
     * @param maxBytes the memory limit. Beyond it, the oldest tracks are evicted from the largest sessions of the user
     *     who takes the most memory.
     * @param userOf gives the user of a client id; null without a security file
     * @param catchingUp tells whether a client's session reads behind the edge's consumer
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
        TrackLog log = byClient.computeIfAbsent(subscription.client(), client -> new TrackLog(client, catchingUp));
        log.detectors
                .computeIfAbsent(subscription.topicFilter(), filter -> {
                    DetectorGroup group =
                            byFilter.computeIfAbsent(filter, () -> new DetectorGroup(filter, this::account));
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
            account(-detector.group.fixes.bytes());
            byFilter.remove(filter);
        }
        if (log.detectors.remove(filter, detector) && log.detectors.isEmpty()) {
            byClient.remove(subscription.client());
        }
    }

    /** Whether no client has a subscription to events. */
    public boolean isEmpty() {
        return byClient.isEmpty();
    }

    /** Whether the client has a subscription to events. */
    public boolean areDetectedFor(String client) {
        return byClient.containsKey(client);
    }

    /** The clients that have a subscription to events; a view. */
    public Set<String> clients() {
        return Collections.unmodifiableSet(byClient.keySet());
    }

    /**
     * Processes a fix, and returns its events in the order of {@link Event}.
     *
     * @param handles the handles in the delivery of the fix
     * @param isForAll whether the fix is for all sessions that are not catching up. Otherwise the fix concerns every
     *     session that detects {@code cross}, because the sessions cannot share it as the origin of a crossing.
     * @param sessions receives the client id of each session that the fix concerns, with a task. It must run the task
     *     if the fix is new to that session.
     */
    public List<Detected> detect(
            String topic, List<Long> handles, Fix fix, boolean isForAll, BiConsumer<String, Runnable> sessions) {
        List<Detected> detected = new ArrayList<>();
        BiConsumer<Detector, Detector.Offer> detection =
                (detector, offer) -> sessions.accept(detector.log.client, () -> {
                    if (!detector.detect(offer, detected)) {
                        metrics.lateFix();
                    }
                });
        byFilter.forEachMatching(topic, group -> {
            group.offer(fix, handles, isForAll, detection);
            evictIfFull();
        });
        detected.sort(Comparator.comparing(Detected::event));
        detected.forEach(each -> metrics.event(each.event()));
        return detected;
    }

    private void account(long change) {
        bytes += change;
    }

    private record Share(TrackLog log, long bytes) {}

    /** The sessions of one user, the largest first. */
    private static final class UserShare {
        final PriorityQueue<Share> sessions =
                new PriorityQueue<>(1, Comparator.comparingLong(Share::bytes).reversed());
        long bytes;

        void add(Share session) {
            sessions.add(session);
            bytes += session.bytes;
        }
    }

    /** Evicts tracks until 5 % of the memory is free, so that the sessions rarely have to be ranked. */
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

    /** Computes the events that a fix would cause for an active subscription to events, without applying the fix. */
    public Preview preview(Subscription subscription, Fix fix) {
        return log(subscription.client())
                .map(log -> log.detectors.get(subscription.topicFilter()))
                .orElseThrow()
                .preview(subscription, fix);
    }

    /** Whether the client has had an event, or one of its areas has changed, since the last {@link #encode}. */
    public boolean haveChanged(String client) {
        TrackLog log = byClient.get(client);
        return log != null && log.isOutdated();
    }

    /**
     * Whether the client's session must resume at its own cursor, because its stored state may lack later fixes.
     * Otherwise the stored state is also valid at the edge's checkpoint, and the session needs no further writes.
     */
    public boolean needOwnCursor(String client) {
        TrackLog log = byClient.get(client);
        return log != null && log.needsOwnCursor();
    }

    /** Encodes the state to store with the client's cursor; empty if the client has no subscription to events. */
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
     * Keeps the history that {@link #export} needs for the offset {@code from} and later ones.
     *
     * @param position the offset up to which the session has been offered its deliveries
     */
    public void retain(String client, long from, long position) {
        log(client).ifPresent(log -> log.retain(from, position));
    }

    /**
     * Returns the state from which the deliveries since the {@linkplain #retain retained} offset cause the same events
     * again. The state is cut off after one page. Returns empty if the history does not reach back to that offset.
     */
    public Optional<StoredEvents> export(String client, long from) {
        return log(client).map(log -> log.export(from));
    }

    private Optional<TrackLog> log(String client) {
        return Optional.ofNullable(byClient.get(client));
    }

    /** The estimated memory of the event state, in bytes. */
    public long bytes() {
        return bytes;
    }
}
