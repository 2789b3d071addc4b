package io.hereabouts.bridge.event;

import io.hereabouts.model.event.EventRule;
import io.hereabouts.model.event.Visit;
import io.hereabouts.model.geofence.Area;
import io.hereabouts.model.geofence.Detection;
import io.hereabouts.model.geofence.FenceIndex;
import io.hereabouts.model.geofence.Geofence;
import io.hereabouts.schemas.subscription.Subscription;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * A subscription to events, with its current area. This object stays the same when the subscription is replaced, so
 * that things inside the area do not enter again. Confined to the edge loop.
 */
final class Fence implements EventRule.Watched {

    /** A list that contains only a visit to this fence. Most tracks inside the fence share this list to save memory. */
    final List<Visit<Fence>> singleVisitList = List.of(new Visit<>(this, 0));

    final Detector detector;
    Subscription subscription;

    /** The area that is watched; null while it is unknown, for example for {@code AROUND} without a client location. */
    @Nullable
    Area area;

    /** This fence's entry in the spatial index of the {@link DetectorGroup}; null while the fence has no area. */
    FenceIndex.@Nullable Entry<Fence> groupEntry;

    /**
     * This fence's entry in the spatial index of its {@link Detector}; null unless the fence has an area and detects
     * {@code cross}.
     */
    FenceIndex.@Nullable Entry<Fence> detectorEntry;

    /** True once the subscription has ended. Tracks may still contain visits to this fence, which readers must skip. */
    boolean removed;

    Fence(Detector detector, Subscription subscription) {
        this.detector = detector;
        this.subscription = subscription;
    }

    @Override
    public @Nullable Area area() {
        return area;
    }

    @Override
    public Detection detection() {
        return Objects.requireNonNull(subscription.constraint().detection());
    }

    /**
     * Returns whether a delivery with these handles matches the neighborhood or region of this fence's subscription.
     */
    boolean isRoutedBy(List<Long> handles) {
        return handles.contains(subscription.handle());
    }

    /** Returns whether this is a geofence around the thing itself, which never enters or leaves its own geofence. */
    boolean surrounds(String thing) {
        return subscription.constraint().geofence() instanceof Geofence.AroundEntity around
                && around.entity().value().equals(thing);
    }
}
