package io.hereabouts.bridge.connection;

import io.hereabouts.bridge.packet.ConnectPacket;
import io.hereabouts.bridge.security.AccessControl;
import io.hereabouts.bridge.security.Acl;
import io.hereabouts.bridge.security.Admission;
import io.hereabouts.bridge.security.AuthenticationResult;
import io.hereabouts.bridge.security.AuthenticationResult.Admitted;
import io.hereabouts.bridge.security.AuthenticationResult.Denied;
import io.hereabouts.bridge.security.Credentials;
import io.hereabouts.schemas.mqtt.ReasonCode;
import java.security.cert.X509Certificate;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import javax.naming.InvalidNameException;
import javax.naming.ldap.LdapName;
import javax.naming.ldap.Rdn;

/**
 * Authenticates clients by the security file, and disconnects a client when the file or its token no longer admits it.
 * A client whose ACL has changed must begin a new session, because the old ACL authorized its subscriptions.
 * Thread-safe.
 */
final class Authenticator {

    private static final long TIMEOUT_SECONDS = 10;
    private static final Denied RATE_LIMITED = new Denied(
            "many_failures",
            ReasonCode.CONNECTION_RATE_EXCEEDED,
            "too many CONNECTs with wrong credentials from this address, try again later",
            "not checked");
    private static final Denied BUSY = new Denied(
            "busy", ReasonCode.SERVER_BUSY, "too many CONNECTs are being checked, try again later", "not checked");

    private final AccessControl access;
    private final Refusals refusals;
    private final Set<Connection> watched = ConcurrentHashMap.newKeySet();

    Authenticator(AccessControl access, Refusals refusals) {
        this.access = access;
        this.refusals = refusals;
        access.onChange(() -> watched.forEach(this::reauthorize));
    }

    /** Checks the credentials on another thread. The result never fails. */
    CompletableFuture<AuthenticationResult> authenticate(ConnectPacket connect, Transport transport) {
        Optional<String> commonName = transport
                .certificate()
                .filter(certificate -> access.userFromCertificate())
                .map(Authenticator::commonName);
        var credentials = new Credentials(connect.client(), commonName, connect.userName(), connect.password());
        CompletableFuture<AuthenticationResult> result = new CompletableFuture<>();
        if (access.isRateLimited(transport.address())) {
            result.complete(RATE_LIMITED);
        } else if (!access.check(credentials, transport.address(), result::complete)) {
            result.complete(BUSY);
        }
        return result.completeOnTimeout(BUSY, TIMEOUT_SECONDS, TimeUnit.SECONDS);
    }

    /** Watches the admission of an open connection until that connection is closed. */
    void watch(Connection connection) {
        Client client = connection.client();
        Optional<Future<?>> expiry = client.admission()
                .flatMap(Admission::expires)
                .map(when -> access.at(when, () -> {
                    refusals.countAndLog(client, "connection", "expired", "the token has expired");
                    connection.disconnect(ReasonCode.MAXIMUM_CONNECT_TIME, "the token has expired");
                }));
        watched.add(connection);
        connection.onClose(() -> {
            watched.remove(connection);
            expiry.ifPresent(timer -> timer.cancel(false));
        });
        // The security file may have changed since the credentials were checked.
        reauthorize(connection);
    }

    private void reauthorize(Connection connection) {
        Admitted before = connection.client().admitted().orElseThrow();
        Admission admission = before.admission();
        Optional<Acl> acl = access.reauthorize(admission);
        if (acl.equals(Optional.of(before.acl()))) {
            return;
        }
        refusals.countAndLog(
                connection.client(),
                "connection",
                acl.isEmpty() ? "not_admitted" : "acl_changed",
                "the security file has changed");
        if (acl.isPresent()) {
            connection.endSession(ReasonCode.ADMINISTRATIVE_ACTION, "the client's ACL has changed, connect again");
        } else if (access.hasSameAcl(admission, before.acl().digest(admission.user()))) {
            // Replacing a key or a password must not cost a fleet its queued messages.
            connection.disconnect(ReasonCode.NOT_AUTHORIZED, "not admitted any more");
        } else {
            connection.endSession(ReasonCode.NOT_AUTHORIZED, "not admitted any more");
        }
    }

    /** Returns the common name of the subject (RFC 2253), or else an empty string, which is nobody's user name. */
    private static String commonName(X509Certificate certificate) {
        try {
            List<Rdn> parts = new LdapName(certificate.getSubjectX500Principal().getName()).getRdns();
            return parts.stream()
                    .filter(part -> part.getType().equalsIgnoreCase("CN"))
                    .map(part -> String.valueOf(part.getValue()))
                    .reduce((first, last) -> last)
                    .orElse("");
        } catch (InvalidNameException e) {
            return "";
        }
    }
}
