package io.hereabouts.cli.launcher;

import io.hereabouts.console.Console;
import io.hereabouts.console.config.ConsoleConfig;
import io.hereabouts.history.HistoryQueries;
import io.hereabouts.resolver.Resolver;
import io.hereabouts.resolver.ResolverConfig;
import io.hereabouts.runtime.ops.Dependency;
import io.hereabouts.runtime.ops.HealthCheck;
import io.hereabouts.runtime.ops.Started;
import io.hereabouts.runtime.settings.InvalidSettingsException;
import io.hereabouts.runtime.settings.StackSettings;
import io.hereabouts.world.ChangeSet;
import io.hereabouts.world.WorldModel;
import io.hereabouts.world.WorldUnavailableException;
import io.hereabouts.world.feed.EntitiesFeed;
import io.hereabouts.world.memory.InMemoryWorld;
import io.hereabouts.world.postgis.PostgisWorld;
import io.hereabouts.world.writing.WorldTarget;
import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.TimeoutException;
import org.apache.kafka.common.KafkaException;

/**
 * Opens the world model that the settings select, and checks its health. The world model is either in PostGIS, or in
 * memory and fed from the Kafka topic {@code entities}.
 */
public final class WorldSource implements AutoCloseable, HealthCheck {

    /** The name of the world model's health check. */
    static final String NAME = "world";

    private static final Duration READ_BACK_TIMEOUT = Duration.ofSeconds(10);

    private final Started started = new Started();
    private final WorldModel world;
    private final Optional<EntitiesFeed> feed;
    private final List<Dependency> dependencies;

    private WorldSource(StackSettings settings, Wiring wiring, MeterRegistry metrics, Duration timeout)
            throws WorldUnavailableException, InterruptedException {
        if (settings.world().kind() == StackSettings.Kind.POSTGIS) {
            this.world = started.add(PostgisWorld.open(wiring.postgis(), wiring.resolution()));
            this.feed = Optional.empty();
            this.dependencies = List.of(new Dependency("PostGIS at " + wiring.postgis(), this::databaseProblems));
            return;
        }
        InMemoryWorld memory = started.add(new InMemoryWorld(wiring.resolution()));
        EntitiesFeed entities;
        try {
            entities = started.add(EntitiesFeed.start(wiring.kafka(), wiring.topics(), memory, metrics));
        } catch (KafkaException e) {
            started.close();
            throw new WorldUnavailableException("cannot read the world model from Kafka: " + e.getMessage(), e);
        }
        if (!entities.awaitReady(timeout)) {
            String reason = entities.dead()
                    .orElse("the Kafka topic " + wiring.topics().entities() + " at "
                            + wiring.kafka().bootstrapServers() + " was not read within " + timeout.toSeconds() + " s");
            started.close();
            throw new WorldUnavailableException(reason, new TimeoutException());
        }
        this.world = memory;
        this.feed = Optional.of(entities);
        this.dependencies = List.of();
    }

    /**
     * Opens the world model, and returns when its current state can be read. Later changes are applied as they arrive.
     *
     * @param timeout how long a world model in memory may take to load from Kafka
     */
    public static WorldSource open(StackSettings settings, Wiring wiring, MeterRegistry metrics, Duration timeout)
            throws WorldUnavailableException, InterruptedException {
        return new WorldSource(settings, wiring, metrics, timeout);
    }

    /** Opens the world model without reporting metrics, for short-lived commands. */
    public static WorldSource open(StackSettings settings, Wiring wiring, Duration timeout)
            throws WorldUnavailableException, InterruptedException {
        return open(settings, wiring, new SimpleMeterRegistry(), timeout);
    }

    /** Returns the world model, which stays open until this object is closed. */
    public WorldModel world() {
        return world;
    }

    /** Starts a resolver on this world model. The caller must close the resolver before it closes this object. */
    Resolver launchResolver(ResolverConfig config, MeterRegistry metrics) throws InterruptedException {
        return Resolver.launch(config, world, feed, metrics);
    }

    /**
     * Starts a console on this world model. The caller must close the console before it closes this object.
     *
     * @param mqttPorts the ports of the edge in this process; empty if there is none
     */
    Console launchConsole(
            Wiring wiring,
            Map<StackSettings.MqttListener, Integer> mqttPorts,
            HistoryQueries history,
            MeterRegistry metrics)
            throws IOException, InvalidSettingsException {
        return Console.launch(
                ConsoleConfig.of(wiring.settings(), wiring.kafka(), wiring.topics(), mqttPorts),
                world,
                changes -> write(wiring, changes),
                history,
                metrics);
    }

    /**
     * Writes a change set of the console, and waits until this world model reflects it. Each call opens a new writer,
     * because the next import would fence a writer that stayed open.
     */
    private void write(Wiring wiring, ChangeSet changes) throws WorldUnavailableException, InterruptedException {
        try (WorldTarget target = wiring.worldTarget()) {
            target.apply(changes);
            target.finish();
        }
        if (feed.isPresent() && !feed.get().awaitApplied(feed.get().committedEnd(), READ_BACK_TIMEOUT)) {
            throw new WorldUnavailableException(
                    "the change is committed, but not yet read back from Kafka", new TimeoutException());
        }
    }

    /** Returns the external systems other than Kafka whose outages should be logged: PostGIS, or none. */
    List<Dependency> dependencies() {
        return dependencies;
    }

    private List<String> databaseProblems() {
        try {
            world.version();
            return List.of();
        } catch (WorldUnavailableException e) {
            // The cause is reported, because the exception's own message would repeat the name of the database.
            return List.of(
                    String.valueOf(Objects.requireNonNullElse(e.getCause(), e).getMessage()));
        }
    }

    @Override
    public Optional<String> dead() {
        return feed.flatMap(EntitiesFeed::dead);
    }

    /**
     * Returns the reasons why the world model is not ready: PostGIS is unreachable, or the feed from Kafka is not
     * ready.
     */
    @Override
    public List<String> notReady() {
        try {
            world.version();
            return feed.map(EntitiesFeed::notReady).orElse(List.of());
        } catch (WorldUnavailableException e) {
            return List.of(String.valueOf(e.getMessage()));
        }
    }

    @Override
    public void close() {
        started.close();
    }
}
