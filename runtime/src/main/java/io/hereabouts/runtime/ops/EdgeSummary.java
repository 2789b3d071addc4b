package io.hereabouts.runtime.ops;

import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * The state of an edge. Its numbers are null while they are not known; counts of messages are totals since its start.
 *
 * @param http {@code host:port}
 * @param state {@code ready}, {@code not ready} or {@code unreachable}
 * @param reasons why it is not ready
 * @param lag deliveries in Kafka that it has not read
 * @param dropped by reason
 * @param fieldEdges whose uplink it is
 */
public record EdgeSummary(
        String id,
        @Nullable String http,
        String state,
        List<String> reasons,
        @Nullable Long connections,
        @Nullable Long sessions,
        @Nullable Long subscriptions,
        @Nullable Long queued,
        @Nullable Long published,
        @Nullable Long delivered,
        @Nullable Long lag,
        Map<String, Long> dropped,
        List<Field> fieldEdges) {

    /**
     * A field edge with a session at its uplink.
     *
     * @param backlog publications that wait there; null if it has not said for 30 s
     */
    public record Field(String id, String uplink, boolean connected, @Nullable Long backlog) {}

    /** @param http empty if the edge has no address */
    public static EdgeSummary unreachable(String id, String http, String reason) {
        return new EdgeSummary(
                id,
                http.isEmpty() ? null : http,
                "unreachable",
                List.of(reason),
                null,
                null,
                null,
                null,
                null,
                null,
                null,
                Map.of(),
                List.of());
    }
}
