package io.hereabouts.bridge;

import io.hereabouts.bridge.admin.EdgeRoutes;
import io.hereabouts.bridge.connection.Connections;
import io.hereabouts.bridge.delivery.DeliveryDispatcher;
import io.hereabouts.bridge.devices.Devices;
import io.hereabouts.bridge.devices.NamedSubscriptions;
import io.hereabouts.bridge.diagnostics.ClientReports;
import io.hereabouts.bridge.hivemq.EmbeddedBroker;
import io.hereabouts.bridge.neighborhood.StatusTopics;
import io.hereabouts.bridge.publish.Publishing;
import io.hereabouts.bridge.relay.FieldEdges;
import io.hereabouts.bridge.runtime.EdgeRuntime;
import io.hereabouts.bridge.runtime.SessionTable;
import io.hereabouts.bridge.security.Security;
import io.hereabouts.bridge.session.SessionAuthorizer;
import io.hereabouts.bridge.session.SessionStore;
import io.hereabouts.bridge.session.Sessions;
import io.hereabouts.bridge.shared.SharedSubscriptions;
import io.hereabouts.bridge.subscription.RetainedSource;
import io.hereabouts.bridge.subscription.SubscriptionService;
import io.hereabouts.bridge.subscription.Subscriptions;
import io.hereabouts.bridge.will.WillWriter;
import java.util.List;
import java.util.Optional;
import java.util.function.BooleanSupplier;

/**
 * The features that an ordinary edge and a field edge have in common: sessions, subscribing, wills, status topics and the
 * MQTT listeners. An ordinary edge passes in parts that work on Kafka, and a field edge parts that work on its journal.
 * Used by the thread that starts the edge.
 */
public final class Broker {

    private final EdgeRuntime runtime;
    private final Devices devices;
    private final Security security;
    private final Publishing publishing;
    private final StatusTopics statuses;
    private final NamedSubscriptions named;
    private final Sessions sessions;
    private final SubscriptionService subscribing;
    private final ClientReports clients;

    /**
     * Constructs the features, and restores the sessions of an earlier run.
     *
     * @param retained sends retained messages to new subscriptions
     * @param storeDown whether the session store is known to be unavailable
     */
    public Broker(
            EdgeRuntime runtime,
            Devices devices,
            Security security,
            Publishing publishing,
            SessionTable table,
            Subscriptions subscriptions,
            DeliveryDispatcher dispatcher,
            SharedSubscriptions shared,
            RetainedSource retained,
            SessionStore store,
            BooleanSupplier storeDown) {
        this.runtime = runtime;
        this.devices = devices;
        this.security = security;
        this.publishing = publishing;
        this.statuses = new StatusTopics(runtime, subscriptions, dispatcher.outboxes()::sendUnstored);
        this.named = new NamedSubscriptions(runtime, devices, security, subscriptions.table());
        var authorizer = new SessionAuthorizer(runtime, security, table, subscriptions.table());
        var wills = new WillWriter(runtime, publishing, security::mayPublishWill);
        this.sessions = new Sessions(
                runtime,
                store,
                table,
                subscriptions,
                dispatcher,
                shared,
                wills,
                List.of(authorizer, statuses, named),
                storeDown);
        this.subscribing = new SubscriptionService(
                runtime, subscriptions, sessions.storage(), retained, List.of(statuses, named, authorizer));
        named.follow(subscribing);
        authorizer.follow(sessions);
        this.clients =
                new ClientReports(runtime.loop(), sessions.directory(), subscriptions, dispatcher.outboxes(), devices);
    }

    public Sessions sessions() {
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
        return new EdgeRoutes(runtime, security, sessions, clients, fieldEdges);
    }

    /**
     * Opens the MQTT listeners, and starts the timers and readers of all features.
     *
     * @param fieldEdges empty if this edge cannot be the uplink of field edges
     * @throws IllegalStateException if HiveMQ does not start
     */
    public EmbeddedBroker start(Optional<FieldEdges> fieldEdges) throws InterruptedException {
        var connections = new Connections(
                runtime, security, devices, sessions, publishing, subscribing, named, statuses, fieldEdges);
        EmbeddedBroker hivemq = EmbeddedBroker.launch(runtime, connections);
        runtime.start();
        return hivemq;
    }
}
