package io.hereabouts.perf.route;

import io.hereabouts.perf.harness.MeasurementException;
import io.hereabouts.perf.harness.Processes;
import io.hereabouts.perf.harness.Progress;
import io.hereabouts.perf.harness.TempDirectory;
import io.hereabouts.router.RouterConfig;
import io.hereabouts.runtime.kafka.KafkaConnection;
import io.hereabouts.schemas.kafka.TopicCatalogue;
import io.hereabouts.testkit.process.ChildProcess;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeoutException;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.errors.InterruptException;

/**
 * The Kafka that is used for a measurement: one that runs already, or one in a process of its own.
 *
 * @param connection how to reach it
 * @param prefix what the names of all Kafka topics and groups of the measurement begin with, and no others
 */
record KafkaFixture(KafkaConnection connection, String prefix) {

    private static final Duration CLOSE_TIMEOUT = Duration.ofSeconds(5);

    /** A measurement. */
    @FunctionalInterface
    interface Measuring {
        void on(KafkaFixture kafka)
                throws MeasurementException, InterruptedException, ExecutionException, TimeoutException;
    }

    /**
     * Measures on the Kafka that runs, and removes the Kafka topics of the measurement; or starts Kafka, measures, and stops it.
     *
     * @throws MeasurementException if something did not start, or Kafka failed
     */
    static void run(String name, Optional<KafkaConnection> running, Progress progress, Measuring measuring)
            throws MeasurementException, InterruptedException {
        try {
            if (running.isPresent()) {
                runOn(running.get(), measuring);
            } else {
                runOnOwn(progress, measuring);
            }
        } catch (InterruptException e) {
            // Kafka's clients leave the thread interrupted
            var unused = Thread.interrupted();
            throw new InterruptedException("interrupted while measuring " + name);
        } catch (KafkaException | IllegalStateException | TimeoutException e) {
            throw new MeasurementException(name, e);
        } catch (ExecutionException e) {
            throw new MeasurementException("Kafka refused", e.getCause() == null ? e : e.getCause());
        }
    }

    private static void runOnOwn(Progress progress, Measuring measuring)
            throws MeasurementException, InterruptedException, ExecutionException, TimeoutException {
        progress.line("starting Kafka");
        try (TempDirectory directory = TempDirectory.create()) {
            ChildProcess broker = Processes.kafka(directory.path());
            try {
                measuring.on(new KafkaFixture(KafkaConnection.to(broker.endpoint("kafka")), "perf."));
            } finally {
                broker.stop();
            }
        }
    }

    private static void runOn(KafkaConnection running, Measuring measuring)
            throws MeasurementException, InterruptedException, ExecutionException, TimeoutException {
        KafkaFixture kafka = new KafkaFixture(running, "hereabouts-perf-" + UUID.randomUUID() + ".");
        try {
            measuring.on(kafka);
        } finally {
            kafka.clear();
        }
    }

    /** The Kafka topics of one part of the benchmark. */
    TopicCatalogue topics(String id, int partitions) {
        return new TopicCatalogue(prefix + id + ".", partitions, (short) 1, Duration.ofDays(1));
    }

    /** The settings of a router on these Kafka topics, in a consumer group of this name. */
    RouterConfig router(TopicCatalogue topics, String name) {
        return RouterConfig.builder(connection, topics)
                .applicationId(topics.prefix() + name)
                .build();
    }

    /** Removes the Kafka topics; Kafka forgets groups without members and offsets by itself. */
    private void clear() throws InterruptedException, ExecutionException {
        // Ctrl-C ends the measurement, not this
        boolean interrupted = Thread.interrupted();
        Admin admin = Admin.create(connection.base("perf-clear"));
        try {
            List<String> topics = admin.listTopics().names().get().stream()
                    .filter(topic -> topic.startsWith(prefix))
                    .toList();
            admin.deleteTopics(topics).all().get();
        } finally {
            admin.close(CLOSE_TIMEOUT);
            if (interrupted) {
                Thread.currentThread().interrupt();
            }
        }
    }
}
