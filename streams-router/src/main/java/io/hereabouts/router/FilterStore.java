package io.hereabouts.router;

import io.hereabouts.model.index.FilterIndex;
import io.hereabouts.schemas.kafka.OwnerEpochs;
import java.util.UUID;
import org.apache.kafka.streams.processor.StateStore;
import org.apache.kafka.streams.processor.StateStoreContext;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The Kafka Streams state store that contains the spatial filters of one partition. It lives in memory and has no
 * changelog. Instead, {@link #init} writes an Owner record to its partition of {@code filters}, and loads the partition
 * up to that record. Every interest that an earlier owner reported as applied is therefore in the index before the
 * first publication is routed, regardless of the committed offsets.
 *
 * <p>A later Owner record of another store <i>fences</i> this store. The other task may have loaded the partition
 * without the records that follow, so this store must not report these records as applied. See
 * docs/design/routing.md. Only one stream thread at a time may use a store.
 */
final class FilterStore implements StateStore {

    private static final Logger LOG = LoggerFactory.getLogger(FilterStore.class);
    /**
     * The time after which a fenced store that still has its partition is loaded again. If the task had really been
     * replaced, the consumer group would have revoked the partition by then.
     */
    private static final long REVOCATION_TIMEOUT_MILLIS = 5_000;

    private static final long UNKNOWN = -1;
    private static final FilterIndex EMPTY = new FilterIndex(1, 0);

    private final String name;
    private final FilterLoads loads;
    private final EdgeTopics edges;
    private final RouterMetrics metrics;

    /**
     * The id that this store writes into its Owner records. It stays the same for all load attempts, so that a delayed
     * Owner record of an earlier attempt is not mistaken for the record of a successor.
     */
    private final String identity = UUID.randomUUID().toString();

    private FilterIndex index = EMPTY;
    private int partition = -1;
    private long owner = -1;
    private boolean fenced;
    private long fencedSince = UNKNOWN;
    private boolean open;
    private volatile Stats stats = Stats.NONE;

    /**
     * The size of the index, for metrics.
     *
     * @param pairs the number of (entity, neighborhood) pairs
     * @param bytes the estimated heap that the pairs and the interests use
     */
    record Stats(long pairs, long interests, long bytes) {
        static final Stats NONE = new Stats(0, 0, 0);
    }

    FilterStore(String name, FilterLoads loads, EdgeTopics edges, RouterMetrics metrics) {
        this.name = name;
        this.loads = loads;
        this.edges = edges;
        this.metrics = metrics;
    }

    FilterIndex index() {
        return index;
    }

    /**
     * Returns the ownership epoch, which is the position of this store's Owner record. Edges use it to drop records
     * from earlier owners of the partition.
     */
    long owner() {
        return owner;
    }

    long ownerOffset() {
        return OwnerEpochs.offsetOf(owner);
    }

    /** Returns whether another task has written an Owner record to the partition after this store was loaded. */
    boolean isFenced() {
        return fenced;
    }

    /**
     * Handles an Owner record that the task has consumed, and fences this store if the record is newer and belongs to
     * another store.
     *
     * @param who the id of the store that wrote the record
     */
    void onOwnerRecord(String who, long offset) {
        if (offset > ownerOffset() && !who.equals(identity) && !fenced) {
            fenced = true;
            metrics.fenced();
            LOG.warn(
                    "Partition {}: owner {} is fenced by owner {} ({}) and reports nothing as applied until it reloads",
                    partition,
                    ownerOffset(),
                    offset,
                    who);
        }
    }

    /**
     * Returns whether this store was fenced at least 5 s ago and still has its partition. In that case, the other Owner
     * record came from a zombie and not from a successor. The caller must then load the store again, which writes a
     * newer Owner record. The 5 s count from the first call after the store was fenced.
     *
     * @param now the current time in milliseconds, from the same clock in every call
     */
    boolean isFencedByZombie(long now) {
        if (fenced && fencedSince == UNKNOWN) {
            fencedSince = now;
        }
        return fenced && now - fencedSince >= REVOCATION_TIMEOUT_MILLIS;
    }

    @Override
    public String name() {
        return name;
    }

    @Override
    public void init(StateStoreContext context, StateStore root) {
        partition = context.taskId().partition();
        FilterLoads.Loaded loaded = loads.load(partition, identity);
        index = loaded.index();
        owner = loaded.owner();
        fenced = false;
        fencedSince = UNKNOWN;
        open = true;
        measure();
        edges.clearNegativeCache();
        metrics.opened(this);
        // Registering must come last. If init() failed after it, Kafka Streams would not initialize the store again,
        // and the task would run with an empty index.
        context.register(root, (key, value) -> {
            throw new IllegalStateException("a store without changelog has nothing to restore");
        });
    }

    /** Measures the size of the index, and publishes the result through {@link #stats}. */
    void measure() {
        stats = new Stats(index.pairs(), index.interests(), index.heapBytes());
    }

    /** Returns the size of the index at the last call of {@link #measure}. May be called from any thread. */
    Stats stats() {
        return stats;
    }

    @Override
    public void close() {
        open = false;
        index = EMPTY;
        stats = Stats.NONE;
        metrics.closed(this);
    }

    @Override
    @SuppressWarnings("deprecation") // Kafka 4.4 deprecates this method, which 4.2 requires.
    public void flush() {}

    @Override
    public boolean persistent() {
        return false;
    }

    @Override
    public boolean isOpen() {
        return open;
    }
}
