package io.hereabouts.runtime.kafka;

import io.hereabouts.runtime.ops.DaemonThreads;
import io.hereabouts.schemas.kafka.TopicCatalogue;
import java.time.Duration;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutionException;
import java.util.function.Consumer;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.LogDirDescription;
import org.apache.kafka.common.Node;
import org.apache.kafka.common.errors.AuthorizationException;
import org.apache.kafka.common.errors.RetriableException;
import org.apache.kafka.common.errors.UnsupportedVersionException;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Watches the free space on the disks of the Kafka brokers, so that publishers can be refused before a broker halts.
 * The {@linkplain #reserve reserve} is left for deliveries, sessions and compaction. Only disks with a Kafka topic of
 * this system count. A broker that does not report its disks counts as having space, with a warning.
 * Thread-safe.
 */
public final class KafkaDisks implements AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(KafkaDisks.class);
    private static final long MIN_RESERVE = 32L << 20;
    private static final long MAX_RESERVE = 2L << 30;

    /**
     * The highest rate at which a disk is expected to fill. A broker lists all its partitions in each answer, so it is
     * asked again only when it could have reached the reserve at this rate.
     */
    private static final long BYTES_PER_MILLI = 1L << 20;

    private static final long MIN_INTERVAL_MILLIS = 100;
    private static final long MAX_INTERVAL_MILLIS = 30_000;
    private static final long RETRY_MILLIS = 1_000;
    private static final String NO_SIZES = "Kafka does not report their sizes, so monitor them by other means";

    private final Admin admin;
    private final TopicCatalogue topics;
    private final Consumer<String> warnings;
    private final Thread thread;

    /** A description of the full disk of each broker that has one, by broker id. */
    private final Map<Integer, String> full = new ConcurrentHashMap<>();

    private volatile Optional<String> unwatched = Optional.empty();

    private KafkaDisks(KafkaConnection kafka, String clientId, TopicCatalogue topics, Consumer<String> warnings) {
        this.admin = Admin.create(KafkaPing.withShortTimeouts(kafka, clientId));
        this.topics = topics;
        this.warnings = warnings;
        this.thread = DaemonThreads.named(clientId).newThread(this::run);
    }

    /**
     * Measures the disks, which blocks for a few seconds at most, and keeps measuring them in the background.
     *
     * @param warnings receives a line when a disk becomes full, when it has space again, and when it cannot be
     *     measured
     */
    public static KafkaDisks watch(
            KafkaConnection kafka, String clientId, TopicCatalogue topics, Consumer<String> warnings)
            throws InterruptedException {
        KafkaDisks disks = new KafkaDisks(kafka, clientId, topics, warnings);
        try {
            disks.measure();
        } catch (InterruptedException e) {
            disks.close();
            throw e;
        }
        disks.thread.start();
        return disks;
    }

    /** Returns the bytes that publishers must leave free on a disk: a quarter of it, from 32 MiB to 2 GiB. */
    public static long reserve(long totalBytes) {
        return Math.clamp(totalBytes / 4, MIN_RESERVE, MAX_RESERVE);
    }

    /** Returns the problem and its remedy while publishers must be refused. Does not block. */
    public Optional<String> full() {
        return full.isEmpty() ? Optional.empty() : full.values().stream().findAny();
    }

    /** Returns the problem and its remedy if Kafka does not tell the free space of all brokers. Does not block. */
    public Optional<String> unwatched() {
        return unwatched;
    }

    private void run() {
        try {
            while (true) {
                Thread.sleep(measure());
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }

    /** Asks all brokers, and returns the milliseconds until the next measurement. */
    private long measure() throws InterruptedException {
        List<Integer> brokers;
        try {
            brokers =
                    admin.describeCluster().nodes().get().stream().map(Node::id).toList();
        } catch (ExecutionException e) {
            return delayAfter(e);
        }
        full.keySet().retainAll(brokers);
        long delay = MAX_INTERVAL_MILLIS;
        Optional<String> cause = Optional.empty();
        boolean isComplete = true;
        for (var answer : admin.describeLogDirs(brokers).descriptions().entrySet()) {
            try {
                Collection<LogDirDescription> disks = answer.getValue().get().values();
                delay = Math.min(delay, update(answer.getKey(), disks));
                if (disks.stream().noneMatch(KafkaDisks::hasSizes)) {
                    cause = Optional.of(NO_SIZES);
                }
            } catch (ExecutionException e) {
                delay = Math.min(delay, delayAfter(e));
                switch (e.getCause()) {
                    case AuthorizationException _ -> cause = Optional.of("allow Describe on the cluster");
                    case UnsupportedVersionException _ -> cause = Optional.of(NO_SIZES);
                    case null, default -> isComplete = false;
                }
            }
        }
        if (isComplete || cause.isPresent()) {
            Optional<String> problem = cause.map(text -> "publishers can fill Kafka's disks; " + text);
            if (!problem.equals(unwatched)) {
                unwatched = problem;
                problem.ifPresent(text -> warnings.accept("The free disk space is unknown, so " + text));
            }
        }
        return Math.max(MIN_INTERVAL_MILLIS, delay);
    }

    private static long delayAfter(ExecutionException failure) {
        LOG.debug("Failed to read the free disk space of Kafka", failure);
        return failure.getCause() instanceof RetriableException ? RETRY_MILLIS : MAX_INTERVAL_MILLIS;
    }

    /** Applies the answer of one broker, and returns the milliseconds until that broker should be asked again. */
    private long update(int broker, Collection<LogDirDescription> disks) {
        long headroom = Long.MAX_VALUE;
        for (LogDirDescription disk : disks.stream().filter(this::isUsed).toList()) {
            long reserve = reserve(disk.totalBytes().orElseThrow());
            // A full disk must gain some space first, so that the state does not change with every deleted file.
            long resumeAt = reserve + reserve / 8;
            long free = disk.usableBytes().orElseThrow();
            if (free < (full.containsKey(broker) ? resumeAt : reserve)) {
                String problem =
                        "the disk of Kafka broker " + broker + " is almost full (" + (free >> 20) + " MiB free, "
                                + (resumeAt >> 20) + " MiB needed); free some space, or shorten topics.retention";
                if (full.put(broker, problem) == null) {
                    warnings.accept("Refusing publishers, because " + problem);
                }
                return RETRY_MILLIS;
            }
            headroom = Math.min(headroom, free - reserve);
        }
        if (full.remove(broker) != null) {
            warnings.accept("The disk of Kafka broker " + broker + " has space for publishers again");
        }
        return headroom / BYTES_PER_MILLI;
    }

    private static boolean hasSizes(LogDirDescription disk) {
        return disk.totalBytes().orElse(0) > 0 && disk.usableBytes().isPresent();
    }

    private boolean isUsed(LogDirDescription disk) {
        return hasSizes(disk)
                && disk.replicaInfos().keySet().stream()
                        .anyMatch(replica -> replica.topic().startsWith(topics.prefix()));
    }

    @Override
    public void close() {
        thread.interrupt();
        admin.close(Duration.ZERO);
    }
}
