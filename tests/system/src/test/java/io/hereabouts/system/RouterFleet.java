package io.hereabouts.system;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.hereabouts.testkit.process.ChildProcess;
import io.hereabouts.testkit.process.FaultProxy;
import io.hereabouts.testkit.process.Http;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/** Router processes that share the partitions, each behind its own proxy to Kafka. */
final class RouterFleet implements AutoCloseable {

    private static final Duration TIMEOUT = Duration.ofMinutes(1);

    private final List<FaultProxy> proxies;
    private final Map<String, String> settings;
    private final List<ChildProcess> running = new ArrayList<>();

    private RouterFleet(List<FaultProxy> proxies, Map<String, String> settings) {
        this.proxies = proxies;
        this.settings = Map.copyOf(settings);
    }

    /** Starts one router for each proxy, and waits until all are ready. */
    static RouterFleet start(List<FaultProxy> proxies, Map<String, String> settings) throws Exception {
        RouterFleet fleet = new RouterFleet(proxies, settings);
        try {
            for (int r = 0; r < proxies.size(); r++) {
                fleet.running.add(fleet.launch(r));
            }
            fleet.awaitReady();
            return fleet;
        } catch (Exception | AssertionError e) {
            fleet.close();
            throw e;
        }
    }

    private ChildProcess launch(int router) {
        Map<String, String> own = new HashMap<>(settings);
        own.put("kafka.bootstrap-servers", "127.0.0.1:" + proxies.get(router).port());
        return ComponentMain.start("router", own);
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
            await().atMost(TIMEOUT).until(() -> http.status("/health/ready") == 200);
            assertThat(http.status("/health/live")).isEqualTo(200);
        }
    }

    /** Returns the total number of pairs of neighborhood and entity in the routers' indexes. */
    double pairs() throws Exception {
        double pairs = 0;
        for (ChildProcess router : running) {
            pairs += new Http(router.port("http")).metrics().getOrDefault("hereabouts_router_pairs", 0.0);
        }
        return pairs;
    }

    @Override
    public void close() {
        running.forEach(ChildProcess::close);
    }
}
