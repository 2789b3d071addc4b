package io.hereabouts.bridge.event;

import io.hereabouts.model.geofence.Event;
import io.hereabouts.schemas.subscription.Subscription;
import org.jspecify.annotations.Nullable;

/**
 * A geofence event, such as an enter or exit, that was detected for one subscription.
 *
 * @param covered whether the fix that caused the event is inside the subscription's area
 * @param gone null unless the event is the exit of a forgotten entity
 */
public record Detected(
        Subscription subscription,
        Event event,
        boolean covered,
        @Nullable Gone gone) {

    /** Creates an event that a fix has caused. */
    public Detected(Subscription subscription, Event event, boolean covered) {
        this(subscription, event, covered, null);
    }
}
