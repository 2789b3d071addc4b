package io.hereabouts.perf.route;

import io.hereabouts.perf.harness.MeasurementException;
import io.hereabouts.perf.harness.Progress;
import io.hereabouts.perf.harness.Result;
import io.hereabouts.perf.harness.Target;
import io.hereabouts.schemas.kafka.KafkaConnection;
import java.util.Optional;
import java.util.concurrent.ExecutionException;

/**
 * What routing costs: the router and an identity topology read the same publications in turn, under the same settings, in
 * this process; Kafka is in another. What is compared is the CPU time of the stream threads. For one thread.
 */
public final class RouteBenchmark {

    private static final double MOST_TIMES_IDENTITY = 1.5;
    private static final double LEAST_RATE = 0.7;
    private static final double LEAST_RATE_OF_MANY = 0.5;

    private final RouteParameters parameters;
    private final Progress progress;
    private final KafkaFixture kafka;

    private RouteBenchmark(RouteParameters parameters, Progress progress, KafkaFixture kafka) {
        this.parameters = parameters;
        this.progress = progress;
        this.kafka = kafka;
    }

    /**
     * Measures; takes minutes with the default parameters.
     *
     * @param running the Kafka to use; empty: one is started
     * @throws MeasurementException if something did not start or stands still
     */
    public static Result run(RouteParameters parameters, Optional<KafkaConnection> running, Progress progress)
            throws MeasurementException, InterruptedException {
        Result.Builder result = Result.of(parameters.scenario());
        KafkaFixture.run("route", running, progress, kafka -> {
            RouteBenchmark benchmark = new RouteBenchmark(parameters, progress, kafka);
            for (RouteCase shape : parameters.cases()) {
                benchmark.run(shape, result);
            }
        });
        return result.note("fan-out 0: the entity is in a neighborhood, the topic filter does not match")
                .build();
    }

    private void run(RouteCase shape, Result.Builder result)
            throws MeasurementException, InterruptedException, ExecutionException {
        progress.line(shape.name() + ": writing " + shape.records(parameters.records()) + " publications");
        try (RouteFixture fixture = RouteFixture.write(parameters, shape, shape.id(), kafka)) {
            RouteRound.Ratios ratios = RouteRound.takeTurns(
                    shape.name(),
                    parameters.rounds(),
                    "router",
                    fixture::router,
                    "identity",
                    fixture::identity,
                    progress,
                    result);
            if (shape.fanOut() == 1 && shape.neighborhoodsOfEntity() == 1) {
                result.target(Target.atMost(MOST_TIMES_IDENTITY, ratios.cpu()))
                        .target(Target.atMost(1 / LEAST_RATE, ratios.time()));
            } else if (shape.fanOut() == 1) {
                result.target(Target.atMost(1 / LEAST_RATE_OF_MANY, ratios.time()));
            }
            fixture.invariant(shape.name(), result);
        }
    }
}
