package io.hereabouts.bridge.delivery;

import io.hereabouts.bridge.config.EdgeConfig;
import io.hereabouts.bridge.runtime.EdgeRuntime;
import io.hereabouts.bridge.runtime.SessionListener;
import io.hereabouts.schemas.avro.Publication;
import io.hereabouts.schemas.mqtt.DropReason;
import io.hereabouts.schemas.mqtt.ReasonCode;
import io.hereabouts.schemas.mqtt.UserPropertyNames;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.LongPredicate;

/**
 * Passes messages to the broker within each client's window, and counts the outcomes. Owned by the edge's thread, but
 * for the methods that report on a connection, which move there themselves.
 */
public final class Deliveries implements SessionListener {

    /**
     * A message for a client that was dropped.
     *
     * @param at milliseconds since 1970
     */
    public record Drop(DropReason reason, int qos, long at) {}

    /** Finds another receiver for a message that a member of a shared subscription did not get. */
    public interface Reassigner {
        /** Returns the messages for other members at this edge; none if it was rerouted or dropped. */
        List<OutboundPublish> reassign(OutboundPublish message, DropReason reason, long now);
    }

    /**
     * Tokens begin at the start time in milliseconds, shifted by so many bits. A run sends a client fewer than 2^20
     * messages in a millisecond, so the next run does not reuse its tokens.
     */
    private static final int TOKEN_BITS = 20;

    /**
     * Messages that HiveMQ may be storing at a time: enough to keep it busy, few enough for the next not to wait long.
     */
    private static final int MAX_ENQUEUING = 128;

    private static final String TOO_LARGE = "they exceed the client's Maximum Packet Size";

    private final EdgeRuntime runtime;
    private final Broker broker;
    private final Reassigner shared;
    private final ClientDeliveries clients;
    private final LastDrops drops = new LastDrops();
    private final DropLog log = new DropLog();

    /** By connection, the tokens that no earlier connection of its client was sent. */
    private final Map<Long, LongPredicate> unwritten = new ConcurrentHashMap<>();

    public Deliveries(EdgeRuntime runtime, Broker broker, BackpressureBudget budget, Reassigner shared) {
        this.runtime = runtime;
        this.broker = broker;
        this.shared = shared;
        this.clients =
                new ClientDeliveries(new ToBroker(), bounds(runtime.config()), budget, runtime.now() << TOKEN_BITS);
        runtime.every(EdgeRuntime.TICK, () -> clients.tick(runtime.now()));
        runtime.sampledGauge("hereabouts.edge.pending.bytes", clients::waitingBytes);
        runtime.sampledGauge("hereabouts.edge.in.flight", clients::inFlight);
    }

    private static DeliveryBounds bounds(EdgeConfig config) {
        EdgeConfig.Queues queues = config.queues();
        int queue = queues.discardsOldest() ? config.queueLimit() : queues.messages();
        return new DeliveryBounds(
                queues.window(),
                queues.bytes(),
                queues.discardsOldest(),
                config.persistsSessions()
                        ? Optional.of(new DeliveryBounds.Persistent(queue, MAX_ENQUEUING))
                        : Optional.empty(),
                UserPropertyNames.DEFAULT);
    }

    /** The queues of the clients. */
    public ClientDeliveries queues() {
        return clients;
    }

    /** The last message for the client that this run of the edge has dropped. */
    public Optional<Drop> lastDrop(String client) {
        return drops.of(client);
    }

    /** Whether it is known that no earlier connection of the client was sent the message. Thread-safe. */
    public boolean isUnwritten(long connection, long token) {
        LongPredicate tokens = unwritten.get(connection);
        return tokens != null && tokens.test(token);
    }

    /** The broker writes a message to the client. Thread-safe. */
    public void written(String client, int qos, long token) {
        runtime.loop().execute(() -> clients.written(client, qos, token, runtime.now()));
    }

    /** The client has acknowledged a message. Thread-safe. */
    public void acknowledged(String client, long token) {
        runtime.loop().execute(() -> clients.acknowledged(client, token, runtime.now()));
    }

    /** A message of QoS 1 or 2 that was reported as written has not reached the socket. Thread-safe. */
    public void notWritten(String client, long token, DropReason reason) {
        runtime.loop().execute(() -> clients.notWritten(client, token, reason, runtime.now()));
    }

    /** A message that is not tracked here exceeds its client's Maximum Packet Size. Thread-safe. */
    public void tooLarge(String client, int qos) {
        runtime.metrics().dropped(DropReason.PACKET_TOO_LARGE, qos);
        log.dropped(client, DropReason.PACKET_TOO_LARGE, TOO_LARGE, runtime.now());
    }

    /**
     * The broker has discarded a message, with or without an entity. Thread-safe.
     *
     * @param receiver a client id or a shared subscription
     */
    public void discarded(String receiver, int qos, String cause) {
        runtime.metrics().dropped(DropReason.BROKER_QUEUE, qos);
        log.dropped(receiver, DropReason.BROKER_QUEUE, cause, runtime.now());
    }

    /** A message has expired between the broker's queue and the client. Thread-safe. */
    public void expired(String client, int qos, long token) {
        runtime.loop().execute(() -> clients.expired(client, qos, token, runtime.now()));
    }

    @Override
    public void connected(Accepted connection, long now) {
        clients.connected(connection.client(), connection.maxPacketBytes(), now);
        unwritten.put(connection.connection(), clients.unwritten(connection.client()));
    }

    @Override
    public void closed(Closed connection, long now) {
        unwritten.remove(connection.connection());
    }

    @Override
    public void offline(String client) {
        clients.disconnected(client);
    }

    @Override
    public void sessionEnded(String client, long now) {
        clients.sessionEnded(client, now);
    }

    @Override
    public Collection<String> clients() {
        return clients.offlineClients();
    }

    private final class ToBroker implements ClientDeliveries.Output {

        @Override
        public void send(OutboundPublish message, long token) {
            String client = message.recipient().client();
            int qos = message.recipient().qos();
            CompletionStage<Boolean> queued =
                    broker.isRunning() ? broker.deliver(message, token) : CompletableFuture.completedStage(false);
            queued.whenComplete((subscribed, failure) -> {
                if (failure != null || !subscribed) {
                    runtime.loop().execute(() -> clients.rejected(client, qos, token, runtime.now()));
                } else if (qos > 0 && runtime.config().persistsSessions()) {
                    runtime.loop().execute(() -> clients.enqueued(client, token, runtime.now()));
                }
            });
        }

        /** Measures the latency, but not of replayed publications, which no edge received, nor of retained ones. */
        @Override
        public void transmitted(OutboundPublish message, long now) {
            Publication publication = message.publication();
            if (message.retained()) {
                runtime.metrics().retainedDelivered(message.recipient().qos());
            } else if (!publication.getEdge().isEmpty()) {
                runtime.metrics().latency(message.recipient().qos(), now - publication.getEventTime());
            }
        }

        @Override
        public void delivered(int qos) {
            runtime.metrics().delivered(qos);
        }

        @Override
        public void dropped(OutboundPublish message, DropReason reason) {
            String client = message.recipient().client();
            int qos = message.recipient().qos();
            long now = runtime.now();
            drops.dropped(client, new Drop(reason, qos, now));
            // what the broker discards was counted when it did
            if (reason != DropReason.BROKER_QUEUE) {
                runtime.metrics().dropped(reason, qos);
            }
            if (reason == DropReason.CLIENT_QUEUE_FULL) {
                log.dropped(client, reason, "its queue is full; see edge.queue-messages and edge.queue-bytes", now);
            } else if (reason == DropReason.PACKET_TOO_LARGE) {
                log.dropped(client, reason, TOO_LARGE, now);
            }
        }

        @Override
        public void reassign(OutboundPublish message, DropReason reason, long now) {
            shared.reassign(message, reason, now).forEach(other -> clients.offer(other, now));
        }

        @Override
        public void stalled(String client) {
            if (broker.isRunning()) {
                broker.pollQueue(client);
            }
        }

        /** Disconnects the client if that is configured. Its session stays, with what waits in it. */
        @Override
        public void overflowed(String client) {
            if (runtime.config().queues().disconnectsSlow() && broker.isRunning()) {
                runtime.metrics().refused("connection", "slow");
                var unused = broker.disconnect(
                        client, ReasonCode.QUOTA_EXCEEDED, "too much waits for the client: it does not keep up");
            }
        }
    }
}
