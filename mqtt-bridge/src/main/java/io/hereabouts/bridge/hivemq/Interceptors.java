package io.hereabouts.bridge.hivemq;

import com.hivemq.extension.sdk.api.packets.publish.AckReasonCode;
import com.hivemq.extension.sdk.api.services.Services;
import io.hereabouts.bridge.delivery.Deliveries;
import io.hereabouts.bridge.hivemq.internal.ClientPipeline;
import io.hereabouts.bridge.neighborhood.StatusTopics;
import io.hereabouts.bridge.publish.Publishing;
import io.hereabouts.bridge.runtime.EdgeRuntime;
import io.hereabouts.bridge.runtime.Futures;
import io.hereabouts.bridge.security.Security;
import io.hereabouts.bridge.session.Sessions;
import io.hereabouts.bridge.subscription.SubscriptionService;
import io.hereabouts.bridge.will.WillMessages;
import io.hereabouts.schemas.mqtt.ReasonCode;
import java.time.Duration;
import java.util.List;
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
        /** HiveMQ does as long as nobody objects. */
        BROKER,
        /** Another extension. */
        OTHERS
    }

    private final EdgeRuntime runtime;
    private final HiveMqBroker broker;
    private final Deliveries deliveries;
    private final ConnectInterceptor connects;
    private final List<ClientInterceptor> packets;

    /** The features that PUBLISH packets and wills go to. */
    public record ForPublishers(Publishing publishing, WillMessages wills) {}

    /** The features that SUBSCRIBE, UNSUBSCRIBE and the acknowledgements of deliveries go to. */
    public record ForSubscribers(SubscriptionService subscriptions, StatusTopics statuses, Deliveries deliveries) {}

    public Interceptors(
            EdgeRuntime runtime,
            HiveMqBroker broker,
            Security security,
            Sessions sessions,
            ForPublishers in,
            ForSubscribers out) {
        WillInterceptor wills = new WillInterceptor(runtime, broker, security, in.publishing(), in.wills());
        this.runtime = runtime;
        this.broker = broker;
        this.deliveries = out.deliveries();
        this.connects = new ConnectInterceptor(
                runtime, broker, security, sessions, wills, in.publishing().pubrecs());
        this.packets = List.of(
                new PublishInterceptor(runtime, broker, security, in.publishing()),
                new SubscribeInterceptor(runtime, security, out.subscriptions(), out.statuses()),
                new UnsubscribeInterceptor(broker, out.subscriptions(), out.statuses()),
                new DeliveryTracker(out.deliveries(), runtime.clock()));
    }

    /**
     * To be called in an {@code extensionStart} only; a HiveMQ that is starting admits no client before that returns.
     * HiveMQ forgets the registrations when it stops the extension.
     *
     * @throws IllegalStateException if HiveMQ does not answer
     */
    public void register(Admitting admitting) {
        broker.start();
        runtime.own(broker.watchDiscards(deliveries::discarded));
        runtime.prepareForClients();
        PreexistingConnections preexisting = new PreexistingConnections(broker);
        Services.interceptorRegistry().setConnectInboundInterceptorProvider(in -> connects);
        Services.interceptorRegistry().setConnackOutboundInterceptorProvider(in -> connects);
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
                ClientPipeline pipeline = ClientPipeline.of(in.getConnectionInformation());
                packets.forEach(interceptor -> interceptor.install(connection, context, pipeline));
                connects.install(connection, context, pipeline);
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
