package io.hereabouts.system;

import io.hereabouts.testkit.process.ChildProcess;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/** Two router processes that share the partitions. A killed router is replaced. */
final class TwoRouters implements AutoCloseable {

    /** The time after which the partitions of a dead or stalled router move to the other router. */
    private static final Duration SESSION_TIMEOUT = Duration.ofSeconds(6);

    private final Map<String, String> settings = new HashMap<>();
    private final List<ChildProcess> running = new ArrayList<>();
    private int next;

    private TwoRouters(String kafka, Path directory) {
        settings.put("kafka.bootstrap-servers", kafka);
        settings.put("router.session-timeout", SESSION_TIMEOUT.toSeconds() + "s");
        settings.put("data", directory.resolve("routers").toString());
    }

    /** Starts both routers, and waits until they are ready. */
    static TwoRouters start(String kafka, Path directory) throws Exception {
        TwoRouters routers = new TwoRouters(kafka, directory);
        try {
            routers.running.add(ComponentMain.start("router", routers.settings));
            routers.running.add(ComponentMain.start("router", routers.settings));
            for (ChildProcess router : routers.running) {
                router.awaitReady();
            }
            return routers;
        } catch (Exception e) {
            routers.close();
            throw e;
        }
    }

    /** Kills one router with SIGKILL and starts a replacement. Successive calls alternate between the two routers. */
    void killOne() {
        int victim = next++ % running.size();
        running.get(victim).kill();
        running.set(victim, ComponentMain.start("router", settings));
    }

    void killAll() {
        for (ChildProcess router : running) {
            router.kill();
        }
    }

    @Override
    public void close() {
        running.forEach(ChildProcess::close);
    }
}
