package io.hereabouts.bridge;

import static io.hereabouts.runtime.ops.MonotonicClock.MONOTONIC;

import io.hereabouts.bridge.admin.EdgeRoutes;
import io.hereabouts.bridge.admin.RetainedRoutes;
import io.hereabouts.bridge.config.EdgeConfig;
import io.hereabouts.bridge.connection.Connections;
import io.hereabouts.bridge.devices.Devices;
import io.hereabouts.bridge.devices.NamedSubscriptions;
import io.hereabouts.bridge.diagnostics.AccessChecks;
import io.hereabouts.bridge.diagnostics.ClientProblems;
import io.hereabouts.bridge.diagnostics.ClientReports;
import io.hereabouts.bridge.listener.EventLoops;
import io.hereabouts.bridge.listener.MqttServer;
import io.hereabouts.bridge.location.EntityLocations;
import io.hereabouts.bridge.neighborhood.StatusTopics;
import io.hereabouts.bridge.outbox.DeliveryDispatcher;
import io.hereabouts.bridge.publish.PublicationLookup;
import io.hereabouts.bridge.publish.Publishing;
import io.hereabouts.bridge.publish.RetainedClearing;
import io.hereabouts.bridge.relay.FieldEdges;
import io.hereabouts.bridge.retained.RetainedCatalog;
import io.hereabouts.bridge.runtime.EdgeLifecycle;
import io.hereabouts.bridge.runtime.EdgeLoop;
import io.hereabouts.bridge.runtime.EdgeMetrics;
import io.hereabouts.bridge.security.Security;
import io.hereabouts.bridge.session.SessionAuthorizer;
import io.hereabouts.bridge.session.SessionService;
import io.hereabouts.bridge.session.SessionStore;
import io.hereabouts.bridge.session.Sessions;
import io.hereabouts.bridge.subscription.RetainedSource;
import io.hereabouts.bridge.subscription.SubscriptionService;
import io.hereabouts.bridge.will.ClientWill;
import io.hereabouts.bridge.will.WillWriter;
import io.hereabouts.schemas.kafka.RetainedKey;
import java.util.List;
import java.util.Optional;

/**
 * Builds and starts the features that an ordinary edge and a field edge have in common: sessions, subscribing, wills,
 * status topics and the MQTT listeners.
 *
 * <p>The caller supplies the parts that store and route messages. Those of an ordinary edge work on Kafka, and those of
 * a field edge work on its journal. Only the thread that starts the edge uses this class.
 */
public final class Broker {

    private final EdgeLifecycle lifecycle;
    private final EdgeConfig config;
    private final EdgeLoop loop;
    private final EdgeMetrics metrics;
    private final Devices devices;
    private final Security security;
    private final Publishing publishing;
    private final StatusTopics statuses;
    private final NamedSubscriptions named;
    private final SessionService sessions;
    private final SubscriptionService subscribing;
    private final ClientReports clients;

    /**
     * Constructs the features, and restores the sessions that the edge stored before its restart.
     *
     * @param retained sends retained messages to new subscriptions
     */
    public Broker(
            EdgeLifecycle lifecycle,
            EdgeConfig config,
            EdgeMetrics metrics,
            Devices devices,
            Security security,
            Publishing publishing,
            PublicationLookup lookup,
            Subscribers subscribers,
            DeliveryDispatcher dispatcher,
            RetainedSource retained,
            SessionStore store) {
        this.lifecycle = lifecycle;
        this.config = config;
        this.loop = lifecycle.loop();
        this.metrics = metrics;
        this.devices = devices;
        this.security = security;
        this.publishing = publishing;
        this.statuses = new StatusTopics(
                config,
                loop,
                subscribers.interests,
                subscribers.table(),
                subscribers.clients,
                subscribers.outboxes()::sendUnstored);
        var authorizer = new SessionAuthorizer(
                config, MONOTONIC, metrics, security, subscribers.clients, subscribers.subscriptions);
        var wills = new WillWriter(
                lifecycle.fencing(), config, loop, metrics, publishing, security::mayPublishWill, this::replacedBy);
        var sessionHandling = new Sessions(
                config,
                loop,
                loop.clock(),
                MONOTONIC,
                metrics,
                store,
                subscribers.clients,
                subscribers.subscriptions,
                dispatcher,
                subscribers.outboxes(),
                subscribers.fanOut().events(),
                subscribers.shared,
                wills,
                lookup,
                List.of(subscribers.activations, retained, authorizer, retained.moves(), statuses));
        this.sessions = new SessionService(lifecycle, loop, store, sessionHandling, authorizer);
        lifecycle.health().checkReadiness(sessions::notReady);
        metrics.gauge("hereabouts.edge.sessions", sessions.directory()::sessions);
        metrics.gauge("hereabouts.edge.connections", sessions.directory()::connections);
        this.subscribing = new SubscriptionService(
                config,
                loop,
                metrics,
                subscribers.interests,
                subscribers.subscriptions,
                subscribers.activations,
                sessions.storage(),
                retained,
                List.of(statuses, authorizer));
        this.named = new NamedSubscriptions(
                loop, metrics, devices, security, subscribers.subscriptions, subscribers.clients, subscribing);
        this.clients = new ClientReports(
                loop,
                sessions.directory(),
                subscribers.subscriptions,
                subscribers.outboxes(),
                subscribers.fanOut(),
                devices,
                publishing.places(),
                new AccessChecks(security, subscribers.clients),
                new ClientProblems(
                        loop, subscribers.fanOut().failingFilters(), security.refusals(), sessions.directory()));
    }

    private List<RetainedKey> replacedBy(ClientWill will) {
        return publishing
                .clearing()
                .replacedBy(
                        will.publication(),
                        will.key(),
                        devices.scopeOf(will),
                        RetainedClearing.MAX_EXAMINED_BY_WILL,
                        security.grantsOf(will));
    }

    public SessionService sessions() {
        return sessions;
    }

    public StatusTopics statuses() {
        return statuses;
    }

    SubscriptionService subscribing() {
        return subscribing;
    }

    ClientReports clients() {
        return clients;
    }

    /** Creates the HTTP routes for operators. */
    public EdgeRoutes routes(RetainedCatalog retained, Optional<FieldEdges> fieldEdges) {
        return new EdgeRoutes(
                lifecycle.health(),
                config,
                metrics,
                security,
                sessions,
                clients,
                devices.unrecognized(),
                devices.problems(),
                new RetainedRoutes(retained, publishing, config.names(), loop.clock()),
                fieldEdges);
    }

    /**
     * Opens the MQTT listeners, and starts the timers and readers of all features.
     *
     * @param fieldEdges empty if this edge cannot be the uplink of field edges
     * @param entities empty on a field edge
     * @throws IllegalStateException if an address is in use, or a keystore is invalid
     */
    public MqttServer start(
            EventLoops eventLoops, Optional<FieldEdges> fieldEdges, Optional<EntityLocations> entities) {
        var connections = lifecycle.own(new Connections(
                lifecycle.health(),
                config,
                loop,
                metrics,
                security,
                devices,
                sessions,
                publishing,
                subscribing,
                named,
                statuses,
                fieldEdges,
                entities));
        MqttServer server = lifecycle.own(
                MqttServer.start(config, loop.clock(), metrics, security.refusals(), eventLoops, connections));
        lifecycle.health().checkReadiness(server::notReady);
        lifecycle.start();
        return server;
    }
}
