package io.hereabouts.bridge.hivemq;

import com.hivemq.extension.sdk.api.async.Async;
import com.hivemq.extension.sdk.api.async.TimeoutFallback;
import com.hivemq.extension.sdk.api.auth.parameter.SimpleAuthInput;
import com.hivemq.extension.sdk.api.auth.parameter.SimpleAuthOutput;
import com.hivemq.extension.sdk.api.client.parameter.ClientTlsInformation;
import com.hivemq.extension.sdk.api.interceptor.connack.parameter.ConnackOutboundOutput;
import com.hivemq.extension.sdk.api.packets.connect.ConnackReasonCode;
import com.hivemq.extension.sdk.api.packets.connect.ConnectPacket;
import com.hivemq.extension.sdk.api.packets.publish.PublishPacket;
import io.hereabouts.bridge.access.Access;
import io.hereabouts.bridge.access.Admission;
import io.hereabouts.bridge.access.Credentials;
import io.hereabouts.bridge.access.Failures;
import io.hereabouts.bridge.access.Outcome;
import io.hereabouts.bridge.access.Owners;
import io.hereabouts.bridge.access.Rights;
import io.hereabouts.bridge.publish.PublishRules;
import io.hereabouts.bridge.will.ClientWill;
import io.hereabouts.model.entity.EntityId;
import java.nio.ByteBuffer;
import java.security.cert.X509Certificate;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.BiPredicate;
import java.util.function.Supplier;
import javax.naming.InvalidNameException;
import javax.naming.ldap.LdapName;
import javax.naming.ldap.Rdn;

/**
 * Admits clients by the security file, and disconnects them when the file or their token does not admit them any more.
 * Credentials are checked on separate threads; only after that does HiveMQ answer the CONNECT and disconnect an older
 * connection with the same client id. A client whose rights have changed has to begin a new session, because the old
 * rights granted what it had subscribed. Thread-safe.
 */
final class Admissions {

    private static final Duration TIMEOUT = Duration.ofSeconds(10);
    private static final Duration SWEEP = Duration.ofSeconds(30);
    private static final int BAD_USER_NAME_OR_PASSWORD = 0x86;
    private static final int CONNECTION_RATE_EXCEEDED = 0x9F;
    private static final int MAXIMUM_CONNECT_TIME = 0xA0;
    private static final int NOT_AUTHORIZED = 0x87;
    private static final int SERVER_BUSY = 0x89;

    private final Bridge bridge;
    private final BrokerServices broker;
    private final Access access;
    private final WillGate wills;
    private final KeptSessions kept;
    private final Owners owners = new Owners();
    private final Failures failures = new Failures();

    Admissions(Bridge bridge, BrokerServices broker, Access access, WillGate wills) {
        this.kept = new KeptSessions(bridge, broker, access);
        this.wills = wills;
        this.bridge = bridge;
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
        if (failures.tooMany(address, bridge.clock().millis())) {
            refuse(
                    connection,
                    new Outcome.Denied(
                            "many_failures",
                            CONNECTION_RATE_EXCEEDED,
                            "too many CONNECTs with wrong credentials from this address, try again later",
                            "not checked"),
                    output);
            return;
        }
        ConnectPacket connect = input.getConnectPacket();
        Credentials shown = new Credentials(
                connection.client,
                access.userFromCertificate() ? commonName(input) : Optional.empty(),
                connect.getUserName(),
                connect.getPassword().map(Admissions::bytes));
        Async<SimpleAuthOutput> held = output.async(
                TIMEOUT.plus(wills.patience(connection)),
                TimeoutFallback.FAILURE,
                ConnackReasonCode.SERVER_BUSY,
                "the credentials were not checked in time, try again later");
        boolean underWay = access.check(shown, address, outcome -> checked(connection, connect, outcome, held));
        if (!underWay) {
            refuse(
                    connection,
                    new Outcome.Denied(
                            "busy", SERVER_BUSY, "too many CONNECTs are being checked, try again later", "not checked"),
                    held.getOutput());
            held.resume();
        }
    }

    private void checked(Connection connection, ConnectPacket connect, Outcome outcome, Async<SimpleAuthOutput> held) {
        if (outcome instanceof Outcome.Admitted admitted) {
            Optional<Outcome.Denied> will = wrongWill(connection, connect, admitted.rights())
                    .or(() -> ungrantedWill(connection, connect, admitted.rights()))
                    .map(wrong -> new Outcome.Denied(wrong.counted(), wrong.code(), wrong.reason(), wrong.reason()));
            if (will.isEmpty()) {
                keepWill(connection, admitted, held);
                return;
            }
            refuse(connection, will.get(), held.getOutput());
        } else if (outcome instanceof Outcome.Denied denied) {
            if (denied.code() == BAD_USER_NAME_OR_PASSWORD) {
                failures.failed(connection.address, bridge.clock().millis());
            }
            refuse(connection, denied, held.getOutput());
        }
        held.resume();
    }

    /**
     * What was found wrong with the will before it was known who the client is. It is checked again with the client's
     * rights, so that nobody learns whether the world has an entity that they may not speak for.
     */
    private Optional<RefusedWill> wrongWill(Connection connection, ConnectPacket connect, Rights rights) {
        BiPredicate<String, EntityId> permitted =
                (topic, entity) -> rights.mayPublish(topic, Optional.of(entity), bridge.places());
        return connection.will.refused().map(found -> AskedWill.of(
                        connect, connection.client, connection.number, permitted, bridge)
                .refused()
                .orElse(found));
    }

    /**
     * Why the client may not publish its will; empty if it may, or has none. A will about an entity is not in the
     * CONNECT any more.
     */
    private Optional<RefusedWill> ungrantedWill(Connection connection, ConnectPacket connect, Rights rights) {
        Optional<ClientWill> spatial = connection.will.spatial();
        Optional<EntityId> entity = spatial.flatMap(ClientWill::entity);
        return spatial.map(will -> will.publication().getTopic())
                .or(() -> connect.getWillPublish().map(PublishPacket::getTopic))
                .filter(topic -> !rights.mayPublish(topic, entity, bridge.places()))
                .map(topic -> RefusedWill.of(PublishRules.notAuthorized(topic, entity)));
    }

    private void keepWill(Connection connection, Outcome.Admitted admitted, Async<SimpleAuthOutput> held) {
        var unused = wills.keep(connection).thenAccept(refused -> {
            if (refused.isEmpty()) {
                claim(connection, admitted, held);
            } else {
                wills.refuse(refused.get(), held.getOutput());
                held.resume();
            }
        });
    }

    @SuppressWarnings("FutureReturnValueIgnored") // both outcomes are handled
    private void claim(Connection connection, Outcome.Admitted admitted, Async<SimpleAuthOutput> held) {
        Optional<Owners.Owner> owner = owners.of(connection.client);
        mayClaim(connection.client, owner, admitted).whenComplete((may, failure) -> {
            if (failure != null || !may) {
                refuse(
                        connection,
                        new Outcome.Denied(
                                "takeover",
                                NOT_AUTHORIZED,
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

    private CompletionStage<Boolean> mayClaim(String client, Optional<Owners.Owner> owner, Outcome.Admitted admitted) {
        if (owner.isEmpty()) {
            return kept.mayClaim(client, admitted);
        }
        boolean same = owner.map(o -> o.user().equals(admitted.admission().who().user()))
                .orElse(true);
        if (same && owner.map(o -> o.rights().equals(admitted.rights())).orElse(true)) {
            return CompletableFuture.completedStage(true);
        }
        CompletionStage<Boolean> exists = owner.map(Owners.Owner::connected).orElse(false)
                ? CompletableFuture.completedStage(true)
                : broker.hasSession(client);
        return exists.thenCompose(there -> {
            if (!there) {
                return CompletableFuture.completedStage(true);
            }
            return !same && access.isSameUserOnly()
                    ? CompletableFuture.completedStage(false)
                    : broker.endSession(client).thenApply(ended -> true);
        });
    }

    /** A new session has begun, and the CONNACK is about to be sent. */
    void begun(Connection connection, ConnackOutboundOutput output) {
        kept.begun(connection, output);
    }

    private boolean take(Connection connection, Optional<Owners.Owner> owner, Outcome.Admitted admitted) {
        Admission admission = admitted.admission();
        if (!connection.admit(
                admission,
                admitted.rights(),
                () -> owners.claim(
                        connection.client,
                        owner,
                        new Owners.Owner(admission.who().user(), admitted.rights(), connection.number, true)))) {
            return false;
        }
        admission
                .expires()
                .ifPresent(when -> connection.onClose(access.at(when, () -> {
                    if (isCurrent(connection)) {
                        bridge.metrics().refused("connection", "expired");
                        bridge.audit()
                                .denied(
                                        "connection",
                                        connection.client,
                                        connection.user(),
                                        connection.address,
                                        "expired",
                                        "the token has expired");
                        var unused =
                                broker.disconnect(connection.client, MAXIMUM_CONNECT_TIME, "the token has expired");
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
        Optional<Rights> now = access.again(admission.get());
        if (now.equals(connection.rights())) {
            return;
        }
        int code = now.isEmpty() ? NOT_AUTHORIZED : ReasonCodes.ADMINISTRATIVE_ACTION;
        String text = now.isEmpty() ? "not admitted any more" : "the client's rights have changed, connect again";
        bridge.metrics().refused("connection", now.isEmpty() ? "not_admitted" : "other_rights");
        bridge.audit()
                .denied(
                        "connection",
                        connection.client,
                        connection.user(),
                        connection.address,
                        now.isEmpty() ? "not_admitted" : "other_rights",
                        "the security file has changed");
        var unused = broker.endSession(connection.client, code, text);
    }

    void disconnected(Connection connection, boolean sessionEnds) {
        connection.close();
        owners.disconnected(connection.client, connection.number, sessionEnds);
    }

    /** Forgets the owners of sessions that have ended, which HiveMQ does not report. */
    private void sweep() {
        for (String client : owners.offline()) {
            Optional<Owners.Owner> owner = owners.of(client);
            var unused = broker.hasSession(client).thenAccept(there -> {
                if (!there) {
                    owner.filter(o -> !o.connected()).ifPresent(o -> owners.forget(client, o));
                }
            });
        }
    }

    private void refuse(Connection connection, Outcome.Denied denied, SimpleAuthOutput output) {
        bridge.metrics().refused("connect", denied.reason());
        bridge.audit()
                .denied(
                        "connect",
                        connection.client,
                        connection.userName,
                        connection.address,
                        denied.reason(),
                        denied.detail());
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
                .map(Admissions::commonName);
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
