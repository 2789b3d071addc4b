package io.hereabouts.system;

import static org.assertj.core.api.Assertions.assertThat;

import io.hereabouts.cli.expansion.PartitionExpansion;
import io.hereabouts.schemas.kafka.Generation;
import io.hereabouts.schemas.kafka.Generations;
import io.hereabouts.testkit.city.CityClients;
import io.hereabouts.testkit.city.SeededCity;
import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.function.UnaryOperator;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Tests that during a partition expansion every client receives exactly the deliveries that the oracle expects. There
 * are two edges, and two routers in child processes. The chaos test of {@code perf} checks the same under faults.
 */
@Tag("chaos")
class DeliveryAccountingIT {

    private static final int PUBLICATIONS = Integer.getInteger("hereabouts.accounting.publications", 10_000);
    private static final int OFFERED_PER_SECOND = Integer.getInteger("hereabouts.accounting.rate", 1_000);
    private static final int PUBLISHERS = 4;
    private static final Duration SETTLE = Duration.ofMinutes(2);

    @TempDir
    Path directory;

    private final SeededCity city = SeededCity.generate(11, 10);
    private final MeterRegistry metrics = new SimpleMeterRegistry();

    @Test
    void shouldLoseNothingAndKeepTheOrderDuringPartitionExpansion() throws Exception {
        try (SplitStack stack = SplitStack.start(city, directory, UnaryOperator.identity(), metrics);
                CityLoad load = load(stack)) {
            LoadRun run = load.begin(OFFERED_PER_SECOND);
            try {
                expandPartitions(stack, run);
            } catch (Exception | AssertionError e) {
                run.abandon();
                throw e;
            }
            LoadRun.Outcome outcome = run.finish(PUBLICATIONS);
            System.out.printf(
                    "delivery accounting, 12 to 20 partitions, a router killed at the switch: %s, duplicates %d, offered %d/s, sent %.0f/s,"
                            + " mean fan-out %.2f%n",
                    outcome.totals(), outcome.duplicates(), OFFERED_PER_SECOND, outcome.rate(), outcome.fanOut());
            outcome.assertComplete();
            assertThat(outcome.totals()).allMatch(totals -> totals.expected() > 0);
            assertThat(outcome.inDoubt()).isZero();
            assertThat(outcome.fanOut()).isBetween(2.0, 3.0);
        }
    }

    private static void expandPartitions(SplitStack stack, LoadRun run) throws Exception {
        run.awaitSent(OFFERED_PER_SECOND);
        try (PartitionExpansion expansion = new PartitionExpansion(stack.wiring(), Set.of(), SETTLE, line -> {
            System.out.println(line);
            if (line.contains("publications go there")) {
                stack.routers().killOne();
            }
        })) {
            expansion.to(20);
            assertThat(expansion.now()).isEqualTo(Generations.only(new Generation(2, 20)));
        }
    }

    private CityLoad load(SplitStack stack) throws Exception {
        int[] ports = {stack.eastPort(), stack.westPort()};
        List<Publisher> publishers = new ArrayList<>();
        for (int p = 0; p < PUBLISHERS; p++) {
            publishers.add(Publisher.mqtt(ports[p % ports.length], CityLoad.publisher(p), 1 + p / ports.length % 2));
        }
        return new CityLoad(city, CityClients.Weight.FULL, 11, ports, publishers, () -> CityLoad.drops(metrics));
    }
}
