package io.hereabouts.cli.doctor;

import io.hereabouts.cli.common.Plural;
import io.hereabouts.cli.edges.EdgeOptions;
import io.hereabouts.edgeapi.EdgeSummary.Refusal;
import io.hereabouts.edgeapi.Edges;
import io.hereabouts.runtime.http.HttpStatusException;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.Comparator;
import java.util.Optional;
import java.util.stream.Collectors;

/**
 * The hint of {@code doctor} about the clients that the edges have refused recently. It is never a failure, because
 * anybody who reaches an edge can cause a refusal. Stateless.
 */
final class RefusalsCheck {

    private static final String NAME = "refusals";
    private static final int MAX_SHOWN = 10;

    private RefusalsCheck() {}

    /** Asks the edges for their refusals. Returns empty if they have none. */
    static Optional<Check> run(Edges edges) {
        long begin = System.nanoTime();
        String lines;
        try {
            lines = edges.summaries().stream()
                    .flatMap(edge -> edge.refusals().stream())
                    .sorted(Comparator.comparing(RefusalsCheck::time).reversed())
                    .limit(MAX_SHOWN)
                    .map(RefusalsCheck::line)
                    .collect(Collectors.joining());
        } catch (HttpStatusException e) {
            return Optional.of(Check.skipped(NAME, EdgeOptions.advised(e)));
        }
        String detail = "the latest refusals and other problems of clients:" + lines;
        return lines.isEmpty()
                ? Optional.empty()
                : Optional.of(new Check(NAME, Check.State.HINT, detail, (System.nanoTime() - begin) / 1_000_000));
    }

    private static Instant time(Refusal refusal) {
        return Instant.parse(refusal.at()).truncatedTo(ChronoUnit.SECONDS);
    }

    private static String line(Refusal refusal) {
        String client = refusal.client().isEmpty() ? "a client" : '"' + refusal.client() + '"';
        String times = Plural.of(refusal.count(), "time", "times");
        return "%n  %s %s at %s: %s (%s, %s)"
                .formatted(time(refusal), client, refusal.address(), refusal.detail(), refusal.reason(), times);
    }
}
