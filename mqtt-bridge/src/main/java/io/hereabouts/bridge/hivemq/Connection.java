package io.hereabouts.bridge.hivemq;

import com.hivemq.extension.sdk.api.packets.connect.ConnectPacket;
import io.hereabouts.bridge.access.Admission;
import io.hereabouts.bridge.access.Rights;
import io.hereabouts.bridge.subscription.Subscribing;
import io.hereabouts.bridge.subscription.Subscription;
import io.hereabouts.bridge.will.ClientWill;
import io.hereabouts.model.topic.TopicFilter;
import java.util.HashMap;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Future;
import java.util.function.BooleanSupplier;
import java.util.function.LongPredicate;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * One network connection of a client, from CONNECT on. HiveMQ runs the tasks of one client id one after the other, so
 * nothing here is touched by two threads at a time, except the held acknowledgements and what the client has not
 * acknowledged.
 */
final class Connection {

    /** The answer for one topic filter of a SUBSCRIBE. */
    record Verdict(int reasonCode, String reason) {
        static final Verdict GRANTED = new Verdict(0, "");
    }

    /** One topic filter of the SUBSCRIBE that is being answered. */
    static final class Asked {
        final CompletableFuture<Verdict> verdict = new CompletableFuture<>();
        /** A plain subscription that spatial publications are to reach. */
        @Nullable
        Subscription plain;
        /** A neighborhood subscription on its way; set and read on the edge's thread. */
        @Nullable
        Subscribing subscribing;

        boolean wantsNeighborhood;
        /** The topic filter on which the client wants to be told the status of its neighborhoods. */
        @Nullable
        TopicFilter status;

        /** Characters of the reason that the SUBACK has room for. */
        int maxReason = Integer.MAX_VALUE;

        static Asked decided(int reasonCode, String reason) {
            Asked asked = new Asked();
            asked.verdict.complete(new Verdict(reasonCode, reason));
            return asked;
        }
    }

    final long number;
    final String client;
    final int keepAliveSeconds;
    final long maxPacketBytes;
    /** What is to be published when it is lost. */
    final AskedWill will;

    /** QoS 1 PUBLISHes taken whose acknowledgement waits for Kafka, by packet id. */
    final Map<Integer, CompletableFuture<Void>> held = new ConcurrentHashMap<>();

    /** QoS 1 and QoS 2 messages of ours that the client has not acknowledged, packet id to token. */
    final Map<Integer, Long> unacknowledged = new ConcurrentHashMap<>();

    /** Tokens of copies that are known not to have been written to an earlier connection. Set by the edge's thread. */
    volatile LongPredicate unwritten = token -> false;

    /** The address of the client, for the audit log. */
    final String address;

    /** The user name of the CONNECT, which proves nothing. */
    final String userName;

    /** How long the session outlives the connection; a DISCONNECT may change what the CONNECT said. */
    private volatile long lastsSeconds;

    private @Nullable CompletableFuture<Optional<RefusedWill>> keptWill;
    private @Nullable Permissions permissions;
    private boolean willGivenUp;
    private volatile boolean givenUp;
    private @Nullable SubscribeGate subscribeGate;
    private @Nullable Admission admission;
    private @Nullable Rights rights;
    private @Nullable Future<?> onClose;
    private boolean closed;

    /**
     * The SUBSCRIBEs that are not answered yet, by packet id. There may be several: HiveMQ begins with the next one when it
     * answers an UNSUBSCRIBE, too.
     */
    private final Map<Integer, Subscribe> subscribes = new HashMap<>();

    private record Subscribe(List<Asked> filters, Iterator<Asked> toAuthorize) {}

    Connection(long number, String client, AskedWill will, String address, ConnectPacket connect) {
        this.address = address;
        this.userName = connect.getUserName().orElse("");
        this.number = number;
        this.will = will;
        this.client = client;
        this.keepAliveSeconds = connect.getKeepAlive();
        this.maxPacketBytes = connect.getMaximumPacketSize();
        this.lastsSeconds = connect.getSessionExpiryInterval();
    }

    /** Sets how long the session outlives the connection. */
    void lasts(long seconds) {
        lastsSeconds = seconds;
    }

    long lastsSeconds() {
        return lastsSeconds;
    }

    /** The result of storing the will in Kafka, which is begun once: why the will is refused, or empty. */
    synchronized CompletableFuture<Optional<RefusedWill>> keptWill(
            Supplier<CompletableFuture<Optional<RefusedWill>>> begin) {
        CompletableFuture<Optional<RefusedWill>> begun = keptWill;
        if (begun == null) {
            begun = begin.get();
            keptWill = begun;
        }
        return begun;
    }

    /** The will is not published, however the connection ends. */
    synchronized void giveUpWill() {
        willGivenUp = true;
    }

    synchronized boolean hasGivenUpWill() {
        return willGivenUp;
    }

    /**
     * The connection is about to be ended because a PUBLISH cannot be acknowledged. HiveMQ still has those that came after
     * it. They are not to be taken: the client sends all of them again, and that one would come last.
     */
    void giveUp() {
        givenUp = true;
    }

    boolean isGivenUp() {
        return givenUp;
    }

    /** Sets what another security extension allows the client, which is known when the client has been let in. */
    synchronized void permissions(Permissions allowed) {
        permissions = allowed;
    }

    synchronized boolean mayPublish(ClientWill asked) {
        return permissions == null
                || permissions.mayPublish(
                        asked.publication().getTopic(),
                        asked.publication().getQos(),
                        asked.publication().getRetain());
    }

    /**
     * Notes the client's admission and rights, if the connection is still open and {@code first} succeeds; else returns
     * false.
     */
    synchronized boolean admit(Admission shown, Rights granted, BooleanSupplier first) {
        if (closed || !first.getAsBoolean()) {
            return false;
        }
        admission = shown;
        rights = granted;
        return true;
    }

    /** Empty until the client is admitted, and always if there is no security file. */
    synchronized Optional<Admission> admission() {
        return Optional.ofNullable(admission);
    }

    /** Empty until the client is admitted, and always if there is no security file. */
    synchronized Optional<Rights> rights() {
        return Optional.ofNullable(rights);
    }

    /** The user that the client has proved to be; before that, the user name in its CONNECT. */
    synchronized String user() {
        return admission == null ? userName : admission.who().user().orElse("");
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

    synchronized void subscribeGate(SubscribeGate gate) {
        subscribeGate = gate;
    }

    synchronized @Nullable SubscribeGate subscribeGate() {
        return subscribeGate;
    }

    /** A SUBSCRIBE begins. */
    synchronized void ask(int packetId, List<Asked> filters) {
        subscribes.put(packetId, new Subscribe(filters, filters.iterator()));
    }

    /** The next topic filter of a SUBSCRIBE to be authorized; null if HiveMQ asks for more than it had. */
    synchronized @Nullable Asked nextToAuthorize(int packetId) {
        Subscribe subscribe = subscribes.get(packetId);
        return subscribe == null || !subscribe.toAuthorize.hasNext() ? null : subscribe.toAuthorize.next();
    }

    /** Returns the topic filters of a SUBSCRIBE that is being answered, and forgets them. */
    synchronized List<Asked> answered(int packetId) {
        Subscribe subscribe = subscribes.remove(packetId);
        return subscribe == null ? List.of() : subscribe.filters;
    }
}
