package io.hereabouts.field.uplink;

import com.hivemq.client.mqtt.mqtt5.message.subscribe.Mqtt5Subscribe;
import com.hivemq.client.mqtt.mqtt5.message.unsubscribe.Mqtt5Unsubscribe;
import io.hereabouts.bridge.config.EdgeConfig;
import io.hereabouts.bridge.subscription.SubscribeResult;
import java.net.URI;
import java.util.Optional;
import java.util.function.Consumer;

/**
 * One connection to an uplink. Confined to the journal thread. All callbacks run on that thread, and none runs after
 * {@link #close}.
 */
interface UplinkConnection {
    /**
     * The maximum number of unacknowledged messages in each direction: the Receive Maximum of both the uplink and this
     * edge.
     */
    int WINDOW = EdgeConfig.RECEIVE_MAXIMUM;

    /**
     * The cause of a connection's end: a network error or timeout, an error in the CONNACK, or another client with the
     * same id.
     */
    enum Failure {
        LOST,
        REFUSED,
        TAKEN_OVER
    }

    /** Receives the events of a connection, on the journal thread. */
    interface Listener {
        void connected(boolean sessionPresent);

        /** Called with each message from the uplink, which the listener must acknowledge. */
        void received(Download download);

        /** Called for each PUBACK from the uplink, whether it reports success or an error. */
        void answered();

        void failed(String reason, Failure kind);
    }

    /**
     * A message from the uplink.
     *
     * @param isAtMostOnce whether the message has QoS 0, so that the uplink does not send it again
     */
    @SuppressWarnings("ArrayRecordComponent") // never compared
    record Download(byte[] record, boolean isAtMostOnce, Runnable acknowledge) {}

    interface Connector {
        /**
         * Starts to connect, and reports the result to the listener later.
         *
         * @param keepAliveSeconds the MQTT Keep Alive, at most 65,535
         */
        UplinkConnection open(URI address, int keepAliveSeconds, Listener listener);
    }

    /**
     * Publishes a record to the uplink with QoS 1, after the next sync of the journal.
     *
     * @param answer called at the PUBACK, with the reason if the uplink has rejected the record permanently, and else
     *     with empty
     */
    void send(byte[] record, Consumer<Optional<String>> answer);

    void subscribe(Mqtt5Subscribe subscribe, Consumer<SubscribeResult> answer);

    void unsubscribe(Mqtt5Unsubscribe unsubscribe, Runnable done);

    void close();
}
