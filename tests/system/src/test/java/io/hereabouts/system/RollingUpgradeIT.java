package io.hereabouts.system;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.hereabouts.schemas.record.SchemaIds;
import io.hereabouts.testkit.city.CityClients;
import io.hereabouts.testkit.mqtt.Ack;
import io.hereabouts.testkit.mqtt.MqttTestClient;
import io.hereabouts.testkit.process.ChildProcess;
import io.hereabouts.testkit.process.Http;
import io.hereabouts.testkit.process.Launcher;
import java.nio.file.Path;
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
class RollingUpgradeIT {

    private static final int PER_SECOND = 200;
    private static final int PUBLICATIONS = 600;

    @TempDir
    static Path directory;

    private Cluster cluster;

    @BeforeAll
    void startResolver() throws Exception {
        cluster = new Cluster(directory, 4);
        cluster.startResolver(cluster.newWorld(Cluster.CITY));
    }

    @AfterAll
    void stop() {
        cluster.close();
    }

    @Test
    void shouldLoseNothingWhileTwoReleasesWorkTogether() throws Exception {
        Release before = Release.before(directory.resolve("before"));
        Release after = Release.after(directory.resolve("after"));
        List<ChildProcess> edges = List.of(edge("old", before), edge("new", after));
        List<ChildProcess> routers = List.of(start("router", before), start("router", after));
        for (ChildProcess router : routers) {
            await().until(() -> metric(router, "hereabouts_router_partitions") == 2);
        }
        int[] ports = {edges.get(0).port("mqtt"), edges.get(1).port("mqtt")};
        CityLoad load = cluster.add(
                new CityLoad(cluster, Cluster.CITY, CityClients.Weight.FULL, 11, ports, () -> drops(edges)));

        LoadRun.Outcome outcome =
                load.begin(PER_SECOND, load.connectPublishers(ports)).finish(PUBLICATIONS);

        Map<Integer, Integer> written = written();
        outcome.assertComplete();
        assertThat(outcome.inDoubt()).isZero();
        assertThat(written).containsOnlyKeys(SchemaIds.PUBLICATION, Release.NEW_ID);
        assertThat(written.values()).allMatch(count -> count > PUBLICATIONS / 4);
        for (ChildProcess router : routers) {
            assertThat(metric(router, "hereabouts_router_publications_total")).isGreaterThan(PUBLICATIONS / 10.0);
        }
    }

    private static double metric(ChildProcess process, String name) throws Exception {
        return new Http(process.port("http")).metrics().getOrDefault(name, 0.0);
    }

    @Test
    void shouldRefusePublicationsWhereAReleaseIsHalfInstalled() throws Exception {
        ChildProcess edge = edge("half", Release.halfInstalled(directory.resolve("half-installed")));
        MqttTestClient client = cluster.add(MqttTestClient.connected(edge.port("mqtt"), "half"));
        Map<Integer, Integer> before = written();

        Ack ack = client.publishAsync("t", 1, "x", Cluster.neighbor()).get(2, TimeUnit.MINUTES);

        assertThat(ack).isEqualTo(new Ack(0x80, "internal error"));
        assertThat(written()).isEqualTo(before);
    }

    /** Returns the number of publications in Kafka for each schema id. */
    private Map<Integer, Integer> written() throws Exception {
        return SchemaIdCounts.in(cluster.kafka, cluster.topics.publications());
    }

    private ChildProcess edge(String id, Release release) {
        return start("edge", release, "edge.id=" + id, "data=" + directory.resolve(id));
    }

    private ChildProcess start(String component, Release release, String... settings) {
        return cluster.add(Launcher.command(release.home(), component)
                .heap(256)
                .settings(cluster.settingsByKey(settings))
                .start());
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
