package io.hereabouts.bridge.session;

import io.hereabouts.bridge.delivery.DeliveryDispatcher;
import io.hereabouts.bridge.runtime.SessionListener;
import io.hereabouts.bridge.runtime.SessionTable;
import io.hereabouts.bridge.shared.SharedSubscriptions;
import io.hereabouts.bridge.subscription.Subscriptions;
import io.hereabouts.bridge.will.Wills;
import java.util.List;

/**
 * The features that keep something of a session.
 *
 * @param listeners called in this order
 */
public record SessionFeatures(
        SessionTable table,
        Subscriptions subscriptions,
        DeliveryDispatcher deliveries,
        SharedSubscriptions shared,
        Wills.Publisher wills,
        List<SessionListener> listeners) {}
