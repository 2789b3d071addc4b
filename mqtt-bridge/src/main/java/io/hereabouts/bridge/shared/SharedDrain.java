package io.hereabouts.bridge.shared;

import io.hereabouts.bridge.runtime.EdgeRuntime;
import io.hereabouts.bridge.subscription.SubscriptionStore;
import java.time.Duration;

/**
 * Keeps an edge that stops reading after its clients are gone, so that it reroutes what is still routed here for their
 * groups. Routers do not say when they have noticed, so the drain ends when nothing has come for a while.
 */
final class SharedDrain {

    private static final Duration QUIET = Duration.ofSeconds(1);
    private static final Duration TIMEOUT = Duration.ofSeconds(5);

    private final EdgeRuntime runtime;
    private final SubscriptionStore store;
    private final Rerouter rerouter;

    /** Of the edge's thread. */
    private long busyAt = -1;

    SharedDrain(EdgeRuntime runtime, SubscriptionStore store, Rerouter rerouter) {
        this.runtime = runtime;
        this.store = store;
        this.rerouter = rerouter;
    }

    /** Not for the edge's thread. */
    void await() {
        // once fenced, another process gets what is routed here
        if (!runtime.isFenced()
                && runtime.loop().submit(store.subscriptions()::hasGroups).join()) {
            var unused = runtime.await(this::isQuiet, TIMEOUT);
        }
    }

    private boolean isQuiet() {
        long now = runtime.now();
        busyAt = busyAt < 0 || !store.isFlushed() ? now : Math.max(busyAt, rerouter.busyAt(now));
        return now - busyAt >= QUIET.toMillis();
    }
}
