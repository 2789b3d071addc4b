package io.hereabouts.bridge.event;

import io.hereabouts.bridge.subscription.Subscription;
import io.hereabouts.model.geofence.Event;

/**
 * An event that a subscription asks for.
 *
 * @param covered whether the fix is inside the subscription's area
 */
public record Detected(Subscription subscription, Event event, boolean covered) {}
