package io.hereabouts.perf.route;

import io.hereabouts.perf.harness.Measurement;
import io.hereabouts.perf.harness.MeasurementException;
import io.hereabouts.perf.harness.Progress;
import io.hereabouts.perf.harness.Result;
import io.hereabouts.schemas.kafka.KafkaConnection;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.ExecutionException;

/** The router against a {@code KTable} with set values, in turn, over the same publications. No state. */
public final class TableComparison {

    private TableComparison() {}

    /**
     * Adds figures and books.
     *
     * @param running the Kafka to use; empty: one is started
     * @throws MeasurementException if something did not start or stands still
     */
    public static void run(
            RouteParameters parameters, Optional<KafkaConnection> running, Progress progress, Result.Builder result)
            throws MeasurementException, InterruptedException {
        KafkaFixture.run("alternatives", running, progress, kafka -> {
            for (RouteCase shape : RouteCase.ALL) {
                if (shape.fanOut() == 1) {
                    try (RouteFixture fixture = RouteFixture.writeWithSets(parameters, shape, kafka)) {
                        run(parameters, shape, fixture, progress, result);
                    }
                }
            }
        });
    }

    private static void run(
            RouteParameters parameters, RouteCase shape, RouteFixture fixture, Progress progress, Result.Builder result)
            throws MeasurementException, InterruptedException, ExecutionException {
        var unused = RouteRound.takeTurns(
                shape.name(),
                parameters.rounds(),
                "router",
                fixture::router,
                "KTable",
                fixture::table,
                progress,
                result);
        Measurement filters = bytes(shape.name() + ": filters in Kafka", fixture.filterBytes());
        Measurement sets = bytes(shape.name() + ": sets in Kafka", fixture.setBytes());
        result.figure(filters)
                .figure(sets)
                .figure(Measurement.ratio(shape.name() + ": in Kafka, filters ÷ sets", filters, sets));
        fixture.invariant(shape.name(), result);
    }

    private static Measurement bytes(String of, long bytes) {
        return new Measurement(of, "bytes", List.of((double) bytes));
    }
}
