package io.hereabouts.router;

import io.hereabouts.model.index.FilterIndex;
import io.hereabouts.runtime.ops.DaemonThreads;
import io.hereabouts.schemas.kafka.Keys;
import io.hereabouts.schemas.record.UndecodableException;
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
 * Makes the index of each partition that comes to a router. Kafka Streams initialises the stores of a thread one after
 * the other, and routes nothing meanwhile. So partitions are read in parallel from the moment that they are assigned,
 * and a store only waits for its own and takes it over. Thread-safe.
 */
final class FilterLoads implements AutoCloseable {

    private static final Logger LOG = LoggerFactory.getLogger(FilterLoads.class);
    private static final int MAX_REMOVALS = 65_536;
    private static final long TOPIC_CACHE_BYTES = 4L << 20;

    /**
     * Besides the stream threads. Few, because for a moment an index that is being read takes more than twice the heap
     * that it keeps.
     */
    private static final int MAX_READERS = 4;

    private final FilterLoader loader;
    private final InterestFeed feed;
    private final EdgeTopics edges;
    private final RouterMetrics metrics;
    private final ExecutorService readers = readers();
    private final Map<Integer, FutureTask<Read>> ahead = new ConcurrentHashMap<>();

    /** @param owner the offset of the Owner record; all that is before it is in the index */
    record Loaded(FilterIndex index, long owner) {}

    /** @param next the offset of the first record that is not in the index */
    private record Read(FilterIndex index, long next) {}

    FilterLoads(FilterLoader loader, InterestFeed feed, EdgeTopics edges, RouterMetrics metrics) {
        this.loader = loader;
        this.feed = feed;
        this.edges = edges;
        this.metrics = metrics;
    }

    /** Begins to read a partition that will be {@linkplain #load loaded} soon. */
    void assigned(int partition) {
        FutureTask<Read> reading = reading(partition);
        ahead.put(partition, reading);
        readers.execute(reading);
    }

    /** Drops what was read ahead of a partition that has gone elsewhere, so that no later load begins with it. */
    void revoked(int partition) {
        FutureTask<Read> reading = ahead.remove(partition);
        if (reading != null) {
            reading.cancel(false);
        }
    }

    /**
     * Takes a partition over, whether it was read ahead or not.
     *
     * @param owner names the store that takes over
     * @throws org.apache.kafka.common.errors.TimeoutException if Kafka does not answer in time; may be called again
     */
    Loaded load(int partition, String owner) {
        long begin = System.nanoTime();
        FutureTask<Read> begun = ahead.remove(partition);
        Read read = finish(begun == null ? reading(partition) : begun);
        long own = loader.takeOver(partition, owner, read.next(), into(read.index(), partition));
        // This satisfies every barrier before the Owner record, including those that compaction has removed.
        feed.awaitEnd();
        Duration took = Duration.ofNanos(System.nanoTime() - begin);
        metrics.loaded(took);
        LOG.info(
                "Loaded partition {}: {} pairs, owner {}, in {} ms",
                partition,
                read.index().pairs(),
                own,
                took.toMillis());
        return new Loaded(read.index(), own);
    }

    /** Does the same with records as a load, but keeps nothing; for {@link KafkaFilterLoader#warmUp}. */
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

    /** Reads on this thread if no other has begun to. */
    private static Read finish(FutureTask<Read> reading) {
        reading.run();
        try {
            return reading.get();
        } catch (InterruptedException e) {
            throw new InterruptException(e);
        } catch (ExecutionException e) {
            // Kafka Streams tells by its class whether to try again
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
                FilterRecords.apply(index, key, value, headers);
            } catch (UndecodableException e) {
                skipped.accept(e);
            }
        };
    }

    /** Has threads only while there is something to read. After {@link #close}, stream threads read by themselves. */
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
