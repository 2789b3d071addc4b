package io.hereabouts.bridge.event;

import io.hereabouts.model.event.LastFix;
import io.hereabouts.model.event.Visit;
import io.hereabouts.model.geofence.Location;
import io.hereabouts.model.topic.TopicFilter;
import io.hereabouts.schemas.avro.StoredEvents;
import io.hereabouts.schemas.avro.StoredTrack;
import io.hereabouts.schemas.avro.StoredVisit;
import io.hereabouts.schemas.avro.TrackPage;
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
import java.util.Set;
import java.util.function.Predicate;
import java.util.function.ToIntFunction;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The event state of one session, and its stored form. The stored form is a log of changed tracks, divided into pages;
 * the newest entries are part of the session's cursor. Storing therefore takes time in proportion to the changes. The
 * log is compacted when it has twice as many entries as there are tracks. Confined to the edge loop.
 */
final class TrackLog {

    /** The number of changed tracks that are stored in the cursor. Beyond it, they are moved to a page. */
    private static final int MAX_RECENT = 64;

    /** The limit on the memory of the tracks in one page. The encoded page takes about a fifth of that. */
    private static final long PAGE_BYTES = 2L << 20;

    private static final int MAX_UNDO = 10_000;

    private record Undo(long offset, Track before) {}

    final String client;
    final Map<TopicFilter, Detector> detectors = new HashMap<>(2);

    /** The number of the session's fences that detect {@code cross}. */
    int detectingCross;

    private final Predicate<String> catchingUp;
    private final Map<Long, byte[]> pages = new LinkedHashMap<>(2);

    /** The tracks that changed since the last page; null if the next {@link #encode} must write all tracks. */
    private @Nullable Set<Track> recent;

    private long nextPage;
    private long logged;

    /** Whether reading the deliveries again from the stored cursor would duplicate events, or cause different ones. */
    private boolean outdated;

    /** Whether the stored state would be wrong at a later offset than that of its cursor. */
    private boolean unstored;

    /** The state of each track before each of its events. It is recorded only after {@link #retain} was called. */
    private final Deque<Undo> undo = new ArrayDeque<>(0);

    private long undoFrom = Long.MAX_VALUE;

    /** @param catchingUp tells whether a client's session reads behind the edge's consumer */
    TrackLog(String client, Predicate<String> catchingUp) {
        this.client = client;
        this.catchingUp = catchingUp;
    }

    boolean isCatchingUp() {
        return catchingUp.test(client);
    }

    void moved(Track track) {
        unstored = true;
        if (recent != null && recent.add(track) && recent.size() > logged + MAX_RECENT) {
            recent = null;
        }
    }

    /** Records that the delivery at this offset has caused an event. */
    void caused(long offset, Track before) {
        outdated = true;
        if (undoFrom != Long.MAX_VALUE && undo.add(new Undo(offset, before)) && undo.size() > MAX_UNDO) {
            undoFrom = undo.remove().offset + 1;
        }
    }

    /** Records a new area. If things are inside, restoring the session with the old area would make them exit. */
    void areaChanged(boolean hasVisits) {
        outdated = true;
        unstored |= hasVisits;
    }

    /** See {@link Events#needOwnCursor}. */
    boolean needsOwnCursor() {
        return unstored || detectingCross > 0;
    }

    boolean isOutdated() {
        return outdated;
    }

    void forget(Detector removed) {
        undo.removeIf(each -> each.before.detector == removed);
    }

    /** Makes the next {@link #encode} write all tracks, because the stored pages may contain deleted visits. */
    void rewrite() {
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
                pages.put(nextPage++, page(rest));
            }
            logged += changed.size();
            changed = List.of();
        }
        recent = new LinkedHashSet<>(changed);
        outdated = false;
        unstored = false;
        return new Events.Stored(
                new StoredEvents(nextPage - pages.size(), pages.size(), ByteBuffer.wrap(page(changed.iterator()))),
                new LinkedHashMap<>(pages));
    }

    /** See {@link Events#retain}. */
    void retain(long from, long position) {
        undoFrom = Math.min(undoFrom, position);
        while (!undo.isEmpty() && undo.element().offset < from) {
            undo.remove();
        }
    }

    /**
     * See {@link Events#export}. A track without events since the offset is exported in its current state. That is
     * harmless: its fixes will be ignored as outdated, and they caused no events the first time either.
     */
    @Nullable
    StoredEvents export(long from) {
        if (from < undoFrom) {
            return null;
        }
        detectors.values().forEach(Detector::copySharedFixes);
        Map<Map.Entry<Detector, String>, Track> earlier = new HashMap<>();
        undo.forEach(each -> earlier.putIfAbsent(Map.entry(each.before.detector, each.before.thing), each.before));
        Stream<Track> then = tracks().map(track -> earlier.getOrDefault(Map.entry(track.detector, track.thing), track));
        return new StoredEvents(0L, 0, ByteBuffer.wrap(page(then.iterator())));
    }

    private Stream<Track> tracks() {
        return detectors.values().stream().flatMap(Detector::tracks);
    }

    /** Encodes as many of the tracks as fit into one page. */
    private static byte[] page(Iterator<Track> tracks) {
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
                    visits));
            bytes += track.bytes();
        }
        return Framing.encode(new TrackPage(List.copyOf(names.keySet()), stored));
    }

    /** Restores the tracks, except the tracks and visits whose subscription no longer exists. */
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
            var last = new LastFix(stored.getLon(), stored.getLat(), stored.getTime() - stored.getAhead());
            detector.update(stored.getThing(), last, visits, /* isShared= */ false);
        }
    }

    long bytes() {
        return detectors.values().stream().mapToLong(Detector::bytes).sum();
    }
}
