package io.hereabouts.tracker.geofence;

import static io.hereabouts.tracker.message.TrackerEvent.concat;
import static io.hereabouts.tracker.message.TrackerEvent.ofEach;

import io.hereabouts.model.cost.TooComplexException;
import io.hereabouts.model.event.Fix;
import io.hereabouts.model.event.LastFix;
import io.hereabouts.model.event.StrayRule;
import io.hereabouts.model.geofence.Event;
import io.hereabouts.schemas.avro.CollectionTrack;
import io.hereabouts.schemas.avro.CollectionVisit;
import io.hereabouts.schemas.avro.Gap;
import io.hereabouts.schemas.avro.StateFix;
import io.hereabouts.schemas.avro.TripGap;
import io.hereabouts.tracker.message.EventKind;
import io.hereabouts.tracker.message.Gaps;
import io.hereabouts.tracker.message.LateEvents;
import io.hereabouts.tracker.message.TrackerEvent;
import io.hereabouts.tracker.time.Uptime;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.function.Predicate;
import java.util.stream.LongStream;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The {@link Gaps} of an entity's live trip. A late fix continues a {@link Trip} from the start of its gap, so it
 * follows the same rules as any other fix. Only collections with fixed geofences take part.
 *
 * <p>An instance is a working copy that belongs to an {@code EntityTrack}. Times are epoch milliseconds. Not
 * thread-safe.
 */
public final class LateFixes {

    private static final Logger LOG = LoggerFactory.getLogger(LateFixes.class);
    private static final Gaps<TripGap> GAPS = new Gaps<>(TripGap::getBounds);

    /** The tracks after a fix, and the events that the fix has caused. */
    private record Trial(List<CollectionTrack> tracks, List<TrackerEvent> events) {}

    private final CollectionRules rules;
    private final GeofenceVisits visits;
    private final Trip live;
    private final List<TripGap> gaps;
    private boolean changed;

    /** Creates a working copy of the stored gaps of the live trip. */
    public LateFixes(CollectionRules rules, GeofenceVisits visits, Trip live, List<TripGap> stored) {
        this.rules = rules;
        this.visits = visits;
        this.live = live;
        this.gaps = new ArrayList<>(stored);
    }

    /** The live trip before a fix. */
    public record GapStart(long time, List<CollectionTrack> tracks) {}

    /** Returns what {@link #addGap} must know about the live trip before the next fix is applied to it. */
    public GapStart gapStart() {
        return new GapStart(live.fix() == null ? Gaps.NO_MESSAGE : live.fix().getTime(), List.copyOf(live.tracks()));
    }

    /** Stores the gap before the last fix of the live trip, which has just caused these events. */
    public void addGap(GapStart start, List<TrackerEvent> caused) {
        StateFix end = Objects.requireNonNull(live.fix());
        List<CollectionTrack> tracks = Gaps.isGap(start.time, end.getTime()) ? fixed(live.tracks()) : List.of();
        if (!tracks.isEmpty()) {
            Gap bounds = Gaps.before(start.time, end.getTime(), withoutInside(caused));
            String topic = Objects.requireNonNull(live.fixTopic());
            TripGap gap = new TripGap(bounds, fixed(start.tracks), end, topic, hashesOf(tracks));
            GAPS.append(gaps, gap, any -> true, visits.stateBudget());
        }
    }

    /** Notes if a late fix has reached a limit of the gaps. Call it before {@link #reserveGap}. */
    public void noteLimit(long time) {
        if (!fixed(live.tracks()).isEmpty()) {
            GAPS.noteLimit(gaps, time, any -> true, visits.stateBudget());
        }
    }

    /** Keeps the gap of a late message until it is settled. Returns false if the time lies in no gap. */
    public boolean reserveGap(long time, long appendedAt) {
        TripGap gap = GAPS.at(gaps, time, any -> true);
        if (gap != null) {
            gaps.set(gaps.indexOf(gap), with(gap, Gaps.unsettled(gap.getBounds(), appendedAt), gap.getTracks()));
        }
        return gap != null;
    }

    /**
     * Returns whether a late fix is a stray fix between the fix that begins its gap and the next known fix.
     *
     * @param buffered the other late fixes, oldest first
     */
    public boolean isStray(Fix fix, String topic, Stream<StateFix> buffered) {
        LastFix late = LastFix.NONE.advance(fix);
        TripGap gap = GAPS.at(gaps, late.time(), any -> true);
        if (gap == null) {
            return false;
        }
        LastFix before = gap.getTracks().stream()
                .map(track -> GeofenceVisits.lastFix(track.getFix()))
                .max(Comparator.comparingLong(LastFix::time))
                .orElse(LastFix.NONE);
        StrayRule rule = rules.strayRule(topic, gap.getTracks());
        LastFix end = GeofenceVisits.lastFix(gap.getEnd());
        return rule.isJump(before, late)
                && rule.isStray(
                        before,
                        late,
                        buffered.map(GeofenceVisits::lastFix)
                                .filter(next -> next.time() >= late.time() && !StrayRule.repeats(late, next))
                                .findFirst()
                                .filter(next -> next.time() < end.time())
                                .orElse(end));
    }

    /** Applies a late fix to its gap, and returns its events. The fixes of a batch must be passed oldest first. */
    public List<TrackerEvent> applyLate(Fix fix, String topic, LateEvents batch) {
        StateFix late = GeofenceVisits.stateAfter(null, fix);
        long time = late.getTime();
        List<TrackerEvent> settled = settleIf(other -> GAPS.isFilledBefore(other, time), batch);
        TripGap gap = GAPS.at(gaps, time, any -> true);
        Trial step = gap == null ? null : step(gap, fix, topic);
        if (gap == null || step == null) {
            return settled;
        }
        GAPS.remove(gaps, gap, visits.stateBudget());
        Gap bounds = gap.getBounds();
        step.events.forEach(event -> live.correct(event, bounds.getUntil()));
        Gaps.GapStep rest = Gaps.fill(bounds, time, fix.appendedAt(), step.events);
        long now = Objects.requireNonNull(live.fix()).getTime();
        GAPS.add(gaps, with(gap, rest.gap(), step.tracks), now, visits.stateBudget());
        if (Gaps.isGap(bounds.getSince(), time)) {
            Gap start = Gaps.beforeLate(bounds.getSince(), time, withoutInside(step.events));
            TripGap before = new TripGap(start, gap.getTracks(), late, topic, hashesOf(step.tracks));
            GAPS.add(gaps, before, now, visits.stateBudget());
        }
        return concat(settled, rest.events());
    }

    public boolean hasCrowdedGaps() {
        return GAPS.isCrowded(gaps);
    }

    /** Ends a batch of calls of {@link #applyLate}, before its events are published. */
    public void endLateBatch(LateEvents batch) {
        gaps.replaceAll(gap -> GAPS.isSettled(gap) ? gap : join(gap, batch));
    }

    /** Takes back the late enter of each visit that lasts until the fix after the gap, if that fix has reported it. */
    private TripGap join(TripGap gap, LateEvents batch) {
        Gap bounds = gap.getBounds();
        for (CollectionTrack track : gap.getTracks()) {
            for (CollectionVisit visit : track.getVisits()) {
                TrackerEvent enter = bounds.getReported().contains(hashOf(track, visit.getGeofence()))
                        ? batch.lastIn(bounds, EventKind.ENTER, track.getCollection(), visit.getGeofence())
                        : null;
                bounds = enter == null ? bounds : batch.withdraw(bounds, enter);
            }
        }
        return with(gap, bounds, gap.getTracks());
    }

    /** Settles the gaps into which no late fix has arrived for a while by the end of the uptime. */
    public List<TrackerEvent> settleGaps(Uptime uptime, LateEvents batch) {
        return settleIf(gap -> GAPS.due(gap, uptime) <= uptime.until(), batch);
    }

    /** Returns when the next gap must be settled; {@link Uptime#NEVER} if all are settled. */
    public long nextSettling(Uptime uptime) {
        return GAPS.nextDue(gaps, uptime);
    }

    private List<TrackerEvent> settleIf(Predicate<TripGap> isDue, LateEvents batch) {
        return ofEach(List.copyOf(gaps), gap -> isDue.test(gap) ? settle(gap, batch) : List.of());
    }

    private List<TrackerEvent> settle(TripGap filled, LateEvents batch) {
        TripGap gap = join(filled, batch);
        Trial step = step(gap, visits.fixAt(gap.getEnd(), gap.getEnd().getTime()), gap.getEndTopic());
        Gaps.GapStep settled = Gaps.settle(
                gap.getBounds(),
                step == null ? List.of() : concat(withoutInside(step.events), differences(gap, step.tracks)));
        gaps.set(gaps.indexOf(filled), with(gap, settled.gap(), gap.getTracks()));
        changed = true;
        return settled.events();
    }

    /**
     * Returns the events that lead from the visits after a buffer to those of the live trip. The two differ if the fix
     * after the gap lies within the hysteresis of a geofence, where it continues a visit but begins none.
     */
    private List<TrackerEvent> differences(TripGap gap, List<CollectionTrack> tracks) {
        List<TrackerEvent> missing = new ArrayList<>();
        StateFix end = gap.getEnd();
        List<Integer> atEnd = gap.getVisitsAtEnd();
        for (CollectionTrack track : atEnd == null ? List.<CollectionTrack>of() : fixed(tracks)) {
            GeofenceCollection collection =
                    Objects.requireNonNull(rules.collections().get(track.getCollection()));
            if (!live.hasReached(track.getCollection(), gap.getEnd().getTime())) {
                continue;
            }
            Set<String> visited = new HashSet<>();
            for (CollectionVisit visit : track.getVisits()) {
                visited.add(visit.getGeofence());
                if (!atEnd.contains(hashOf(track, visit.getGeofence())) && !covers(collection, visit, gap.getEnd())) {
                    missing.add(visits.eventAt(Event.EXIT, collection, visit, end.getTime(), end));
                }
            }
            for (GeofenceCollection.Member near : collection.near(gap.getEnd())) {
                if (atEnd.contains(hashOf(track, near.id())) && visited.add(near.id())) {
                    var visit = new CollectionVisit(near.id(), gap.getEnd().getTime(), 0L, near.properties());
                    missing.add(visits.eventAt(Event.ENTER, collection, visit, end.getTime(), end));
                }
            }
        }
        return missing;
    }

    private static boolean covers(GeofenceCollection collection, CollectionVisit visit, StateFix fix) {
        return Objects.requireNonNull(collection.member(visit.getGeofence()))
                .area()
                .covers(GeofenceVisits.locationOf(fix));
    }

    private static List<Integer> hashesOf(List<CollectionTrack> tracks) {
        List<Integer> hashes = new ArrayList<>(0);
        tracks.forEach(track -> track.getVisits().forEach(visit -> hashes.add(hashOf(track, visit.getGeofence()))));
        return hashes;
    }

    private static int hashOf(CollectionTrack track, String geofence) {
        return Gaps.hashOf(EventKind.ENTER, track.getCollection(), geofence);
    }

    private static TripGap with(TripGap gap, Gap bounds, List<CollectionTrack> tracks) {
        return new TripGap(bounds, tracks, gap.getEnd(), gap.getEndTopic(), gap.getVisitsAtEnd());
    }

    /** Applies a fix to the tracks at the start of a gap. Returns null if testing it takes too much work. */
    private @Nullable Trial step(TripGap gap, Fix fix, String topic) {
        CollectionRules fixed =
                new CollectionRules(rules.document(), rules.collections(), MovingEntities.NONE, rules.pending());
        Trip trip = new Trip(fixed, visits.forTrial(), GeofenceVisits.stateAfter(null, fix), topic, gap.getTracks());
        // The live trip has already ended the visits to the geofences that were removed meanwhile.
        var _ = trip.exitRemoved();
        try {
            // A collection whose own last fix is older than the gap's end has taken this fix as its newest.
            List<TrackerEvent> events = trip.apply(fix, topic).events().stream()
                    .filter(event ->
                            live.hasReached(event.collection(), gap.getBounds().getUntil()))
                    .toList();
            return new Trial(trip.tracks(), events);
        } catch (TooComplexException e) {
            LOG.warn("Ignoring a late fix of {}: {}", fix.thing(), e.getMessage());
            return null;
        }
    }

    private List<CollectionTrack> fixed(List<CollectionTrack> tracks) {
        return tracks.stream()
                .filter(track -> rules.collections().containsKey(track.getCollection()))
                .toList();
    }

    /** Omits the events {@code inside}, which belong to one fix, so that no other fix can cause them again. */
    private static List<TrackerEvent> withoutInside(List<TrackerEvent> events) {
        return events.stream().filter(event -> event.kind() != EventKind.INSIDE).toList();
    }

    /** Returns whether a time lies in a gap, or is not before the last fix. */
    public boolean knowsVisitsAt(long time) {
        return live.fix() == null || time >= live.fix().getTime() || GAPS.at(gaps, time + 1, any -> true) != null;
    }

    /** Returns whether a time lies in a long gap, for which late fixes may still arrive. */
    public boolean awaitsFixesAt(long time) {
        return GAPS.at(gaps, time, GAPS::isLong) != null;
    }

    /** Returns a time and, in ascending order, the times of the fixes after it that end a gap. */
    public long[] timesFrom(long time) {
        LongStream ends = gaps.stream().mapToLong(gap -> gap.getBounds().getUntil());
        return LongStream.concat(
                        LongStream.of(time), ends.filter(end -> end > time).sorted())
                .toArray();
    }

    /** Returns the tracks with the entity's visits at a time, as far as they are still known. */
    public List<CollectionTrack> tracksAt(long time) {
        TripGap gap = GAPS.at(gaps, time + 1, any -> true);
        return gap == null ? live.tracks() : gap.getTracks();
    }

    public boolean hasChanged() {
        return changed;
    }

    public List<TripGap> toRecords() {
        return gaps;
    }
}
