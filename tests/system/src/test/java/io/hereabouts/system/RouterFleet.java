package io.hereabouts.system;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.hereabouts.testkit.process.ChildProcess;
import io.hereabouts.testkit.process.FaultProxy;
import io.hereabouts.testkit.process.Http;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;

/** Router processes that share the partitions, each behind its own proxy to Kafka. */
final class RouterFleet implements AutoCloseable {

    private final Cluster cluster;
    private final List<FaultProxy> proxies;
    private final Duration sessionTimeout;
    private final List<ChildProcess> running = new ArrayList<>();

    /** Starts one router for each proxy, and does not wait until the routers are ready. */
    RouterFleet(Cluster cluster, List<FaultProxy> proxies, Duration sessionTimeout) {
        this.cluster = cluster;
        this.proxies = proxies;
        this.sessionTimeout = sessionTimeout;
        for (int router = 0; router < proxies.size(); router++) {
            running.add(launch(router));
        }
    }

    private ChildProcess launch(int router) {
        return cluster.jvm(
                        "router",
                        "kafka.bootstrap-servers=127.0.0.1:" + proxy(router).port(),
                        "router.commit-interval=200ms",
                        "router.session-timeout=" + sessionTimeout.toSeconds() + "s")
                .start();
    }

    int size() {
        return running.size();
    }

    FaultProxy proxy(int router) {
        return proxies.get(router);
    }

    ChildProcess process(int router) {
        return running.get(router);
    }

    /** Starts a new process in place of a router that has ended. */
    void replace(int router) {
        running.set(router, launch(router));
    }

    /** Waits until every router reports that it is ready. No router is restarted, so each must recover by itself. */
    void awaitReady() throws Exception {
        for (ChildProcess router : running) {
            Http http = new Http(router.port("http"));
            await().until(() -> http.status("/health/ready") == 200);
            assertThat(http.status("/health/live")).isEqualTo(200);
        }
    }

    /** Waits until a router owns partitions, so that a fault of this router interrupts deliveries. */
    void awaitPartitions(int router) {
        await().until(() -> metric(process(router), "hereabouts_router_partitions") > 0);
    }

    /** Returns the total number of pairs of neighborhood and entity in the routers' indexes. */
    double pairs() throws Exception {
        double pairs = 0;
        for (ChildProcess router : running) {
            pairs += metric(router, "hereabouts_router_pairs");
        }
        return pairs;
    }

    private static double metric(ChildProcess router, String name) throws Exception {
        return new Http(router.port("http")).metrics().getOrDefault(name, 0.0);
    }

    @Override
    public void close() {
        running.forEach(ChildProcess::close);
    }
}
