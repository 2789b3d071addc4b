package io.hereabouts.bridge.hivemq.internal;

import com.hivemq.bootstrap.ClientConnection;
import com.hivemq.bootstrap.ClientConnectionContext;
import com.hivemq.bootstrap.netty.ChannelHandlerNames;
import com.hivemq.codec.decoder.MQTTMessageDecoder;
import com.hivemq.extension.sdk.api.client.parameter.ConnectionInformation;
import com.hivemq.mqtt.handler.disconnect.MqttServerDisconnector;
import com.hivemq.mqtt.message.reason.Mqtt5DisconnectReasonCode;
import io.hereabouts.bridge.delivery.Acknowledgement;
import io.hereabouts.bridge.delivery.Outbound;
import io.hereabouts.schemas.mqtt.ReasonCode;
import io.netty.channel.Channel;
import io.netty.channel.ChannelPipeline;
import java.time.Duration;
import java.time.InstantSource;
import java.util.List;
import java.util.NoSuchElementException;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * The Netty pipeline of one connection, which HiveMQ's SDK does not offer. Its interceptors cost a task and two changes
 * of thread for each packet, and cannot turn a CONNACK or an acknowledgement that they hold into an error
 * (docs/design/bridge-throughput.md). Thread-safe.
 */
public final class ClientPipeline {

    /** HiveMQ closes a connection when its DISCONNECT is written, which a client that reads nothing would delay. */
    private static final long CLOSE_SECONDS = 2;

    /** What the edge learns of a connection. Called on its event loop. */
    public interface Listener {
        /** HiveMQ has accepted it; its CONNACK waits for {@link #accept} or {@link #refuse}. */
        void authenticated(boolean sessionPresent, long sessionExpirySeconds);

        /** The client has answered packets that were given to {@link #send}. */
        void acknowledged(List<Acknowledgement> acknowledgements);

        /** A message of HiveMQ's exceeds the client's Maximum Packet Size. */
        void tooLarge(int qos);

        /**
         * It has ended.
         *
         * @param normal whether by a DISCONNECT with reason 0x00
         */
        void closed(boolean normal, long sessionExpirySeconds);
    }

    private final Channel channel;
    private final ConnectionHandler connection;
    private final DeliveryHandler deliveries;
    private final PublishHandler publishes;

    private ClientPipeline(Channel channel, Listener listener, InstantSource clock, Duration publishTimeout) {
        this.channel = channel;
        this.connection = new ConnectionHandler(listener);
        this.deliveries = new DeliveryHandler(listener, this::receiveMaximum, clock);
        this.publishes = new PublishHandler(publishTimeout, this::disconnect);
    }

    /**
     * The pipeline of a connection, without the edge's handlers yet.
     *
     * @param publishTimeout how long an acknowledgement may wait for Kafka
     */
    public static ClientPipeline of(
            ConnectionInformation connection, Listener listener, InstantSource clock, Duration publishTimeout) {
        return new ClientPipeline(channelOf(connection), listener, clock, publishTimeout);
    }

    static Channel channelOf(ConnectionInformation connection) {
        return (Channel) Fields.get(connection.getConnectionAttributeStore(), "channel");
    }

    /**
     * Adds the edge's handlers; to be called in a client initializer. Those for messages are between HiveMQ's
     * interceptors and its handling of QoS, so that other extensions' outbound interceptors see what clients see.
     */
    public void install() {
        ChannelPipeline pipeline = channel.pipeline();
        try {
            Optional.ofNullable(pipeline.get(MQTTMessageDecoder.class)).ifPresent(LineBreakDecoder::install);
            pipeline.addBefore(ChannelHandlerNames.MQTT_MESSAGE_BARRIER, "hereabouts-connection", connection)
                    .addBefore(
                            ChannelHandlerNames.INTERCEPTOR_HANDLER, "hereabouts-disconnect", connection.disconnects())
                    .addBefore(
                            ChannelHandlerNames.INTERCEPTOR_HANDLER,
                            "hereabouts-subscribe-size",
                            new SubscribeSizeHandler(reason -> disconnect(ReasonCode.QUOTA_EXCEEDED, reason)))
                    .addAfter(ChannelHandlerNames.INTERCEPTOR_HANDLER, "hereabouts-deliveries", deliveries)
                    .addAfter("hereabouts-deliveries", "hereabouts-qos-2", new Qos2Handler())
                    .addAfter("hereabouts-qos-2", "hereabouts-publishes", publishes)
                    .addAfter(ChannelHandlerNames.MESSAGE_EXPIRY_HANDLER, "hereabouts-expired", new ExpiredHandler());
        } catch (NoSuchElementException e) {
            // a connection that has ended has no handlers any more
            if (channel.isOpen()) {
                throw e;
            }
        }
    }

    /** The client's Receive Maximum, which another extension may have changed. */
    public int receiveMaximum() {
        return Objects.requireNonNullElse(
                ClientConnection.of(channel).getClientReceiveMaximum(), (int) Character.MAX_VALUE);
    }

    /** Sends the CONNACK; the intake gets the PUBLISH packets from then on. */
    public void accept(boolean sessionPresent, PublishIntake intake) {
        execute(() -> {
            publishes.open(intake);
            connection.accept(sessionPresent);
        });
    }

    /** Sends a CONNACK with an error instead. */
    public void refuse(ReasonCode code, String reason) {
        execute(() -> connection.refuse(code, reason));
    }

    /** Writes packets of the edge's own; then runs the task, unless it is null, once the socket has taken them. */
    public void send(List<Outbound> packets, @Nullable Runnable written) {
        execute(() -> deliveries.send(packets, written));
    }

    /** Ends the connection with a DISCONNECT; with a CONNACK instead if it waits for that. */
    public void disconnect(ReasonCode code, String reason) {
        execute(() -> {
            MQTTMessageDecoder decoder = channel.pipeline().get(MQTTMessageDecoder.class);
            if (decoder != null && connection.holdsConnack()) {
                connection.refuse(code == ReasonCode.NOT_AUTHORIZED ? code : ReasonCode.SERVER_UNAVAILABLE, reason);
            } else if (decoder == null || !connection.isAccepted()) {
                close();
            } else if (!ClientConnectionContext.of(channel).getClientState().disconnectingOrDisconnected()) {
                ((MqttServerDisconnector) Fields.get(decoder, "mqttServerDisconnector"))
                        .disconnect(
                                channel,
                                null,
                                reason,
                                ReasonCodes.as(Mqtt5DisconnectReasonCode.UNSPECIFIED_ERROR, code),
                                reason);
                var unused = channel.eventLoop().schedule(this::close, CLOSE_SECONDS, TimeUnit.SECONDS);
            }
        });
    }

    /**
     * As {@link #disconnect}, and the session ends.
     *
     * @param discardsWill whether HiveMQ must not publish the will that it has
     */
    public void endSession(ReasonCode code, String reason, boolean discardsWill) {
        execute(() -> {
            ClientConnectionContext context = ClientConnectionContext.of(channel);
            context.setClientSessionExpiryInterval(0L);
            if (discardsWill) {
                context.setPreventLwt(true);
            }
            connection.endsSession();
        });
        disconnect(code, reason);
    }

    /** Keeps HiveMQ from publishing the will that it has for this connection. */
    public void discardWill() {
        execute(() -> ClientConnectionContext.of(channel).setPreventLwt(true));
    }

    /** Takes no more PUBLISH packets, and disconnects once those before are acknowledged. */
    public void drain() {
        execute(() -> publishes.drain(ReasonCode.SERVER_SHUTTING_DOWN, "the edge is stopping, connect again"));
    }

    private void close() {
        var unused = channel.close();
    }

    private void execute(Runnable task) {
        try {
            channel.eventLoop().execute(task);
        } catch (RejectedExecutionException e) {
            // HiveMQ has stopped, and closed the connection
        }
    }
}
