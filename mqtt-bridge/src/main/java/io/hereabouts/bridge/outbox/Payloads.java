package io.hereabouts.bridge.outbox;

import io.hereabouts.bridge.delivery.Message;
import io.hereabouts.runtime.ops.SharedBudget;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;
import java.util.function.BooleanSupplier;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The payloads that one {@link Outbox} has in memory. They are charged to the share that the session's user has in the
 * edge's budget. They may take no more memory than is still available to that user, so some always remains for the
 * user's other clients.
 *
 * <p>A copy of QoS 1 or 2 keeps its payload only while the client keeps up. Otherwise only its {@code RecordRef} is
 * kept, and the payload is {@linkplain #load loaded} from Kafka again before the copy is sent. At most one load is
 * under way, however often the client reconnects. Owned by the edge loop.
 */
final class Payloads {

    /** The limit on the memory for one client's QoS 1 and 2 payloads. */
    private static final long MAX_KEPT_BYTES = 8L << 20;

    private static final long LOAD_BYTES = 1L << 20;

    private final SharedBudget budget;
    private final MessageLoader loader;
    private @Nullable String user;
    private long keptBytes;
    private boolean loading;

    Payloads(SharedBudget budget, MessageLoader loader, @Nullable String user) {
        this.user = user;
        this.budget = budget;
        this.loader = loader;
    }

    /** Changes the user. The client must be offline, because nothing is charged then. */
    void chargeTo(@Nullable String owner) {
        user = owner;
    }

    /** Returns the bytes that are left in the user's share; negative if the user exceeds it. */
    long available() {
        return budget.available(user);
    }

    /** Charges memory that is not the payload of a QoS 1 or 2 copy. A negative amount is a refund. */
    void charge(long bytes) {
        budget.add(user, bytes);
    }

    /** Returns whether a new copy may keep its payload. The first payload always fits, so that the client is served. */
    boolean hasSpaceFor(Copy copy) {
        return keptBytes == 0 || keptBytes + copy.ref.loadedBytes() <= limit();
    }

    boolean isFull() {
        return keptBytes >= limit();
    }

    private long limit() {
        return Math.min(MAX_KEPT_BYTES, available());
    }

    /** Attaches the message to a copy of QoS 1 or 2, until {@link #free} is called. */
    void keep(Copy copy, Message message) {
        copy.message = message;
        keptBytes += copy.ref.loadedBytes();
        charge(copy.ref.loadedBytes());
    }

    /** Detaches the message from a copy of QoS 1 or 2, if the copy has it. */
    void free(Copy copy) {
        if (copy.message != null) {
            copy.message = null;
            keptBytes -= copy.ref.loadedBytes();
            charge(-copy.ref.loadedBytes());
        }
    }

    boolean isLoading() {
        return loading;
    }

    /**
     * Starts loading the payloads of the next copies from Kafka: about {@link #LOAD_BYTES}, or less if memory is short,
     * but at least one payload. No other load may be {@linkplain #isLoading under way}.
     *
     * @param upcoming the copies in the order in which they will be sent
     * @param isConnected is asked when the payloads arrive. They are discarded if the client is offline then.
     */
    void load(Stream<Copy> upcoming, BooleanSupplier isConnected, Runnable done) {
        List<Copy> next = new ArrayList<>();
        long free = Math.min(LOAD_BYTES, available());
        Iterator<Copy> copies = upcoming.filter(Copy::needsLoading).iterator();
        while (copies.hasNext() && (next.isEmpty() || free > 0)) {
            Copy copy = copies.next();
            next.add(copy);
            free -= copy.ref.loadedBytes();
        }
        loading = true;
        loader.load(
                next,
                (copy, message) -> {
                    copy.missing = message.isEmpty();
                    if (isConnected.getAsBoolean() && copy.needsLoading()) {
                        keep(copy, message.orElseThrow());
                    }
                },
                () -> {
                    loading = false;
                    done.run();
                });
    }
}
