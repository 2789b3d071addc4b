package io.hereabouts.router;

import io.hereabouts.model.index.FilterIndex;
import java.util.UUID;
import org.apache.kafka.streams.processor.StateStore;
import org.apache.kafka.streams.processor.StateStoreContext;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The filters of one partition, in memory and without changelog: {@link #init} loads the partition until beyond an Owner
 * record that it writes, so whatever any earlier owner reported as applied is in the index before the first
 * publication is routed, wherever the committed offsets stand.
 *
 * <p>An Owner record of another store after this one's own deposes this store: another task loads or has loaded the
 * partition, perhaps without the records that follow, so this store must not report them as applied. One stream thread
 * at a time.
 */
final class FilterStore implements StateStore {

    private static final Logger LOG = LoggerFactory.getLogger(FilterStore.class);
    /** Longer than a task takes to hear from its group that it was replaced. */
    private static final long TOLD_MILLIS = 5_000;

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
    private boolean deposed;
    private long deposedSince = UNKNOWN;
    private boolean open;
    private volatile Figures figures = Figures.NONE;

    /**
     * How much the index holds.
     *
     * @param pairs (entity, neighborhood)
     * @param bytes about how much heap they and the interests take
     */
    record Figures(long pairs, long interests, long bytes) {
        static final Figures NONE = new Figures(0, 0, 0);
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

    /** The offset of this store's Owner record, by which edges tell its task from earlier and later ones. */
    long owner() {
        return owner;
    }

    /** Whether another task has taken the partition since. */
    boolean isDeposed() {
        return deposed;
    }

    /** Takes note of an Owner record that was read live. */
    void sawOwner(String who, long offset) {
        if (offset > owner && !who.equals(identity) && !deposed) {
            deposed = true;
            metrics.deposed();
            LOG.warn(
                    "partition {}: owner {} was replaced by {} ({}); it reports nothing as applied until it is loaded"
                            + " again",
                    partition,
                    owner,
                    offset,
                    who);
        }
    }

    /**
     * Whether the partition is still this store's though another announced itself long ago. Then that was one from before
     * this store, which had stood still: this one has to load again, and so announce itself again, to be listened to.
     *
     * @param now in milliseconds, by the same clock each time
     */
    boolean hasOutlastedItsSuccessor(long now) {
        if (deposed && deposedSince == UNKNOWN) {
            deposedSince = now;
        }
        return deposed && now - deposedSince >= TOLD_MILLIS;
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
        deposed = false;
        deposedSince = UNKNOWN;
        open = true;
        measure();
        edges.forgetMisses();
        metrics.opened(this);
        // This has to come last: a store that is registered and then fails is never initialised again, and runs empty.
        context.register(root, (key, value) -> {
            throw new IllegalStateException("a store without changelog has nothing to restore");
        });
    }

    /** Takes the figures anew. */
    void measure() {
        figures = new Figures(index.pairs(), index.interests(), index.heapBytes());
    }

    /** The figures as they were last taken. May be called from any thread. */
    Figures figures() {
        return figures;
    }

    @Override
    public void close() {
        open = false;
        index = EMPTY;
        figures = Figures.NONE;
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
