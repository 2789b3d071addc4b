package io.hereabouts.system;

import static org.assertj.core.api.Assertions.assertThat;

import io.hereabouts.cli.launcher.EmbeddedKafka;
import io.hereabouts.runtime.kafka.KafkaConnection;
import io.hereabouts.runtime.ops.Started;
import io.hereabouts.schemas.record.SchemaIds;
import io.hereabouts.testkit.city.CityClients;
import io.hereabouts.testkit.city.SeededCity;
import io.hereabouts.testkit.mqtt.Ack;
import io.hereabouts.testkit.mqtt.MqttTestClient;
import io.hereabouts.testkit.process.ChildProcess;
import io.hereabouts.testkit.process.Http;
import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.io.TempDir;

/**
 * Tests the middle of a rolling upgrade to a release whose publications have one more field. Each release runs one edge
 * and one router as child processes. Clients publish on both edges, so each edge's publications pass through both
 * routers and reach clients of both edges.
 */
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
@Tag("chaos")
class UpgradeIT {

    private static final int PER_SECOND = 500;
    private static final int PUBLICATIONS = 2_000;

    @TempDir
    static Path directory;

    private final SeededCity city = SeededCity.generate(11, 10);
    private final Started started = new Started();
    private String servers = "";

    @BeforeAll
    void startKafkaAndResolver() throws Exception {
        EmbeddedKafka kafka = started.add(EmbeddedKafka.launch(directory.resolve("kafka"), 0));
        servers = kafka.bootstrapServers();
        started.add(CityResolver.start(servers, city, new SimpleMeterRegistry()));
    }

    @AfterAll
    void stop() {
        started.close();
    }

    @Test
    void shouldLoseNothingWhileTwoReleasesWorkTogether() throws Exception {
        Release before = Release.before(directory.resolve("before"));
        Release after = Release.after(directory.resolve("after"));
        List<ChildProcess> edges = List.of(edge("old", before), edge("new", after));
        List<ChildProcess> routers = List.of(
                start("router", Map.of("kafka.bootstrap-servers", servers), before),
                start("router", Map.of("kafka.bootstrap-servers", servers), after));
        for (ChildProcess router : routers) {
            router.awaitReady();
        }
        CityLoad load = started.add(load(edges));

        LoadRun.Outcome outcome = load.begin(PER_SECOND).finish(PUBLICATIONS);

        Map<Integer, Integer> written = written();
        List<Double> routed = new ArrayList<>();
        for (ChildProcess router : routers) {
            routed.add(
                    new Http(router.port("http")).metrics().getOrDefault("hereabouts_router_publications_total", 0.0));
        }
        System.out.printf(
                "upgrade: %s, duplicates %d, mean fan-out %.2f, publications by schema id %s, by router %s%n",
                outcome.totals(), outcome.duplicates(), outcome.fanOut(), written, routed);
        outcome.assertComplete();
        assertThat(outcome.inDoubt()).isZero();
        assertThat(written).containsOnlyKeys(SchemaIds.PUBLICATION, Release.NEW_ID);
        assertThat(written.values()).allMatch(count -> count > PUBLICATIONS / 4);
        assertThat(routed).allMatch(count -> count > PUBLICATIONS / 10.0);
    }

    @Test
    void shouldRefusePublicationsWhereAReleaseIsHalfInstalled() throws Exception {
        ChildProcess edge = edge("half", Release.halfInstalled(directory.resolve("half-installed")));
        MqttTestClient client = started.add(MqttTestClient.connected(edge.port("mqtt"), "half"));
        Map<Integer, Integer> before = written();

        Ack ack = client.publishAsync("t", 1, "x", city.centralZone()).get(30, TimeUnit.SECONDS);

        assertThat(ack).isEqualTo(new Ack(0x80, "internal error"));
        assertThat(written()).isEqualTo(before);
    }

    /** Returns the number of publications in Kafka for each schema id. */
    private Map<Integer, Integer> written() throws Exception {
        return SchemaIdCounts.in(KafkaConnection.to(servers), CityResolver.TOPICS.publications());
    }

    private ChildProcess edge(String id, Release release) {
        return start(
                "edge",
                Map.of(
                        "kafka.bootstrap-servers",
                        servers,
                        "edge.id",
                        id,
                        "mqtt.port",
                        "0",
                        "data",
                        directory.resolve(id).toString()),
                release);
    }

    private ChildProcess start(String component, Map<String, String> settings, Release release) {
        return started.add(ComponentMain.jvm(component, settings)
                .classPath(release.classPath())
                .start());
    }

    private CityLoad load(List<ChildProcess> edges) throws Exception {
        int[] ports = new int[edges.size()];
        List<Publisher> publishers = new ArrayList<>();
        for (int e = 0; e < ports.length; e++) {
            ports[e] = edges.get(e).port("mqtt");
            publishers.add(Publisher.mqtt(ports[e], CityLoad.publisher(e), 1 + e));
        }
        return new CityLoad(city, CityClients.Weight.FULL, 11, ports, publishers, () -> drops(edges));
    }

    private static Map<String, Long> drops(List<ChildProcess> edges) throws Exception {
        Map<String, Long> drops = new HashMap<>();
        for (ChildProcess edge : edges) {
            new Http(edge.port("http")).metrics().forEach((name, count) -> {
                if (count > 0 && name.startsWith("hereabouts_edge_dropped_total") && !name.contains("qos=\"0\"")) {
                    drops.merge(name, count.longValue(), Long::sum);
                }
            });
        }
        return drops;
    }
}
