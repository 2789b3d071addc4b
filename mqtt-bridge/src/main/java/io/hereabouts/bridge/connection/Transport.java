package io.hereabouts.bridge.connection;

import io.hereabouts.bridge.delivery.Acknowledgement;
import io.hereabouts.bridge.delivery.Outbound;
import io.hereabouts.bridge.publish.Backpressure;
import io.hereabouts.schemas.mqtt.ReasonCode;
import java.security.cert.X509Certificate;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * One network connection, from its CONNECT on. The edge first calls {@link #admit}, and then {@link #accept}; it may
 * call {@link #refuse} in place of either. Thread-safe. No method blocks, the calls of one thread take effect in order,
 * and calls after the end of the connection have no effect.
 */
public interface Transport {

    /** Receives the events of an admitted connection, on that connection's event loop. */
    interface Listener {

        /** Called when no earlier connection with the same client id is open on this edge any more. */
        void opened();

        /** Called when the client has answered packets that were given to {@link Transport#send}. */
        void acknowledged(List<Acknowledgement> acknowledgements);

        /**
         * Called at the end of the connection, but only if {@link #opened} was called.
         *
         * @param normal whether the client has sent a DISCONNECT with reason code 0x00
         * @param expirySeconds the Session Expiry Interval, which a DISCONNECT may have changed
         */
        void closed(boolean normal, long expirySeconds);
    }

    /** The client's IP address; behind a proxy that sends the PROXY header, the address in that header. */
    String address();

    /** The client certificate that TLS has verified, if there is one. */
    Optional<X509Certificate> certificate();

    /** Lets an authenticated client take over its client id, which closes an earlier connection on this edge. */
    void admit(Listener listener);

    /** Allows packets that exceed {@code mqtt.max-packet} by this many bytes. Call it just before {@link #accept}. */
    void raisePacketLimit(int bytes);

    /** Sends a successful CONNACK, and passes the client's further packets to the intakes, as backpressure allows. */
    void accept(
            boolean sessionPresent,
            Backpressure.Publisher publisher,
            PublishIntake publishes,
            SubscribeIntake subscriptions);

    /** Sends a CONNACK with an error, and closes the connection. */
    void refuse(ReasonCode code, String reason);

    /** Writes the packets. Unless it is null, {@code written} runs on the event loop when the socket has taken them. */
    void send(List<Outbound> packets, @Nullable Runnable written);

    /** Closes the connection with a DISCONNECT, or with a CONNACK if the client still waits for one. */
    void disconnect(ReasonCode code, String reason);

    /** Ignores further PUBLISH packets, and disconnects the client when the earlier ones are acknowledged. */
    void drain();
}
