package io.hereabouts.launcher.expansion;

import io.hereabouts.model.interest.EdgeId;
import io.hereabouts.runtime.kafka.EdgeRegistry;
import io.hereabouts.runtime.kafka.EdgesLog;
import java.time.Duration;
import java.util.Comparator;
import java.util.List;
import java.util.stream.Collectors;

/**
 * An edge that has a lease, which a partition expansion waits for whether it runs or not. Immutable.
 *
 * @param age of its last heartbeat
 * @param isSilent whether that is {@code router.edge-timeout} or more
 */
public record LeaseHolder(EdgeId edge, EdgeRegistry.Lease lease, Duration age, boolean isSilent) {

    /** Reads the log to its end; all edges that have a lease, by id. */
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

    /** One line that says when each was last heard of, and what to do about one that is silent. */
    public static String describe(List<LeaseHolder> holders) {
        return holders.stream().map(LeaseHolder::describe).collect(Collectors.joining("; "));
    }

    private String describe() {
        String advice =
                " (start it; until it is removed after edge.expiry, 'topics expand' needs --without " + edge + ")";
        return "edge " + edge + " on " + lease.host() + ", last heard of " + age.toSeconds() + " s ago"
                + (isSilent ? advice : "");
    }
}
