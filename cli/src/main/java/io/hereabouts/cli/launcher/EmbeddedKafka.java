package io.hereabouts.cli.launcher;

import io.hereabouts.cli.damage.KafkaDirectory;
import io.hereabouts.runtime.ops.DaemonThreads;
import io.hereabouts.runtime.ops.Directories;
import io.hereabouts.runtime.ops.PrivateFiles;
import java.io.IOException;
import java.io.OutputStream;
import java.io.PrintStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Map;
import java.util.Objects;
import java.util.Properties;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.Consumer;
import java.util.stream.Stream;
import kafka.server.KafkaConfig;
import kafka.server.KafkaRaftServer;
import org.apache.kafka.clients.CommonClientConfigs;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.AdminClientConfig;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.errors.BrokerIdNotRegisteredException;
import org.apache.kafka.common.utils.Time;
import org.apache.kafka.metadata.storage.Formatter;
import org.apache.kafka.server.common.MetadataVersion;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A Kafka broker that runs in this process and is its own controller (KRaft). It listens on a loopback port, and keeps
 * its data in a directory across restarts. It has no replication and no security. It syncs the writes of those Kafka
 * topics that ask for it; see {@link io.hereabouts.runtime.kafka.DurableTopics}.
 */
public final class EmbeddedKafka implements AutoCloseable {

    private static final Logger LOG = LoggerFactory.getLogger(EmbeddedKafka.class);
    private static final Duration START_TIMEOUT = Duration.ofSeconds(60);
    private static final Duration CATCH_UP_AFTER_RESTORE = Duration.ofMinutes(15);

    /**
     * Kafka's only setting that postpones the first deletion of expired records. It is internal, so a test guards its
     * effect. It also postpones the checkpoints of offsets, which lengthens the recovery after a crash, and the removal
     * of deleted topics. It does not affect the syncs of {@code flush.messages}.
     */
    private static final String INITIAL_TASK_DELAY = "log.initial.task.delay.ms";

    private static final String VOTERS = "controller.quorum.voters";

    private final KafkaRaftServer server;
    private final int port;
    private final ScheduledExecutorService timer =
            Executors.newSingleThreadScheduledExecutor(DaemonThreads.named("hereabouts-restore"));

    private EmbeddedKafka(KafkaRaftServer server, int port) {
        this.server = server;
        this.port = port;
    }

    /** Returns the log directory that the embedded Kafka has in this data directory. */
    public static Path directoryIn(Path data) {
        return data.resolve("kafka");
    }

    /**
     * Starts the broker, and returns when it responds to clients.
     *
     * @param data the log directory, which is formatted if it is new
     * @param port the port on 127.0.0.1, or 0 for any free port
     * @throws IOException if the directory cannot be written, the port is in use, or the broker does not respond within
     *     a minute
     */
    public static EmbeddedKafka launch(Path data, int port) throws IOException, InterruptedException {
        return launch(data, port, settings -> {});
    }

    /**
     * Starts the broker with modified settings, for example as a node of a cluster or with a secured listener.
     *
     * @param customize modifies the default settings, whose listeners are named BROKER and CONTROLLER. It may also
     *     set {@code cluster.id} for formatting a new directory, and client settings for the check that the broker
     *     responds.
     */
    public static EmbeddedKafka launch(Path data, int port, Consumer<Properties> customize)
            throws IOException, InterruptedException {
        KafkaPorts ports = KafkaPorts.choose(port, ThreadLocalRandom.current());
        PrivateFiles.restrict(Files.createDirectories(data));
        Path log = data.toAbsolutePath();
        Properties settings = settings(log, ports);
        Properties defaults = settings(log, ports);
        if (KafkaDirectory.isRestored(log)) {
            // All records of an old backup are past their retention, also those that the recorder, the routers and the
            // tracker have yet to read. By default, Kafka would delete them 30 s after its start.
            settings.put(INITIAL_TASK_DELAY, String.valueOf(CATCH_UP_AFTER_RESTORE.toMillis()));
        }
        customize.accept(settings);
        format(log, settings);
        boolean isAlone = Objects.equals(settings.get(VOTERS), defaults.get(VOTERS));
        if (isAlone && KafkaDirectory.hasCrashed(log)) {
            unregisterCrashedBroker(defaults, ports.controller());
        }
        KafkaRaftServer server = new KafkaRaftServer(KafkaConfig.fromProps(settings), Time.SYSTEM);
        EmbeddedKafka kafka = new EmbeddedKafka(server, ports.broker());
        try {
            server.startup();
            kafka.awaitReady(settings);
            if (KafkaDirectory.isRestored(log)) {
                kafka.endRestoreAfter(Long.parseLong(settings.getProperty(INITIAL_TASK_DELAY)), log);
            }
            return kafka;
        } catch (IOException | InterruptedException | RuntimeException e) {
            kafka.close();
            throw e;
        }
    }

    /** Returns the broker's {@code host:port}, which only clients on this machine can reach. */
    public String bootstrapServers() {
        return "127.0.0.1:" + port;
    }

    /** Returns the broker's port on 127.0.0.1. */
    public int port() {
        return port;
    }

    @Override
    public void close() {
        timer.shutdownNow();
        server.shutdown();
        server.awaitShutdown();
    }

    /** A run that ends earlier, as with a wrong setting, may leave records unread, so the next run must wait again. */
    private void endRestoreAfter(long millis, Path log) {
        Runnable end = () -> {
            try {
                KafkaDirectory.markAsCaughtUp(log);
            } catch (IOException e) {
                LOG.warn("The next start will treat {} as just restored: {}", log, e.toString());
            }
        };
        var _ = timer.schedule(end, millis, TimeUnit.MILLISECONDS);
    }

    private void awaitReady(Properties settings) throws IOException, InterruptedException {
        Properties client = new Properties();
        client.putAll(settings);
        client.put(CommonClientConfigs.BOOTSTRAP_SERVERS_CONFIG, bootstrapServers());
        try (Admin admin = Admin.create(client)) {
            admin.describeCluster().nodes().get(START_TIMEOUT.toSeconds(), TimeUnit.SECONDS);
        } catch (ExecutionException | TimeoutException e) {
            throw new IOException("The embedded Kafka does not respond at " + bootstrapServers(), e);
        }
    }

    /**
     * Runs only the controller, to delete the registration of the broker that has crashed.
     *
     * <p>The new broker would otherwise take that registration for its own. It would load its group coordinator, unload
     * it when the registration expires after 9 s, and load it again. On a busy machine, the two loads overlap, and
     * Kafka 4.2 then activates the coordinator before it has read the groups. The members of the crashed process get no
     * session timeout, so that each consumer group waits five minutes for them.
     */
    private static void unregisterCrashedBroker(Properties settings, int port)
            throws IOException, InterruptedException {
        settings.put("process.roles", "controller");
        settings.put("listeners", "CONTROLLER://127.0.0.1:" + port);
        settings.remove("advertised.listeners");
        KafkaRaftServer controller = new KafkaRaftServer(KafkaConfig.fromProps(settings), Time.SYSTEM);
        try {
            controller.startup();
            try (Admin admin =
                    Admin.create(Map.of(AdminClientConfig.BOOTSTRAP_CONTROLLERS_CONFIG, "127.0.0.1:" + port))) {
                admin.unregisterBroker(1).all().get();
            }
        } catch (ExecutionException e) {
            if (!(e.getCause() instanceof BrokerIdNotRegisteredException)) {
                throw new IOException("Failed to unregister the Kafka broker that has crashed: " + e.getCause(), e);
            }
        } finally {
            controller.shutdown();
            controller.awaitShutdown();
        }
    }

    /**
     * Formats the directory unless Kafka has run in it. The formatter does not sync {@code bootstrap.checkpoint}, so a
     * power cut can have left that file incomplete. A directory without any log is therefore formatted again.
     */
    private static void format(Path log, Properties settings) throws IOException {
        Path identity = log.resolve("meta.properties");
        try (Stream<Path> entries = Files.list(log)) {
            if (Files.exists(identity) && entries.anyMatch(Files::isDirectory)) {
                return;
            }
        }
        Files.deleteIfExists(identity);
        try (PrintStream quiet = new PrintStream(OutputStream.nullOutputStream(), false, StandardCharsets.UTF_8)) {
            new Formatter()
                    .setClusterId(
                            settings.getProperty("cluster.id", Uuid.randomUuid().toString()))
                    .setNodeId(Integer.parseInt(settings.getProperty("node.id")))
                    .setControllerListenerName("CONTROLLER")
                    .setMetadataLogDirectory(log.toString())
                    .addDirectory(log.toString())
                    .setReleaseVersion(MetadataVersion.latestProduction())
                    .setHasDynamicQuorum(false)
                    .setPrintStream(quiet)
                    .run();
            Directories.sync(log.resolve("bootstrap.checkpoint"));
            Directories.sync(log);
        } catch (Exception e) {
            throw new IOException("cannot format " + log + " for Kafka: " + e.getMessage(), e);
        }
    }

    private static Properties settings(Path log, KafkaPorts ports) {
        Properties s = new Properties();
        s.put("process.roles", "broker,controller");
        s.put("node.id", "1");
        s.put(VOTERS, "1@127.0.0.1:" + ports.controller());
        s.put("listeners", "BROKER://127.0.0.1:" + ports.broker() + ",CONTROLLER://127.0.0.1:" + ports.controller());
        s.put("advertised.listeners", "BROKER://127.0.0.1:" + ports.broker());
        s.put("listener.security.protocol.map", "BROKER:PLAINTEXT,CONTROLLER:PLAINTEXT");
        s.put("inter.broker.listener.name", "BROKER");
        s.put("controller.listener.names", "CONTROLLER");
        s.put("log.dirs", log.toString());
        s.put("auto.create.topics.enable", "false");
        s.put("offsets.topic.num.partitions", "1");
        s.put("offsets.topic.replication.factor", "1");
        s.put("transaction.state.log.num.partitions", "1");
        s.put("transaction.state.log.replication.factor", "1");
        s.put("transaction.state.log.min.isr", "1");
        s.put("group.initial.rebalance.delay.ms", "0");
        s.put("log.cleaner.dedupe.buffer.size", "8388608");
        // By default, expired records would occupy a full disk for up to six more minutes.
        s.put("log.retention.check.interval.ms", "10000");
        s.put("log.segment.delete.delay.ms", "10000");
        // With the default of 1 GiB, a start would read that much of each partition, to verify or to recover it.
        s.put("log.segment.bytes", String.valueOf(128 << 20));
        // By default, an idle controller writes and syncs an empty record twice a second.
        s.put("metadata.max.idle.interval.ms", "0");
        // The value -1 lets the kernel size the socket buffers, as it does for our Kafka clients.
        s.put("socket.send.buffer.bytes", "-1");
        s.put("socket.receive.buffer.bytes", "-1");
        // Registering the broker's thousands of metrics with JMX would cost time and memory.
        s.put("metric.reporters", "");
        s.put("metrics.jmx.exclude", ".*");
        return s;
    }
}
