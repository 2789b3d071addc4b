package io.hereabouts.bridge.connection;

import io.hereabouts.bridge.delivery.Outbound;
import io.hereabouts.bridge.outbox.Acknowledgement;
import io.hereabouts.bridge.publish.Backpressure;
import io.hereabouts.schemas.mqtt.ReasonCode;
import java.security.cert.X509Certificate;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * The network connection of one client, as the edge sees it after the CONNECT. This interface hides Netty
 * from the rest of the edge.
 *
 * <p>The edge first calls {@link #admit}, and then {@link #accept}. It may call {@link #disconnect} in place of either.
 * Thread-safe. No method blocks, the calls of one thread take effect in order, and calls after the end of the
 * connection have no effect unless a method says otherwise.
 */
public interface ClientTransport {

    /** Receives the events of an admitted connection, on that connection's event loop. */
    interface Listener {

        /** Called once this edge has closed all earlier connections with the same client id. */
        void opened();

        /** Called when the client has acknowledged packets that were passed to {@link ClientTransport#send}. */
        void acknowledged(List<Acknowledgement> acknowledgements);

        /**
         * Called when the connection has closed and its last PUBLISH has been written or dropped, but only if
         * {@link #opened} was called.
         *
         * @param normal whether the client has sent a DISCONNECT with reason code 0x00
         * @param expirySeconds the Session Expiry Interval, which a DISCONNECT may have changed
         */
        void closed(boolean normal, long expirySeconds);
    }

    /**
     * Returns the client's IP address. Behind a proxy that sends a PROXY header, this is the address in that header.
     */
    String address();

    /** Returns the client certificate that TLS has verified, if there is one. */
    Optional<X509Certificate> certificate();

    /**
     * Lets an authenticated client take over its client id. Closes any earlier connection with that id on this edge,
     * and then calls {@link Listener#opened}.
     */
    void admit(Listener listener);

    /** Allows packets that exceed {@code mqtt.max-packet} by this many bytes. Call it just before {@link #accept}. */
    void raisePacketLimit(int bytes);

    /**
     * Slows the client's messages down to this quota, in place of any earlier one, also after the connection has
     * closed. Null lifts the limit.
     */
    void limitRate(RateQuotas.@Nullable Quota quota);

    /**
     * Sends a successful CONNACK, and from then on passes the client's packets to {@code publishes} and
     * {@code subscriptions}. Reading pauses while backpressure applies to {@code publisher}.
     *
     * @param maxExpirySeconds the Session Expiry Interval for the CONNACK, if the client has asked for a longer one
     */
    void accept(
            boolean sessionPresent,
            long maxExpirySeconds,
            Backpressure.Publisher publisher,
            PublishIntake publishes,
            SubscribeIntake subscriptions);

    /**
     * Writes the packets to the client, in order.
     *
     * @param written runs on the connection's event loop when the packets are written to the socket; may be null
     */
    void send(List<Outbound> packets, @Nullable Runnable written);

    /** Closes the connection with a DISCONNECT, or with a CONNACK if the client still waits for one. */
    void disconnect(ReasonCode code, String reason);

    /**
     * Disconnects the client because another connection has its client id. The messages that the client has sent are
     * still read and written, but at most for the timeout. A further call can only shorten that time.
     */
    void takeOver(String reason, Duration timeout);

    /**
     * Shortens the time that the waiting messages of a closed connection have, which is {@code edge.publish-timeout} at
     * first. Call it after {@link #disconnect}.
     */
    void dropLastMessagesAfter(Duration timeout);

    /** Ignores further PUBLISH packets, and disconnects the client when the earlier ones are acknowledged. */
    void drain();
}
