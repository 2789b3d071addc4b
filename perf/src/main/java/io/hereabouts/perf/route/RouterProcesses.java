package io.hereabouts.perf.route;

import io.hereabouts.cli.Hereabouts;
import io.hereabouts.perf.harness.MeasurementException;
import io.hereabouts.perf.harness.Processes;
import io.hereabouts.runtime.kafka.KafkaConnection;
import io.hereabouts.schemas.kafka.Generation;
import io.hereabouts.schemas.kafka.TopicCatalogue;
import io.hereabouts.testkit.process.ChildProcess;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.time.Duration;
import java.util.ArrayList;
import java.util.IntSummaryStatistics;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.ConsumerGroupDescription;
import org.apache.kafka.common.GroupState;

/** A changing number of {@code hereabouts router} processes that share one set of Kafka topics. Not thread-safe. */
final class RouterProcesses implements AutoCloseable {

    private static final Duration TIMEOUT = Duration.ofMinutes(3);
    private static final long POLL_MILLIS = 20;

    private final List<ChildProcess> routers = new ArrayList<>();
    private final Map<String, String> settings;
    private final KafkaConnection kafka;
    private final Admin admin;
    private TopicCatalogue topics;

    interface Condition {
        boolean holds() throws InterruptedException, ExecutionException;
    }

    RouterProcesses(KafkaConnection kafka, TopicCatalogue topics) {
        this.kafka = kafka;
        this.topics = topics;
        this.admin = Admin.create(kafka.base("perf-admin"));
        this.settings = Map.of(
                "kafka.bootstrap-servers",
                kafka.bootstrapServers(),
                "topics.prefix",
                topics.prefix(),
                "topics.replication",
                "1",
                "topics.sync",
                String.valueOf(topics.sync()),
                "router.threads",
                "1",
                "http.port",
                "0");
    }

    int partitions() {
        return topics.partitions();
    }

    /** Opens a writer for the Kafka topics of the current generation. */
    InputWriter openInputs() {
        return new InputWriter(kafka, topics);
    }

    List<ChildProcess> running() {
        return List.copyOf(routers);
    }

    /** Starts or stops routers, and waits until {@code count} of them have divided the partitions evenly. */
    void scaleTo(int count) throws MeasurementException, InterruptedException, ExecutionException {
        while (routers.size() < count) {
            routers.add(Processes.startSmall("router", settings));
        }
        while (routers.size() > count) {
            routers.removeLast().stop();
        }
        for (ChildProcess router : routers) {
            Processes.awaitReady(router);
        }
        await(count + " routers to divide the partitions", this::isBalanced);
    }

    private boolean isBalanced() throws InterruptedException, ExecutionException {
        String name = topics.routerGroup();
        ConsumerGroupDescription group = Objects.requireNonNull(
                admin.describeConsumerGroups(List.of(name)).all().get().get(name));
        IntSummaryStatistics partitions = group.members().stream()
                .mapToInt(member -> (int) member.assignment().topicPartitions().stream()
                        .filter(partition -> partition.topic().equals(topics.publications()))
                        .count())
                .summaryStatistics();
        return group.groupState() == GroupState.STABLE
                && partitions.getCount() == routers.size()
                && partitions.getSum() == topics.partitions()
                && partitions.getMax() - partitions.getMin() <= 1;
    }

    /**
     * Runs {@code topics expand}, and a resolver for as long as that command needs one. The resolver knows no
     * interests, so the caller must write the filters of the new generation.
     */
    void expand(int partitions) throws MeasurementException, InterruptedException {
        List<String> command = new ArrayList<>(List.of("topics", "expand", "--partitions=" + partitions));
        settings.forEach((key, value) -> command.add("--set=" + key + "=" + value));
        StringWriter output = new StringWriter();
        try (ChildProcess resolver = Processes.startSmall("resolver", settings)) {
            Processes.awaitReady(resolver);
            PrintWriter out = new PrintWriter(output);
            if (Hereabouts.commandLine().setOut(out).setErr(out).execute(command.toArray(String[]::new)) != 0) {
                throw new MeasurementException("topics expand failed: " + output);
            }
        }
        topics = topics.at(new Generation(topics.generation().number() + 1, partitions));
    }

    /** Waits for a condition, and fails if a router dies meanwhile. */
    void await(String what, Condition condition) throws MeasurementException, InterruptedException, ExecutionException {
        long begin = System.nanoTime();
        while (!condition.holds()) {
            for (ChildProcess router : routers) {
                if (!router.isAlive()) {
                    throw new MeasurementException(router + " exited with code " + router.awaitExit(TIMEOUT));
                }
            }
            if (System.nanoTime() - begin > TIMEOUT.toNanos()) {
                throw new MeasurementException("timed out after " + TIMEOUT.toMinutes() + " min waiting for " + what);
            }
            TimeUnit.MILLISECONDS.sleep(POLL_MILLIS);
        }
    }

    @Override
    public void close() {
        routers.forEach(ChildProcess::kill);
        admin.close(Duration.ZERO);
    }
}
