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

/** A subscription to events. It stays the same object when that is replaced, so that visits go on. */
final class Fence {

    /** Most tracks that are inside have just this, and share it. */
    final List<Visit> soleVisit = List.of(new Visit(this, 0));

    Subscription subscription;

    /** Null while it has nothing to follow. */
    @Nullable
    Area area;

    FenceIndex.@Nullable Entry<Fence> entry;

    /** Its visits are then left out wherever they are met. */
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

    /** Whether a fix that it does not cover is too near for an exit. */
    boolean tolerates(Fix fix, WorkBudget budget) {
        double metres = Math.max(detection().hysteresis(), fix.accuracy());
        return area != null && metres > 0 && area.isNear(fix.location(), metres, budget);
    }

    /** For a line that ends outside. */
    boolean isCrossedBy(Location from, Location to, WorkBudget budget) {
        return area != null && area.isCrossedBy(from, to, budget) && !area.covers(from, budget);
    }

    void report(Event event, boolean covered, List<Detected> out) {
        if (detects(event)) {
            out.add(new Detected(subscription, event, covered));
        }
    }
}
