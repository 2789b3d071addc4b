package io.hereabouts.runtime.release;

import io.hereabouts.runtime.ops.DaemonThreads;
import io.hereabouts.schemas.json.JsonMappers;
import io.hereabouts.schemas.record.SchemaIds;
import io.hereabouts.schemas.record.SchemaSource;
import java.lang.management.ManagementFactory;
import java.time.Duration;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerConfig;
import org.apache.kafka.common.KafkaException;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The presence of a long-running process in the Kafka topic {@code releases}. It sends the heartbeats from which
 * {@code doctor} lists the running releases, and looks up the schemas of a release that starts later. Thread-safe.
 */
public final class ProcessRegistration implements SchemaSource, AutoCloseable {

    private static final Logger LOG = LoggerFactory.getLogger(ProcessRegistration.class);

    /** How long a schema id stays unknown, so that a million records with that id do not each cause a lookup. */
    private static final Duration LOOKUP_INTERVAL = Duration.ofSeconds(10);

    private static final Duration METADATA_TIMEOUT = Duration.ofSeconds(5);
    private static final Duration CLOSE_TIMEOUT = Duration.ofSeconds(1);

    private final ReleasesTopic topic;
    private final String command;
    private final String key = ReleasesLog.PROCESS + UUID.randomUUID();
    private final KafkaProducer<byte[], byte[]> producer;
    private final ScheduledExecutorService timer =
            Executors.newSingleThreadScheduledExecutor(DaemonThreads.named(ReleasesTopic.CLIENT_ID));

    /** For each schema id that a lookup has not found, the {@link System#nanoTime} of its last lookup. */
    private final Map<Integer, Long> missedAt = new ConcurrentSkipListMap<>();

    private ProcessRegistration(ReleasesTopic topic, String command) {
        Map<String, Object> settings = topic.kafka().producer(ReleasesTopic.CLIENT_ID + "-heartbeat");
        settings.put(ProducerConfig.MAX_BLOCK_MS_CONFIG, METADATA_TIMEOUT.toMillis());
        settings.put(ProducerConfig.BATCH_SIZE_CONFIG, 0);
        this.topic = topic;
        this.command = command;
        this.producer = new KafkaProducer<>(settings);
    }

    /**
     * {@linkplain ReleasesTopic#announce Announces} this release, and registers the process until it is closed.
     *
     * @param command the command that the process runs, such as {@code edge}
     * @throws IllegalStateException if this release may not use the data
     */
    public static ProcessRegistration start(ReleasesTopic topic, String command) throws InterruptedException {
        topic.announce();
        ProcessRegistration registration = new ProcessRegistration(topic, command);
        try {
            // Of an old and a new process that start together, at least one sees the other's records in this order.
            topic.write(Collections.singletonMap(registration.key, registration.report(false)));
            topic.checkForWriting();
        } catch (InterruptedException | RuntimeException e) {
            registration.close();
            throw e;
        }
        SchemaIds.addSource(registration);
        long seconds = ReleasesLog.HEARTBEAT.toSeconds();
        var _ = registration.timer.scheduleWithFixedDelay(
                () -> registration.send(registration.report(false)), seconds, seconds, TimeUnit.SECONDS);
        return registration;
    }

    /**
     * Reads the Kafka topic on the calling thread. That happens once for each release that starts later, and at most
     * every 10 s for an id that stays unknown.
     */
    @Override
    public synchronized void lookUp(int id) {
        Long last = missedAt.get(id);
        if ((last != null && System.nanoTime() - last < LOOKUP_INTERVAL.toNanos()) || isKnown(id)) {
            return;
        }
        try {
            var _ = topic.read();
        } catch (KafkaException e) {
            // A reader of Kafka would take a KafkaException for a failed poll, and go on after the record.
            throw new IllegalStateException(
                    "Cannot look up schema id " + id + " in Kafka topic "
                            + topic.topics().releases() + ": " + e,
                    e);
        }
        if (!isKnown(id) && missedAt.put(id, System.nanoTime()) == null) {
            LOG.error(
                    "Cannot read the records with schema id {}, which another release has written. They are kept, and"
                            + " 'hereabouts doctor' names them",
                    id);
            send(report(false));
        }
    }

    private static boolean isKnown(int id) {
        return SchemaIds.all().containsKey(id);
    }

    private String report(boolean stopped) {
        String process = ManagementFactory.getRuntimeMXBean().getName();
        var report = new ProcessReport(command, process, Release.CURRENT, List.copyOf(missedAt.keySet()), stopped);
        return JsonMappers.PLAIN.valueToTree(report).toString();
    }

    private void send(@Nullable String value) {
        try {
            var _ = producer.send(topic.record(key, value));
        } catch (KafkaException | IllegalStateException e) {
            LOG.debug("Failed to write a heartbeat to {}", topic.topics().releases(), e);
        }
    }

    /** Deletes the process from the Kafka topic, unless {@code doctor} still has to learn of its unknown schemas. */
    @Override
    public void close() {
        SchemaIds.removeSource(this);
        timer.shutdownNow();
        timer.close();
        send(missedAt.isEmpty() ? null : report(true));
        producer.close(CLOSE_TIMEOUT);
    }
}
