package io.hereabouts.bridge;

import io.hereabouts.bridge.hivemq.EmbeddedBroker;
import io.hereabouts.bridge.hivemq.HostBroker;
import io.hereabouts.bridge.hivemq.SurroundingBroker;
import io.hereabouts.bridge.kafka.Explanation;
import io.hereabouts.bridge.loop.ClientReport;
import io.hereabouts.bridge.loop.EdgeHealth;
import io.hereabouts.bridge.loop.EdgeLoop;
import io.hereabouts.bridge.loop.EdgeState;
import io.hereabouts.schemas.ops.HealthCheck;
import io.hereabouts.schemas.ops.Started;
import io.hereabouts.schemas.settings.StackSettings.MqttListener;
import io.micrometer.core.instrument.MeterRegistry;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;

/**
 * A running edge: an MQTT 5 broker that takes spatial publications to Kafka and brings back those that its clients'
 * neighborhoods contain. Closing it stops everything that it has started, in reverse order.
 */
public final class Edge implements AutoCloseable, HealthCheck {

    private static final Duration ANSWER = Duration.ofSeconds(5);

    private final EdgeConfig config;
    private final HostBroker broker;
    private final EdgeHealth health;
    /** Visible to tests, which keep it busy. */
    final EdgeLoop loop;

    private final EdgeState state;
    private final CompletableFuture<String> end;
    private final Started started;

    Edge(
            EdgeConfig config,
            HostBroker broker,
            EdgeHealth health,
            EdgeLoop loop,
            EdgeState state,
            CompletableFuture<String> end,
            Started started) {
        this.config = config;
        this.broker = broker;
        this.health = health;
        this.loop = loop;
        this.state = state;
        this.end = end;
        this.started = started;
        // not on the thread that noticed the loss: close() stops that one, too
        var unused = end.thenRunAsync(this::close, task -> new Thread(task, "hereabouts-edge-end").start());
    }

    /**
     * Starts an edge with a broker of its own; it listens when this returns.
     *
     * @throws IllegalStateException saying what is wrong: Kafka topics that are missing or have other partitions than
     *     configured, an address in use
     */
    public static Edge launch(EdgeConfig config, MeterRegistry registry) {
        return start(config, registry, bridge -> EmbeddedBroker.start(EdgeBroker.settings(config), bridge));
    }

    /**
     * Starts an edge in the HiveMQ that loads it, whose configuration decides where it listens; to be called in
     * an {@code extensionStart} only.
     *
     * @param admitsAll where there is no security file: whether the edge lets every client in; if not, another
     *     extension has to
     * @throws IllegalStateException as {@link #launch} does
     */
    public static Edge enter(EdgeConfig config, boolean admitsAll, MeterRegistry registry) {
        return start(config, registry, bridge -> SurroundingBroker.enter(bridge, admitsAll));
    }

    private static Edge start(EdgeConfig config, MeterRegistry registry, EdgeStart.Host host) {
        Started started = new Started();
        try {
            return new EdgeStart(config, registry, started).run(host);
        } catch (InterruptedException e) {
            started.close();
            Thread.currentThread().interrupt();
            throw new IllegalStateException("interrupted while starting edge " + config.edge(), e);
        } catch (RuntimeException e) {
            started.close();
            throw e;
        }
    }

    /** The port of the broker's first listener, once it listens. */
    public int port() {
        return broker.listener().getPort();
    }

    /** The ports of an edge that has a broker of its own. */
    public Map<MqttListener, Integer> ports() {
        return broker.ports();
    }

    /**
     * What is known of a client; empty if it is not connected here and has nothing subscribed.
     *
     * @throws IllegalStateException if the edge's thread does not answer within {@link #ANSWER}
     */
    public Optional<ClientReport> client(String client) {
        try {
            return CompletableFuture.supplyAsync(() -> state.report(client), loop)
                    .get(ANSWER.toMillis(), TimeUnit.MILLISECONDS);
        } catch (TimeoutException | ExecutionException e) {
            throw new IllegalStateException("the edge does not say what it knows of a client", e);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new IllegalStateException("interrupted while asking the edge", e);
        }
    }

    /**
     * What answers questions about its clients over HTTP.
     *
     * @param edgeTimeout after how long without a heartbeat routers take an edge for silent
     */
    public ClientLookup clients(Duration edgeTimeout) {
        return new ClientLookup(this, new Explanation.Stack(config.kafka(), config.topics(), edgeTimeout));
    }

    /**
     * Completes with the reason when the edge has lost its lease. The edge then stops by itself; a HiveMQ that it was
     * only installed in has to be stopped by the caller.
     */
    public CompletionStage<String> end() {
        return end.minimalCompletionStage();
    }

    /** Dead if one of its threads has ended or it has lost its lease. */
    @Override
    public Optional<String> dead() {
        return health.dead();
    }

    /** Not ready while Kafka does not answer, its lease is not in Kafka, or clients cannot connect. */
    @Override
    public List<String> notReady() {
        return health.notReady();
    }

    /** Stops the broker if it is the edge's own, withdraws what the edge asked for in Kafka, and stops. */
    @Override
    public void close() {
        started.close();
    }
}
