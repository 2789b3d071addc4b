package io.hereabouts.bridge.event;

import io.hereabouts.bridge.subscription.Subscription;
import io.hereabouts.model.geofence.Event;

/**
 * An event that a subscription asks for.
 *
 * @param covered whether the fix is inside the subscription's area, so that its client may see the publication
 */
public record Detected(Subscription subscription, Event event, boolean covered) {}
