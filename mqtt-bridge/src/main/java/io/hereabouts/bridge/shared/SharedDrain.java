package io.hereabouts.bridge.shared;

import io.hereabouts.bridge.runtime.EdgeLoop;
import io.hereabouts.bridge.runtime.Fencing;
import io.hereabouts.bridge.subscription.SubscriptionStore;
import java.time.Duration;

/**
 * Delays the shutdown of an edge, so that the edge can reroute the deliveries that still arrive for its shared
 * subscription groups. Routers do not confirm that they have stopped sending. The drain therefore ends after one second
 * without a reroute, or after 5 s at the latest.
 */
final class SharedDrain {

    private static final Duration QUIET = Duration.ofSeconds(1);
    private static final Duration TIMEOUT = Duration.ofSeconds(5);

    private final Fencing fencing;
    private final EdgeLoop loop;
    private final SubscriptionStore store;
    private final Rerouter rerouter;

    /** The last time at which the edge was rerouting or writing interests; -1 at first. Confined to the edge loop. */
    private long busyAt = -1;

    SharedDrain(Fencing fencing, EdgeLoop loop, SubscriptionStore store, Rerouter rerouter) {
        this.fencing = fencing;
        this.loop = loop;
        this.store = store;
        this.rerouter = rerouter;
    }

    /** Blocks until the drain has ended. Must not be called on the edge loop. */
    void await() {
        // A fenced edge does not drain, because the process that takes over its id reads its deliveries.
        if (!fencing.isFenced() && loop.submit(store.subscriptions()::hasGroups).join()) {
            var unused = loop.await(this::isQuiet, TIMEOUT);
        }
    }

    private boolean isQuiet() {
        long now = loop.now();
        busyAt = busyAt < 0 || !store.isFlushed() ? now : Math.max(busyAt, rerouter.busyAt(now));
        return now - busyAt >= QUIET.toMillis();
    }
}
