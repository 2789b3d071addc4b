package io.hereabouts.bridge.event;

import io.hereabouts.model.geofence.Event;
import io.hereabouts.schemas.avro.WaitingDelivery;
import io.hereabouts.schemas.subscription.Subscription;
import org.jspecify.annotations.Nullable;

/**
 * A geofence event, such as an enter or exit, that was detected for one subscription.
 *
 * @param covered whether the fix that caused the event is inside the subscription's area
 * @param gone null unless the event is the exit of a forgotten entity
 * @param waited the earlier delivery whose fix has caused the event after a wait; null if the present one has
 */
public record Detected(
        Subscription subscription,
        Event event,
        boolean covered,
        @Nullable Gone gone,
        @Nullable WaitingDelivery waited) {

    /** Creates an event that a fix has caused at once. */
    public Detected(Subscription subscription, Event event, boolean covered) {
        this(subscription, event, covered, null, null);
    }
}
