package io.hereabouts.bridge.outbox;

import io.hereabouts.bridge.delivery.DeliveryLog;
import io.hereabouts.bridge.runtime.Peers;
import io.hereabouts.model.interest.EdgeId;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * Decides when to <em>park</em> old queued messages: to copy them to the end of this edge's deliveries, so that the
 * deliveries around the originals can be deleted. The originals may be in the deliveries of any edge. A parked message
 * that stays queued is parked again later, so parked records need no cleanup of their own.
 *
 * <p>A {@link ParkingPass} begins only if it frees many more records than the edge has queued. Its cost is therefore
 * small compared with that of the deliveries, and disk use is proportional to the queues. Owned by the edge loop.
 */
public final class Parking {

    private static final long MIN_FREED_RECORDS = 1_000;
    private static final long FREED_RECORDS_PER_COPY = 16;

    /** Limits how often large messages are copied again. */
    private static final long COPIED_BYTES_PER_FREED_RECORD = 256;

    /** Sessions that move here can bring old messages along, so {@link #parkedBefore} is forgotten at this interval. */
    private static final int CHECKS_PER_RESET = 60;

    private final Peers peers;
    private final DeliveryDispatcher deliveries;
    private final Outboxes outboxes;
    private final Function<List<String>, CompletableFuture<Void>> store;

    /** For each Kafka topic of deliveries, the offset of its edge's checkpoint at the previous {@link #check}. */
    private final Map<String, Long> checkpoints = new HashMap<>();

    /** For each Kafka topic, the offset up to which a pass has run. Another edge may still need earlier records. */
    private final Map<String, Long> parkedBefore = new HashMap<>();

    private @Nullable ParkingPass pass;
    private long checks;

    /**
     * Creates an instance that parks nothing before the second {@link #check}.
     *
     * @param store writes the sessions of the clients to Kafka. Its result completes in a later task of the edge loop.
     */
    public Parking(
            Peers peers,
            DeliveryDispatcher deliveries,
            Outboxes outboxes,
            Function<List<String>, CompletableFuture<Void>> store) {
        this.peers = peers;
        this.deliveries = deliveries;
        this.outboxes = outboxes;
        this.store = store;
    }

    /**
     * Begins to park the messages from before the previous call, if that is worthwhile. Must be called periodically.
     */
    public void check() {
        DeliveryLog logs = deliveries.logs();
        DeliveryLog.Appender appender = logs.appender().orElse(null);
        if (appender == null) {
            return;
        }
        if (++checks % CHECKS_PER_RESET == 0) {
            parkedBefore.clear();
        }
        Map<String, Long> before = new HashMap<>(checkpoints);
        before.entrySet().removeIf(log -> !isWorthwhile(log.getKey(), log.getValue()));
        checkpoints.clear();
        peers.registry()
                .checkpoints()
                .forEach((edge, last) -> checkpoints.put(
                        logs.of(EdgeId.of(edge)).topic(), last.value().getRead()));
        if (pass != null && !pass.isDone()) {
            pass.resume();
        } else if (!before.isEmpty()) {
            parkedBefore.putAll(before);
            pass = new ParkingPass(
                    outboxes,
                    appender,
                    store,
                    before,
                    logs.of(peers.self()),
                    deliveries.position().offset());
            pass.append();
        }
    }

    private boolean isWorthwhile(String topic, long before) {
        long needed =
                Math.min(peers.registry().lowestNeeded(topic).orElse(before), outboxes.lowestUnstoredOffsetIn(topic));
        long freed = before - Math.max(needed, parkedBefore.getOrDefault(topic, 0L));
        long copies = outboxes.waiting() + outboxes.inFlight();
        return copies > 0
                && freed >= MIN_FREED_RECORDS + outboxes.all().size() + FREED_RECORDS_PER_COPY * copies
                && (pass == null || freed >= pass.copiedBytes() / COPIED_BYTES_PER_FREED_RECORD);
    }

    /**
     * Returns the offset in this edge's deliveries from which parked messages may not be in any stored cursor yet, or
     * {@link Long#MAX_VALUE} if no pass is under way.
     */
    public long lowestNeeded() {
        return pass == null || pass.isDone() ? Long.MAX_VALUE : pass.firstOffset();
    }
}
