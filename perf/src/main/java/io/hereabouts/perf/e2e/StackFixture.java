package io.hereabouts.perf.e2e;

import io.hereabouts.cli.launcher.Wiring;
import io.hereabouts.connectors.replay.mqtt.MqttAddress;
import io.hereabouts.perf.harness.BenchmarkUser;
import io.hereabouts.perf.harness.MeasurementException;
import io.hereabouts.perf.harness.MqttClients;
import io.hereabouts.perf.harness.Processes;
import io.hereabouts.perf.harness.Progress;
import io.hereabouts.perf.harness.TempDirectory;
import io.hereabouts.runtime.settings.InvalidSettingsException;
import io.hereabouts.runtime.settings.Settings;
import io.hereabouts.runtime.settings.StackSettings;
import io.hereabouts.testkit.mqtt.Ack;
import io.hereabouts.testkit.mqtt.MqttTestClient;
import io.hereabouts.testkit.process.ChildProcess;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.HashMap;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * The stack that an end-to-end benchmark measures: either a stack that this fixture starts, or an <em>external</em>
 * stack that is already running. The fixture also starts additional edges on request. Closing it
 * stops every process that it started. Not thread-safe.
 */
final class StackFixture implements AutoCloseable {

    private static final String NAME = "stack";
    private static final String LOOPBACK = "127.0.0.1";
    private static final Duration ACCEPTED_WITHIN = Duration.ofSeconds(60);
    private static final long RETRY_NANOS = 100_000_000;

    private static final String ROLE =
            """
            {publish: [{topics: 'perf/#', about: {entities: ['perf/*']}}, {topics: 'perf/#'}],
             subscribe: [{topics: 'perf/#'}]}
            """;

    private final Deque<ChildProcess> started = new ArrayDeque<>();
    private final TempDirectory directory;
    private final Map<String, String> settings;
    private final Progress progress;
    private final MeasuredBroker.@Nullable Login login;
    private final MeasuredBroker edge;
    private @Nullable ChildProcess stack;
    private final boolean isExternal;

    private StackFixture(StackOptions options, boolean withPassword, TempDirectory directory, Progress progress)
            throws MeasurementException, InterruptedException {
        this.directory = directory;
        this.progress = progress;
        this.settings = new HashMap<>(options.settings());
        this.isExternal = options.kafka() != null;
        this.login = withPassword && !isExternal ? MeasuredBroker.Login.BENCHMARK_USER : null;
        if (options.kafka() != null) {
            settings.put("kafka.bootstrap-servers", options.kafka());
            this.edge = new MeasuredBroker(NAME, Objects.requireNonNull(options.mqtt()), null, Optional::empty);
            return;
        }
        progress.line("starting a stack");
        settings.put("data", directory.path().resolve("stack").toString());
        if (withPassword) {
            settings.put(
                    "security.file",
                    BenchmarkUser.writeSecurityFile(directory.path(), ROLE).toString());
        }
        Map<String, String> own = new HashMap<>(settings);
        own.putAll(Map.of(
                "kafka.port", "0",
                "mqtt.port", "0"));
        ChildProcess child = keep(Processes.stack(own));
        this.stack = child;
        settings.put("kafka.bootstrap-servers", child.endpoint("kafka"));
        this.edge = broker(child);
    }

    /**
     * Starts a stack, or uses the running stack that the options name.
     *
     * @throws MeasurementException if the stack does not start, or other clients are publishing to the running stack
     */
    static StackFixture open(StackOptions options, Progress progress)
            throws MeasurementException, InterruptedException {
        return open(options, false, progress);
    }

    /**
     * Does the same as {@link #open}, but a new stack admits only the {@link BenchmarkUser}, and only to the topic
     * names and entities below {@code perf/}.
     */
    static StackFixture openWithPassword(StackOptions options, Progress progress)
            throws MeasurementException, InterruptedException {
        return open(options, true, progress);
    }

    private static StackFixture open(StackOptions options, boolean withPassword, Progress progress)
            throws MeasurementException, InterruptedException {
        TempDirectory directory = TempDirectory.create();
        try {
            StackFixture fixture = new StackFixture(options, withPassword, directory, progress);
            if (fixture.isExternal()) {
                ForeignTraffic.requireNone(fixture.wiring());
            }
            return fixture;
        } catch (InvalidSettingsException e) {
            directory.close();
            throw new MeasurementException("invalid settings", e);
        } catch (MeasurementException | InterruptedException | RuntimeException e) {
            directory.close();
            throw e;
        }
    }

    /** Returns whether the stack was already running, and therefore keeps running after this fixture is closed. */
    boolean isExternal() {
        return isExternal;
    }

    /** Returns the stack's process. Call it only if this fixture started the stack. */
    ChildProcess process() {
        return Objects.requireNonNull(stack);
    }

    MeasuredBroker edge() {
        return edge;
    }

    /**
     * Returns the stack's settings, including the address of its Kafka. Environment variables apply only to a stack
     * that was already running.
     */
    StackSettings settings() throws InvalidSettingsException {
        return Settings.load(Optional.empty(), settings, isExternal ? System.getenv() : Map.of());
    }

    /** Returns the wiring with which a client in this JVM can reach the stack's Kafka and world model. */
    Wiring wiring() throws InvalidSettingsException {
        return Wiring.of(settings());
    }

    /**
     * Subscribes to a neighborhood repeatedly, for up to a minute, until the edge accepts it. Writes to the world model
     * can reach the resolver with a delay, and until then a descriptor that refers to the new entities is refused.
     */
    void awaitAccepted(String clientId, String descriptor) throws MeasurementException, InterruptedException {
        long begin = System.nanoTime();
        String topic = "perf/" + clientId;
        try (MqttTestClient client = edge.connect(clientId, m -> {})) {
            Ack answer = MqttClients.await("subscribe", client.subscribeAsync(topic, 0, descriptor, "world"));
            while (answer.refused()) {
                if (System.nanoTime() - begin > ACCEPTED_WITHIN.toNanos()) {
                    throw new MeasurementException(
                            "the stack does not know the entities of this run: " + answer.reason());
                }
                TimeUnit.NANOSECONDS.sleep(RETRY_NANOS);
                answer = MqttClients.await("subscribe", client.subscribeAsync(topic, 0, descriptor, "world"));
            }
        }
    }

    /**
     * Starts an additional edge of the stack. The caller may stop, kill or sample its process.
     */
    ChildProcess startEdge(String id) throws MeasurementException, InterruptedException {
        progress.line("starting a second edge");
        Map<String, String> own = new HashMap<>(settings);
        own.put("edge.id", id);

        own.put("data", directory.path().resolve(id).toString());
        own.putAll(Map.of("mqtt.host", LOOPBACK, "mqtt.port", "0", "http.port", "0"));
        return keep(Processes.edge(own, isExternal));
    }

    /** Returns the MQTT listener of a process that this fixture has started. */
    MeasuredBroker broker(ChildProcess edge) throws InterruptedException {
        return new MeasuredBroker(
                NAME, new MqttAddress(LOOPBACK, edge.port("mqtt")), login, () -> Optional.of(edge.cpuTime()));
    }

    private ChildProcess keep(ChildProcess process) {
        started.push(process);
        return process;
    }

    @Override
    public void close() {
        while (!started.isEmpty()) {
            started.pop().stop();
        }
        directory.close();
    }
}
