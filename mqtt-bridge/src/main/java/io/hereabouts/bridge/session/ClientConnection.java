package io.hereabouts.bridge.session;

import io.hereabouts.bridge.delivery.Link;
import io.hereabouts.bridge.publish.ReceivedPublishes;
import io.hereabouts.bridge.will.ClientWill;
import io.hereabouts.schemas.avro.StoredAdmission;
import io.hereabouts.schemas.mqtt.ReasonCode;
import org.jspecify.annotations.Nullable;

/** A connection that has been authenticated and waits for its CONNACK, or has got it. Called on the edge's thread. */
public interface ClientConnection extends Link {

    /**
     * What its CONNECT asks for.
     *
     * @param will null if there is none
     */
    record Request(
            String client, boolean cleanStart, long expirySeconds, Identity identity, @Nullable ClientWill will) {}

    /**
     * Who has connected.
     *
     * @param user that the client id is to belong to; null: anybody may take it
     * @param admission how the client was authenticated; null without a security file
     */
    record Identity(@Nullable String user, @Nullable StoredAdmission admission) {

        /** A session is resumed only with the same digest of user and ACL; it is empty without a security file. */
        String aclDigest() {
            return admission == null ? "" : admission.getAclDigest();
        }
    }

    /**
     * The other end, for operators. What is not known is empty.
     *
     * @param user proved only if there is a security file
     * @param protocol the MQTT version: 3.1, 3.1.1 or 5.0
     */
    record Remote(String user, String address, String protocol) {}

    Request request();

    Remote remote();

    /** Unique in this run of the edge. */
    long number();

    /** Sends the CONNACK. */
    void accept(boolean sessionPresent, ReceivedPublishes received);

    /**
     * Sends a CONNACK with an error.
     *
     * @param tag of the counter
     */
    void refuse(String tag, ReasonCode code, String reason);

    /**
     * Disconnects the client because another edge has its client id.
     *
     * @param tag the value of the tag {@code reason} in the counter of refusals
     */
    void takenOver(String tag, ReasonCode code, String reason);

    /** Takes no more PUBLISH packets, and ends the connection once those before are acknowledged. */
    void drain();
}
