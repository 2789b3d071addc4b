package io.hereabouts.bridge.event;

import io.hereabouts.bridge.subscription.Subscription;
import io.hereabouts.model.event.EventRule;
import io.hereabouts.model.event.Visit;
import io.hereabouts.model.geofence.Area;
import io.hereabouts.model.geofence.Detection;
import io.hereabouts.model.geofence.FenceIndex;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * A subscription to events, with its current area. Replacing the subscription keeps this object, so that visits
 * continue. Confined to the edge loop.
 */
final class Fence implements EventRule.Watched {

    /** The list with one visit to this fence. Most tracks inside the fence share it, which saves memory. */
    final List<Visit<Fence>> soleVisit = List.of(new Visit<>(this, 0));

    final Detector detector;
    Subscription subscription;

    /** Null while the area is unknown, for example for {@code AROUND} while the client has no location. */
    @Nullable
    Area area;

    /** The entry in the index of the {@link DetectorGroup}; null without an area. */
    FenceIndex.@Nullable Entry<Fence> groupEntry;

    /** The entry in the index of the {@link Detector}; null unless the fence has an area and detects {@code cross}. */
    FenceIndex.@Nullable Entry<Fence> detectorEntry;

    /** Whether the subscription has ended. Its visits are not deleted at once, but skipped when they are read. */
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

    /** Whether a delivery with these handles is for this fence. */
    boolean isRoutedBy(List<Long> handles) {
        return handles.contains(subscription.handle());
    }
}
