package io.hereabouts.bridge.hivemq;

import com.hivemq.extension.sdk.api.auth.SubscriptionAuthorizer;
import com.hivemq.extension.sdk.api.packets.connect.ConnectPacket;
import io.hereabouts.bridge.security.Acl;
import io.hereabouts.bridge.security.Admission;
import io.hereabouts.bridge.security.Audit;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Future;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** One network connection of a client, from CONNECT on: what several interceptors need to know of it. Thread-safe. */
final class Connection {

    final long number;
    final String client;
    final int keepAliveSeconds;
    final long maxPacketBytes;
    /** What is to be published when it is lost. */
    final RequestedWill will;

    /** The address of the client, for the audit log. */
    final String address;

    /** The user name of the CONNECT, which proves nothing. */
    private final String userName;

    /** How long the session outlives the connection; a DISCONNECT may change what the CONNECT said. */
    private volatile long sessionExpirySeconds;

    private @Nullable CompletableFuture<Optional<RefusedWill>> storedWill;
    private @Nullable Permissions permissions;
    private boolean willDiscarded;

    private @Nullable SubscriptionAuthorizer authorizer;
    private @Nullable Admission admission;
    private @Nullable Acl acl;
    private @Nullable Future<?> onClose;
    private boolean closed;

    Connection(long number, String client, RequestedWill will, String address, ConnectPacket connect) {
        this.address = address;
        this.userName = connect.getUserName().orElse("");
        this.number = number;
        this.will = will;
        this.client = client;
        this.keepAliveSeconds = connect.getKeepAlive();
        this.maxPacketBytes = connect.getMaximumPacketSize();
        this.sessionExpirySeconds = connect.getSessionExpiryInterval();
    }

    /** Sets how long the session outlives the connection. */
    void sessionExpirySeconds(long seconds) {
        sessionExpirySeconds = seconds;
    }

    long sessionExpirySeconds() {
        return sessionExpirySeconds;
    }

    /** The result of storing the will in Kafka, which is begun once: why the will is refused, or empty. */
    synchronized CompletableFuture<Optional<RefusedWill>> storedWill(
            Supplier<CompletableFuture<Optional<RefusedWill>>> begin) {
        CompletableFuture<Optional<RefusedWill>> begun = storedWill;
        if (begun == null) {
            begun = begin.get();
            storedWill = begun;
        }
        return begun;
    }

    /** The will is not published, however the connection ends. */
    synchronized void discardWill() {
        willDiscarded = true;
    }

    synchronized boolean isWillDiscarded() {
        return willDiscarded;
    }

    /** Sets what another security extension allows the client, which is known when the client has been admitted. */
    synchronized void permissions(Permissions allowed) {
        permissions = allowed;
    }

    /** Whether the other extension lets the client publish. */
    synchronized boolean mayPublish(String topic, int qos, boolean retain) {
        return permissions == null || permissions.mayPublish(topic, qos, retain);
    }

    /** Whether the other extension lets the client subscribe. */
    synchronized boolean maySubscribe(String topicFilter, int qos) {
        return permissions == null || permissions.maySubscribe(topicFilter, qos);
    }

    /** Logs that the client was denied something. */
    void denied(Audit audit, String packet, String reason, String detail) {
        audit.denied(packet, client, user(), address, reason, detail);
    }

    /**
     * Records the client's admission and ACL, if the connection is still open and {@code first} succeeds; else returns
     * false.
     */
    synchronized boolean admit(Admission admitted, Acl granted, BooleanSupplier first) {
        if (closed || !first.getAsBoolean()) {
            return false;
        }
        admission = admitted;
        acl = granted;
        return true;
    }

    /** Empty until the client is admitted, and always if there is no security file. */
    synchronized Optional<Admission> admission() {
        return Optional.ofNullable(admission);
    }

    /** Empty until the client is admitted, and always if there is no security file. */
    synchronized Optional<Acl> acl() {
        return Optional.ofNullable(acl);
    }

    /** The user that the client has proved to be; before that, the user name in its CONNECT. */
    synchronized String user() {
        return admission == null ? userName : admission.user().orElse("");
    }

    /** Sets a task that is cancelled when the connection ends. */
    synchronized void onClose(Future<?> task) {
        onClose = task;
        if (closed) {
            task.cancel(false);
        }
    }

    synchronized boolean isClosed() {
        return closed;
    }

    synchronized void close() {
        closed = true;
        if (onClose != null) {
            onClose.cancel(false);
        }
    }

    synchronized void authorizer(SubscriptionAuthorizer subscribes) {
        authorizer = subscribes;
    }

    synchronized @Nullable SubscriptionAuthorizer authorizer() {
        return authorizer;
    }
}
