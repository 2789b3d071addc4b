package io.hereabouts.model.event;

import io.hereabouts.model.cost.WorkBudget;
import io.hereabouts.model.geofence.Area;
import io.hereabouts.model.geofence.Detection;
import io.hereabouts.model.geofence.Event;
import io.hereabouts.model.geofence.Location;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Decides which geofence events, such as enter and exit, one fix of one moving thing causes. {@link #apply} is a pure
 * function of the thing's state, the fix and the geofences. The caller stores the state between fixes.
 *
 * @param <F> the caller's type for a geofence
 */
public final class EventRule<F extends EventRule.Watched> {

    /** A geofence together with the events to detect at it. */
    public interface Watched {
        /**
         * Returns the current area of the geofence, or null while the area is unknown. An unknown area covers nothing.
         */
        @Nullable
        Area area();

        Detection detection();

        default boolean detects(Event event) {
            return detection().events().contains(event);
        }
    }

    /**
     * An event that a fix has caused at a geofence.
     *
     * @param covered whether the fix is inside the geofence
     */
    public record Occurrence<F>(F fence, Event event, boolean covered) {}

    /**
     * The outcome of one fix.
     *
     * @param visits the thing's visits after the fix, to be passed to the next call of {@link #apply}
     * @param events the events that the fix has caused
     */
    public record Result<F>(List<Visit<F>> visits, List<Occurrence<F>> events) {}

    private final Fix fix;
    private final WorkBudget budget = WorkBudget.forOneLocation();
    private final Result<F> result = new Result<>(new ArrayList<>(), new ArrayList<>());

    private EventRule(Fix fix) {
        this.fix = fix;
    }

    /**
     * Returns the events that a fix causes, and the visits that are open after it. The fix must not be
     * {@linkplain LastFix#isNewerThan late}. Takes time in proportion to the number of visits and candidates.
     *
     * @param last the thing's previous fix, or {@link LastFix#NONE}
     * @param visits the visits of the thing before the fix
     * @param candidates the geofences to test; duplicates are allowed. The list must include every geofence that covers
     *     the fix, and every geofence that detects {@code cross} and meets the line from the {@linkplain LastFix#origin
     *     previous location} to the fix.
     * @throws TooComplexException if all tests together exceed the work budget for one location
     */
    public static <F extends Watched> Result<F> apply(
            LastFix last, List<Visit<F>> visits, Fix fix, List<F> candidates) {
        EventRule<F> rule = new EventRule<>(fix);
        Set<F> decided = new HashSet<>();
        for (Visit<F> visit : visits) {
            decided.add(visit.fence());
            rule.stayOrExit(visit, last.millisUntil(fix));
        }
        Location origin = last.origin(fix);
        for (F fence : candidates) {
            if (decided.add(fence)) {
                rule.enterOrCross(fence, origin);
            }
        }
        return rule.result;
    }

    /**
     * Returns whether a location outside a geofence is so near that a visit continues. The tolerance is the geofence's
     * hysteresis, or the accuracy of the location if that is larger.
     *
     * @param accuracy in meters; 0 if it is unknown
     * @throws TooComplexException if the test exceeds the budget
     */
    public static boolean isWithinTolerance(Watched fence, Location location, double accuracy, WorkBudget budget) {
        Area area = fence.area();
        double tolerance = Math.max(fence.detection().hysteresis(), accuracy);
        return area != null && tolerance > 0 && area.isNear(location, tolerance, budget);
    }

    private void stayOrExit(Visit<F> visit, long elapsed) {
        Area area = visit.fence().area();
        boolean covered = area != null && area.covers(fix.location(), budget);
        if (covered || isWithinTolerance(visit.fence(), fix.location(), fix.accuracy(), budget)) {
            stay(visit, elapsed, covered);
        } else {
            report(visit.fence(), Event.EXIT, false);
        }
    }

    private void enterOrCross(F fence, @Nullable Location origin) {
        Area area = fence.area();
        if (area == null) {
            return;
        }
        if (area.covers(fix.location(), budget)) {
            report(fence, Event.ENTER, true);
            stay(new Visit<>(fence, 0), 0, true);
        } else if (origin != null
                && fence.detects(Event.CROSS)
                && area.isCrossedBy(origin, fix.location(), budget)
                && !area.covers(origin, budget)) {
            report(fence, Event.CROSS, false);
        }
    }

    private void stay(Visit<F> visit, long elapsed, boolean covered) {
        F fence = visit.fence();
        if (covered) {
            report(fence, Event.INSIDE, true);
        }
        if (visit.millis() == Visit.DWELT || !fence.detects(Event.DWELL)) {
            result.visits.add(visit);
        } else if (visit.millis() + elapsed < fence.detection().dwellMillis()) {
            result.visits.add(new Visit<>(fence, visit.millis() + elapsed));
        } else {
            report(fence, Event.DWELL, covered);
            result.visits.add(new Visit<>(fence, Visit.DWELT));
        }
    }

    private void report(F fence, Event event, boolean covered) {
        if (fence.detects(event)) {
            result.events.add(new Occurrence<>(fence, event, covered));
        }
    }
}
