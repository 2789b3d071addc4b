package io.hereabouts.bridge.event;

import io.hereabouts.model.geofence.Event;
import io.hereabouts.schemas.subscription.Subscription;

/**
 * A geofence event, such as an enter or exit, that was detected for one subscription.
 *
 * @param covered whether the fix that caused the event is inside the subscription's area
 */
public record Detected(Subscription subscription, Event event, boolean covered) {}
