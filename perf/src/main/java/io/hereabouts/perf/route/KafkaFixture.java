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
 * The Kafka cluster that a router benchmark uses: either one that is already running, or a broker in a child process.
 *
 * @param prefix the prefix of the names of all Kafka topics and consumer groups of this benchmark run, and of no others
 */
record KafkaFixture(KafkaConnection connection, String prefix) {

    private static final Duration CLOSE_TIMEOUT = Duration.ofSeconds(5);

    /** The body of a benchmark, which runs while Kafka is available. */
    @FunctionalInterface
    interface Measuring {
        void on(KafkaFixture kafka)
                throws MeasurementException, InterruptedException, ExecutionException, TimeoutException;
    }

    /**
     * Runs a benchmark on Kafka, and cleans up afterward. On a running cluster, the benchmark's Kafka topics are
     * deleted. Otherwise a broker is started for the benchmark and then stopped.
     *
     * @param name the benchmark's name in error messages
     * @param running the Kafka cluster to use, or empty to start a broker
     * @throws MeasurementException if a process does not start, or a Kafka operation fails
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
            // Kafka's clients leave the interrupt flag set. It is cleared here, as is usual for an
            // InterruptedException.
            var _ = Thread.interrupted();
            throw new InterruptedException("interrupted while measuring " + name);
        } catch (KafkaException | IllegalStateException | TimeoutException e) {
            throw new MeasurementException(name, e);
        } catch (ExecutionException e) {
            throw new MeasurementException("a request to Kafka failed", e.getCause() == null ? e : e.getCause());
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

    /**
     * Returns the names and settings of the Kafka topics for the part of the benchmark with this id, without creating
     * them. Kafka does not sync them, because the benchmark stands for a cluster, in which replicas protect the data.
     */
    TopicCatalogue topics(String id, int partitions) {
        return new TopicCatalogue(prefix + id + ".", partitions, (short) 1, Duration.ofDays(1)).withSync(false);
    }

    /**
     * Returns the configuration of a router on these Kafka topics. Its consumer group is the topics' prefix plus the
     * name.
     */
    RouterConfig router(TopicCatalogue topics, String name) {
        return RouterConfig.builder(connection, topics)
                .applicationId(topics.prefix() + name)
                .build();
    }

    /** Deletes this run's Kafka topics. Kafka itself removes consumer groups that have neither members nor offsets. */
    private void clear() throws InterruptedException, ExecutionException {
        // The interrupt flag is cleared meanwhile, so that Ctrl-C does not abort the cleanup.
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
