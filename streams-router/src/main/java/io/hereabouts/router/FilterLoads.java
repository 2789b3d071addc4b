package io.hereabouts.router;

import io.hereabouts.model.index.FilterIndex;
import io.hereabouts.runtime.ops.CacheBounds;
import io.hereabouts.runtime.ops.DaemonThreads;
import io.hereabouts.schemas.kafka.Keys;
import io.hereabouts.schemas.kafka.OwnerEpochs;
import io.hereabouts.schemas.record.UndecodableException;
import io.hereabouts.schemas.record.UnknownSchemaException;
import java.time.Duration;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.FutureTask;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import org.apache.kafka.common.errors.InterruptException;
import org.apache.kafka.streams.errors.StreamsException;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Builds the in-memory filter index for each partition that is assigned to a router, by reading the Kafka topic
 * {@code filters}.
 *
 * <p>Kafka Streams initializes the state stores of a thread one after another, and the thread routes nothing meanwhile.
 * To shorten that pause, this class starts reading all partitions in parallel as soon as they are assigned. Each store
 * then only waits for its own partition, and takes ownership of it. On two cores, the pause for 12 partitions is
 * 1.4 times as long without this, both with 20,000 and with 2 million pairs of entity and neighborhood. Thread-safe.
 */
final class FilterLoads implements AutoCloseable {

    private static final Logger LOG = LoggerFactory.getLogger(FilterLoads.class);
    private static final int MAX_REMOVALS = 65_536;
    private static final long TOPIC_CACHE_BYTES = CacheBounds.effective(4L << 20);

    /**
     * The maximum number of threads that read partitions in advance, in addition to the stream threads. The number is
     * small because an index temporarily needs more than twice its final heap while it is being loaded.
     */
    private static final int MAX_READERS = 4;

    private final FilterLoader loader;
    private final InterestFeed feed;
    private final EdgeTopics edges;
    private final RouterMetrics metrics;
    private final ExecutorService readers = readers();
    private final Map<Integer, FutureTask<Read>> ahead = new ConcurrentHashMap<>();

    /**
     * The result of loading a partition.
     *
     * @param owner the offset of the task's Owner record; the index contains all records before that offset
     */
    record Loaded(FilterIndex index, long owner) {}

    /**
     * The index of a partition that has been read but not yet taken over.
     *
     * @param next the offset of the first record that is not in the index
     */
    private record Read(FilterIndex index, long next) {}

    FilterLoads(FilterLoader loader, InterestFeed feed, EdgeTopics edges, RouterMetrics metrics) {
        this.loader = loader;
        this.feed = feed;
        this.edges = edges;
        this.metrics = metrics;
    }

    /** Starts reading a newly assigned partition in the background, so that the later call of {@link #load} is fast. */
    void assigned(int partition) {
        FutureTask<Read> reading = reading(partition);
        ahead.put(partition, reading);
        readers.execute(reading);
    }

    /**
     * Discards the records that were read in advance for a revoked partition, so that a later load does not start from
     * outdated data.
     */
    void revoked(int partition) {
        FutureTask<Read> reading = ahead.remove(partition);
        if (reading != null) {
            reading.cancel(false);
        }
    }

    /**
     * Loads a partition, and takes ownership of it by writing an Owner record. If the partition was not read in
     * advance, it is read on the calling thread.
     *
     * @param owner the unique id of the state store that takes over the partition
     * @throws org.apache.kafka.common.errors.TimeoutException if Kafka does not answer in time; the call may be
     *     repeated
     */
    Loaded load(int partition, String owner) {
        long begin = System.nanoTime();
        FutureTask<Read> begun = ahead.remove(partition);
        Read read = finish(begun == null ? reading(partition) : begun);
        long own = loader.takeOver(partition, owner, read.next(), into(read.index(), partition));
        // Reading the Kafka topic interests to its end satisfies every barrier before the Owner record, including the
        // barriers that compaction has removed.
        feed.awaitEnd();
        Duration took = Duration.ofNanos(System.nanoTime() - begin);
        metrics.loaded(took);
        LOG.info(
                "Loaded partition {}: {} pairs, owner {}, in {} ms",
                partition,
                read.index().pairs(),
                OwnerEpochs.offsetOf(own),
                took.toMillis());
        return new Loaded(read.index(), own);
    }

    /**
     * Returns a sink for {@link KafkaFilterLoader#warmUp}. It runs the same code as a real load, but on an index that
     * is thrown away.
     */
    static FilterLoader.RecordSink warmUpSink() {
        FilterIndex scratch = new FilterIndex(MAX_REMOVALS, 0);
        scratch.load();
        return into(scratch, e -> LOG.debug("Undecodable record during warm-up: {}", e.getMessage()));
    }

    private FutureTask<Read> reading(int partition) {
        return new FutureTask<>(() -> {
            FilterIndex index = new FilterIndex(MAX_REMOVALS, TOPIC_CACHE_BYTES, edges::isAlive, feed.interests());
            index.load();
            long next = loader.read(partition, into(index, partition));
            index.loaded();
            return new Read(index, next);
        });
    }

    /**
     * Returns the result of reading a partition. If no background thread has started the task yet, it runs on the
     * calling thread.
     */
    private static Read finish(FutureTask<Read> reading) {
        reading.run();
        try {
            return reading.get();
        } catch (InterruptedException e) {
            throw new InterruptException(e);
        } catch (ExecutionException e) {
            // The original exception is rethrown, because Kafka Streams decides by its class whether to retry.
            throw e.getCause() instanceof RuntimeException cause
                    ? cause
                    : new StreamsException("Failed to load filters", e.getCause());
        }
    }

    private FilterLoader.RecordSink into(FilterIndex index, int partition) {
        return into(index, e -> {
            metrics.undecodableInLoad();
            LOG.warn("Skipping a record while loading partition {}: {}", partition, e.getMessage());
        });
    }

    private static FilterLoader.RecordSink into(FilterIndex index, Consumer<UndecodableException> skipped) {
        return (key, value, headers) -> {
            if (key == null || Keys.isProbe(key) || Keys.isOwner(key) || Keys.isBarrier(key)) {
                return;
            }
            try {
                FilterApplier.apply(index, key, value, headers);
            } catch (UnknownSchemaException e) {
                throw e.stop("a record of the Kafka topic filters");
            } catch (UndecodableException e) {
                skipped.accept(e);
            }
        };
    }

    /**
     * Creates the pool that reads partitions in advance. Its threads end when they are idle. After {@link #close}, the
     * pool discards new tasks, and the stream threads read the partitions themselves.
     */
    private static ExecutorService readers() {
        int threads = Math.min(MAX_READERS, Runtime.getRuntime().availableProcessors());
        ThreadPoolExecutor pool = new ThreadPoolExecutor(
                threads,
                threads,
                1,
                TimeUnit.SECONDS,
                new LinkedBlockingQueue<>(),
                DaemonThreads.named("hereabouts-router-load"),
                new ThreadPoolExecutor.DiscardPolicy());
        pool.allowCoreThreadTimeOut(true);
        return pool;
    }

    @Override
    public void close() {
        readers.shutdown();
        ahead.keySet().forEach(this::revoked);
    }
}
