package io.hereabouts.console;

import io.hereabouts.console.config.ConsoleConfig;
import io.hereabouts.console.http.ApiDefinition;
import io.hereabouts.console.http.JsonErrorHandler;
import io.hereabouts.console.http.Logins;
import io.hereabouts.console.http.Request;
import io.hereabouts.console.http.Routes;
import io.hereabouts.console.http.SameOrigin;
import io.hereabouts.console.live.LiveApi;
import io.hereabouts.console.live.ResolveApi;
import io.hereabouts.console.ogc.OgcApi;
import io.hereabouts.console.operations.OperationsApi;
import io.hereabouts.console.operations.RoutersApi;
import io.hereabouts.console.state.LatestState;
import io.hereabouts.console.state.OverviewApi;
import io.hereabouts.console.state.RecentEvents;
import io.hereabouts.console.state.StateApi;
import io.hereabouts.console.tiles.BackgroundApi;
import io.hereabouts.console.tiles.TilesApi;
import io.hereabouts.console.upload.UploadsApi;
import io.hereabouts.console.world.EntitiesApi;
import io.hereabouts.console.world.IndexedWorld;
import io.hereabouts.console.world.WorldChanges;
import io.hereabouts.edgeapi.security.AccessControl;
import io.hereabouts.edgeapi.security.Audit;
import io.hereabouts.edgeapi.security.HttpAuthenticator;
import io.hereabouts.runtime.http.BoundedConnector;
import io.hereabouts.runtime.http.BufferingHandler;
import io.hereabouts.runtime.http.Shares;
import io.hereabouts.runtime.ops.AddressAdvice;
import io.hereabouts.runtime.ops.HealthCheck;
import io.hereabouts.runtime.ops.Started;
import io.hereabouts.schemas.descriptor.DescriptorParser;
import io.hereabouts.world.WorldModel;
import io.javalin.Javalin;
import io.javalin.config.JavalinConfig;
import io.javalin.json.JavalinJackson;
import io.javalin.util.JavalinException;
import io.micrometer.core.instrument.Gauge;
import io.micrometer.core.instrument.MeterRegistry;
import java.io.IOException;
import java.net.URI;
import java.time.Clock;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import org.eclipse.jetty.http.UriCompliance;

/**
 * The HTTP server of the web console. It serves the console's page, the JSON API under {@code /api}, and OGC API -
 * Features under {@code /ogc}. Start reading at the constructor, which adds the endpoints of each feature. Thread-safe.
 */
public final class Console implements AutoCloseable, HealthCheck {

    private static final int MAX_HEADER_BYTES = 64 << 10;
    private static final int MAX_MQTT_CLIENTS = 32;

    private final Started started = new Started();
    private final ConsoleConfig config;
    private final LatestState state;
    private final Javalin server;

    private Console(ConsoleConfig config, WorldModel world, WorldChanges changes, MeterRegistry metrics)
            throws IOException {
        this.config = config;
        try {
            Logins logins = new Logins(config, authenticator(metrics));
            Shares live = new Shares("live streams and publications", MAX_MQTT_CLIENTS, Duration.ZERO);
            Gauge.builder("hereabouts.console.clients", live::inUse).register(metrics);
            this.state = started.add(LatestState.follow(config.kafka(), config.topics(), world, metrics));
            RecentEvents events = started.add(RecentEvents.follow(config.kafka(), config.topics()));
            this.server = Javalin.create(javalin -> {
                configure(javalin, metrics);
                javalin.routes.before(new SameOrigin(config));
                logins.addTo(javalin.routes);
                Routes routes = new Routes(javalin.routes, logins);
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
                                indexed,
                                config.descriptors(),
                                config.topics().partitions())
                        .addTo(routes);
                new LiveApi(config, live, logins, indexed).addTo(routes);
                new StateApi(state, world, config.descriptors()).addTo(routes);
                new OgcApi(config.url(), indexed, state).addTo(routes);
                new OverviewApi(state, events, world).addTo(routes);

                started.add(new OperationsApi(config, world)).addTo(routes);
                started.add(new RoutersApi(config)).addTo(routes);

                StaticFiles.addTo(javalin.routes);
            });
            listen();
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
    public static Console launch(ConsoleConfig config, WorldModel world, WorldChanges changes, MeterRegistry metrics)
            throws IOException {
        return new Console(config, world, changes, metrics);
    }

    /** Returns the port that the server listens on, which the operating system chooses if {@code console.port} is 0. */
    public int port() {
        return server.port();
    }

    /** Returns the URL of the console's page, ending with a slash: {@code console.url}, or else the local address. */
    public URI url() {
        return config.url()
                .orElseGet(() -> URI.create("http://" + ConsoleConfig.reachable(config.host()) + ":" + port()))
                .resolve("/");
    }

    @Override
    public Optional<String> dead() {
        return server.jettyServer().server().isFailed() ? Optional.of("the HTTP server has failed") : state.dead();
    }

    /**
     * Reports the console as always ready, even if no edge is ready or the latest state is still loading. Operators
     * need the console in exactly those situations.
     */
    @Override
    public List<String> notReady() {
        return List.of();
    }

    @Override
    public void close() {
        started.close();
    }

    private HttpAuthenticator authenticator(MeterRegistry metrics) {
        Clock clock = Clock.systemUTC();
        Optional<AccessControl> access = config.security()
                .map(file -> started.add(AccessControl.open(
                        file, new DescriptorParser(config.descriptors()), clock, outcome -> metrics.counter(
                                        "hereabouts.console.security.reloads", "outcome", outcome)
                                .increment())));
        return new HttpAuthenticator(access, new Audit(clock));
    }

    private void configure(JavalinConfig javalin, MeterRegistry metrics) {
        javalin.startup.showJavalinBanner = false;
        javalin.startup.showOldJavalinVersionWarning = false;
        javalin.startup.startupWatcherEnabled = false;
        javalin.jsonMapper(new JavalinJackson(Request.JSON, false));
        javalin.jetty.addConnector((jetty, http) -> new BoundedConnector(jetty, http, config.host(), config.port()));
        javalin.jetty.modifyServer(jetty -> jetty.setHandler(new BufferingHandler(Request.MAX_BODY_BYTES)));
        javalin.jetty.modifyServer(jetty -> jetty.setErrorHandler(new JsonErrorHandler()));
        javalin.jetty.modifyHttpConfiguration(http -> {
            http.setRequestHeaderSize(MAX_HEADER_BYTES);
            // Entity ids appear in paths and may contain any character. Allowing that is safe, because a decoded
            // path is never used as a file name. Escapes such as %u0041 are not standard, and Javalin fails on them.
            http.setUriCompliance(UriCompliance.LEGACY
                    .with("ids", UriCompliance.Violation.SUSPICIOUS_PATH_CHARACTERS)
                    .without("ids", UriCompliance.Violation.UTF16_ENCODINGS));
        });
        javalin.requestLogger.http((http, millis) -> metrics.counter(
                        "hereabouts.console.requests", "status", String.valueOf(http.statusCode()))
                .increment());
    }

    private void listen() throws IOException {
        try {
            server.start(config.host(), config.port());
        } catch (JavalinException e) {
            throw new IOException(
                    AddressAdvice.cannotListen(config.host(), config.port(), "console", "console.port", e), e);
        }
        started.add(server::stop);
    }
}
