package io.hereabouts.bridge.event;

import io.hereabouts.bridge.runtime.EdgeMetrics;
import io.hereabouts.bridge.subscription.Subscription;
import io.hereabouts.bridge.subscription.SubscriptionTable;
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
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.PriorityQueue;
import java.util.Set;
import java.util.function.BiConsumer;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * Detects events for the sessions of an edge. The state of a session depends only on the deliveries that the session
 * was offered. It is therefore stored with the session's cursor, and detection continues from there after a restart or
 * on another edge.
 *
 * <p>A fix costs one lookup for each session and topic filter that it matches. This class does no I/O. Confined to the
 * edge loop.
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
    private final TopicTree<Set<Tracker>> byFilter = new TopicTree<>();
    private final EdgeMetrics metrics;
    private final long maxBytes;
    private final Function<String, @Nullable String> userOf;
    private long bytes;

    /**
     * @param maxBytes the memory limit. Beyond it, the oldest tracks are evicted from the largest sessions of the user
     *     who takes the most memory.
     * @param userOf gives the user of a client id; null without a security file
     */
    public Events(EdgeMetrics metrics, long maxBytes, Function<String, @Nullable String> userOf) {
        this.userOf = userOf;
        this.metrics = metrics;
        this.maxBytes = maxBytes;
    }

    @Override
    public void put(Subscription subscription, @Nullable Area area) {
        TrackLog log = byClient.computeIfAbsent(subscription.client(), client -> new TrackLog());
        log.trackers
                .computeIfAbsent(subscription.topicFilter(), filter -> {
                    Tracker tracker = new Tracker(log, subscription.client(), filter);
                    byFilter.computeIfAbsent(filter, LinkedHashSet::new).add(tracker);

                    return tracker;
                })
                .put(subscription, area);
    }

    @Override
    public void removed(Subscription subscription) {
        TopicFilter filter = subscription.topicFilter();
        TrackLog log = Objects.requireNonNull(byClient.get(subscription.client()));
        Tracker tracker = Objects.requireNonNull(log.trackers.get(filter));
        tracker.remove(subscription);
        if (!tracker.fences.isEmpty()) {
            return;
        }
        log.forget(tracker);
        bytes -= tracker.bytes();
        Set<Tracker> same = Objects.requireNonNull(byFilter.get(filter));
        if (same.remove(tracker) && same.isEmpty()) {
            byFilter.remove(filter);
        }
        if (log.trackers.remove(filter, tracker) && log.trackers.isEmpty()) {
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

    /**
     * Processes a fix, and returns its events in the order of {@link Event}.
     *
     * @param handles the handles in the delivery of the fix
     * @param sessions receives each client id with a task, and must run the task if the fix is new to that session
     */
    public List<Detected> detect(String topic, List<Long> handles, Fix fix, BiConsumer<String, Runnable> sessions) {
        List<Detected> detected = new ArrayList<>();
        byFilter.forEachMatching(topic, same -> {
            for (Tracker tracker : same) {
                if (tracker.hasAnyHandle(handles)) {
                    sessions.accept(tracker.client, () -> detect(tracker, handles, fix, detected));
                }
            }
        });
        detected.sort(Comparator.comparing(Detected::event));
        detected.forEach(each -> metrics.event(each.event()));
        return detected;
    }

    private void detect(Tracker tracker, List<Long> handles, Fix fix, List<Detected> out) {
        long others = bytes - tracker.bytes();
        try {
            if (!tracker.detect(fix, handles, out)) {
                metrics.lateFix();
            }
        } finally {
            bytes = others + tracker.bytes();
            if (bytes > maxBytes) {
                evict();
            }
        }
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
    private void evict() {
        Map<@Nullable String, UserShare> byUser = new HashMap<>();
        byClient.forEach((client, log) -> byUser.computeIfAbsent(userOf.apply(client), user -> new UserShare())
                .add(new Share(log, log.bytes())));
        PriorityQueue<UserShare> users = new PriorityQueue<>(Comparator.comparingLong(user -> -user.bytes));
        users.addAll(byUser.values());
        while (bytes > maxBytes - maxBytes / 20) {
            UserShare user = users.remove();
            Share share = user.sessions.remove();
            Tracker tracker = Collections.max(share.log.trackers.values(), Comparator.comparingLong(Tracker::bytes));
            for (int left = 1 + tracker.size() / 20; left > 0; left--) {
                tracker.evict();
                metrics.trackEvicted();
            }
            Share rest = new Share(share.log, share.log.bytes());
            bytes -= share.bytes - rest.bytes;
            user.bytes -= share.bytes;
            user.add(rest);
            users.add(user);
        }
    }

    /** Computes the events that a fix would cause for an active subscription to events, without applying the fix. */
    public Preview preview(Subscription subscription, Fix fix) {
        return log(subscription.client())
                .map(log -> log.trackers.get(subscription.topicFilter()))
                .orElseThrow()
                .preview(subscription, fix);
    }

    /** Whether the client has had an event, or one of its areas has changed, since the last {@link #encode}. */
    public boolean haveChanged(String client) {
        TrackLog log = byClient.get(client);
        return log != null && log.isOutdated();
    }

    /** Encodes the state to store with the client's cursor; empty if the client has no subscription to events. */
    public Optional<Stored> encode(String client) {
        return log(client).map(TrackLog::encode);
    }

    /**
     * Restores the event state of a session. Its subscriptions must have been restored first.
     *
     * @throws UndecodableException if a page cannot be read; the pages before it stay restored
     */
    public void restore(String client, Stored stored) throws UndecodableException {
        TrackLog log = byClient.get(client);
        if (log != null) {
            try {
                log.restore(stored);
            } finally {
                bytes += log.bytes();
            }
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
