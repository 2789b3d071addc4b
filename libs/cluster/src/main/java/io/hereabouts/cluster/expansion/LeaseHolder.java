package io.hereabouts.cluster.expansion;

import io.hereabouts.cluster.lease.EdgeRegistry;
import io.hereabouts.cluster.lease.EdgesLog;
import io.hereabouts.model.interest.EdgeId;
import java.time.Duration;
import java.util.Comparator;
import java.util.List;
import java.util.stream.Collectors;

/**
 * An edge that holds a lease. A partition expansion waits for every such edge, even if the edge is not running.
 * Immutable.
 *
 * @param age the time since the edge's last heartbeat
 * @param isSilent whether that time is at least {@code router.edge-timeout}
 */
public record LeaseHolder(EdgeId edge, EdgeRegistry.Lease lease, Duration age, boolean isSilent) {

    /** Reads the log of edges to its end, and returns all edges that hold a lease, sorted by id. */
    public static List<LeaseHolder> all(EdgesLog log, Duration edgeTimeout) {
        log.readToEnd();
        long now = System.currentTimeMillis();
        return log.registry().leases().entrySet().stream()
                .map(held -> {
                    Duration age = held.getValue().age(now);
                    return new LeaseHolder(held.getKey(), held.getValue(), age, age.compareTo(edgeTimeout) >= 0);
                })
                .sorted(Comparator.comparing(LeaseHolder::edge))
                .toList();
    }

    /**
     * Returns one line with the host and the heartbeat age of each edge, and with advice for the edges that are silent.
     */
    public static String describe(List<LeaseHolder> holders) {
        return holders.stream().map(LeaseHolder::describe).collect(Collectors.joining("; "));
    }

    private String describe() {
        String advice = " (start the edge, wait for edge.expiry, or run 'topics expand' with --without " + edge + ")";
        return "edge " + edge + " on " + lease.host() + ", last heartbeat " + age.toSeconds() + " s ago"
                + (isSilent ? advice : "");
    }
}
