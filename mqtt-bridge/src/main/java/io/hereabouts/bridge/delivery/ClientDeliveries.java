package io.hereabouts.bridge.delivery;

import io.hereabouts.bridge.delivery.DeliveryWindow.Offered;
import io.hereabouts.bridge.delivery.DeliveryWindow.Ready;
import io.hereabouts.schemas.mqtt.DropReason;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.function.LongPredicate;
import org.jspecify.annotations.Nullable;

/**
 * Tracks the copies for each client. Each copy that is offered is delivered, dropped for one reason, or left to another
 * member of its group. QoS 0 is kept apart from QoS 1 and 2, which the broker keeps in one queue. Has no I/O; time is
 * an argument in milliseconds since 1970. Owned by one thread.
 */
public final class ClientDeliveries {

    /** What is to be done, and what has been found out. */
    public interface Output {
        /**
         * Pass the message to the broker. Then {@link #rejected} has to be called, or {@link #written} and
         * {@link #acknowledged}, and with persistent sessions {@link #enqueued}, too.
         */
        void send(OutboundPublish message, long token);

        /** The broker writes the message to the client now. */
        void transmitted(OutboundPublish message, long now);

        void delivered(int qos);

        /** A copy was given up. */
        void dropped(OutboundPublish message, DropReason reason);

        /**
         * The client does not get a copy: another member of its group is to have it.
         *
         * @param reason why the client does not get it
         */
        void reassign(OutboundPublish message, DropReason reason, long now);

        /**
         * A connected client does not keep up: a copy was dropped at the buffer limit. Not called again until the
         * client has read all that it has.
         */
        void overflowed(String client);

        /** The broker has copies for a connected client, and has got no further with them for a while. */
        void stalled(String client);
    }

    private final Output output;
    private final DeliveryBounds bounds;
    private final BackpressureBudget budget;
    private final long lastToken;
    private final FairScheduler scheduler;
    private final Map<String, ClientWindows> clients = new HashMap<>();
    private @Nullable CompletableFuture<Void> end;

    /**
     * @param lastToken tokens grow from here; they must not repeat those of an earlier run, which the broker may still
     *     have
     */
    public ClientDeliveries(Output output, DeliveryBounds bounds, BackpressureBudget budget, long lastToken) {
        this.output = output;
        this.bounds = bounds;
        this.budget = budget;
        this.lastToken = lastToken;
        this.scheduler = new FairScheduler(
                bounds.persistent().map(DeliveryBounds.Persistent::maxEnqueuing).orElse(1));
    }

    /** @param maxPacketBytes the largest packet that the client takes */
    public void connected(String name, long maxPacketBytes, long now) {
        ClientWindows client = client(name);
        client.connected = true;
        dropped(DropReason.EXPIRED, client.evictNotResent(now));
        // a queue that filled up while the client was offline does not mean that it is slow
        client.overflowed = client.window(1).inFlight() + client.window(1).waiting() > 0;
        client.maxPacketBytes = maxPacketBytes;
        client.all.forEach(w -> w.progressAt = now);
    }

    /** The client is offline; its session may go on. */
    public void disconnected(String name) {
        ClientWindows client = clients.get(name);
        if (client != null) {
            client.connected = false;
            dropped(DropReason.OFFLINE, messages(client.window(0).clear()));
        }
    }

    /**
     * The client's session has ended, so nothing can be delivered to it any more. Shared copies that it did not
     * acknowledge go to another member of the group, except those of QoS 2 that were written to it (MQTT 5.0 §4.8.2).
     */
    public void sessionEnded(String name, long now) {
        ClientWindows client = clients.remove(name);
        if (client == null) {
            return;
        }
        for (Evicted<OutboundPublish> each : client.all.get(1).clear()) {
            OutboundPublish message = each.message();
            if (message.isShared() && !(message.recipient().qos() == 2 && each.written())) {
                output.reassign(message, DropReason.SESSION_ENDED, now);
            } else {
                output.dropped(message, DropReason.SESSION_ENDED);
            }
        }
        dropped(DropReason.SESSION_ENDED, messages(client.all.get(0).clear()));
        schedule(now);
        endIfDone();
    }

    /** A new copy, the only one of its publication. */
    public void offer(OutboundPublish message, long now) {
        offer(message, 0, now);
    }

    /**
     * A new copy.
     *
     * @param before how many copies of the same publication were offered before it
     */
    public void offer(OutboundPublish message, int before, long now) {
        int qos = message.recipient().qos();
        ClientWindows client = client(message.recipient().client());
        if (qos == 0 && !client.connected) {
            dropOffline(message);
            return;
        }
        if (!client.fitsMaxPacketSize(message, bounds.names())) {
            output.dropped(message, DropReason.PACKET_TOO_LARGE);
            return;
        }
        DeliveryWindow<OutboundPublish> w = client.window(qos);
        dropped(DropReason.EXPIRED, client.evictExpired(w, message.bytes(), now));
        List<OutboundPublish> evicted = bounds.discardsOldest() ? w.evictFor(message.bytes()) : List.of();
        dropped(DropReason.CLIENT_QUEUE_FULL, evicted);
        Offered offered = w.offer(message, message.bytes());
        if (offered == Offered.DROPPED) {
            output.dropped(message, DropReason.CLIENT_QUEUE_FULL);
        }
        if ((offered == Offered.DROPPED || !evicted.isEmpty()) && !message.retained()) {
            notifyOverflow(message.recipient().client(), client);
        }
        if (w.isScheduled() && offered != Offered.DROPPED) {
            client.slot = scheduler.schedule(message.recipient().client(), before, client.slot);
            schedule(now);
        } else if (offered == Offered.SEND) {
            pump(w, now);
        }
    }

    /** A copy of QoS 0 from a time at which its client had no connection to this process. */
    public void dropOffline(OutboundPublish message) {
        output.dropped(message, DropReason.OFFLINE);
    }

    private void notifyOverflow(String name, ClientWindows client) {
        if (client.connected && !client.overflowed) {
            client.overflowed = true;
            output.overflowed(name);
        }
    }

    /** The broker is writing the message to the client. At QoS 0 this completes the delivery. */
    public void written(String name, int qos, long token, long now) {
        ClientWindows client = clients.get(name);
        if (client == null) {
            return;
        }
        DeliveryWindow<OutboundPublish> w = client.window(qos);
        w.progressAt = now;
        DeliveryWindow.Written<OutboundPublish> written = w.written(token);
        if (written.message() != null) {
            output.transmitted(written.message(), now);
        }
        droppedByBroker(written.skipped(), now);
        if (qos == 0 && w.done(token) != null) {
            output.delivered(0);
        }
        pump(w, now);
    }

    /** Returns on any thread whether a token is that of a copy of QoS 1 or 2 that has not been written as of now. */
    public LongPredicate unwritten(String name) {
        ClientWindows client = clients.get(name);
        return client == null ? token -> false : client.window(1).unwritten();
    }

    /** The broker has taken a message of QoS 1 or 2, and keeps it. */
    public void enqueued(String name, long token, long now) {
        ClientWindows client = clients.get(name);
        if (client != null) {
            client.window(1).enqueued(token);
            if (bounds.discardsOldest()) {
                bounds.persistent().ifPresent(persistent -> evictOldest(name, client, persistent.queue(), now));
            }
            pump(client.window(1), now);
        }
        endIfDone();
    }

    /** The broker drops the oldest of more than {@code queue} messages, and does not say so. */
    private void evictOldest(String name, ClientWindows client, int queue, long now) {
        // the edge may not have been notified yet of what the broker has written to a connected client
        List<OutboundPublish> evicted = client.window(1).evictBeyond(client.connected ? 2 * queue : queue);
        droppedByBroker(evicted, now);
        if (!evicted.isEmpty()) {
            notifyOverflow(name, client);
        }
    }

    /** The client has acknowledged a message of QoS 1 or 2. */
    public void acknowledged(String name, long token, long now) {
        ClientWindows client = clients.get(name);
        OutboundPublish message = client == null ? null : client.window(1).done(token);
        if (client != null && message != null) {
            client.window(1).progressAt = now;
            output.delivered(message.recipient().qos());
            pump(client.window(1), now);
            if (client.window(1).inFlight() == 0) {
                client.overflowed = false;
            }
        }
    }

    /** The broker did not take the message. */
    public void rejected(String name, int qos, long token, long now) {
        ClientWindows client = clients.get(name);
        OutboundPublish message = client == null ? null : client.window(qos).done(token);
        if (client != null && message != null) {
            if (message.isShared()) {
                output.reassign(message, DropReason.NOT_SUBSCRIBED, now);
            } else {
                output.dropped(message, DropReason.NOT_SUBSCRIBED);
            }
            pump(client.window(qos), now);
        }
        endIfDone();
    }

    /** A message of QoS 1 or 2 that was reported as written has not reached the socket. */
    public void notWritten(String name, long token, DropReason reason, long now) {
        drop(name, 1, token, reason, now);
    }

    /** The message expired on its way from the broker's queue to the client. */
    public void expired(String name, int qos, long token, long now) {
        drop(name, qos, token, DropReason.EXPIRED, now);
    }

    private void drop(String name, int qos, long token, DropReason reason, long now) {
        ClientWindows client = clients.get(name);
        OutboundPublish message = client == null ? null : client.window(qos).done(token);
        if (client != null && message != null) {
            output.dropped(message, reason);
            pump(client.window(qos), now);
        }
    }

    /** Looks after clients that seem to be stalled. */
    public void tick(long now) {
        clients.forEach((name, client) -> {
            for (DeliveryWindow<OutboundPublish> w : client.all) {
                if (client.isStalled(w, now)) {
                    sendProbe(w, now);
                    if (w.inFlight() > 0) {
                        output.stalled(name);
                    }
                }
            }
        });
    }

    private void sendProbe(DeliveryWindow<OutboundPublish> w, long now) {
        List<Ready<OutboundPublish>> next = w.takeProbe();
        while (!next.isEmpty() && !send(w, next, now)) {
            next = w.takeProbe();
        }
    }

    /** The clients that are not connected; the sessions of some may have ended. */
    public List<String> offlineClients() {
        return clients.entrySet().stream()
                .filter(client -> !client.getValue().connected)
                .map(Map.Entry::getKey)
                .toList();
    }

    /**
     * The clients for which the broker has not yet taken everything that was read from Kafka, each with the lowest
     * offset that is missing.
     */
    public Map<String, Long> lagging() {
        Map<String, Long> lagging = new HashMap<>();
        clients.forEach((name, client) -> client.window(1)
                .notEnqueued()
                .mapToLong(message -> message.origin().offset())
                .min()
                .ifPresent(lowest -> lagging.put(name, lowest)));
        lagging.values().removeIf(lowest -> lowest == OutboundPublish.NOT_READ);
        return lagging;
    }

    /** Passes nothing more to the broker; completes when the broker has accepted what was passed before. */
    public CompletableFuture<Void> end() {
        CompletableFuture<Void> done = new CompletableFuture<>();
        end = done;
        endIfDone();
        return done;
    }

    private void endIfDone() {
        if (end != null && clients.values().stream().allMatch(c -> c.window(1).enqueuing() == 0)) {
            end.complete(null);
        }
    }

    /** The copies that the client has yet to get. */
    public Backlog backlog(String name) {
        ClientWindows client = clients.get(name);
        return client == null ? new Backlog(0, 0, 0) : client.backlog();
    }

    /** How many copies are with the broker, for all clients. */
    public long inFlight() {
        return clients.values().stream().mapToLong(ClientWindows::inFlight).sum();
    }

    /** Bytes of the copies that wait, for all clients. */
    public long waitingBytes() {
        return clients.values().stream().mapToLong(ClientWindows::waitingBytes).sum();
    }

    /** Gives up messages that the broker must have dropped; it does not say which ones it drops. */
    private void droppedByBroker(List<OutboundPublish> messages, long now) {
        messages.forEach(message ->
                output.dropped(message, message.expiresAt() <= now ? DropReason.EXPIRED : DropReason.BROKER_QUEUE));
    }

    private void dropped(DropReason reason, List<OutboundPublish> messages) {
        messages.forEach(message -> output.dropped(message, reason));
    }

    private static List<OutboundPublish> messages(List<Evicted<OutboundPublish>> evicted) {
        return evicted.stream().map(Evicted::message).toList();
    }

    /** With persistent sessions, passes the broker as many copies as may be in flight, client by client in turn. */
    private void schedule(long now) {
        for (String name = nextScheduled(); name != null; name = nextScheduled()) {
            ClientWindows client = clients.get(name);
            if (client != null) {
                send(client.window(1), client.window(1).takeReady(), now);
            }
        }
    }

    private @Nullable String nextScheduled() {
        return end == null ? scheduler.next() : null;
    }

    private void pump(DeliveryWindow<OutboundPublish> w, long now) {
        if (w.isScheduled()) {
            schedule(now);
        } else if (end == null) {
            for (List<Ready<OutboundPublish>> all = w.takeReady(); !all.isEmpty(); all = w.takeReady()) {
                send(w, all, now);
            }
        }
    }

    /** Returns whether there was one that had not expired. */
    private boolean send(DeliveryWindow<OutboundPublish> w, List<Ready<OutboundPublish>> all, long now) {
        boolean any = false;
        for (Ready<OutboundPublish> ready : all) {
            OutboundPublish message = ready.message();
            if (message.expiresAt() <= now) {
                w.done(ready.token());
                output.dropped(message, DropReason.EXPIRED);
            } else {
                output.send(message, ready.token());
                any = true;
            }
        }
        return any;
    }

    private ClientWindows client(String name) {
        return clients.computeIfAbsent(name, n -> new ClientWindows(bounds, budget, scheduler, lastToken));
    }

    /** What all clients may have waiting together. */
    BackpressureBudget budget() {
        return budget;
    }
}
