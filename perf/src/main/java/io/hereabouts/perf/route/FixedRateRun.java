package io.hereabouts.perf.route;

import io.hereabouts.model.entity.EntityId;
import io.hereabouts.model.neighborhood.NeighborhoodId;
import io.hereabouts.perf.harness.Graph;
import io.hereabouts.perf.harness.Measurement;
import io.hereabouts.perf.harness.MeasurementException;
import io.hereabouts.perf.harness.Progress;
import io.hereabouts.perf.harness.Result;
import io.hereabouts.runtime.kafka.KafkaConnection;
import java.nio.charset.StandardCharsets;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.stream.IntStream;
import org.apache.kafka.clients.producer.ProducerRecord;

/**
 * A workload that is sent through Kafka and a newly started router at a fixed rate, and measured second by second
 * without a warm-up. One edge has an interest in every neighborhood.
 *
 * @param neighborhoods the entities of each neighborhood
 * @param publishers the entities that the publications are about, in turn; each must be in a neighborhood
 * @param rate the intended publications per second
 */
public record FixedRateRun(
        long seed,
        Map<NeighborhoodId, List<EntityId>> neighborhoods,
        List<EntityId> publishers,
        int rate,
        int seconds) {

    private static final int PARTITIONS = 12;
    private static final int PAYLOAD_BYTES = 128;

    /**
     * Runs the workload, and adds figures, invariants and a graph to the result.
     *
     * @param running the Kafka cluster to use, or empty to start a broker
     * @throws MeasurementException if Kafka or the router does not start, or the router stops
     */
    public void measure(Optional<KafkaConnection> running, Progress progress, Result.Builder result)
            throws MeasurementException, InterruptedException {
        KafkaFixture.run("router", running, progress, kafka -> {
            try (FixedRateFixture fixture = FixedRateFixture.create(kafka, "routed", PARTITIONS)) {
                neighborhoods.forEach(fixture::add);
                fixture.inputs().flush();
                FixedRateFixture.Outcome outcome = sustain(fixture, progress);
                report(outcome, result);
                invariants(fixture, outcome, result);
            }
        });
    }

    private FixedRateFixture.Outcome sustain(FixedRateFixture fixture, Progress progress)
            throws MeasurementException, InterruptedException {
        Random random = new Random(seed);
        List<ProducerRecord<byte[], byte[]>> publications = publishers.stream()
                .map(entity -> fixture.inputs().publication(entity, "perf/state/" + entity, PAYLOAD_BYTES, random))
                .toList();
        try (MeasuredRouter router = fixture.startRouter("router")) {
            progress.line("router: " + seconds + " s");
            return fixture.sustain(router, publications, rate, seconds, progress);
        }
    }

    private void report(FixedRateFixture.Outcome outcome, Result.Builder result) {
        Measurement atTheEnd = Measurement.single("router: lag, last tenth", "s", outcome.lagInLastTenth());
        List<Double> routed = outcome.seconds().stream()
                .map(second -> 1e9 * second.routed() / second.nanos())
                .toList();
        List<Double> x =
                IntStream.rangeClosed(1, seconds).mapToObj(s -> (double) s).toList();
        result.figure(new Measurement(
                        String.format(Locale.ROOT, "rate, router, of %,d/s", rate), "publications/s", routed))
                .figure(Measurement.single("router: CPU per publication", "µs", outcome.cpuMicros()))
                .figure(new Measurement("router: lag", "s", outcome.lag()))
                .figure(atTheEnd)
                .graph(new Graph(
                        "router",
                        "publications through Kafka and a router",
                        "seconds from the start",
                        "publications/s",
                        false,
                        false,
                        List.of(
                                new Graph.Line("routed", x, routed),
                                new Graph.Line(
                                        "due",
                                        x,
                                        x.stream().map(s -> (double) rate).toList()))));
    }

    private void invariants(FixedRateFixture fixture, FixedRateFixture.Outcome outcome, Result.Builder result) {
        Map<String, Integer> counts = new HashMap<>();
        neighborhoods.values().forEach(entities -> entities.forEach(id -> counts.merge(id.value(), 1, Integer::sum)));
        RouteAudit audit = new RouteAudit(id -> counts.getOrDefault(new String(id, StandardCharsets.UTF_8), 0));
        fixture.audit(audit, outcome.from());
        result.invariant("router: publications acknowledged", outcome.sent(), outcome.acknowledged())
                .invariant("router: deliveries", outcome.acknowledged(), audit.deliveries())
                .invariant("router: duplicate deliveries", 0, audit.duplicates())
                .invariant("router: wrong deliveries", 0, audit.wrong());
    }
}
