package io.hereabouts.system;

import io.hereabouts.testkit.process.ChildProcess;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/** Two router processes that share the partitions; one that is killed is replaced. */
final class TwoRouters implements AutoCloseable {

    /** After so long the partitions of one that is gone or stalled move to the other. */
    private static final Duration SESSION_TIMEOUT = Duration.ofSeconds(6);

    private final Map<String, String> settings = new HashMap<>();
    private final List<ChildProcess> running = new ArrayList<>();
    private int next;

    private TwoRouters(String kafka, Path directory) {
        settings.put("kafka.bootstrap-servers", kafka);
        settings.put("router.session-timeout", SESSION_TIMEOUT.toSeconds() + "s");
        settings.put("data", directory.resolve("routers").toString());
    }

    /** Returns when both route. */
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

    /** SIGKILL to one, which is replaced; to the other at the next call. */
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
