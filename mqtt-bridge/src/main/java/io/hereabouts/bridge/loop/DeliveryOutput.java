package io.hereabouts.bridge.loop;

import io.hereabouts.bridge.delivery.ClientDeliveries;
import io.hereabouts.bridge.delivery.LastDrops;
import io.hereabouts.bridge.delivery.Outgoing;
import io.hereabouts.bridge.status.StatusBoard;
import io.hereabouts.schemas.avro.Publication;
import java.time.Clock;
import java.util.concurrent.Executor;
import org.jspecify.annotations.Nullable;

/**
 * Hands copies and statuses to the broker and counts what becomes of them. Owned by the edge's thread, but for the
 * wiring.
 */
public final class DeliveryOutput implements ClientDeliveries.Output, StatusBoard.Output {

    private static final int QUOTA_EXCEEDED = 0x97;

    private final Executor loop;
    private final EdgeMetrics metrics;
    private final Clock clock;
    private final boolean tellsTaken;
    private final boolean disconnectsSlow;
    private final LastDrops drops = new LastDrops();
    private volatile @Nullable Broker broker;
    private volatile @Nullable ClientDeliveries deliveries;
    private volatile @Nullable Sharing sharing;

    /**
     * @param tellsTaken whether to report when the broker has taken a copy, which matters where it keeps sessions
     * @param disconnectsSlow whether a client that does not keep up is disconnected
     */
    public DeliveryOutput(
            Executor loop, EdgeMetrics metrics, Clock clock, boolean tellsTaken, boolean disconnectsSlow) {
        this.tellsTaken = tellsTaken;
        this.disconnectsSlow = disconnectsSlow;
        this.loop = loop;
        this.metrics = metrics;
        this.clock = clock;
    }

    /** Sets who is told what the broker does with copies. */
    public void reportsTo(ClientDeliveries windows) {
        this.deliveries = windows;
    }

    /** Where copies go from now on. */
    public void deliverTo(Broker to) {
        this.broker = to;
    }

    /** The broker is about to stop: what it says of sessions is not to be believed any more. */
    public void deliverToNobody() {
        this.broker = null;
    }

    /** The broker, while it runs. */
    public @Nullable Broker broker() {
        return broker;
    }

    @Override
    @SuppressWarnings("FutureReturnValueIgnored") // both outcomes are dealt with
    public void send(Outgoing message, long token) {
        Broker to = broker;
        if (to == null) {
            loop.execute(() -> notTaken(message, token));
            return;
        }
        to.deliver(message, token).whenComplete((subscribed, failure) -> {
            if (failure != null || !subscribed) {
                loop.execute(() -> notTaken(message, token));
            } else if (tellsTaken && message.copy().qos() > 0) {
                loop.execute(() -> taken(message, token));
            }
        });
    }

    private void taken(Outgoing message, long token) {
        ClientDeliveries windows = deliveries;
        if (windows != null) {
            windows.taken(message.copy().client(), token, clock.millis());
        }
    }

    private void notTaken(Outgoing message, long token) {
        ClientDeliveries windows = deliveries;
        if (windows != null) {
            windows.notTaken(message.copy().client(), message.copy().qos(), token, clock.millis());
        }
    }

    @Override
    @SuppressWarnings("FutureReturnValueIgnored") // both outcomes are counted
    public void tell(String client, String topic, String neighborhoodId, byte[] json) {
        Broker to = broker;
        if (to == null) {
            metrics.status("not_taken");
            return;
        }
        to.tell(client, topic, neighborhoodId, json)
                .whenComplete(
                        (subscribed, failure) -> metrics.status(failure == null && subscribed ? "told" : "not_taken"));
    }

    /**
     * Measures the latency, but not of replayed publications, which no edge took at any time, nor of retained ones,
     * which waited for their subscriber.
     */
    @Override
    public void handedOver(Outgoing message, long now) {
        Publication publication = message.publication();
        if (message.retained()) {
            metrics.retainedHandedOut(message.copy().qos());
        } else if (!publication.getEdge().isEmpty()) {
            metrics.latency(message.copy().qos(), now - publication.getEventTime());
        }
    }

    @Override
    public void delivered(int qos) {
        metrics.delivered(qos);
    }

    @Override
    public void dropped(Outgoing message, String reason) {
        int qos = message.copy().qos();
        metrics.dropped(reason, qos);
        drops.dropped(message.copy().client(), new LastDrops.Drop(reason, qos, clock.millis()));
    }

    /** What was given up last, by client. */
    public LastDrops drops() {
        return drops;
    }

    @Override
    public void left(Outgoing message, String reason, long now) {
        Sharing to = sharing;
        if (to != null) {
            to.left(message, reason, now);
        }
    }

    /** Sets where copies go that a member of a group did not get. */
    void leavesTo(Sharing to) {
        this.sharing = to;
    }

    @Override
    public void stalled(String client) {
        Broker to = broker;
        if (to != null) {
            to.remind(client);
        }
    }

    /** Disconnects the client if that is configured. Its session stays, with what waits in it. */
    @Override
    public void overflowed(String client) {
        Broker to = broker;
        if (disconnectsSlow && to != null) {
            metrics.refused("connection", "slow");
            var unused = to.disconnect(client, QUOTA_EXCEEDED, "too much waits for the client: it does not keep up");
        }
    }
}
