package io.hereabouts.cli.launcher;

import io.hereabouts.bridge.Edge;
import io.hereabouts.bridge.config.EdgeConfig;
import io.hereabouts.console.Console;
import io.hereabouts.history.HistoryDatabase;
import io.hereabouts.history.HistoryQueries;
import io.hereabouts.history.Recorder;
import io.hereabouts.resolver.Resolver;
import io.hereabouts.router.Routers;
import io.hereabouts.runtime.kafka.HangingTransactions;
import io.hereabouts.runtime.kafka.KafkaPing;
import io.hereabouts.runtime.ops.Dependency;
import io.hereabouts.runtime.ops.OpsEndpoint;
import io.hereabouts.runtime.ops.OutageLog;
import io.hereabouts.runtime.ops.ProcessHealth;
import io.hereabouts.runtime.ops.Started;
import io.hereabouts.runtime.registry.SchemaRegistry;
import io.hereabouts.runtime.settings.InvalidSettingsException;
import io.hereabouts.runtime.settings.StackSettings;
import io.hereabouts.runtime.settings.StackSettings.MqttListener;
import io.hereabouts.runtime.truncation.TruncationWatch;
import io.hereabouts.tracker.Tracker;
import io.hereabouts.world.WorldUnavailableException;
import io.hereabouts.world.feed.MirrorUpdater;
import io.hereabouts.world.postgis.PostgisWorld;
import io.micrometer.core.instrument.MeterRegistry;
import java.io.IOException;
import java.time.Duration;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.TimeoutException;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Starts the services of a process that uses Kafka. A service is wired in the same way whether it runs alone, in a
 * {@link Component}, or with all others, in an {@link EmbeddedStack}. Each service gets a health check with its name,
 * and is closed with the process. Not thread-safe.
 */
final class Services {

    private final Wiring wiring;
    private final ProcessHealth health;
    private final Started started;
    private final KafkaPing kafka;
    private final List<Dependency> dependencies = new ArrayList<>();
    private @Nullable HistoryDatabase history;

    /**
     * Prepares to start services.
     *
     * @param started receives everything that must be closed when the process stops
     */
    Services(Wiring wiring, ProcessHealth health, Started started) {
        this.wiring = wiring;
        this.health = health;
        this.started = started;
        this.kafka = started.add(new KafkaPing(wiring.kafka(), "hereabouts-outages"));
        dependencies.add(kafka.dependency());
    }

    /**
     * Opens the world model.
     *
     * @param move present in the process that runs the console, which has the history that may have to move
     */
    WorldSource world(Duration timeout, MeterRegistry metrics, Optional<PostgisMove> move)
            throws WorldUnavailableException, InterruptedException {
        // A hanging transaction can keep the world model from loading. Each process with a tracker also passes here.
        started.add(new HangingTransactions(wiring.kafka(), wiring.topics()));
        WorldSource world = started.add(WorldSource.open(wiring.settings(), wiring, metrics, timeout));
        if (move.isPresent() && world.world() instanceof PostgisWorld database) {
            move.get().runTo(database);
        }
        WorldIdentity.of(world.world()).register(wiring);
        health.watch(WorldSource.NAME, world);
        dependencies.addAll(world.dependencies());
        return world;
    }

    /** Starts a resolver and the tasks of its process without waiting for them; {@link #awaitReady} waits. */
    Resolver resolver(WorldSource world, MeterRegistry metrics) throws InterruptedException {
        started.add(TruncationWatch.start(wiring.kafka(), wiring.topics()));
        if (world.world() instanceof PostgisWorld database) {
            started.add(MirrorUpdater.start(wiring.kafka(), wiring.topics(), database));
        }
        Resolver resolver = started.add(world.launchResolver(wiring.resolver(), metrics));
        health.watch("resolver", resolver);
        return resolver;
    }

    /**
     * Waits until the resolver has its partitions.
     *
     * @throws IllegalStateException if the resolver dies or the timeout passes first
     */
    static void awaitReady(Resolver resolver, Duration timeout) throws InterruptedException {
        if (!resolver.awaitReady(timeout)) {
            throw new IllegalStateException(resolver.dead()
                    .orElse("its consumer group assigned it no partitions within " + timeout.toSeconds() + " s"));
        }
    }

    /** Starts a router without waiting for it; {@link Routers#awaitRunning} waits. */
    Routers router(MeterRegistry metrics) throws InterruptedException {
        Routers router = started.add(Routers.launch(wiring.router(), metrics));
        health.watch("router", router);
        return router;
    }

    /** Starts a tracker without waiting for it; {@link #awaitRunning} waits. With PostGIS, also starts a recorder. */
    Tracker tracker(WorldSource world, MeterRegistry metrics)
            throws IOException, InterruptedException, TimeoutException {
        started.add(DataDirectoryLock.acquire(wiring.tracker().stateDirectory()));
        // The recorder is closed after the tracker, because a frozen database can delay that for long.
        if (history().isShared()) {
            recorder(metrics);
        }
        Tracker tracker = started.add(Tracker.launch(wiring.tracker(), world.world(), metrics));
        health.watch("tracker", tracker);
        return tracker;
    }

    /**
     * Waits until the tracker runs. There is no timeout, because restoring a large state can take very long and a
     * restart would only repeat it.
     *
     * @param silence the time after which {@code waits} is told what the tracker is waiting for
     */
    static void awaitRunning(Tracker tracker, Duration silence, Consumer<String> waits) throws InterruptedException {
        if (!Readiness.await(tracker, silence, reason -> {}).isEmpty()) {
            var _ = Readiness.await(tracker, ChronoUnit.FOREVER.getDuration(), waits);
        }
    }

    Edge edge(MeterRegistry metrics) throws IOException, InvalidSettingsException {
        StackSettings settings = wiring.settings();
        Edge edge = started.add(Edge.launch(wiring.edge(EdgeConfig.id(settings, settings.data())), metrics));
        health.watch("edge", edge);
        return edge;
    }

    /**
     * Starts a console, and returns when it listens. Without PostGIS, also starts a recorder, because no other process
     * can write to the console's embedded database.
     *
     * @param mqttPorts the ports of the edge in this process; empty if there is none
     */
    Console console(WorldSource world, Map<MqttListener, Integer> mqttPorts, MeterRegistry metrics)
            throws IOException, InvalidSettingsException, InterruptedException, TimeoutException {
        Console console = started.add(world.launchConsole(wiring, mqttPorts, new HistoryQueries(history()), metrics));
        health.watch("console", console);
        if (!history().isShared()) {
            recorder(metrics);
        }
        return console;
    }

    private void recorder(MeterRegistry metrics) throws InterruptedException, TimeoutException {
        health.watch("recorder", started.add(Recorder.launch(wiring.recorder(), history(), metrics)));
    }

    private HistoryDatabase history() {
        if (history == null) {
            history = started.add(wiring.history());
        }
        return history;
    }

    void serveSchemaRegistry(OpsEndpoint endpoint) {
        SchemaRegistry.serve(endpoint, wiring.topics(), kafka);
    }

    /** Returns the servers on which the services depend so far, for the {@link OutageLog}. */
    List<Dependency> dependencies() {
        return List.copyOf(dependencies);
    }
}
