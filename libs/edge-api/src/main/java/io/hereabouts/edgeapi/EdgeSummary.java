package io.hereabouts.edgeapi;

import io.hereabouts.schemas.status.RuleProblem;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * The state and the counters of an edge, as the HTTP API returns them. A number is null while it is unknown. The counts
 * of published, delivered and dropped messages are totals since the edge started.
 *
 * @param http the {@code host:port} of the edge's HTTP endpoint
 * @param state {@code ready}, {@code not ready} or {@code unreachable}
 * @param reasons the reasons why the edge is not ready
 * @param secured whether the edge has a security file; null if the edge is unreachable
 * @param securityRefusal why the edge has refused the current version of its security file; null unless it has
 * @param clientIdOverlap describes two users who may use the same client id; null if there are none
 * @param lag the number of deliveries in Kafka that the edge has not read yet
 * @param dropped the number of dropped messages for each reason
 * @param fieldEdges the field edges that use this edge as their uplink
 * @param refusals the latest refusals of the last hour, the newest first
 * @param ruleProblems the publish rules that leave out items or miss values; the texts are safe to print
 */
public record EdgeSummary(
        String id,
        @Nullable String http,
        String state,
        List<String> reasons,
        @Nullable Boolean secured,
        @Nullable String securityRefusal,
        @Nullable String clientIdOverlap,
        @Nullable Long connections,
        @Nullable Long sessions,
        @Nullable Long subscriptions,
        @Nullable Long queued,
        @Nullable Long published,
        @Nullable Long delivered,
        @Nullable Long lag,
        Map<String, Long> dropped,
        List<Field> fieldEdges,
        List<Refusal> refusals,
        List<RuleProblem> ruleProblems) {

    /**
     * The packets or connections of one client that the edge has refused for the same reason, or a recurring mistake
     * of the client. All texts are shortened and escaped, so they are safe to print.
     *
     * @param at the time of the latest refusal, in ISO 8601
     * @param client the client id; empty if the edge has not read one
     * @param reason the tag {@code reason} of the metric {@code hereabouts.edge.refused}, or for a mistake that causes
     *     no refusal, {@code taken_over} or {@code failing_filter}
     * @param detail explains the latest refusal
     */
    public record Refusal(String at, long count, String client, String address, String reason, String detail) {}

    /**
     * A field edge that has a session on an ordinary edge, which is its uplink to Kafka.
     *
     * @param backlog the number of publications that the field edge has not uploaded yet; null if the field edge has
     *     not reported that number in the last 30 s
     */
    public record Field(
            String id,
            String uplink,
            boolean connected,
            @Nullable Long backlog) {}

    /**
     * Returns the summary of an edge whose HTTP endpoint could not be queried. All of its numbers are null.
     *
     * @param http the {@code host:port} of the endpoint, or an empty string if the edge has announced no address
     */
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
                null,
                null,
                null,
                Map.of(),
                List.of(),
                List.of(),
                List.of());
    }
}
