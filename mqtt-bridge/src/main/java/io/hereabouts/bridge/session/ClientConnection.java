package io.hereabouts.bridge.session;

import io.hereabouts.bridge.delivery.Link;
import io.hereabouts.bridge.publish.ReceivedPublishes;
import io.hereabouts.bridge.subscription.Constraint;
import io.hereabouts.bridge.will.ClientWill;
import io.hereabouts.schemas.avro.StoredAdmission;
import io.hereabouts.schemas.mqtt.ReasonCode;
import org.jspecify.annotations.Nullable;

/** An authenticated connection, as its session sees it. All methods are called on the edge loop. */
public interface ClientConnection extends Link {

    /**
     * The fields of a CONNECT that concern the session.
     *
     * @param will null if the CONNECT has no will
     */
    record Request(
            String client, boolean cleanStart, long expirySeconds, Identity identity, @Nullable ClientWill will) {}

    /**
     * The result of a client's authentication.
     *
     * @param user the user who will own the client id; null if any user may take the client id over
     * @param admission how the client was authenticated; null without a security file
     */
    record Identity(@Nullable String user, @Nullable StoredAdmission admission) {

        /** A session is resumed only with the same digest of user and ACL; it is empty without a security file. */
        String aclDigest() {
            return admission == null ? "" : admission.getAclDigest();
        }
    }

    /**
     * Describes the client to operators. An unknown value is the empty string.
     *
     * @param user the user name, which is verified only if there is a security file
     * @param protocol the MQTT version: 3.1, 3.1.1 or 5.0
     */
    record Remote(String user, String address, String protocol) {}

    Request request();

    Remote remote();

    /** Whether the security file allows the client the stage filters of a constraint, if the constraint has any. */
    boolean mayUseStageFilters(Constraint constraint);

    /** Returns a number that no other connection has in this run of the edge. */
    long number();

    /** Sends the CONNACK. */
    void accept(boolean sessionPresent, ReceivedPublishes received);

    /**
     * Sends a CONNACK with an error.
     *
     * @param tag the value of the tag {@code reason} in the counter of refusals
     */
    void refuse(String tag, ReasonCode code, String reason);

    /**
     * Disconnects the client because another edge has its client id.
     *
     * @param tag the value of the tag {@code reason} in the counter of refusals
     */
    void takenOver(String tag, ReasonCode code, String reason);

    /** Stops accepting PUBLISH packets, and ends the connection once the accepted packets are acknowledged. */
    void drain();
}
