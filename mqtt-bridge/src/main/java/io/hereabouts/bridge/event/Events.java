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
 * Detects events for the sessions of an edge. The state belongs to a session, and is a function of the deliveries that
 * it was offered: so it is stored with the cursor, and goes on from there after a restart or on another edge. A fix
 * costs one lookup for each session and topic filter that it matches. Has no I/O. Owned by the edge's thread.
 */
public final class Events implements SubscriptionTable.DetectionListener {

    /** Memory for the state of all sessions. */
    public static final long MAX_BYTES = 256L << 20;

    /**
     * A session's state as Kafka has it.
     *
     * @param pages framed {@link TrackPage}s in the order of their numbers; the same array as long as a page exists
     */
    public record Stored(StoredEvents cursor, Map<Long, byte[]> pages) {}

    /**
     * What a fix would cause.
     *
     * @param hasEntered whether its thing is on a visit before it
     * @param isLate whether the session has had a newer one
     */
    public record Preview(boolean hasEntered, boolean isLate, List<Event> events) {}

    private final Map<String, TrackLog> byClient = new HashMap<>();
    private final TopicTree<Set<Tracker>> byFilter = new TopicTree<>();
    private final EdgeMetrics metrics;
    private final long maxBytes;
    private final Function<String, @Nullable String> userOf;
    private long bytes;

    /**
     * @param maxBytes beyond it, the largest sessions of the user who has most forget their oldest things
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

    /** Whether this client has one. */
    public boolean areDetectedFor(String client) {
        return byClient.containsKey(client);
    }

    /**
     * Takes a fix; returns its events in the order of {@link Event}.
     *
     * @param handles of its delivery
     * @param sessions is given each client and the work for it, and runs that if the fix is new to the client's session
     */
    public List<Detected> detect(String topic, List<Long> handles, Fix fix, BiConsumer<String, Runnable> sessions) {
        List<Detected> detected = new ArrayList<>();
        byFilter.forEachMatching(topic, same -> {
            for (Tracker tracker : same) {
                if (tracker.isAmong(handles)) {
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

    /** Frees a twentieth, so that ranking the sessions is rare. */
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

    /** What the fix would cause for a subscription to events that is served; changes no state. */
    public Preview preview(Subscription subscription, Fix fix) {
        return log(subscription.client())
                .map(log -> log.trackers.get(subscription.topicFilter()))
                .orElseThrow()
                .preview(subscription, fix);
    }

    /** Whether the client has had an event, or an area of its has changed, since {@link #encode}. */
    public boolean haveChanged(String client) {
        TrackLog log = byClient.get(client);
        return log != null && log.isOutdated();
    }

    /** What is to be stored with the client's cursor; empty if it has no subscription to events. */
    public Optional<Stored> encode(String client) {
        return log(client).map(TrackLog::encode);
    }

    /**
     * To be called after the session's subscriptions are restored.
     *
     * @throws UndecodableException after it has restored what comes before the page that cannot be read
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
     * From now on, keeps what {@link #export} needs for this offset and later ones.
     *
     * @param position the offset up to which the session has been offered its deliveries
     */
    public void retain(String client, long from, long position) {
        log(client).ifPresent(log -> log.retain(from, position));
    }

    /**
     * A state from which the deliveries from the {@linkplain #retain retained} offset on give the same events again, as
     * much of it as fits one page. Empty if it is not known.
     */
    public Optional<StoredEvents> export(String client, long from) {
        return log(client).map(log -> log.export(from));
    }

    private Optional<TrackLog> log(String client) {
        return Optional.ofNullable(byClient.get(client));
    }

    /** About how much memory the state takes. */
    public long bytes() {
        return bytes;
    }
}
