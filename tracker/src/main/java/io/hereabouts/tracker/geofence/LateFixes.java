package io.hereabouts.tracker.geofence;

import io.hereabouts.model.cost.TooComplexException;
import io.hereabouts.model.event.Fix;
import io.hereabouts.model.geofence.Event;
import io.hereabouts.schemas.avro.CollectionTrack;
import io.hereabouts.schemas.avro.Gap;
import io.hereabouts.schemas.avro.StateFix;
import io.hereabouts.schemas.avro.TripGap;
import io.hereabouts.tracker.message.Gaps;
import io.hereabouts.tracker.message.TrackerEvent;
import io.hereabouts.tracker.time.Uptime;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;

/**
 * The {@link Gaps} of an entity's live trip. A late fix continues a {@link Trip} from the start of its gap, so it
 * follows the same rules as any other fix. Only collections with fixed geofences take part.
 *
 * <p>An instance is a working copy that belongs to an {@code EntityTrack}. Times are epoch milliseconds. Not
 * thread-safe.
 */
public final class LateFixes {

    private static final Gaps<TripGap> GAPS = new Gaps<>(TripGap::getBounds);

    /** The tracks after a fix, and the events that the fix has caused. */
    private record Step(List<CollectionTrack> tracks, List<TrackerEvent> events) {}

    private final CollectionRules rules;
    private final GeofenceVisits visits;
    private final Trip live;
    private final List<TripGap> gaps;
    private boolean changed;

    /** Creates a working copy of the stored gaps of the live trip, which emits its events through {@code visits}. */
    public LateFixes(CollectionRules rules, GeofenceVisits visits, Trip live, List<TripGap> stored) {
        this.rules = rules;
        this.visits = visits;
        this.live = live;
        this.gaps = new ArrayList<>(stored);
    }

    /**
     * Applies a live fix to the live trip or, if it is late, to its gap. Emits the events of the fix.
     *
     * @return false if the fix is late
     * @throws TooComplexException if testing the location against a geofence collection takes too much work
     */
    public boolean apply(Fix fix, String topic) {
        long since = live.fix() == null ? Gaps.NO_MESSAGE : live.fix().getTime();
        List<CollectionTrack> before = List.copyOf(live.tracks());
        int firstEvent = visits.events().size();
        if (!live.apply(fix, topic)) {
            applyLate(fix, topic);
            return false;
        }
        StateFix end = Objects.requireNonNull(live.fix());
        if (Gaps.isGap(since, end.getTime()) && !fixed(live.tracks()).isEmpty()) {
            List<TrackerEvent> caused =
                    visits.events().subList(firstEvent, visits.events().size());
            Gap bounds = Gaps.before(since, end.getTime(), withoutInside(caused));
            GAPS.append(gaps, new TripGap(bounds, fixed(before), end, topic), any -> true);
        }
        return true;
    }

    private void applyLate(Fix fix, String topic) {
        StateFix late = GeofenceVisits.stateAfter(null, fix);
        long time = late.getTime();
        TripGap gap = GAPS.at(gaps, time, any -> true);
        if (gap == null) {
            return;
        }
        Step step = step(gap, fix, topic);
        gaps.remove(gap);
        // A late fix in another gap shows that the device has finished uploading the earlier gap.
        gaps.replaceAll(other -> GAPS.isSettled(other) ? other : settle(other));
        Gap bounds = gap.getBounds();
        step.events.forEach(event -> live.correct(event, bounds.getUntil()));
        Gap rest = Gaps.fill(bounds, time, fix.appendedAt(), step.events, visits.events());
        long now = Objects.requireNonNull(live.fix()).getTime();
        GAPS.add(gaps, new TripGap(rest, step.tracks, gap.getEnd(), gap.getEndTopic()), now);
        if (Gaps.isGap(bounds.getSince(), time)) {
            Gap start = Gaps.before(bounds.getSince(), time, withoutInside(step.events));
            GAPS.add(gaps, new TripGap(start, gap.getTracks(), late, topic), now);
        }
    }

    /** Settles the gaps into which no late fix has arrived for a while by the end of the uptime. */
    public void fireTimers(Uptime uptime) {
        gaps.replaceAll(gap -> GAPS.due(gap, uptime) <= uptime.until() ? settle(gap) : gap);
    }

    /** Returns when the next gap must be settled; {@link Uptime#NEVER} if all are settled. */
    public long nextDue(Uptime uptime) {
        return GAPS.nextDue(gaps, uptime);
    }

    private TripGap settle(TripGap gap) {
        List<TrackerEvent> caused;
        try {
            caused = step(gap, visits.fixAt(gap.getEnd(), gap.getEnd().getTime()), gap.getEndTopic()).events;
        } catch (TooComplexException e) {
            // The fix has passed this test before, so the geofences have changed since, and there is nothing to add.
            caused = List.of();
        }
        changed = true;
        Gap settled = Gaps.settle(gap.getBounds(), withoutInside(caused), visits.events());
        return new TripGap(settled, gap.getTracks(), gap.getEnd(), gap.getEndTopic());
    }

    /** Applies a fix to the tracks at the start of a gap. */
    private Step step(TripGap gap, Fix fix, String topic) {
        GeofenceVisits late = visits.withOwnEvents();
        CollectionRules fixed = new CollectionRules(rules.document(), rules.collections(), MovingEntities.NONE);
        Trip trip = new Trip(fixed, late, GeofenceVisits.stateAfter(null, fix), topic, gap.getTracks());
        // The live trip has already ended the visits to the geofences that were removed meanwhile.
        late.events().clear();
        var unused = trip.apply(fix, topic);
        // A collection whose own last fix is older than the gap's end has taken this fix as its newest.
        late.events()
                .removeIf(event ->
                        !live.hasReached(event.collection(), gap.getBounds().getUntil()));
        return new Step(trip.tracks(), late.events());
    }

    private List<CollectionTrack> fixed(List<CollectionTrack> tracks) {
        return tracks.stream()
                .filter(track -> rules.collections().containsKey(track.getCollection()))
                .toList();
    }

    /** Omits the events {@code inside}, which belong to one fix, so that no other fix can cause them again. */
    private static List<TrackerEvent> withoutInside(List<TrackerEvent> events) {
        return events.stream()
                .filter(event -> Event.parse(event.name()) != Event.INSIDE)
                .toList();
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
