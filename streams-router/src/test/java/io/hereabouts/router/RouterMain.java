package io.hereabouts.router;

import io.hereabouts.runtime.kafka.KafkaConnection;
import io.hereabouts.schemas.kafka.TopicCatalogue;
import io.hereabouts.testkit.kafka.TestKafka;
import io.hereabouts.testkit.process.ChildProcess;
import io.hereabouts.testkit.process.Jvm;
import io.hereabouts.testkit.process.ParentProcess;
import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import java.time.Duration;
import java.util.Map;

/**
 * Runs a router in a child process. The router starts only after {@link ChildProcess#sendLine}, so that a test can
 * start the JVM in advance.
 */
final class RouterMain {

    private RouterMain() {}

    /** Starts the JVM, but not yet the router in it. */
    static ChildProcess prepare(KafkaConnection kafka, TopicCatalogue topics, boolean loads) {
        return Jvm.of("router", RouterMain.class)
                .small(128)
                .arguments(kafka.bootstrapServers(), topics.prefix(), topics.partitions(), loads)
                .start();
    }

    /**
     * Returns a configuration with a short commit interval and session timeout, so that a test can kill many routers
     * quickly.
     */
    static RouterConfig quick(KafkaConnection kafka, TopicCatalogue topics) {
        return RouterConfig.builder(kafka, topics)
                .commitInterval(Duration.ofMillis(100))
                .sessionTimeout(Duration.ofMillis(1500))
                .build();
    }

    /**
     * Runs the router. The arguments are the bootstrap servers, topic prefix, number of partitions, and whether to load
     * {@code filters}.
     */
    public static void main(String[] args) throws Exception {
        TopicCatalogue topics = new TopicCatalogue(args[1], Integer.parseInt(args[2]), (short) 1, Duration.ofHours(1));
        RouterConfig config = quick(new KafkaConnection(args[0], TestKafka.CLIENT_SETTINGS), topics);
        boolean loads = Boolean.parseBoolean(args[3]);
        if (!ParentProcess.awaitLine()) {
            return;
        }
        Router router =
                Router.launch(config, new SimpleMeterRegistry(), kafka -> loads ? kafka : new DisabledLoader(kafka));
        router.awaitRunning(Duration.ofMinutes(1));
        ParentProcess.reportReady(Map.of());
        ParentProcess.awaitStop();
        Runtime.getRuntime().halt(0);
    }
}
