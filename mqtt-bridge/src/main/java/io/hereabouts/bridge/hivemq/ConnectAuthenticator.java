package io.hereabouts.bridge.hivemq;

import com.hivemq.extension.sdk.api.async.Async;
import com.hivemq.extension.sdk.api.async.TimeoutFallback;
import com.hivemq.extension.sdk.api.auth.parameter.SimpleAuthInput;
import com.hivemq.extension.sdk.api.auth.parameter.SimpleAuthOutput;
import com.hivemq.extension.sdk.api.client.parameter.ClientTlsInformation;
import com.hivemq.extension.sdk.api.interceptor.connack.parameter.ConnackOutboundOutput;
import com.hivemq.extension.sdk.api.packets.connect.ConnackReasonCode;
import com.hivemq.extension.sdk.api.packets.connect.ConnectPacket;
import io.hereabouts.bridge.runtime.EdgeRuntime;
import io.hereabouts.bridge.security.AccessControl;
import io.hereabouts.bridge.security.Acl;
import io.hereabouts.bridge.security.Admission;
import io.hereabouts.bridge.security.Audit;
import io.hereabouts.bridge.security.AuthenticationResult;
import io.hereabouts.bridge.security.ClientIdOwners;
import io.hereabouts.bridge.security.Credentials;
import io.hereabouts.bridge.session.Sessions;
import io.hereabouts.schemas.mqtt.ReasonCode;
import java.nio.ByteBuffer;
import java.security.cert.X509Certificate;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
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
    private static final Duration SWEEP = Duration.ofSeconds(30);

    private final EdgeRuntime runtime;
    private final Audit audit;
    private final HiveMqBroker broker;
    private final AccessControl access;
    private final WillInterceptor wills;
    private final PersistentSessionGuard persistentSessions;
    private final ClientIdOwners owners = new ClientIdOwners();

    ConnectAuthenticator(
            EdgeRuntime runtime,
            HiveMqBroker broker,
            AccessControl access,
            Audit audit,
            WillInterceptor wills,
            Sessions sessions) {
        this.persistentSessions =
                new PersistentSessionGuard(runtime.config().persistsSessions(), sessions, broker, access);
        this.wills = wills;
        this.runtime = runtime;
        this.audit = audit;
        this.broker = broker;
        this.access = access;
    }

    /** @param connections the open connections at any time, which are checked again when the security file changes */
    void start(Supplier<List<Connection>> connections) {
        access.onChange(() -> connections.get().forEach(this::changed));
        access.every(SWEEP, this::sweep);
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
                TIMEOUT.plus(wills.storeTimeout(connection)),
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
            Optional<AuthenticationResult.Denied> will = wills.authorize(connection, connect, admitted.acl())
                    .map(refusedWill -> new AuthenticationResult.Denied(
                            refusedWill.metricTag(), refusedWill.code(), refusedWill.reason(), refusedWill.reason()));
            if (will.isEmpty()) {
                storeWill(connection, admitted, held);
                return;
            }
            refuse(connection, will.get(), held.getOutput());
        } else if (outcome instanceof AuthenticationResult.Denied denied) {

            refuse(connection, denied, held.getOutput());
        }
        held.resume();
    }

    private void storeWill(
            Connection connection, AuthenticationResult.Admitted admitted, Async<SimpleAuthOutput> held) {
        var unused = wills.store(connection).thenAccept(refused -> {
            if (refused.isEmpty()) {
                claim(connection, admitted, held);
            } else {
                wills.refuse(refused.get(), held.getOutput());
                held.resume();
            }
        });
    }

    @SuppressWarnings("FutureReturnValueIgnored") // both outcomes are handled
    private void claim(Connection connection, AuthenticationResult.Admitted admitted, Async<SimpleAuthOutput> held) {
        Optional<ClientIdOwners.Owner> owner = owners.of(connection.client);
        mayClaim(connection.client, owner, admitted).whenComplete((may, failure) -> {
            if (failure != null || !may) {
                refuse(
                        connection,
                        new AuthenticationResult.Denied(
                                "takeover",
                                ReasonCode.NOT_AUTHORIZED,
                                "the client id belongs to another user",
                                failure == null ? "the client id belongs to another user" : failure.toString()),
                        held.getOutput());
                held.resume();
            } else if (take(connection, owner, admitted)) {
                held.getOutput().authenticateSuccessfully();
                held.resume();
            } else if (connection.isClosed()) {
                held.resume();
            } else {
                // another one was quicker
                claim(connection, admitted, held);
            }
        });
    }

    private CompletionStage<Boolean> mayClaim(
            String client, Optional<ClientIdOwners.Owner> owner, AuthenticationResult.Admitted admitted) {
        if (owner.isEmpty()) {
            return persistentSessions.mayClaim(client, admitted);
        }
        boolean same =
                owner.map(o -> o.user().equals(admitted.admission().user())).orElse(true);
        if (same && owner.map(o -> o.acl().equals(admitted.acl())).orElse(true)) {
            return CompletableFuture.completedStage(true);
        }
        CompletionStage<Boolean> exists =
                owner.map(ClientIdOwners.Owner::connected).orElse(false)
                        ? CompletableFuture.completedStage(true)
                        : broker.hasSession(client);
        return exists.thenCompose(present -> {
            if (!present) {
                return CompletableFuture.completedStage(true);
            }
            return !same && access.isSameUserOnly()
                    ? CompletableFuture.completedStage(false)
                    : broker.endSession(client).thenApply(ended -> true);
        });
    }

    /** A new session has begun, and the CONNACK is about to be sent. */
    void onNewSession(Connection connection, ConnackOutboundOutput output) {
        persistentSessions.onNewSession(connection, output);
    }

    private boolean take(
            Connection connection, Optional<ClientIdOwners.Owner> owner, AuthenticationResult.Admitted admitted) {
        Admission admission = admitted.admission();
        if (!connection.admit(
                admission,
                admitted.acl(),
                () -> owners.claim(
                        connection.client,
                        owner,
                        new ClientIdOwners.Owner(admission.user(), admitted.acl(), connection.number, true)))) {
            return false;
        }
        admission
                .expires()
                .ifPresent(when -> connection.onClose(access.at(when, () -> {
                    if (isCurrent(connection)) {
                        runtime.metrics().refused("connection", "expired");
                        connection.denied(audit, "connection", "expired", "the token has expired");
                        var unused = broker.disconnect(
                                connection.client, ReasonCode.MAXIMUM_CONNECT_TIME, "the token has expired");
                    }
                })));
        // the file may have changed while the check was under way
        changed(connection);
        return true;
    }

    private boolean isCurrent(Connection connection) {
        return owners.of(connection.client)
                .filter(owner -> owner.connected() && owner.connection() == connection.number)
                .isPresent();
    }

    private void changed(Connection connection) {
        Optional<Admission> admission = connection.admission();
        if (admission.isEmpty() || !isCurrent(connection)) {
            return;
        }
        Optional<Acl> now = access.reauthorize(admission.get());
        if (now.equals(connection.acl())) {
            return;
        }
        ReasonCode code = now.isEmpty() ? ReasonCode.NOT_AUTHORIZED : ReasonCode.ADMINISTRATIVE_ACTION;
        String text = now.isEmpty() ? "not admitted any more" : "the client's rights have changed, connect again";
        runtime.metrics().refused("connection", now.isEmpty() ? "not_admitted" : "acl_changed");
        connection.denied(
                audit, "connection", now.isEmpty() ? "not_admitted" : "acl_changed", "the security file has changed");
        var unused = broker.endSession(connection.client, code, text);
    }

    void disconnected(Connection connection, boolean sessionEnds) {
        connection.close();
        owners.disconnected(connection.client, connection.number, sessionEnds);
    }

    /** Forgets the owners of sessions that have ended, which HiveMQ does not report. */
    private void sweep() {
        for (String client : owners.offline()) {
            Optional<ClientIdOwners.Owner> owner = owners.of(client);
            var unused = broker.hasSession(client).thenAccept(present -> {
                if (!present) {
                    owner.filter(o -> !o.connected()).ifPresent(o -> owners.forget(client, o));
                }
            });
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

    /**
     * The user that the client id belongs to, an empty name for all anonymous clients; empty if anybody may take it.
     */
    Optional<String> owner(Connection connection) {
        return access.isSameUserOnly()
                ? Optional.of(connection
                        .admission()
                        .flatMap(admission -> admission.user())
                        .orElse(""))
                : Optional.empty();
    }
}
