package io.hereabouts.router;

import io.hereabouts.model.index.FilterIndex;
import java.util.UUID;
import org.apache.kafka.streams.processor.StateStore;
import org.apache.kafka.streams.processor.StateStoreContext;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The filters of one partition, in memory and without changelog: {@link #init} loads the partition until beyond an
 * Owner record that it writes, so whatever any earlier owner reported as applied is in the index before the first
 * publication is routed, wherever the committed offsets stand.
 *
 * <p>An Owner record of another store after this one's own fences this store: another task loads or has loaded the
 * partition, perhaps without the records that follow, so this store must not report them as applied. One stream thread
 * at a time.
 */
final class FilterStore implements StateStore {

    private static final Logger LOG = LoggerFactory.getLogger(FilterStore.class);
    /** Longer than the group takes to revoke the partition of a task that was replaced. */
    private static final long REVOCATION_TIMEOUT_MILLIS = 5_000;

    private static final long UNKNOWN = -1;
    private static final FilterIndex EMPTY = new FilterIndex(1, 0);

    private final String name;
    private final FilterLoads loads;
    private final EdgeTopics edges;
    private final RouterMetrics metrics;

    /**
     * The same for every attempt of this store, so that a late write of an earlier attempt is not taken for a
     * successor.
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
     * How much the index holds.
     *
     * @param pairs (entity, neighborhood)
     * @param bytes about how much heap they and the interests take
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

    /** The filters. */
    FilterIndex index() {
        return index;
    }

    /** The offset of this store's Owner record, by which edges distinguish its task from earlier and later ones. */
    long owner() {
        return owner;
    }

    /** Whether another task has taken the partition since. */
    boolean isFenced() {
        return fenced;
    }

    /** Handles an Owner record that was read live. */
    void onOwnerRecord(String who, long offset) {
        if (offset > owner && !who.equals(identity) && !fenced) {
            fenced = true;
            metrics.fenced();
            LOG.warn(
                    "Partition {}: owner {} is fenced by owner {} ({}) and reports nothing as applied until it reloads",
                    partition,
                    owner,
                    offset,
                    who);
        }
    }

    /**
     * Whether this store still has the partition long after it was fenced. Then the other Owner record came from a
     * zombie, and this store has to load again, which writes a newer Owner record.
     *
     * @param now in milliseconds, by the same clock each time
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
        // This has to come last: a store that is registered and then fails is never initialised again, and runs empty.
        context.register(root, (key, value) -> {
            throw new IllegalStateException("a store without changelog has nothing to restore");
        });
    }

    /** Updates the stats. */
    void measure() {
        stats = new Stats(index.pairs(), index.interests(), index.heapBytes());
    }

    /** The stats of the last update. May be called from any thread. */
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
    public boolean persistent() {
        return false;
    }

    @Override
    public boolean isOpen() {
        return open;
    }
}
