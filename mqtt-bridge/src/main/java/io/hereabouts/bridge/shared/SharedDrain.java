package io.hereabouts.bridge.shared;

import io.hereabouts.bridge.runtime.EdgeLifecycle;
import io.hereabouts.bridge.runtime.EdgeLoop;
import io.hereabouts.bridge.subscription.SubscriptionStore;
import java.time.Duration;

/**
 * Delays the shutdown of an edge, so that it can reroute the publications that still arrive for its former members of
 * shared subscriptions. Routers do not confirm that they have stopped sending, so the drain ends after a quiet second.
 */
final class SharedDrain {

    private static final Duration QUIET = Duration.ofSeconds(1);
    private static final Duration TIMEOUT = Duration.ofSeconds(5);

    private final EdgeLifecycle lifecycle;
    private final EdgeLoop loop;
    private final SubscriptionStore store;
    private final Rerouter rerouter;

    /** Owned by the edge loop. */
    private long busyAt = -1;

    SharedDrain(EdgeLifecycle lifecycle, EdgeLoop loop, SubscriptionStore store, Rerouter rerouter) {
        this.lifecycle = lifecycle;
        this.loop = loop;
        this.store = store;
        this.rerouter = rerouter;
    }

    /** Blocks until the drain has ended. Must not be called on the edge loop. */
    void await() {
        // A fenced edge has nothing to drain, because its successor reads the deliveries.
        if (!lifecycle.isFenced()
                && loop.submit(store.subscriptions()::hasGroups).join()) {
            var unused = loop.await(this::isQuiet, TIMEOUT);
        }
    }

    private boolean isQuiet() {
        long now = loop.now();
        busyAt = busyAt < 0 || !store.isFlushed() ? now : Math.max(busyAt, rerouter.busyAt(now));
        return now - busyAt >= QUIET.toMillis();
    }
}
