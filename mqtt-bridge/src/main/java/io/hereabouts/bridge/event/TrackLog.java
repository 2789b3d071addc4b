package io.hereabouts.bridge.event;

import io.hereabouts.model.event.LastFix;
import io.hereabouts.model.event.Visit;
import io.hereabouts.model.geofence.Location;
import io.hereabouts.model.topic.TopicFilter;
import io.hereabouts.schemas.avro.StoredEvents;
import io.hereabouts.schemas.avro.StoredJump;
import io.hereabouts.schemas.avro.StoredTrack;
import io.hereabouts.schemas.avro.StoredVisit;
import io.hereabouts.schemas.avro.TrackPage;
import io.hereabouts.schemas.avro.WaitingDelivery;
import io.hereabouts.schemas.mqtt.FixSources;
import io.hereabouts.schemas.record.Framing;
import io.hereabouts.schemas.record.UndecodableException;
import java.nio.ByteBuffer;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Deque;
import java.util.HashMap;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.function.BiConsumer;
import java.util.function.Predicate;
import java.util.function.ToIntFunction;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The event state of one session (its detectors and their tracks), and the encoding of that state for Kafka.
 *
 * <p>The stored form is a log of changed tracks, divided into pages, with the newest entries in the session's cursor.
 * Storing therefore takes time proportional to the changes. The log is compacted when it has twice as many entries as
 * there are tracks. Confined to the edge loop.
 */
final class TrackLog {

    /** The maximum number of changed tracks that are stored in the cursor. With more, they are written as a page. */
    private static final int MAX_RECENT = 64;

    /** The limit on the in-memory size of the tracks in one page. The encoded page is about a fifth of that size. */
    private static final long PAGE_BYTES = 2L << 20;

    private static final int MAX_UNDO = 10_000;

    private record Undo(long offset, Track before) {}

    final String client;
    final Map<TopicFilter, Detector> detectors = new HashMap<>(2);

    /** The number of the session's fences that detect {@code cross}. */
    int detectingCross;

    /** The session's tracks that have a waiting fix. */
    final Set<Track> waiting = new LinkedHashSet<>(0);

    private final Set<TrackLog> withWaiting;
    private final Predicate<String> catchingUp;
    private final Map<Long, byte[]> pages = new LinkedHashMap<>(2);

    /**
     * The tracks that have changed since the last page was written; null if the next {@link #encode} must write all
     * tracks.
     */
    private @Nullable Set<Track> recent;

    private long nextPage;
    private long logged;

    /**
     * True if the session should be stored again, because rereading the deliveries from its stored cursor would
     * duplicate events or cause different events.
     */
    private boolean outdated;

    /**
     * True if tracks have changed since they were stored. The stored state is then valid only at the offset of the
     * session's own cursor, not at a later checkpoint.
     */
    private boolean unstored;

    /**
     * The history for {@link #export}: for each event, the state of the track before that event. Nothing is recorded
     * until {@link #retain} is called.
     */
    private final Deque<Undo> undo = new ArrayDeque<>(0);

    private long undoFrom = Long.MAX_VALUE;

    /**
     * Creates the empty event state of a session.
     *
     * @param catchingUp returns whether a client's session is still reading deliveries that it has missed
     * @param withWaiting the sessions of the edge that have a waiting fix. This session adds and removes itself.
     */
    TrackLog(String client, Predicate<String> catchingUp, Set<TrackLog> withWaiting) {
        this.withWaiting = withWaiting;
        this.client = client;
        this.catchingUp = catchingUp;
    }

    boolean isCatchingUp() {
        return catchingUp.test(client);
    }

    /** Sets the waiting fix of a track; null for none. */
    void setWaiting(Track track, @Nullable Jump jump) {
        if (jump != null) {
            waiting.add(track);
            withWaiting.add(this);
        } else if (track.waiting != null && waiting.remove(track) && waiting.isEmpty()) {
            withWaiting.remove(this);
        }
        track.waiting = jump;
    }

    /** Passes the Kafka topic and the offset of each waiting delivery to the consumer. */
    void forEachWaiting(BiConsumer<String, Long> each) {
        for (Track track : waiting) {
            WaitingDelivery delivery =
                    Objects.requireNonNull(track.waiting).stored.getDelivery();
            each.accept(delivery.getKafkaTopic(), delivery.getOffset());
        }
    }

    void trackChanged(Track track) {
        unstored = true;
        if (recent != null && recent.add(track) && recent.size() > logged + MAX_RECENT) {
            recent = null;
        }
    }

    /**
     * Records that the delivery at this offset has caused an event.
     *
     * @param before the state of the affected track before the event
     */
    void recordEvent(long offset, Track before) {
        outdated = true;
        if (undoFrom != Long.MAX_VALUE && undo.add(new Undo(offset, before)) && undo.size() > MAX_UNDO) {
            undoFrom = undo.remove().offset + 1;
        }
    }

    /**
     * Records that the area of a fence has changed.
     *
     * @param hasVisits whether any thing is inside a fence. If so, the session needs its own cursor until it is stored,
     *     because restoring it with the old area would cause false exits.
     */
    void areaChanged(boolean hasVisits) {
        outdated = true;
        unstored |= hasVisits;
    }

    /** Returns whether the session must resume at its own cursor; see {@link Events#needOwnCursor}. */
    boolean needsOwnCursor() {
        return unstored || detectingCross > 0 || !waiting.isEmpty();
    }

    boolean isOutdated() {
        return outdated;
    }

    void forget(Detector removed) {
        undo.removeIf(each -> each.before.detector == removed);
    }

    /** Makes the next {@link #encode} write all tracks, because the stored pages may contain deleted visits. */
    void requireFullRewrite() {
        recent = null;
    }

    Events.Stored encode() {
        detectors.values().forEach(Detector::copySharedFixes);
        Collection<Track> changed = recent;
        if (changed == null
                || logged + changed.size()
                        > 2L
                                * detectors.values().stream()
                                        .mapToLong(Detector::size)
                                        .sum()) {
            pages.clear();
            logged = 0;
            changed = tracks().toList();
        }
        if (changed.size() > MAX_RECENT
                || changed.stream().mapToLong(Track::bytes).sum() >= PAGE_BYTES) {
            for (Iterator<Track> rest = changed.iterator(); rest.hasNext(); ) {
                pages.put(nextPage++, page(rest, /* withJumps= */ true));
            }
            logged += changed.size();
            changed = List.of();
        }
        recent = new LinkedHashSet<>(changed);
        outdated = false;
        unstored = false;
        return new Events.Stored(
                new StoredEvents(
                        nextPage - pages.size(),
                        pages.size(),
                        ByteBuffer.wrap(page(changed.iterator(), /* withJumps= */ true))),
                new LinkedHashMap<>(pages));
    }

    /**
     * Starts recording the history at {@code position}, and discards it before {@code from}; see {@link Events#retain}.
     */
    void retain(long from, long position) {
        undoFrom = Math.min(undoFrom, position);
        while (!undo.isEmpty() && undo.element().offset < from) {
            undo.remove();
        }
    }

    /**
     * Encodes the event state as it was at the offset, or returns null if the history does not reach back that far; see
     * {@link Events#export}.
     *
     * <p>A track without events since that offset is exported in its current state. That is harmless: its earlier fixes
     * will be ignored as outdated, and they caused no events the first time either. A waiting fix is omitted,
     * because its delivery has another offset on the next edge.
     */
    @Nullable
    StoredEvents export(long from) {
        if (from < undoFrom) {
            return null;
        }
        detectors.values().forEach(Detector::copySharedFixes);
        Map<Map.Entry<Detector, String>, Track> earlier = new HashMap<>();
        // The event of a fix that has waited is recorded after events with higher offsets.
        undo.stream()
                .filter(each -> each.offset >= from)
                .forEach(each -> earlier.putIfAbsent(Map.entry(each.before.detector, each.before.thing), each.before));
        Stream<Track> then = tracks().map(track -> earlier.getOrDefault(Map.entry(track.detector, track.thing), track));
        return new StoredEvents(0L, 0, ByteBuffer.wrap(page(then.iterator(), /* withJumps= */ false)));
    }

    private Stream<Track> tracks() {
        return detectors.values().stream().flatMap(Detector::tracks);
    }

    /** Encodes one page, and takes as many tracks from the iterator as fit into that page. */
    private static byte[] page(Iterator<Track> tracks, boolean withJumps) {
        Map<String, Integer> names = new LinkedHashMap<>();
        ToIntFunction<String> index = name -> names.computeIfAbsent(name, absent -> names.size());
        List<StoredTrack> stored = new ArrayList<>();
        long bytes = 0;
        while (bytes < PAGE_BYTES && tracks.hasNext()) {
            Track track = tracks.next();
            List<StoredVisit> visits = new ArrayList<>(track.visits.size());
            for (Visit<Fence> visit : track.visits) {
                if (!visit.fence().removed) {
                    visits.add(new StoredVisit(
                            index.applyAsInt(visit.fence().subscription.name().orElseThrow()), visit.millis()));
                }
            }
            stored.add(new StoredTrack(
                    index.applyAsInt(track.detector.group.topicFilter.value()),
                    track.thing,
                    track.last.lon(),
                    track.last.lat(),
                    track.last.time(),
                    /* ahead= */ 0L,
                    visits,
                    track.topic,
                    withJumps && track.waiting != null ? track.waiting.stored : null,
                    track.sources));
            bytes += track.bytes();
        }
        return Framing.encode(new TrackPage(List.copyOf(names.keySet()), stored));
    }

    /** Restores the stored tracks. Skips tracks and visits whose subscription no longer exists. */
    void restore(Events.Stored stored) throws UndecodableException {
        unstored = true;
        nextPage = stored.cursor().getFirstPage() + stored.cursor().getPages();
        try {
            for (byte[] page : stored.pages().values()) {
                restore(Framing.decode(page, TrackPage.class));
            }
            restore(Framing.decode(stored.cursor().getRecent(), TrackPage.class));
        } catch (IllegalArgumentException | IndexOutOfBoundsException e) {
            throw new UndecodableException("track page: " + e.getMessage());
        }
    }

    private void restore(TrackPage page) {
        for (StoredTrack stored : page.getTracks()) {
            Detector detector = detectors.get(TopicFilter.parse(page.getNames().get(stored.getTopicFilter())));
            if (detector == null || !Location.isValid(stored.getLon(), stored.getLat())) {
                continue;
            }
            List<Visit<Fence>> visits = new ArrayList<>();
            for (StoredVisit visit : stored.getVisits()) {
                Fence fence = detector.fences.get(page.getNames().get(visit.getSubscription()));
                if (fence != null) {
                    visits.add(new Visit<>(fence, visit.getMillis()));
                }
            }
            var last = new LastFix(stored.getLon(), stored.getLat(), stored.getTime());
            StoredJump jump = stored.getWaiting();
            Jump next = jump != null && Location.isValid(jump.getLon(), jump.getLat()) ? new Jump(jump) : null;
            Track track =
                    detector.update(stored.getThing(), last, visits, stored.getTopic(), /* isShared= */ false, next);
            // Version 4.2.0 did not store who has given the fixes of a visit.
            boolean isUnknown = stored.getFixSources() == FixSources.NONE && !visits.isEmpty();
            track.sources = isUnknown ? FixSources.OTHERS : stored.getFixSources();
        }
    }

    long bytes() {
        return detectors.values().stream().mapToLong(Detector::bytes).sum();
    }
}
