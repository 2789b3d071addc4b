package io.hereabouts.bridge.hivemq;

import com.hivemq.extension.sdk.api.packets.publish.AckReasonCode;
import com.hivemq.extension.sdk.api.services.Services;
import io.hereabouts.bridge.delivery.Outboxes;
import io.hereabouts.bridge.devices.Devices;
import io.hereabouts.bridge.devices.NamedSubscriptions;
import io.hereabouts.bridge.hivemq.internal.HiveMqInternals;
import io.hereabouts.bridge.neighborhood.StatusTopics;
import io.hereabouts.bridge.publish.Publishing;
import io.hereabouts.bridge.relay.FieldEdges;
import io.hereabouts.bridge.runtime.EdgeRuntime;
import io.hereabouts.bridge.runtime.Futures;
import io.hereabouts.bridge.security.Security;
import io.hereabouts.bridge.session.Sessions;
import io.hereabouts.bridge.subscription.SubscriptionService;
import io.hereabouts.schemas.mqtt.DropReason;
import io.hereabouts.schemas.mqtt.ReasonCode;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Registers an edge's interceptors, authenticators and authorizers with HiveMQ. */
public final class Interceptors {

    private static final Logger LOG = LoggerFactory.getLogger(Interceptors.class);
    private static final Duration START_TIMEOUT = Duration.ofMinutes(5);

    /** Who admits clients where there is no security file. */
    public enum Admitting {
        /** The edge has to. */
        EDGE,
        /** Another extension, or an embedded HiveMQ as long as nobody objects. */
        OTHERS
    }

    private final EdgeRuntime runtime;
    private final HiveMqBroker broker;
    private final Outboxes outboxes;
    private final ConnectInterceptor connects;
    private final List<ClientInterceptor> packets;

    /**
     * The features that SUBSCRIBE and UNSUBSCRIBE go to, and that count what a subscriber loses.
     *
     * @param fieldEdges empty if this edge cannot be an uplink
     */
    public record ForSubscribers(
            SubscriptionService subscriptions,
            NamedSubscriptions named,
            StatusTopics statuses,
            Outboxes outboxes,
            Optional<FieldEdges> fieldEdges) {}

    /** The features that a PUBLISH and a will go to. */
    public record ForPublishers(Publishing publishing, Devices devices) {}

    public Interceptors(
            EdgeRuntime runtime,
            HiveMqBroker broker,
            Security security,
            Sessions sessions,
            ForPublishers in,
            ForSubscribers out) {

        this.runtime = runtime;
        this.broker = broker;
        this.outboxes = out.outboxes();
        this.connects = new ConnectInterceptor(
                new SessionConnection.Shared(runtime, security, sessions, in.publishing(), in.devices(), out));
        this.packets = List.of(
                new SubscribeInterceptor(runtime, security, out.subscriptions(), out.named(), out.statuses()),
                new UnsubscribeInterceptor(runtime, broker, out.subscriptions()));
    }

    /**
     * To be called in an {@code extensionStart} only; a HiveMQ that is starting admits no client before that returns.
     * HiveMQ forgets the registrations when it stops the extension.
     *
     * @throws IllegalStateException if HiveMQ does not answer
     */
    public void register(Admitting admitting) {
        if (runtime.config().mqtt().listeners().proxyProtocol()) {
            runtime.own(HiveMqInternals.requireProxyHeader(
                    () -> runtime.metrics().refused("connection", "no_proxy_header")));
        }
        broker.start();
        runtime.own(broker.watchDiscards(
                (receiver, qos, cause) -> outboxes.discarded(receiver, qos, DropReason.BROKER_QUEUE, cause)));
        runtime.prepareForClients();
        PreexistingConnections preexisting = new PreexistingConnections(broker);
        Services.interceptorRegistry().setConnectInboundInterceptorProvider(in -> connects);

        Services.eventRegistry().setClientLifecycleEventListener(in -> connects);
        Services.securityRegistry().setAuthenticatorProvider(in -> connects.authenticator(in, admitting));
        Services.securityRegistry().setAuthorizerProvider(in -> {
            Connection connection = connects.of(in.getConnectionInformation());
            return connection == null
                    ? preexisting.authorizer(in.getClientInformation().getClientId())
                    : connection.authorizer();
        });
        Services.initializerRegistry().setClientInitializer((in, context) -> {
            Connection connection = connects.of(in.getConnectionInformation());
            if (connection == null) {
                // its CONNECT came before the edge started
                var unused = preexisting.end(List.of(in.getClientInformation().getClientId()));
                return;
            }
            try {
                connection.permissions(new Permissions(context.getDefaultPermissions()));

                connection.contentFilters(new ContentFilterInterceptor(runtime, broker, connection, context));
                packets.forEach(interceptor -> interceptor.install(connection, context));
                connects.install(connection, context, in.getConnectionInformation());
            } catch (RuntimeException | LinkageError e) {
                // without interceptors HiveMQ would acknowledge what Kafka does not have
                LOG.error("Failed to install the interceptors for client {}; disconnecting it", connection.client, e);
                context.addPublishInboundInterceptor(
                        (publish, out) -> out.preventPublishDelivery(AckReasonCode.UNSPECIFIED_ERROR));
                var unused = broker.disconnect(connection.client, ReasonCode.UNSPECIFIED_ERROR, "internal error");
            }
        });
        Futures.await(
                broker.connected().thenCompose(preexisting::end).toCompletableFuture(),
                START_TIMEOUT,
                "disconnect HiveMQ's clients");
    }
}
