package io.hereabouts.bridge.hivemq;

import com.hivemq.extension.sdk.api.client.ClientContext;
import com.hivemq.extension.sdk.api.client.parameter.ConnectionInformation;
import com.hivemq.extension.sdk.api.packets.disconnect.DisconnectPacket;
import com.hivemq.extension.sdk.api.services.Services;
import java.time.Clock;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.Consumer;
import java.util.function.IntConsumer;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Registers the gates of an edge, its interceptors, authenticators and authorizers, with HiveMQ. */
final class Gates {

    private static final Logger LOG = LoggerFactory.getLogger(Gates.class);
    private static final Duration PATIENCE = Duration.ofMinutes(5);

    private final Bridge bridge;
    private final Optional<Pipelines> pipelines;

    private Gates(Bridge bridge) {
        this.bridge = bridge;
        this.pipelines = bridge.inPipeline() ? pipelines() : Optional.empty();
    }

    /**
     * Registers the gates with HiveMQ; to be called in an {@code extensionStart} only. What the edge needs of HiveMQ is
     * captured there and then, so that several brokers can live in one JVM.
     *
     * @param admitting who lets clients in where there is no security file
     */
    static BrokerServices register(Bridge bridge, ConnectGate.Admitting admitting) {
        numberQueues(bridge.clock());
        return new Gates(bridge).register(admitting);
    }

    private static void numberQueues(Clock clock) {
        try {
            QueueNumbers.beginAt(clock);
        } catch (LinkageError e) {
            LOG.warn(
                    "HiveMQ's queues are not as those of 2025.5, a client may get nothing after a restart: {}",
                    e.toString());
        }
    }

    private static Optional<Pipelines> pipelines() {
        try {
            return Optional.of(Pipelines.open());
        } catch (ReflectiveOperationException | RuntimeException | LinkageError e) {
            LOG.warn("HiveMQ's pipeline is not as that of 2025.5, interceptors take more time: {}", e.toString());
            return Optional.empty();
        }
    }

    private static Optional<ClientQueues> queues() {
        try {
            return Optional.of(ClientQueues.open(Services.publishService()));
        } catch (ReflectiveOperationException | RuntimeException | LinkageError e) {
            LOG.warn("HiveMQ's queues are not as those of 2025.5, its SDK takes more time: {}", e.toString());
            return Optional.empty();
        }
    }

    private BrokerServices register(ConnectGate.Admitting admitting) {
        BrokerServices broker = BrokerServices.capture(
                bridge.names(), bridge.clock(), pipelines.isPresent() ? queues() : Optional.empty());
        UngatedConnections ungated = new UngatedConnections(broker);
        HeldPubrecs heldPubrecs = new HeldPubrecs(bridge.unreleased());
        WillGate wills = new WillGate(bridge, broker);
        ConnectGate connects = new ConnectGate(
                bridge,
                heldPubrecs,
                admitting,
                wills,
                bridge.access().map(access -> new Admissions(bridge, broker, access, wills)));
        // a HiveMQ that is starting lets no client in before this method has returned
        await(bridge.comparison().compareAtRest(broker), "say what is subscribed");
        bridge.retainedMessages().ifPresent(retained -> retained.begin(broker));
        connects.start();
        Services.interceptorRegistry().setConnectInboundInterceptorProvider(in -> connects);
        Services.interceptorRegistry().setConnackOutboundInterceptorProvider(in -> connects);
        Services.eventRegistry().setClientLifecycleEventListener(in -> connects);
        Services.securityRegistry().setAuthenticatorProvider(connects::authenticator);
        Services.securityRegistry().setAuthorizerProvider(in -> {
            Connection connection = connects.of(in.getConnectionInformation());
            return connection == null
                    ? ungated.authorizer(in.getClientInformation().getClientId())
                    : connection.subscribeGate();
        });
        Services.initializerRegistry().setClientInitializer((in, context) -> {
            Connection connection = connects.of(in.getConnectionInformation());
            if (connection == null) {
                // its CONNECT came before the gates
                var unused = ungated.end(List.of(in.getClientInformation().getClientId()));
            } else {
                Optional<IntConsumer> forget =
                        pipelines.map(all -> packetId -> all.forget(in.getConnectionInformation(), packetId));
                open(broker, heldPubrecs, forget, connection, context);
                follow(connection, in.getConnectionInformation(), context, said -> connects.goodbye(connection, said));
            }
        });
        await(broker.connected().thenCompose(ungated::end), "disconnect its clients");
        return broker;
    }

    private static void await(CompletionStage<Void> done, String task) {
        try {
            done.toCompletableFuture().get(PATIENCE.toSeconds(), TimeUnit.SECONDS);
        } catch (ExecutionException | TimeoutException e) {
            throw new IllegalStateException("HiveMQ does not " + task + ": " + e, e);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new IllegalStateException("interrupted while waiting for HiveMQ to " + task, e);
        }
    }

    private void open(
            BrokerServices broker,
            HeldPubrecs heldPubrecs,
            Optional<IntConsumer> forget,
            Connection connection,
            ClientContext context) {
        Permissions permissions = new Permissions(context.getDefaultPermissions());
        connection.permissions(permissions);
        PublishGate publishes = new PublishGate(bridge, broker, connection, permissions, heldPubrecs, forget);
        context.addPublishInboundInterceptor(publishes);
        context.addPubackOutboundInterceptor(publishes);
        context.addPubrecOutboundInterceptor(publishes);
        context.addPubrelInboundInterceptor(publishes);
        SubscribeGate subscribes = new SubscribeGate(bridge, connection, permissions);
        connection.subscribeGate(subscribes);
        context.addSubscribeInboundInterceptor(subscribes);
        context.addSubackOutboundInterceptor(subscribes);
        UnsubscribeGate unsubscribes = new UnsubscribeGate(bridge, broker, connection);
        context.addUnsubscribeInboundInterceptor(unsubscribes);
        context.addUnsubackOutboundInterceptor(unsubscribes);
    }

    /** Follows deliveries and the DISCONNECT in HiveMQ's own pipeline, or by interceptors where that is not to be had. */
    private void follow(
            Connection connection,
            ConnectionInformation information,
            ClientContext context,
            Consumer<DisconnectPacket> goodbye) {
        // in any case: it keeps a DISCONNECT from overtaking what the client has sent before
        context.addDisconnectInboundInterceptor((in, out) -> goodbye.accept(in.getDisconnectPacket()));
        DeliveryGate deliveries = new DeliveryGate(bridge, connection);
        if (pipelines.isPresent()) {
            try {
                pipelines.get().add(information, deliveries, goodbye, bridge.clock());
                return;
            } catch (ReflectiveOperationException | RuntimeException e) {
                LOG.warn("HiveMQ's pipeline of {} is not as those of 2025.5: {}", connection.client, e.toString());
            }
        }
        context.addPublishOutboundInterceptor(deliveries);
        context.addPubackInboundInterceptor(deliveries);
        context.addPubrecInboundInterceptor(deliveries);
    }
}
