package io.hereabouts.bridge.subscription;

import io.hereabouts.schemas.subscription.Subscription;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Subscriptions with distinct keys, oldest first. In a fleet, most clients and most topic filters have only one
 * subscription, so the map and its keys are allocated only for a second subscription. Confined to the edge loop.
 */
final class SubscriptionsByKey {

    private @Nullable Subscription only;
    private @Nullable Map<Subscription.Key, Subscription> several;
    private long bytes;

    @Nullable
    Subscription get(Subscription.Key key) {
        if (several != null) {
            return several.get(key);
        }
        return only != null && only.key().equals(key) ? only : null;
    }

    /** Adds a subscription. Returns the subscription with the same key that it replaces, if any. */
    @Nullable
    Subscription put(Subscription subscription) {
        Subscription previous = get(subscription.key());
        if (only != null && previous == null) {
            several = new LinkedHashMap<>(Map.of(only.key(), only));
            only = null;
        }
        if (several == null) {
            only = subscription;
        } else {
            several.put(subscription.key(), subscription);
        }
        bytes += subscription.bytes() - (previous == null ? 0 : previous.bytes());
        return previous;
    }

    @Nullable
    Subscription remove(Subscription.Key key) {
        Subscription removed = several == null ? get(key) : several.remove(key);
        if (removed != null) {
            only = null;
            bytes -= removed.bytes();
        }
        return removed;
    }

    /** May be called on any thread. */
    int size() {
        Map<Subscription.Key, Subscription> all = several;
        return all != null ? all.size() : (only == null ? 0 : 1);
    }

    /** Returns the subscriptions. The result is valid until the next change. */
    Collection<Subscription> values() {
        if (several != null) {
            return several.values();
        }
        return only == null ? List.of() : List.of(only);
    }

    /** Returns the sum of {@link Subscription#bytes()}. */
    long bytes() {
        return bytes;
    }
}
