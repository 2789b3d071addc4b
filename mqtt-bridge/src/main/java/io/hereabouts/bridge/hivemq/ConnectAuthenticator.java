package io.hereabouts.bridge.hivemq;

import com.hivemq.extension.sdk.api.async.Async;
import com.hivemq.extension.sdk.api.async.TimeoutFallback;
import com.hivemq.extension.sdk.api.auth.parameter.SimpleAuthInput;
import com.hivemq.extension.sdk.api.auth.parameter.SimpleAuthOutput;
import com.hivemq.extension.sdk.api.client.parameter.ClientTlsInformation;
import com.hivemq.extension.sdk.api.packets.connect.ConnackReasonCode;
import com.hivemq.extension.sdk.api.packets.connect.ConnectPacket;
import io.hereabouts.bridge.hivemq.internal.ClientPipeline;
import io.hereabouts.bridge.hivemq.internal.ReasonCodes;
import io.hereabouts.bridge.runtime.EdgeRuntime;
import io.hereabouts.bridge.security.AccessControl;
import io.hereabouts.bridge.security.Acl;
import io.hereabouts.bridge.security.Admission;
import io.hereabouts.bridge.security.Audit;
import io.hereabouts.bridge.security.AuthenticationResult;
import io.hereabouts.bridge.security.Credentials;
import io.hereabouts.bridge.security.Security;
import io.hereabouts.bridge.session.Sessions;
import io.hereabouts.schemas.mqtt.ReasonCode;
import java.nio.ByteBuffer;
import java.security.cert.X509Certificate;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;
import javax.naming.InvalidNameException;
import javax.naming.ldap.LdapName;
import javax.naming.ldap.Rdn;

/**
 * Admits clients by the security file, and disconnects them when the file or their token does not admit them any more.
 * Credentials are checked on separate threads; only after that does HiveMQ acknowledge the CONNECT and disconnect an
 * older connection with the same client id. A client whose ACL has changed has to begin a new session, because the old
 * ACL authorized what it had subscribed. Thread-safe.
 */
final class ConnectAuthenticator {

    private static final Duration TIMEOUT = Duration.ofSeconds(10);

    private final EdgeRuntime runtime;
    private final Audit audit;

    private final AccessControl access;
    private final ConnectChecks checks;

    private final Security security;
    private final Sessions sessions;

    ConnectAuthenticator(
            EdgeRuntime runtime, Security security, AccessControl access, ConnectChecks checks, Sessions sessions) {
        this.runtime = runtime;
        this.security = security;
        this.audit = security.audit();
        this.access = access;
        this.checks = checks;
        this.sessions = sessions;
    }

    /** @param connections the open connections at any time, which are checked again when the security file changes */
    void start(Supplier<List<Connection>> connections) {
        access.onChange(() -> connections.get().forEach(this::changed));
    }

    void decide(Connection connection, SimpleAuthInput input, SimpleAuthOutput output) {
        String address = connection.address;
        if (access.isRateLimited(address)) {
            refuse(
                    connection,
                    new AuthenticationResult.Denied(
                            "many_failures",
                            ReasonCode.CONNECTION_RATE_EXCEEDED,
                            "too many CONNECTs with wrong credentials from this address, try again later",
                            "not checked"),
                    output);
            return;
        }
        ConnectPacket connect = input.getConnectPacket();
        Credentials credentials = new Credentials(
                connection.client,
                access.userFromCertificate() ? commonName(input) : Optional.empty(),
                connect.getUserName(),
                connect.getPassword().map(ConnectAuthenticator::bytes));
        Async<SimpleAuthOutput> held = output.async(
                TIMEOUT,
                TimeoutFallback.FAILURE,
                ConnackReasonCode.SERVER_BUSY,
                "the credentials were not checked in time, try again later");
        boolean submitted = access.check(credentials, address, outcome -> checked(connection, connect, outcome, held));
        if (!submitted) {
            refuse(
                    connection,
                    new AuthenticationResult.Denied(
                            "busy",
                            ReasonCode.SERVER_BUSY,
                            "too many CONNECTs are being checked, try again later",
                            "not checked"),
                    held.getOutput());
            held.resume();
        }
    }

    private void checked(
            Connection connection, ConnectPacket connect, AuthenticationResult outcome, Async<SimpleAuthOutput> held) {
        if (outcome instanceof AuthenticationResult.Admitted admitted) {
            Optional<AuthenticationResult.Denied> denied = checks.check(
                            connection, connect, admitted.admission().user().orElse(""), Optional.of(admitted.acl()))
                    .map(refused -> new AuthenticationResult.Denied(
                            refused.metricTag(), refused.code(), refused.reason(), refused.reason()));
            if (denied.isEmpty()) {
                admitUnlessOwned(connection, admitted, held);
                return;
            }
            refuse(connection, denied.get(), held.getOutput());
        } else if (outcome instanceof AuthenticationResult.Denied denied) {

            refuse(connection, denied, held.getOutput());
        }
        held.resume();
    }

    /** Before HiveMQ disconnects the owner. The order of the claims in Kafka has the last word. */
    private void admitUnlessOwned(
            Connection connection, AuthenticationResult.Admitted admitted, Async<SimpleAuthOutput> held) {
        var unused = security.owner(admitted.admission().user())
                .map(user -> sessions.belongsToAnother(connection.client, user))
                .orElseGet(() -> CompletableFuture.completedFuture(false))
                .thenAccept(owned -> {
                    if (owned) {
                        String why = "the client id belongs to another user";
                        refuse(
                                connection,
                                new AuthenticationResult.Denied("takeover", ReasonCode.NOT_AUTHORIZED, why, why),
                                held.getOutput());
                    } else {
                        connection.admit(admitted.admission(), admitted.acl());
                        held.getOutput().authenticateSuccessfully();
                    }
                    held.resume();
                });
    }

    /** HiveMQ has accepted the connection: from now on it is disconnected when it is not admitted any more. */
    void watch(Connection connection) {
        connection
                .admission()
                .flatMap(Admission::expires)
                .ifPresent(when -> connection.onClose(
                        access.at(when, () -> connection.pipeline().ifPresent(pipeline -> {
                            runtime.metrics().refused("connection", "expired");
                            connection.denied(audit, "connection", "expired", "the token has expired");
                            pipeline.disconnect(ReasonCode.MAXIMUM_CONNECT_TIME, "the token has expired");
                        }))));
        // the file may have changed while the check was under way
        changed(connection);
    }

    private void changed(Connection connection) {
        Optional<Admission> admission = connection.admission();
        Optional<ClientPipeline> pipeline = connection.pipeline();
        if (admission.isEmpty() || pipeline.isEmpty()) {
            return;
        }
        Optional<Acl> now = access.reauthorize(admission.get());
        if (now.equals(connection.acl())) {
            return;
        }
        ReasonCode code = now.isEmpty() ? ReasonCode.NOT_AUTHORIZED : ReasonCode.ADMINISTRATIVE_ACTION;
        String text = now.isEmpty() ? "not admitted any more" : "the client's ACL has changed, connect again";
        runtime.metrics().refused("connection", now.isEmpty() ? "not_admitted" : "acl_changed");
        connection.denied(
                audit, "connection", now.isEmpty() ? "not_admitted" : "acl_changed", "the security file has changed");
        if (connection
                .plainWillTopic
                .filter(topic -> !security.mayPublish(now, topic, Optional.empty()))
                .isPresent()) {
            pipeline.get().discardWill();
        }
        String digest = connection.acl().orElseThrow().digest(admission.get().user());
        if (now.isEmpty() && access.hasSameAcl(admission.get(), digest)) {
            // replacing a key or a password must not cost a fleet its queued messages
            pipeline.get().disconnect(code, text);
        } else {
            pipeline.get().endSession(code, text, /* discardsWill= */ false);
        }
    }

    private void refuse(Connection connection, AuthenticationResult.Denied denied, SimpleAuthOutput output) {
        runtime.metrics().refused("connect", denied.reason());
        connection.denied(audit, "connect", denied.reason(), denied.detail());
        output.failAuthentication(ReasonCodes.connack(denied.code()), denied.text());
    }

    private static byte[] bytes(ByteBuffer buffer) {
        byte[] bytes = new byte[buffer.remaining()];
        buffer.duplicate().get(bytes);
        return bytes;
    }

    private static Optional<String> commonName(SimpleAuthInput input) {
        return input.getConnectionInformation()
                .getClientTlsInformation()
                .flatMap(ClientTlsInformation::getClientCertificate)
                .map(ConnectAuthenticator::commonName);
    }

    /** Of the subject (RFC 2253); empty text if there is none, which is nobody's user name. */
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
