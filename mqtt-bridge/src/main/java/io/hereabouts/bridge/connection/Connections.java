package io.hereabouts.bridge.connection;

import io.hereabouts.bridge.config.EdgeConfig;
import io.hereabouts.bridge.devices.Devices;
import io.hereabouts.bridge.devices.NamedSubscriptions;
import io.hereabouts.bridge.location.EntityLocations;
import io.hereabouts.bridge.neighborhood.StatusTopics;
import io.hereabouts.bridge.outbox.Link;
import io.hereabouts.bridge.packet.ConnectPacket;
import io.hereabouts.bridge.publish.Publishing;
import io.hereabouts.bridge.publish.ReceivedPublishes;
import io.hereabouts.bridge.publish.RefusedException;
import io.hereabouts.bridge.relay.FieldEdges;
import io.hereabouts.bridge.relay.UploadSummary;
import io.hereabouts.bridge.runtime.CpuQuotas;
import io.hereabouts.bridge.runtime.EdgeHealth;
import io.hereabouts.bridge.runtime.EdgeLoop;
import io.hereabouts.bridge.runtime.EdgeMetrics;
import io.hereabouts.bridge.security.Security;
import io.hereabouts.bridge.session.ClientConnection;
import io.hereabouts.bridge.session.SessionService;
import io.hereabouts.bridge.subscription.SubscriptionService;
import io.hereabouts.bridge.will.ClientWill;
import io.hereabouts.runtime.ops.DaemonThreads;
import io.hereabouts.schemas.geometry.ReportedLocation;
import io.hereabouts.schemas.mqtt.EventTimeProperty;
import io.hereabouts.schemas.mqtt.ReasonCode;
import io.hereabouts.security.Acl;
import io.hereabouts.security.Admission;
import io.hereabouts.security.AuthenticationResult;
import java.time.InstantSource;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.AtomicReference;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Processes the CONNECT of each new connection, and attaches the connection to its session.
 *
 * <p>The client is authenticated first. Only then are its will and its location authorized and parsed. Only a client
 * that passes all checks can take over a client id. Thread-safe; no method blocks.
 */
public final class Connections implements AutoCloseable {

    private static final Logger LOG = LoggerFactory.getLogger(Connections.class);

    private final EdgeConfig config;
    private final EdgeLoop loop;
    private final InstantSource clock;
    private final Security security;
    private final SessionService sessions;
    private final Publishing publishing;
    private final SubscriptionService subscriptions;

    private final StatusTopics statuses;
    private final Optional<FieldEdges> fieldEdges;
    private final Optional<EntityLocations> entities;
    private final Refusals refusals;
    private final Optional<Authenticator> authenticator;
    private final PublicationReader reader;
    private final SubscribeRules subscribeRules;
    private final CpuQuotas quotas = new CpuQuotas();
    private final AtomicLong lastConnection = new AtomicLong();

    /** The threads that parse wills and subscriptions. On an event loop, that work would delay other clients. */
    private final ExecutorService parsers;

    /**
     * The threads that read lists and large payloads, and encode areas. They are not the parsers, which a CONNECT waits
     * for.
     */
    private final ExecutorService splitters;

    private final DerivedPublications derived;

    /**
     * Creates the service, and a pool of threads that parse wills and subscriptions.
     *
     * @param fieldEdges empty if this edge cannot be the uplink of field edges
     * @param entities empty on a field edge
     */
    public Connections(
            EdgeHealth health,
            EdgeConfig config,
            EdgeLoop loop,
            EdgeMetrics metrics,
            Security security,
            Devices devices,
            SessionService sessions,
            Publishing publishing,
            SubscriptionService subscriptions,
            NamedSubscriptions named,
            StatusTopics statuses,
            Optional<FieldEdges> fieldEdges,
            Optional<EntityLocations> entities) {
        this.config = config;
        this.loop = loop;
        this.clock = loop.clock();
        this.security = security;
        this.sessions = sessions;
        this.publishing = publishing;
        this.subscriptions = subscriptions;

        this.statuses = statuses;
        this.fieldEdges = fieldEdges;
        this.entities = entities;
        this.refusals = new Refusals(metrics, security.refusals());
        this.authenticator = security.access().map(access -> new Authenticator(access, refusals));
        this.reader = new PublicationReader(config, clock, metrics, security, publishing, devices);
        this.subscribeRules = new SubscribeRules(config.descriptors(), config.names(), named, security, devices);
        this.parsers = Executors.newFixedThreadPool(
                Runtime.getRuntime().availableProcessors(), DaemonThreads.named(config.clientId("parser")));
        health.watchThread("the pool that parses subscriptions", parsers);
        this.splitters = splitterPool(config);
        this.derived = new DerivedPublications(config.names(), devices, refusals, metrics);
    }

    /** The pool discards tasks after its shutdown, because the lookup of an area may still end then. */
    private static ExecutorService splitterPool(EdgeConfig config) {
        int threads = Runtime.getRuntime().availableProcessors();
        return new ThreadPoolExecutor(
                threads,
                threads,
                0,
                TimeUnit.SECONDS,
                new LinkedBlockingQueue<>(),
                DaemonThreads.named(config.clientId("splitter")),
                new ThreadPoolExecutor.DiscardPolicy());
    }

    @Override
    public void close() {
        parsers.shutdownNow();
        splitters.shutdownNow();
    }

    /**
     * Starts processing the CONNECT of a new connection. The outcome is reported later, by
     * {@link ClientTransport#accept} or {@link ClientTransport#disconnect}.
     */
    public void connect(ConnectPacket packet, ClientTransport transport) {
        var client = new Client(
                packet.client(),
                lastConnection.incrementAndGet(),
                packet.protocol(),
                transport.address(),
                packet.userName().orElse(""),
                Optional.empty(),
                new AtomicReference<>());
        var _ = authenticate(client, packet, transport)
                .thenApplyAsync(authenticated -> check(authenticated, packet, transport), parsers)
                .thenCompose(this::checkOwner)
                .thenAccept(transport::admit)
                .exceptionally(failure -> {
                    refuse(client, transport, failure);
                    return null;
                });
    }

    private CompletableFuture<Client> authenticate(Client client, ConnectPacket packet, ClientTransport transport) {
        if (packet.authenticationMethod().isPresent()) {
            return CompletableFuture.failedFuture(new DeniedException(
                    "authentication_method",
                    ReasonCode.BAD_AUTHENTICATION_METHOD,
                    "no Authentication Method is supported; use a user name and a password or a token"));
        }
        if (authenticator.isEmpty()) {
            return CompletableFuture.completedFuture(client);
        }
        return authenticator.get().authenticate(packet, transport).thenApply(result -> switch (result) {
            case AuthenticationResult.Admitted admitted -> client.authenticated(admitted);
            case AuthenticationResult.Denied denied -> throw new DeniedException(denied);
        });
    }

    private Connection check(Client client, ConnectPacket packet, ClientTransport transport) {
        if (!client.acl().map(Acl::hasGrants).orElse(true)) {
            throw new DeniedException(
                    "no_role",
                    ReasonCode.NOT_AUTHORIZED,
                    "not authorized to connect: the client has no grant to publish or subscribe");
        }
        if (security.access().isPresent()
                && !security.access().get().mayUseClientId(client.admission().orElseThrow())) {
            throw new DeniedException(
                    "client_id",
                    ReasonCode.CLIENT_IDENTIFIER_NOT_VALID,
                    "the client id is not among the 'client-ids' of the user's roles, or belongs to another role");
        }
        if (client.isFieldEdge()) {
            checkFieldEdge(client);
        }
        ClientWill will = packet.will().map(sent -> readWill(client, sent)).orElse(null);
        ReportedLocation location = readLocation(client, packet);
        String owner =
                security.owner(client.admission().flatMap(Admission::user)).orElse(null);
        var identity = new ClientConnection.Identity(owner, client.storedAdmission());
        boolean wantsEventTimes = readOption(packet, config.names().eventTime(), EventTimeProperty.ALWAYS)
                .isPresent();
        boolean upgradesQos = readOption(packet, config.names().upgradeQos(), "true", "false")
                .map(Boolean::parseBoolean)
                .orElse(false);
        var closed = new CompletableFuture<Void>();
        return new Connection(
                client,
                transport,
                new ClientConnection.Request(client.id(), packet.cleanStart(), packet.expirySeconds(), identity, will),
                new Link.Options(packet.receiveMaximum(), packet.maxPacketBytes(), wantsEventTimes, upgradesQos),
                connection -> {
                    connection.onClose(() -> closed.complete(null));
                    open(connection);
                },
                (sessionPresent, received) ->
                        accept(client, transport, location, will, sessionPresent, received, closed),
                sessions,
                refusals,
                loop,
                clock);
    }

    /**
     * Returns the value of an optional user property. An unknown value is refused, because a client whose
     * {@code upgrade-qos} was ignored would lose messages without notice.
     */
    private static Optional<String> readOption(ConnectPacket packet, String name, String... allowed) {
        List<String> values = packet.properties().values(name);
        if (!List.of(allowed).containsAll(values)) {
            throw new DeniedException(
                    "user_property",
                    ReasonCode.IMPLEMENTATION_SPECIFIC_ERROR,
                    name + ": expected '" + String.join("' or '", allowed) + "'");
        }
        return values.stream().findFirst();
    }

    private void checkFieldEdge(Client client) {
        if (!client.acl().map(Acl::relays).orElse(true)) {
            throw new DeniedException(
                    "field_edge",
                    ReasonCode.NOT_AUTHORIZED,
                    "not authorized to be a field edge: no role of the user has 'relays'");
        }
        if (fieldEdges.isEmpty()) {
            throw new DeniedException(
                    "field_edge",
                    ReasonCode.IMPLEMENTATION_SPECIFIC_ERROR,
                    "a field edge cannot be the uplink of another; link them by overlay.port");
        }
    }

    private @Nullable ClientWill readWill(Client client, ConnectPacket.Will will) {
        try {
            return new PublishQuota(openQuota(client), config.names())
                    .applyRule(will.message(), () -> Optional.ofNullable(reader.will(client, will)))
                    .orElse(null);
        } catch (RefusedException e) {
            throw new DeniedException("will_" + e.reason().tag(), e.reason().code(), "will: " + e.getMessage());
        }
    }

    private @Nullable ReportedLocation readLocation(Client client, ConnectPacket packet) {
        try {
            ReportedLocation location = Placement.location(packet.properties(), config.names());
            if (location != null) {
                client.checkMayReportLocation();
            }
            return location;
        } catch (RefusedException e) {
            throw new DeniedException("location", e.reason().code(), e.getMessage());
        }
    }

    /**
     * Fails the future if the client id has a session of another user, so that a user cannot disconnect another user's
     * client. If two users connect at the same time, the order of their session claims in Kafka decides later.
     */
    private CompletableFuture<Connection> checkOwner(Connection connection) {
        String user = connection.request().identity().user();
        if (user == null) {
            return CompletableFuture.completedFuture(connection);
        }
        return sessions.belongsToAnother(connection.client().id(), user).thenApply(isOwned -> {
            if (isOwned) {
                throw new DeniedException(
                        "takeover", ReasonCode.NOT_AUTHORIZED, "the client id belongs to another user");
            }
            return connection;
        });
    }

    private void refuse(Client client, ClientTransport transport, Throwable failure) {
        if (failure.getCause() instanceof DeniedException e) {
            refusals.countAndLog(client, "connect", e.denied.reason(), e.denied.detail());
            transport.disconnect(e.denied.code(), e.denied.text());
        } else if (!parsers.isShutdown()) {
            LOG.error("Failed to process a CONNECT from client {}", client.id(), failure);
            refusals.countAndLog(client, "connect", "bug", failure.toString());
            transport.disconnect(ReasonCode.UNSPECIFIED_ERROR, "internal error");
        }
    }

    /**
     * Counts the connection against its user's share of {@code mqtt.max-connections}, and requests its session. An
     * earlier connection with the same client id is closed by now, so a user at the limit can still reconnect.
     */
    private void open(Connection connection) {
        String user = connection.client().chargedUser();
        if (!security.connections().tryAdd(user, 1)) {
            connection.refuse(
                    "many_connections",
                    ReasonCode.QUOTA_EXCEEDED,
                    "the user has reached its share of mqtt.max-connections or of ulimit -n");
            return;
        }
        connection.onClose(() -> security.connections().add(user, -1));
        authenticator.ifPresent(present -> present.watch(connection));
        sessions.connect(connection);
    }

    /**
     * Creates the handlers for the client's packets, and sends the CONNACK. Runs on the edge loop when the session is
     * ready.
     */
    private void accept(
            Client client,
            ClientTransport transport,
            @Nullable ReportedLocation reported,
            @Nullable ClientWill will,
            boolean sessionPresent,
            ReceivedPublishes received,
            CompletableFuture<Void> closed) {

        var location = new ConnectionLocation(
                client,
                reported,
                subscriptions.lastLocation(client.id()),
                config.edgeSettings().locationMaxAge(),
                to -> subscriptions.move(client.id(), client.connection(), to),
                () -> subscriptions.wantsEveryMove(client.id()),
                entities.orElse(null),
                publishing.ownPositions(),
                loop);
        var _ = closed.thenRun(location::close);
        if (will != null) {
            location.recordEntity(will.key());
        }
        var quota = new PublishQuota(openQuota(client), config.names());
        PublishIntake publishes = new PublishHandler(
                client,
                transport,
                reader,
                publishing,
                received,
                location,
                quota,
                derived,
                geofence -> subscriptions.areas().of(geofence, client.id(), client.chargedUser()),
                splitters,
                refusals);
        if (client.isFieldEdge()) {
            publishes = new UplinkIntake(
                    client, transport, publishes, fieldEdges.orElseThrow(), publishing, security, quota, refusals);
            transport.raisePacketLimit(UploadSummary.ENVELOPE_BYTES);
        }
        transport.accept(
                sessionPresent,
                config.maxExpirySeconds(),
                publishing.backpressure().open(client.chargedUser()),
                publishes,
                new SubscribeHandler(
                        client,
                        transport,
                        subscribeRules,
                        parsers,
                        openQuota(client),
                        subscriptions,
                        statuses,
                        refusals));
    }

    private CpuQuotas.Quota openQuota(Client client) {
        return quotas.open(client.id(), client.chargedUser());
    }

    /** Aborts the processing of a CONNECT, and carries the reason code and the text for the CONNACK. */
    private static final class DeniedException extends RuntimeException {

        private static final long serialVersionUID = 1L;

        final transient AuthenticationResult.Denied denied;

        DeniedException(AuthenticationResult.Denied denied) {
            super(denied.text(), null, false, false);
            this.denied = denied;
        }

        DeniedException(String tag, ReasonCode code, String text) {
            this(new AuthenticationResult.Denied(tag, code, text, text));
        }
    }
}
