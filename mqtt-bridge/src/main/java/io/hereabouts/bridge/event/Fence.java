package io.hereabouts.bridge.event;

import io.hereabouts.bridge.subscription.Subscription;
import io.hereabouts.model.cost.WorkBudget;
import io.hereabouts.model.geofence.Area;
import io.hereabouts.model.geofence.Detection;
import io.hereabouts.model.geofence.Event;
import io.hereabouts.model.geofence.FenceIndex;
import io.hereabouts.model.geofence.Location;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * A subscription to events, with its current area. Replacing the subscription keeps this object, so that visits
 * continue.
 */
final class Fence {

    /** The list with one visit to this fence. Most tracks inside the fence share it, which saves memory. */
    final List<Visit> soleVisit = List.of(new Visit(this, 0));

    Subscription subscription;

    /** Null while the area is unknown, for example for {@code AROUND} while the client has no location. */
    @Nullable
    Area area;

    FenceIndex.@Nullable Entry<Fence> entry;

    /** Whether the subscription has ended. Its visits are not deleted at once, but skipped when they are read. */
    boolean removed;

    Fence(Subscription subscription) {
        this.subscription = subscription;
    }

    Detection detection() {
        return Objects.requireNonNull(subscription.constraint().detection());
    }

    boolean detects(Event event) {
        return detection().events().contains(event);
    }

    boolean covers(Location location, WorkBudget budget) {
        return area != null && area.covers(location, budget);
    }

    /** Whether a fix outside the area is within the hysteresis or its own accuracy, so that it causes no exit. */
    boolean tolerates(Fix fix, WorkBudget budget) {
        double metres = Math.max(detection().hysteresis(), fix.accuracy());
        return area != null && metres > 0 && area.isNear(fix.location(), metres, budget);
    }

    /** Whether the line begins outside the area and passes through it. The caller has checked that it ends outside. */
    boolean isCrossedBy(Location from, Location to, WorkBudget budget) {
        return area != null && area.isCrossedBy(from, to, budget) && !area.covers(from, budget);
    }

    void report(Event event, boolean covered, List<Detected> out) {
        if (detects(event)) {
            out.add(new Detected(subscription, event, covered));
        }
    }
}
