package io.hereabouts.perf.harness;

import io.hereabouts.testkit.kafka.KafkaSecurity;
import io.hereabouts.testkit.kafka.LogFiles;
import io.hereabouts.testkit.process.ChildProcess;
import io.hereabouts.testkit.process.FaultProxy;
import io.hereabouts.testkit.process.Ports;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ExecutionException;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.AdminClientConfig;
import org.apache.kafka.clients.admin.ListTopicsOptions;
import org.apache.kafka.clients.admin.TopicDescription;
import org.apache.kafka.common.ElectionType;
import org.apache.kafka.common.Node;
import org.apache.kafka.common.Uuid;
import org.jspecify.annotations.Nullable;

/**
 * A local Kafka cluster for benchmarks and the chaos test. Each node is a child process that is both broker and
 * controller, and the node ids start at 0.
 *
 * <p>With several nodes, every partition is replicated to all of them, and {@code min.insync.replicas} is 2. Kafka's
 * timeouts are those of the Compose files. The bootstrap addresses are proxies, which stay when the brokers move, as
 * the DNS name of a managed service does. Not thread-safe.
 */
public final class KafkaCluster implements AutoCloseable {

    private static final String LOOPBACK = "127.0.0.1";

    private final List<ChildProcess> brokers = new ArrayList<>();
    private final Map<String, String> stackSettings = new HashMap<>();
    private final List<FaultProxy> bootstraps = new ArrayList<>();
    private final List<String> controllers;
    private final Map<String, String> settings;
    private final Map<String, String> environment;
    private final Path directory;
    private final Admin admin;
    private final List<Kill> kills = new ArrayList<>();
    private boolean oneIsDown;

    /**
     * Starts the brokers without waiting for them; {@link #startAll} waits. With more than one broker, every connection
     * uses SASL and TLS.
     *
     * @param directory the parent of the brokers' data directories, each of which is named by {@link #name}
     * @param more additional broker settings
     * @param environment additional environment variables
     */
    public static KafkaCluster start(
            Path directory, int size, Map<String, String> more, Map<String, String> environment)
            throws IOException, GeneralSecurityException {
        return new KafkaCluster(directory, size, more, environment, size > 1 ? KafkaSecurity.make(directory) : null);
    }

    private KafkaCluster(
            Path directory,
            int size,
            Map<String, String> more,
            Map<String, String> environment,
            @Nullable KafkaSecurity security)
            throws IOException {
        // Each node has a port for the listeners BROKER and CONTROLLER.
        List<Integer> ports = IntStream.generate(Ports::free)
                .distinct()
                .limit(2L * size)
                .boxed()
                .toList();
        this.controllers =
                ports.stream().skip(size).map(port -> LOOPBACK + ":" + port).toList();
        for (int id = 0; id < size; id++) {
            bootstraps.add(FaultProxy.to(LOOPBACK, ports.get(id)));
        }
        String servers =
                bootstraps.stream().map(proxy -> LOOPBACK + ":" + proxy.port()).collect(Collectors.joining(","));
        stackSettings.put("kafka.bootstrap-servers", servers);
        stackSettings.put("topics.replication", String.valueOf(size));
        Map<String, Object> client = new HashMap<>(Map.of(
                AdminClientConfig.BOOTSTRAP_SERVERS_CONFIG,
                servers,
                AdminClientConfig.REQUEST_TIMEOUT_MS_CONFIG,
                5_000));
        this.settings = new HashMap<>(more);
        settings.putIfAbsent("group.min.session.timeout.ms", "3000");
        settings.put("cluster.id", Uuid.randomUuid().toString());
        settings.put(
                "controller.quorum.voters",
                IntStream.range(0, size)
                        .mapToObj(id -> id + "@" + controllers.get(id))
                        .collect(Collectors.joining(",")));
        if (security != null) {
            stackSettings.put("kafka.settings-file", security.clientFile().toString());
            client.putAll(security.brokerSettings());
            settings.putAll(security.brokerSettings());
        }
        if (size > 1) {
            settings.put("min.insync.replicas", "2");
            settings.put("transaction.state.log.min.isr", "2");
            settings.put("transaction.state.log.replication.factor", String.valueOf(size));
            settings.put("offsets.topic.replication.factor", String.valueOf(size));
        }
        this.directory = directory;
        this.environment = environment;
        this.admin = Admin.create(client);
        for (int id = 0; id < size; id++) {
            brokers.add(startBroker(id, ports.get(id)));
        }
    }

    private ChildProcess startBroker(int id, int port) {
        Map<String, String> own = new HashMap<>(settings);
        own.put("node.id", String.valueOf(id));
        own.put("listeners", "BROKER://" + LOOPBACK + ":" + port + ",CONTROLLER://" + controllers.get(id));
        return Processes.startKafka(directory.resolve(name(id)), port, own, environment);
    }

    public static String name(int id) {
        return "kafka-" + id;
    }

    /** Returns the settings with which a Hereabouts process connects to this cluster. */
    public Map<String, String> stackSettings() {
        return Map.copyOf(stackSettings);
    }

    /** Returns the most recently started process of each broker, indexed by node id. */
    public List<ChildProcess> brokers() {
        return List.copyOf(brokers);
    }

    /** Measures the logs of each broker, so that they can later be cut back to this moment. */
    public List<LogFiles> measureLogs() throws IOException {
        List<LogFiles> logs = new ArrayList<>();
        for (int id = 0; id < brokers.size(); id++) {
            logs.add(LogFiles.measure(directory.resolve(name(id))));
        }
        return logs;
    }

    /** Returns an admin client, which is closed together with this cluster. */
    public Admin admin() {
        return admin;
    }

    /** Restarts the brokers whose processes have ended, and waits until all brokers are ready. */
    public void startAll() throws MeasurementException, InterruptedException {
        brokers.replaceAll(broker -> broker.isAlive() ? broker : broker.restart());
        for (ChildProcess broker : brokers) {
            Processes.awaitReady(broker);
        }
        oneIsDown = false;
    }

    /** Starts all brokers, whose processes must have ended, on other ports, and waits until they are ready. */
    public void startAllAtNewAddresses() throws MeasurementException, InterruptedException {
        for (int id = 0; id < brokers.size(); id++) {
            int port = Ports.free();
            brokers.set(id, startBroker(id, port));
            bootstraps.get(id).redirect(port, /* leaveHalfOpen= */ false);
        }
        startAll();
    }

    /** A record of which broker {@link #killNext} has killed. */
    public record Kill(int id, boolean wasActiveController) {
        @Override
        public String toString() {
            return name(id) + (wasActiveController ? ", the active controller" : "");
        }
    }

    /**
     * Kills one broker with SIGKILL. Successive calls go through all brokers, and each such cycle begins with the
     * active controller.
     */
    public void killNext() throws MeasurementException, InterruptedException {
        try {
            // Without this election, a broker that was killed earlier would lead no partition for five minutes.
            admin.electLeaders(ElectionType.PREFERRED, null).partitions().get();
            int controller = admin.describeMetadataQuorum().quorumInfo().get().leaderId();
            int id = kills.size() % brokers.size() == 0
                    ? controller
                    : (lastKill().id() + 1) % brokers.size();
            brokers.get(id).kill();
            kills.add(new Kill(id, id == controller));
            oneIsDown = true;
        } catch (ExecutionException e) {
            throw new MeasurementException("cannot find the active controller", e);
        }
    }

    /** Returns the most recent kill by {@link #killNext}, which must have been called before. */
    public Kill lastKill() {
        return kills.getLast();
    }

    /**
     * Checks that all brokers are running and are in-sync replicas of every partition. Between {@link #killNext} and
     * {@link #startAll}, the killed broker must instead have left all in-sync replica sets.
     *
     * @return a description of the first problem found, or empty if there is none
     */
    public Optional<String> problem() throws InterruptedException {
        Set<Integer> expected = IntStream.range(0, brokers.size())
                .filter(id -> !(oneIsDown && id == lastKill().id()))
                .boxed()
                .collect(Collectors.toSet());
        for (int id : expected) {
            if (!brokers.get(id).isAlive()) {
                return Optional.of(name(id) + " is not running");
            }
        }
        try {
            Set<String> topics = admin.listTopics(new ListTopicsOptions().listInternal(true))
                    .names()
                    .get();
            return admin.describeTopics(topics).allTopicNames().get().values().stream()
                    .filter(topic -> !hasInSync(topic, expected))
                    .findFirst()
                    .map(topic -> "the in-sync replicas of " + topic.name() + " are not " + expected);
        } catch (ExecutionException e) {
            return Optional.of("Kafka does not answer: " + e.getMessage());
        }
    }

    private static boolean hasInSync(TopicDescription topic, Set<Integer> ids) {
        return topic.partitions().stream()
                .allMatch(partition -> partition.isr().stream()
                        .map(Node::id)
                        .collect(Collectors.toSet())
                        .equals(ids));
    }

    @Override
    public void close() {
        admin.close(Duration.ZERO);
        brokers.forEach(ChildProcess::kill);
        try {
            for (FaultProxy bootstrap : bootstraps) {
                bootstrap.close();
            }
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }
}
