package io.hereabouts.perf.route;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.hereabouts.perf.Benchmarks;
import io.hereabouts.perf.harness.Invariant;
import io.hereabouts.perf.harness.Measurement;
import io.hereabouts.perf.harness.Result;
import io.hereabouts.testkit.kafka.TestKafka;
import java.time.Duration;
import java.util.Map;
import org.apache.kafka.clients.admin.Admin;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

@Tag("perf")
class ScaleBenchmarkIT {

    @Test
    void shouldRouteEachPublicationToEachEdgeAndLeaveNothingInARunningKafka() throws Exception {
        String servers = TestKafka.shared().bootstrapServers();

        Result result = Benchmarks.run(
                "route scale --partitions 1,3 --edges 2 --neighborhoods 20 --routers 1,2"
                        + " --records 5000 --rounds 1 --entities 200 --payload 64 --router-records 10000",
                "--kafka=" + servers);

        assertThat(result.invariants()).contains(new Invariant("edges 2: deliveries", 2 * 2 * 5_000, 2 * 2 * 5_000));
        // The steps have 1, 1, 2 and 1 routers with a partition. Each has one round, and a warm-up of three rounds.
        assertThat(result.invariants()).contains(new Invariant("routers: deliveries", 5 * 4 * 10_000, 5 * 4 * 10_000));
        assertThat(result.figures()).extracting(Measurement::of).contains("routers 2, partitions 4: rate ÷ routers 1");
        assertThat(result.figures())
                .filteredOn(figure -> figure.unit().equals("% of a core"))
                .hasSize(4)
                .allSatisfy(figure -> assertThat(figure.max()).as(figure.of()).isLessThan(25));
        assertThat(result.graphs()).hasSize(4);
        try (Admin admin = Admin.create(Map.of("bootstrap.servers", servers))) {
            await().atMost(Duration.ofMinutes(1))
                    .untilAsserted(() -> assertThat(admin.listTopics().names().get())
                            .noneMatch(topic -> topic.startsWith("hereabouts-perf-")));
        }
    }
}
