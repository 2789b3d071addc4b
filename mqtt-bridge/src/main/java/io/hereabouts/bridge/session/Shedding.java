package io.hereabouts.bridge.session;

import static io.hereabouts.runtime.ops.MonotonicClock.MONOTONIC;

import io.hereabouts.bridge.runtime.EdgeLoop;
import java.time.Duration;
import java.util.List;
import java.util.function.BooleanSupplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Disconnects the clients of a stopping edge gradually, so that the other edges do not get all logins and hand-overs at
 * once. The remaining clients are served in the meantime. Runs on the thread that closes the edge.
 */
final class Shedding {

    private static final Logger LOG = LoggerFactory.getLogger(Shedding.class);

    /** The number of clients that may reconnect all at once. */
    private static final int FEW_CLIENTS = 100;

    /** The time in which a load balancer notices that the edge is not ready. The shipped HAProxy needs 2 s. */
    private static final Duration NOTICE = Duration.ofSeconds(3);

    private static final int MIN_PER_TICK = 20;

    /** Together with {@link #NOTICE}, this is half of the 60 s in which an edge must stop and store its sessions. */
    private static final Duration MAX_DURATION = Duration.ofSeconds(27);

    private Shedding() {}

    /**
     * Blocks until few clients are left. The edge must already report that it is not ready.
     *
     * @param canMove tests on the edge loop whether another edge can take clients; if not, this method returns
     */
    static void run(EdgeLoop loop, SessionCoordinator coordinator, BooleanSupplier canMove) {
        BooleanSupplier cannotMove = () -> !canMove.getAsBoolean();
        if (loop.submit(coordinator::connections).join().size() <= FEW_CLIENTS || loop.await(cannotMove, NOTICE)) {
            return;
        }
        loop.execute(coordinator::refuseNewConnections);
        List<ClientConnection> rest = loop.submit(coordinator::connections).join();
        LOG.info("Disconnecting {} clients gradually, within {} s", rest.size(), MAX_DURATION.toSeconds());
        long deadline = MONOTONIC.millis() + MAX_DURATION.toMillis();
        while (rest.size() > FEW_CLIENTS && !loop.await(cannotMove, EdgeLoop.TICK)) {
            long ticksLeft = Math.max(1, (deadline - MONOTONIC.millis()) / EdgeLoop.TICK.toMillis());
            List<ClientConnection> batch = rest.subList(0, (int) Math.max(MIN_PER_TICK, rest.size() / ticksLeft));
            loop.execute(() -> batch.forEach(ClientConnection::drain));
            rest = rest.subList(batch.size(), rest.size());
        }
    }
}
