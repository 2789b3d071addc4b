package io.hereabouts.console;

import io.hereabouts.console.config.ConsoleConfig;
import io.hereabouts.console.export.FileAnswers;
import io.hereabouts.console.history.HistoryApi;
import io.hereabouts.console.http.ApiDefinition;
import io.hereabouts.console.http.JavalinServer;
import io.hereabouts.console.http.Logins;
import io.hereabouts.console.http.OriginPolicy;
import io.hereabouts.console.http.Routes;
import io.hereabouts.console.live.LiveApi;
import io.hereabouts.console.live.ResolveApi;
import io.hereabouts.console.ogc.OgcApi;
import io.hereabouts.console.ogc.StateExport;
import io.hereabouts.console.operations.OperationsApi;
import io.hereabouts.console.operations.RoutersApi;
import io.hereabouts.console.rules.RulesApi;
import io.hereabouts.console.state.LatestState;
import io.hereabouts.console.state.OverviewApi;
import io.hereabouts.console.state.PastStates;
import io.hereabouts.console.state.StateApi;
import io.hereabouts.console.state.StateFiles;
import io.hereabouts.console.tiles.BackgroundApi;
import io.hereabouts.console.tiles.TilesApi;
import io.hereabouts.console.upload.UploadsApi;
import io.hereabouts.console.world.EntitiesApi;
import io.hereabouts.console.world.IndexedWorld;
import io.hereabouts.console.world.WorldChanges;
import io.hereabouts.history.HistoryQueries;
import io.hereabouts.runtime.http.HttpServer;
import io.hereabouts.runtime.ops.HealthCheck;
import io.hereabouts.runtime.ops.Started;
import io.hereabouts.schemas.descriptor.DescriptorParser;
import io.hereabouts.security.AccessControl;
import io.hereabouts.security.Audit;
import io.hereabouts.security.HttpAuthenticator;
import io.hereabouts.world.PositionSource;
import io.hereabouts.world.WorldModel;
import io.hereabouts.world.feed.EntitiesTopic;
import io.micrometer.core.instrument.Gauge;
import io.micrometer.core.instrument.MeterRegistry;
import java.io.IOException;
import java.net.URI;
import java.time.Clock;
import java.util.List;
import java.util.Optional;

/**
 * The HTTP server of the web console. It serves the console's page, the JSON API under {@code /api}, and OGC API -
 * Features under {@code /ogc}. Start reading at the constructor, which adds the endpoints of each feature. Thread-safe.
 */
public final class Console implements AutoCloseable, HealthCheck {

    private final Started started = new Started();
    private final ConsoleConfig config;
    private final LatestState state;
    private final HttpServer server;

    private Console(
            ConsoleConfig config, WorldModel world, WorldChanges changes, HistoryQueries history, MeterRegistry metrics)
            throws IOException {
        this.config = config;
        try {
            Logins logins = new Logins(config, authenticator(metrics));
            this.state = started.add(
                    LatestState.follow(config.kafka(), config.topics(), world, config.stateBytes(), metrics));
            PositionSource positions = entity -> state.position(entity, config.positionMaxAge());
            this.server = JavalinServer.start(config, metrics, StaticFiles::isServed, javalin -> {
                javalin.before(new OriginPolicy(config));
                logins.addTo(javalin);
                Routes routes = new Routes(javalin, logins);
                routes.enforce("/api", new ApiDefinition(Console.class));
                IndexedWorld indexed =
                        new IndexedWorld(world, Runtime.getRuntime().maxMemory() / 3);
                EntitiesApi entities = new EntitiesApi(world, indexed, changes);
                entities.addTo(routes);
                started.add(new UploadsApi(world, entities::apply)).addTo(routes);
                new TilesApi(indexed).addTo(routes);
                config.backgroundTiles().ifPresent(template -> new BackgroundApi(template).addTo(routes));
                new ResolveApi(
                                world,
                                positions,
                                indexed,
                                new EntitiesTopic(config.kafka(), config.topics()),
                                config.descriptors())
                        .addTo(routes);
                LiveApi live = started.add(new LiveApi(config, logins, indexed));
                live.addTo(routes);
                Gauge.builder("hereabouts.console.clients", live::connections).register(metrics);
                PastStates past = new PastStates(history, state, world, config);
                FileAnswers downloads = new FileAnswers();
                new StateApi(
                                state,
                                past,
                                world,
                                positions,
                                config.descriptors(),
                                new StateFiles(downloads, StateExport::new))
                        .addTo(routes);
                new OgcApi(indexed, state).addTo(routes);
                new OverviewApi(state, past).addTo(routes);
                OperationsApi operations = started.add(new OperationsApi(config, world, positions));
                new HistoryApi(history, state, world, config.descriptors(), downloads, operations::edges).addTo(routes);

                operations.addTo(routes);
                started.add(new RoutersApi(config)).addTo(routes);

                started.add(new RulesApi(config, world)).addTo(routes);
                StaticFiles.addTo(javalin);
            });
            started.add(server);
        } catch (IOException | RuntimeException e) {
            started.close();
            throw e;
        }
    }

    /**
     * Starts the server. The console connects to an edge only on behalf of a caller, so no edge has to be running yet.
     *
     * @param world the world model, which the caller must close after the console
     * @throws IOException if the server cannot listen on its address; the message names the settings to change
     * @throws IllegalStateException if the security file is invalid; the message lists all errors
     */
    public static Console launch(
            ConsoleConfig config, WorldModel world, WorldChanges changes, HistoryQueries history, MeterRegistry metrics)
            throws IOException {
        return new Console(config, world, changes, history, metrics);
    }

    /** Returns the port that the server listens on, which the operating system chooses if {@code console.port} is 0. */
    public int port() {
        return server.port();
    }

    /** Returns the URL of the console's page, ending with a slash: {@code console.url}, or else the local address. */
    public URI url() {
        String local = "http://" + ConsoleConfig.reachable(config.host()) + ":" + port();
        return URI.create(config.url().map(URI::toString).orElse(local) + "/");
    }

    @Override
    public Optional<String> dead() {
        return server.hasFailed() ? Optional.of("the HTTP server has failed") : state.dead();
    }

    /**
     * Reports the console as ready even if no edge is ready or the latest state is still loading, because operators
     * need the console in exactly those situations. It is not ready if its thread that reads the state is stuck.
     */
    @Override
    public List<String> notReady() {
        return state.stalled().stream().toList();
    }

    @Override
    public void close() {
        started.close();
    }

    private HttpAuthenticator authenticator(MeterRegistry metrics) {
        Clock clock = Clock.systemUTC();
        Optional<AccessControl> access = config.security()
                .map(file -> started.add(AccessControl.open(
                        file,
                        new DescriptorParser(config.descriptors()),
                        clock,
                        outcome -> metrics.counter("hereabouts.console.security.reloads", "outcome", outcome)
                                .increment())));
        return new HttpAuthenticator(access, new Audit(clock));
    }
}
