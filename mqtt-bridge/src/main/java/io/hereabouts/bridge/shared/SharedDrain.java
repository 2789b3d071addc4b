package io.hereabouts.bridge.shared;

import io.hereabouts.bridge.runtime.EdgeLoop;
import io.hereabouts.bridge.runtime.Fencing;
import io.hereabouts.bridge.subscription.KnownGroups;
import java.time.Duration;
import java.util.function.BooleanSupplier;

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
    private final KnownGroups groups;
    private final BooleanSupplier areInterestsFlushed;
    private final Rerouter rerouter;

    /** The last time at which the edge was rerouting or writing interests; -1 at first. Confined to the edge loop. */
    private long busyAt = -1;

    SharedDrain(
            Fencing fencing,
            EdgeLoop loop,
            KnownGroups groups,
            BooleanSupplier areInterestsFlushed,
            Rerouter rerouter) {
        this.fencing = fencing;
        this.loop = loop;
        this.groups = groups;
        this.areInterestsFlushed = areInterestsFlushed;
        this.rerouter = rerouter;
    }

    /** Blocks until the drain has ended. Must not be called on the edge loop. */
    void await() {
        // A fenced edge does not drain, because the process that takes over its id reads its deliveries.
        if (!fencing.isFenced() && !loop.submit(groups::isEmpty).join()) {
            var _ = loop.await(this::isQuiet, TIMEOUT);
        }
    }

    private boolean isQuiet() {
        long now = loop.now();
        busyAt = busyAt < 0 || !areInterestsFlushed.getAsBoolean() ? now : Math.max(busyAt, rerouter.busyAt(now));
        return now - busyAt >= QUIET.toMillis();
    }
}
