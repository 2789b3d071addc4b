package io.hereabouts.bridge.connection;

import io.hereabouts.bridge.packet.MqttProtocol;
import io.hereabouts.bridge.publish.RefusedException;
import io.hereabouts.bridge.publish.RefusedException.Reason;
import io.hereabouts.bridge.security.RefusalLog;
import io.hereabouts.schemas.avro.StoredAdmission;
import io.hereabouts.schemas.mqtt.UplinkProtocol;
import io.hereabouts.security.Acl;
import io.hereabouts.security.Admission;
import io.hereabouts.security.AuthenticationResult;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicReference;
import org.jspecify.annotations.Nullable;

/**
 * The identity of the MQTT client of one connection.
 *
 * @param id the MQTT client id
 * @param connection a number that identifies the connection within this edge process
 * @param user the authenticated user; before authentication and without a security file, the user name in the CONNECT
 * @param admission the result of the authentication; empty before authentication, and without a security file
 * @param currentAcl holds an ACL if there is an admission; the {@link Authenticator} replaces that ACL after a reload
 */
record Client(
        String id,
        long connection,
        MqttProtocol protocol,
        String address,
        String user,
        Optional<Admission> admission,
        AtomicReference<Acl> currentAcl) {

    Client authenticated(AuthenticationResult.Admitted result) {
        return new Client(
                id,
                connection,
                protocol,
                address,
                result.admission().user().orElse(""),
                Optional.of(result.admission()),
                new AtomicReference<>(result.acl()));
    }

    RefusalLog.Sender sender() {
        return new RefusalLog.Sender(id, user, address);
    }

    Optional<Acl> acl() {
        return Optional.ofNullable(currentAcl.get());
    }

    @Nullable
    StoredAdmission storedAdmission() {
        return admission.map(present -> present.toRecord(acl().orElseThrow())).orElse(null);
    }

    /**
     * Returns the user whose share of the edge's limits this client consumes: an empty string for an anonymous client,
     * and null without a security file.
     */
    @Nullable
    String chargedUser() {
        return admission.isPresent() ? user : null;
    }

    boolean isFieldEdge() {
        return UplinkProtocol.isFieldEdge(id);
    }

    /** Throws if the client may not report a location, because the security file pins its user to a fixed location. */
    void checkMayReportLocation() throws RefusedException {
        if (acl().flatMap(Acl::pinned).isPresent()) {
            throw new RefusedException(
                    Reason.NOT_AUTHORIZED, "not authorized to report a location: the location of this user is pinned");
        }
    }
}
