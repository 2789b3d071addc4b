package io.hereabouts.bridge.session;

import io.hereabouts.bridge.outbox.Link;
import io.hereabouts.bridge.publish.ReceivedPublishes;
import io.hereabouts.bridge.will.ClientWill;
import io.hereabouts.schemas.avro.StoredAdmission;
import io.hereabouts.schemas.mqtt.ReasonCode;
import java.time.Duration;
import org.jspecify.annotations.Nullable;

/** The view that the session code has of an authenticated MQTT connection. All methods are called on the edge loop. */
public interface ClientConnection extends Link {

    /**
     * The fields of a CONNECT that concern the session.
     *
     * @param will null if the CONNECT has no will
     */
    record Request(
            String client,
            boolean cleanStart,
            long expirySeconds,
            Identity identity,
            @Nullable ClientWill will) {}

    /**
     * The result of a client's authentication.
     *
     * @param user the user who will own the client id; null if any user may take the client id over
     * @param admission how the client was authenticated; null without a security file
     */
    record Identity(@Nullable String user, @Nullable StoredAdmission admission) {

        /** Returns the user whose share of memory the session takes; null without a security file. */
        @Nullable
        String chargedUser() {
            return admission == null ? user : admission.getUser();
        }
    }

    /**
     * The details of a connection that operators see. An unknown value is the empty string.
     *
     * @param user the user name, which is verified only if there is a security file
     * @param protocol the MQTT version: 3.1, 3.1.1 or 5.0
     */
    record Remote(String user, String address, String protocol) {}

    Request request();

    Remote remote();

    /** Returns a number that identifies this connection within the edge's process. */
    long number();

    /**
     * Sends a successful CONNACK.
     *
     * @param received the session's state for the QoS 2 PUBLISH packets that the client sends
     */
    void accept(boolean sessionPresent, ReceivedPublishes received);

    /**
     * Sends a CONNACK with an error.
     *
     * @param tag the value of the tag {@code reason} in the counter of refusals
     */
    void refuse(String tag, ReasonCode code, String reason);

    /**
     * Disconnects the client, because another edge has claimed its client id.
     *
     * @param timeout the time that is left to the client's last messages. A further call can only shorten it.
     */
    void takenOver(String reason, Duration timeout);

    /** Limits the time for which the messages of a disconnected client may still wait to be written. */
    void dropLastMessagesAfter(Duration timeout);

    /** Stops accepting PUBLISH packets, and ends the connection once the accepted packets are acknowledged. */
    void drain();
}
