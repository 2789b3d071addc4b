package io.hereabouts.bridge;

import static io.hereabouts.runtime.ops.MonotonicClock.MONOTONIC;

import io.hereabouts.bridge.admin.EdgeRoutes;
import io.hereabouts.bridge.config.EdgeConfig;
import io.hereabouts.bridge.connection.Connections;
import io.hereabouts.bridge.delivery.DeliveryDispatcher;
import io.hereabouts.bridge.delivery.FanOut;
import io.hereabouts.bridge.delivery.Outboxes;
import io.hereabouts.bridge.devices.Devices;
import io.hereabouts.bridge.devices.NamedSubscriptions;
import io.hereabouts.bridge.devices.UnrecognizedMessages;
import io.hereabouts.bridge.diagnostics.AccessChecks;
import io.hereabouts.bridge.diagnostics.ClientReports;
import io.hereabouts.bridge.event.Events;
import io.hereabouts.bridge.listener.MqttServer;
import io.hereabouts.bridge.neighborhood.StatusTopics;
import io.hereabouts.bridge.publish.PublicationLookup;
import io.hereabouts.bridge.publish.Publishing;
import io.hereabouts.bridge.relay.FieldEdges;
import io.hereabouts.bridge.runtime.ClientTable;
import io.hereabouts.bridge.runtime.EdgeHealth;
import io.hereabouts.bridge.runtime.EdgeLifecycle;
import io.hereabouts.bridge.runtime.EdgeLoop;
import io.hereabouts.bridge.runtime.EdgeMetrics;
import io.hereabouts.bridge.runtime.EventLoopBarrier;
import io.hereabouts.bridge.runtime.Fencing;
import io.hereabouts.bridge.security.Security;
import io.hereabouts.bridge.session.ClientDirectory;
import io.hereabouts.bridge.session.SessionAuthorizer;
import io.hereabouts.bridge.session.SessionService;
import io.hereabouts.bridge.session.SessionStore;
import io.hereabouts.bridge.session.Sessions;
import io.hereabouts.bridge.shared.SharedSubscriptions;
import io.hereabouts.bridge.subscription.Activations;
import io.hereabouts.bridge.subscription.Interests;
import io.hereabouts.bridge.subscription.RetainedSource;
import io.hereabouts.bridge.subscription.SubscriptionService;
import io.hereabouts.bridge.subscription.Subscriptions;
import io.hereabouts.bridge.will.WillWriter;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.Executor;
import java.util.concurrent.ThreadLocalRandom;

/**
 * Builds and starts the features that an ordinary edge and a field edge have in common: sessions, subscribing, wills,
 * status topics and the MQTT listeners.
 *
 * <p>The caller supplies the parts that store and route messages. Those of an ordinary edge work on Kafka, and those of
 * a field edge work on its journal. Only the thread that starts the edge uses this class.
 */
public final class Broker {

    private final EdgeLifecycle lifecycle;
    private final EdgeHealth health;
    private final EdgeConfig config;
    private final EdgeLoop loop;
    private final EdgeMetrics metrics;
    private final Devices devices;
    private final Security security;
    private final Publishing publishing;
    private final StatusTopics statuses;
    private final NamedSubscriptions named;
    private final UnrecognizedMessages unrecognized;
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
            Fencing fencing,
            EdgeHealth health,
            EdgeConfig config,
            EdgeLoop loop,
            EdgeMetrics metrics,
            Devices devices,
            Security security,
            Publishing publishing,
            PublicationLookup lookup,
            ClientTable table,
            Interests interests,
            Subscriptions subscriptions,
            Activations activations,
            FanOut fanOut,
            Outboxes outboxes,
            DeliveryDispatcher dispatcher,
            SharedSubscriptions shared,
            RetainedSource retained,
            SessionStore store) {
        this.lifecycle = lifecycle;
        this.health = health;
        this.config = config;
        this.loop = loop;
        this.metrics = metrics;
        this.devices = devices;
        this.security = security;
        this.publishing = publishing;
        this.statuses = new StatusTopics(config, loop, interests, subscriptions.table(), table, outboxes::sendUnstored);
        this.named = new NamedSubscriptions(loop, metrics, devices, security, subscriptions.table());
        this.unrecognized = new UnrecognizedMessages(
                devices::current, loop.clock(), ThreadLocalRandom.current().nextLong());
        devices.onChange(unrecognized::rulesChanged);
        var authorizer = new SessionAuthorizer(config, loop, metrics, security, table, subscriptions.table());
        var wills = new WillWriter(fencing, config, loop, metrics, publishing, security::mayPublishWill);
        var sessionHandling = new Sessions(
                config,
                loop,
                loop.clock(),
                MONOTONIC,
                metrics,
                store,
                table,
                subscriptions,
                dispatcher,
                outboxes,
                fanOut.events(),
                shared,
                wills,
                lookup,
                List.of(activations, retained, authorizer, statuses, named));
        this.sessions = new SessionService(lifecycle, fencing, loop, store, sessionHandling);
        health.checkReadiness(sessions::notReady);
        registerGauges(sessions.directory(), outboxes, fanOut.events());
        metrics.gauge("hereabouts.edge.session.bytes", table.memory()::used);
        metrics.gauge("hereabouts.edge.session.limit.bytes", config::sessionBytes);
        loop.every(EdgeLoop.TICK, outboxes::retry);
        this.subscribing = new SubscriptionService(
                config,
                loop,
                metrics,
                interests,
                subscriptions,
                activations,
                sessions.storage(),
                retained,
                List.of(statuses, named, authorizer));
        named.follow(subscribing);
        authorizer.follow(sessions);
        this.clients = new ClientReports(
                loop,
                sessions.directory(),
                subscriptions,
                outboxes,
                fanOut,
                devices,
                publishing.points(),
                new AccessChecks(security, table));
    }

    private void registerGauges(ClientDirectory directory, Outboxes outboxes, Events events) {
        metrics.gauge("hereabouts.edge.sessions", directory::sessions);
        metrics.gauge("hereabouts.edge.connections", directory::connections);
        metrics.sampledGauge(loop, "hereabouts.edge.in.flight", outboxes::inFlight);
        metrics.sampledGauge(loop, "hereabouts.edge.queued", outboxes::waiting);
        metrics.sampledGauge(loop, "hereabouts.edge.pending.bytes", outboxes::bufferedBytes);
        metrics.sampledGauge(loop, "hereabouts.edge.tracks.bytes", events::bytes);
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
    public EdgeRoutes routes(Optional<FieldEdges> fieldEdges) {
        return new EdgeRoutes(health, config, metrics, security, sessions, clients, unrecognized, fieldEdges);
    }

    /**
     * Opens the MQTT listeners, and starts the timers and readers of all features.
     *
     * @param fieldEdges empty if this edge cannot be the uplink of field edges
     * @throws IllegalStateException if an address is in use, or a keystore is invalid
     */
    public MqttServer start(EventLoopBarrier eventLoops, Optional<FieldEdges> fieldEdges) {
        var connections = lifecycle.own(new Connections(
                health,
                config,
                loop,
                metrics,
                security,
                devices,
                unrecognized,
                sessions,
                publishing,
                subscribing,
                named,
                statuses,
                fieldEdges));
        MqttServer server =
                lifecycle.own(MqttServer.start(config, loop.clock(), metrics, security.refusals(), connections));
        for (Executor eventLoop : server.eventLoops()) {
            eventLoops.add(eventLoop);
            health.watchThread("an MQTT event loop", eventLoop);
        }
        health.checkReadiness(server::notReady);
        lifecycle.start();
        return server;
    }
}
