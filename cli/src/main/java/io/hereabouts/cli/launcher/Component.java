package io.hereabouts.cli.launcher;

import io.hereabouts.bridge.Edge;
import io.hereabouts.connectors.Connector;
import io.hereabouts.connectors.ConnectorConfig;
import io.hereabouts.console.config.ConsoleConfig;
import io.hereabouts.field.FieldConfig;
import io.hereabouts.field.FieldEdge;
import io.hereabouts.runtime.kafka.DurableTopics;
import io.hereabouts.runtime.kafka.TopicWait;
import io.hereabouts.runtime.ops.Dependency;
import io.hereabouts.runtime.ops.OpsEndpoint;
import io.hereabouts.runtime.ops.OutageLog;
import io.hereabouts.runtime.ops.ProcessHealth;
import io.hereabouts.runtime.ops.Started;
import io.hereabouts.runtime.release.ProcessRegistration;
import io.hereabouts.runtime.settings.InvalidSettingsException;
import io.hereabouts.runtime.settings.Settings;
import io.hereabouts.runtime.settings.StackSettings;
import io.hereabouts.runtime.settings.StackSettings.MqttListener;
import io.hereabouts.world.WorldUnavailableException;
import io.micrometer.core.instrument.MeterRegistry;
import java.net.URI;
import java.time.Clock;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Runs one component of Hereabouts, such as a router or an edge, as the only component of its process. The HTTP
 * endpoint for metrics and health checks starts first, so that it can report what the component is waiting for.
 * {@link #close} may be called from any thread.
 */
public final class Component implements AutoCloseable {

    private static final Logger LOG = LoggerFactory.getLogger(Component.class);

    /**
     * The components that are configured by settings alone. Sinks and sources need a {@link ConnectorConfig} instead.
     */
    public enum Kind {
        ROUTER,
        RESOLVER,
        TRACKER,
        EDGE,
        CONSOLE;

        @Override
        public String toString() {
            return name().toLowerCase(Locale.ROOT);
        }
    }

    private static final Duration RETRY = Duration.ofSeconds(1);

    /** Starts the services of a component. Called after the HTTP endpoint has started. */
    private interface Parts {
        void start(Component component) throws Exception;
    }

    private final String name;
    private final StackSettings settings;
    private final Consumer<String> waits;
    private final Started started = new Started();
    private final ProcessHealth health;
    private final OpsEndpoint endpoint;
    private final List<Dependency> dependencies = new ArrayList<>();
    private final CompletableFuture<String> end = new CompletableFuture<>();
    private Map<MqttListener, Integer> mqttPorts = Map.of();
    private Optional<URI> consoleUrl = Optional.empty();
    private Optional<String> summary = Optional.empty();

    /**
     * Opens the HTTP endpoint and starts the component. If that fails, closes everything that was started.
     *
     * @param checks the names of the health checks; the last is also the name of the component
     */
    private Component(List<String> checks, StackSettings settings, Consumer<String> waits, Parts parts)
            throws StartException, InterruptedException {
        this.name = checks.getLast();
        this.settings = settings;
        this.waits = waits;
        this.health = new ProcessHealth(checks);
        try {
            DataDirectoryLock.requireRestored(settings.data());
            this.endpoint = started.add(OpsEndpoint.open(Settings.opsAddress(settings), health));
            parts.start(this);
            started.add(new OutageLog(dependencies, health));
        } catch (InterruptedException e) {
            close();
            throw e;
        } catch (Exception e) {
            close();
            throw new StartException(name, e);
        }
    }

    /**
     * Starts a component, and returns when it is running.
     *
     * @param waits receives a description of what the start is waiting for, such as Kafka, whenever that changes
     * @throws StartException if Kafka, the Kafka topics or the world model are unusable, or are not available within
     *     {@code kafka.start-timeout}
     */
    public static Component start(Kind kind, StackSettings settings, Consumer<String> waits)
            throws StartException, InvalidSettingsException, InterruptedException {
        Wiring wiring = Wiring.of(settings);
        Exposure.check(settings, kind);
        boolean isField = kind == Kind.EDGE && settings.edge().mode() == StackSettings.Mode.FIELD;
        FieldConfig field = isField ? FieldConfig.of(settings) : null;
        if (kind == Kind.EDGE && !isField) {
            FieldConfig.requireUnused(settings);
        }
        if (kind == Kind.CONSOLE) {
            ConsoleConfig.of(settings, wiring.kafka(), wiring.topics(), Map.of());
        }
        if (!isField && settings.rules().file().isPresent()) {
            throw new InvalidSettingsException(
                    List.of("rules.file is only for 'up' and for a field edge; remove it, and"
                            + " store the rules for all processes with 'hereabouts rules apply FILE'"));
        }
        if (kind == Kind.EDGE) {
            try {
                Edge.checkPortsAndFiles(settings);
            } catch (IllegalStateException | IllegalArgumentException e) {
                throw new StartException(kind.toString(), e);
            }
        }
        List<String> checks = kind == Kind.RESOLVER || kind == Kind.TRACKER || kind == Kind.CONSOLE
                ? List.of(WorldSource.NAME, kind.toString())
                : List.of(kind.toString());
        return new Component(checks, settings, waits, component -> {
            if (field == null) {
                component.startOnKafka(kind, wiring);
            } else {
                component.fieldEdge(field);
            }
        });
    }

    /**
     * Starts a sink or a source, and returns when it is running.
     *
     * @param waits receives a description of what the start is waiting for, whenever that changes
     */
    public static Component start(ConnectorConfig config, StackSettings settings, Consumer<String> waits)
            throws StartException, InvalidSettingsException, InterruptedException {
        Wiring wiring = Wiring.of(settings);
        return new Component(List.of(config.kind()), settings, waits, component -> component.connector(config, wiring));
    }

    /** Returns the port of the first MQTT listener, or empty if the component is not an edge. */
    public OptionalInt mqttPort() {
        return mqttPorts.values().stream().mapToInt(Integer::intValue).findFirst();
    }

    /** Returns the port of each MQTT listener. The map is empty if the component is not an edge. */
    public Map<MqttListener, Integer> mqttPorts() {
        return mqttPorts;
    }

    /**
     * Returns a stage that completes with the reason if the component stops by itself, like an edge that has lost its
     * lease.
     */
    public CompletionStage<String> end() {
        return end.minimalCompletionStage();
    }

    public Optional<URI> consoleUrl() {
        return consoleUrl;
    }

    /** Returns a description of what a sink or source reads and writes, or empty for other components. */
    public Optional<String> summary() {
        return summary;
    }

    /** Returns the HTTP port for metrics and health checks. */
    public int httpPort() {
        return endpoint.port();
    }

    /**
     * Makes the health check report that the process is stopping, and then closes the services in the reverse order of
     * their start.
     */
    @Override
    public void close() {
        health.stopping();
        started.close();
    }

    private void startOnKafka(Kind kind, Wiring wiring) throws Exception {
        Wiring existing = awaitKafka(wiring);
        // An edge is in no consumer group.
        Services services = services(kind == Kind.EDGE ? existing : existing.forFailover());
        Optional<PostgisMove> move = kind == Kind.CONSOLE
                ? Optional.of(new PostgisMove(existing, /* ownsKafka= */ false, waits))
                : Optional.empty();
        MeterRegistry metrics = endpoint.metrics();
        switch (kind) {
            case ROUTER -> services.router(metrics).awaitRunning(startTimeout());
            case RESOLVER -> Services.awaitReady(services.resolver(world(services, move), metrics), startTimeout());
            case TRACKER ->
                Services.awaitRunning(services.tracker(world(services, move), metrics), Duration.ZERO, waits);
            case CONSOLE ->
                consoleUrl = Optional.of(services.console(world(services, move), Map.of(), metrics)
                        .url());
            case EDGE -> {
                Edge edge = services.edge(metrics);
                edge.serve(endpoint);
                mqttPorts = edge.ports();
                var _ = edge.end().thenAccept(end::complete);
            }
        }
        dependencies.addAll(services.dependencies());
    }

    /** Waits until the Kafka topics exist, registers this process, makes the topics durable, and returns them. */
    private Wiring awaitKafka(Wiring wiring) throws Exception {
        TopicWait.await(wiring.kafka(), wiring.topics(), startTimeout(), this::waitsFor);
        started.add(ProcessRegistration.start(wiring.releases(), name));
        DurableTopics.apply(wiring.kafka(), wiring.topics(), LOG::warn);
        return wiring.with(ExistingTopics.read(wiring.kafka(), settings));
    }

    private Services services(Wiring wiring) {
        Services services = new Services(wiring, health, started);
        services.serveSchemaRegistry(endpoint);
        health.starting(name, "is starting");
        return services;
    }

    private void connector(ConnectorConfig config, Wiring configured) throws Exception {
        Wiring wiring = config.needsKafka() ? awaitKafka(configured) : configured;
        if (config.needsKafka()) {
            dependencies.addAll(services(wiring).dependencies());
        }
        Connector connector = started.add(config.launch(settings, wiring.topics(), endpoint.metrics()));
        health.watch(name, connector);
        List<String> reasons = Readiness.await(connector, startTimeout(), waits);
        if (!reasons.isEmpty()) {
            throw new IllegalStateException(
                    String.join("; ", reasons) + "; waited " + startTimeout().toSeconds() + " s");
        }
        summary = Optional.of(connector.summary());
        dependencies.addAll(connector.dependencies());
        var _ = connector.end().thenAccept(end::complete);
    }

    /**
     * Starts a field edge. Unlike the other components it does not wait for Kafka, and it logs the outages of its
     * uplink itself.
     */
    private void fieldEdge(FieldConfig config) throws InterruptedException {
        FieldEdge edge = started.add(FieldEdge.launch(config, endpoint.metrics(), Clock.systemUTC()));
        health.watch(name, edge);
        edge.serve(endpoint);
        mqttPorts = edge.ports();
        var _ = edge.end().thenAccept(end::complete);
    }

    /**
     * Opens the world model. Retries until the start timeout, because the database may start later than this process.
     */
    private WorldSource world(Services services, Optional<PostgisMove> move)
            throws WorldUnavailableException, InterruptedException {
        long deadline = System.nanoTime() + startTimeout().toNanos();
        String last = "";
        while (true) {
            try {
                return services.world(startTimeout(), endpoint.metrics(), move);
            } catch (WorldUnavailableException e) {
                if (System.nanoTime() - deadline > 0) {
                    throw e;
                }
                String reason = String.valueOf(e.getMessage());
                health.starting(WorldSource.NAME, reason);
                if (!reason.equals(last)) {
                    waits.accept(reason);
                    last = reason;
                }
                TimeUnit.MILLISECONDS.sleep(RETRY.toMillis());
            }
        }
    }

    private void waitsFor(String waitingFor) {
        health.starting(name, waitingFor);
        waits.accept(waitingFor);
    }

    private Duration startTimeout() {
        return settings.kafka().startTimeout();
    }
}
