package io.hereabouts.perf.route;

import io.hereabouts.perf.harness.Measurement;
import io.hereabouts.perf.harness.MeasurementException;
import io.hereabouts.perf.harness.Progress;
import io.hereabouts.perf.harness.Result;
import io.hereabouts.runtime.kafka.KafkaConnection;
import java.util.Optional;
import java.util.concurrent.ExecutionException;

/** The router against a {@code KTable} with set values, in turn, over the same publications. Immutable. */
public final class TableComparison {

    private static final int PARTITIONS = 12;
    private static final int ENTITIES = 10_000;
    private static final int NEIGHBORHOODS = 100;

    private final RouteWorkload workload;
    private final int rounds;

    /** Compares over {@code records} publications of {@code payload} bytes per round. */
    public TableComparison(long seed, int records, int payload, int rounds) {
        this.workload = new RouteWorkload(seed, records, PARTITIONS, payload, ENTITIES, NEIGHBORHOODS);
        this.rounds = rounds;
    }

    /**
     * Adds figures and invariants.
     *
     * @param running the Kafka to use; empty: one is started
     * @throws MeasurementException if something did not start or stalls
     */
    public void run(Optional<KafkaConnection> running, Progress progress, Result.Builder result)
            throws MeasurementException, InterruptedException {
        KafkaFixture.run("alternatives", running, progress, kafka -> {
            for (RouteCase shape : RouteCase.ALL) {
                if (shape.fanOut() == 1) {
                    try (RouteFixture fixture = RouteFixture.write(workload, shape, kafka, /* withSets= */ true)) {
                        run(shape, fixture, progress, result);
                    }
                }
            }
        });
    }

    private void run(RouteCase shape, RouteFixture fixture, Progress progress, Result.Builder result)
            throws MeasurementException, InterruptedException, ExecutionException {
        var unused = RouteRound.takeTurns(
                shape.name(), rounds, "router", fixture::router, "KTable", fixture::table, progress, result);
        Measurement filters = bytes(shape.name() + ": filters in Kafka", fixture.filterBytes());
        Measurement sets = bytes(shape.name() + ": sets in Kafka", fixture.setBytes());
        result.figure(filters)
                .figure(sets)
                .figure(Measurement.ratio(shape.name() + ": in Kafka, filters ÷ sets", filters, sets));
        fixture.invariants(shape.name(), result);
    }

    private static Measurement bytes(String of, long bytes) {
        return Measurement.single(of, "bytes", (double) bytes);
    }
}
