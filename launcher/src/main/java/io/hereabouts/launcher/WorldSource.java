package io.hereabouts.launcher;

import io.hereabouts.resolver.Resolver;
import io.hereabouts.resolver.ResolverConfig;
import io.hereabouts.resolver.world.WorldModel;
import io.hereabouts.resolver.world.WorldUnavailableException;
import io.hereabouts.resolver.world.feed.EntitiesFeed;
import io.hereabouts.resolver.world.memory.InMemoryWorld;
import io.hereabouts.resolver.world.postgis.PostgisWorld;
import io.hereabouts.schemas.ops.Dependency;
import io.hereabouts.schemas.ops.HealthCheck;
import io.hereabouts.schemas.ops.Started;
import io.hereabouts.schemas.settings.StackSettings;
import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.TimeoutException;

/** The world model that the settings name: in memory, fed from Kafka, or in PostGIS. */
public final class WorldSource implements AutoCloseable, HealthCheck {

    /** Its name where health is shown. */
    static final String NAME = "world";

    private final Started started = new Started();
    private final WorldModel world;
    private final Optional<EntitiesFeed> feed;
    private final List<Dependency> dependencies;

    private WorldSource(StackSettings settings, Wiring wiring, MeterRegistry metrics, Duration timeout)
            throws WorldUnavailableException, InterruptedException {
        if (settings.world().kind() == StackSettings.Kind.POSTGIS) {
            this.world = started.add(postgis(wiring));
            this.feed = Optional.empty();
            this.dependencies = List.of(new Dependency("PostGIS at " + wiring.postgis(), this::databaseProblems));
            return;
        }
        InMemoryWorld memory = started.add(new InMemoryWorld(wiring.resolution()));
        EntitiesFeed entities = started.add(EntitiesFeed.start(wiring.kafka(), wiring.topics(), memory, metrics));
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

    /** Opens the world as it is now; it follows later changes. */
    public static WorldSource open(StackSettings settings, Wiring wiring, MeterRegistry metrics, Duration timeout)
            throws WorldUnavailableException, InterruptedException {
        return new WorldSource(settings, wiring, metrics, timeout);
    }

    /** As above, for a command that counts nothing. */
    public static WorldSource open(StackSettings settings, Wiring wiring, Duration timeout)
            throws WorldUnavailableException, InterruptedException {
        return open(settings, wiring, new SimpleMeterRegistry(), timeout);
    }

    static PostgisWorld postgis(Wiring wiring) throws WorldUnavailableException {
        return PostgisWorld.open(wiring.postgis(), wiring.resolution());
    }

    public WorldModel world() {
        return world;
    }

    /** Starts a resolver on this world; it has to be closed first. */
    Resolver launchResolver(ResolverConfig config, MeterRegistry metrics) throws InterruptedException {
        return Resolver.launch(config, world, feed, metrics);
    }

    /** What it needs besides Kafka. */
    List<Dependency> dependencies() {
        return dependencies;
    }

    private List<String> databaseProblems() {
        try {
            world.version();
            return List.of();
        } catch (WorldUnavailableException e) {
            // its own message names the database, as the dependency does
            return List.of(
                    String.valueOf(Objects.requireNonNullElse(e.getCause(), e).getMessage()));
        }
    }

    @Override
    public Optional<String> dead() {
        return feed.flatMap(EntitiesFeed::dead);
    }

    /** Not ready while the database cannot be asked. */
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
