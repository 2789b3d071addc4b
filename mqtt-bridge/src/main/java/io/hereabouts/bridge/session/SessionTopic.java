package io.hereabouts.bridge.session;

import io.hereabouts.bridge.config.EdgeConfig;
import io.hereabouts.bridge.runtime.EdgeLifecycle;
import io.hereabouts.bridge.runtime.EdgeLoop;
import io.hereabouts.bridge.runtime.Fencing;
import io.hereabouts.bridge.runtime.Peers;
import io.hereabouts.bridge.runtime.RunId;
import io.hereabouts.cluster.session.StoredSessions;
import io.hereabouts.runtime.kafka.OrderedProducer;
import io.hereabouts.runtime.kafka.TopicFollower;
import io.hereabouts.runtime.kafka.TopicReader;
import io.hereabouts.runtime.ops.DaemonThreads;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.producer.Callback;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerConfig;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.KafkaException;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Reads and writes the Kafka topic {@code sessions}. No write may be lost or reordered. Writes therefore never time
 * out, and one dedicated thread makes them, which blocks while the producer's buffer is full. Thread-safe.
 */
public final class SessionTopic implements SessionStore {

    private static final Logger LOG = LoggerFactory.getLogger(SessionTopic.class);
    private static final int RECORDS_PER_REPORT = 500_000;

    private final EdgeLifecycle lifecycle;
    private final Fencing fencing;
    private final EdgeConfig config;
    private final RunId run;
    private final EdgeLoop loop;
    private final BooleanSupplier kafkaDown;
    private final TopicReader reader;
    private final Peers peers;

    /**
     * Blocks until the Kafka topic has been read to its end. The edge must already hold its lease.
     *
     * @throws KafkaException if Kafka is unavailable
     */
    public SessionTopic(
            EdgeLifecycle lifecycle, EdgeConfig config, RunId run, EdgeLoop loop, BooleanSupplier kafkaDown) {
        StoredSessions registry = new StoredSessions();
        this.lifecycle = lifecycle;
        this.fencing = lifecycle.fencing();
        this.config = config;
        this.run = run;
        this.loop = loop;
        this.kafkaDown = kafkaDown;
        this.reader = lifecycle
                .own(TopicReader.open(TopicReader.longPolling(config.kafka().consumer(config.clientId("sessions")))))
                .assign(config.topics().sessions());
        this.peers = new Peers(config.edge(), registry);
        var read = new AtomicLong();
        reader.readToEnd(record -> {
            registry.apply(record);
            if (read.incrementAndGet() % RECORDS_PER_REPORT == 0) {
                LOG.info("Reading Kafka topic {}: {} records so far", record.topic(), read);
            }
        });
        peers.requireReadableCheckpoint();
    }

    @Override
    public Peers peers() {
        return peers;
    }

    @Override
    public RunId run() {
        return run;
    }

    @Override
    public boolean isDown() {
        return kafkaDown.getAsBoolean();
    }

    @Override
    public void follow(Consumer<ConsumerRecord<byte[], byte[]>> each) {
        lifecycle.follow(new TopicFollower(reader, () -> {
            List<ConsumerRecord<byte[], byte[]>> records = reader.poll();
            if (!records.isEmpty()) {
                // Each record is a separate task of the edge loop. The reader waits for these tasks before it polls
                // again, so that it cannot flood the loop. The loop queues the tasks itself, so that one commit follows
                // all of them.
                loop.compose(() -> {
                            records.forEach(record -> loop.execute(() -> each.accept(record)));
                            return loop.submit(() -> true);
                        })
                        .join();
            }
        }));
    }

    @Override
    public SessionLog openWriter() {
        Map<String, Object> settings = config.kafka().producer(config.clientId("commits"));
        settings.put(ProducerConfig.DELIVERY_TIMEOUT_MS_CONFIG, Integer.MAX_VALUE);
        settings.put(ProducerConfig.MAX_BLOCK_MS_CONFIG, Integer.MAX_VALUE);
        // The records of a commit wait for its flush, so that they share one request to Kafka.
        settings.put(ProducerConfig.LINGER_MS_CONFIG, 1_000);
        KafkaProducer<byte[], byte[]> producer = new OrderedProducer(settings);
        ExecutorService thread = Executors.newSingleThreadExecutor(DaemonThreads.named(config.clientId("commits")));
        lifecycle.own(() -> {
            thread.shutdownNow();
            producer.close(Duration.ZERO);
        });
        String topic = config.topics().sessions();
        Callback callback = (metadata, failure) -> failed(failure, producer, thread);
        return entries -> thread.execute(() -> {
            try {
                for (SessionLog.Entry entry : entries) {
                    var _ = producer.send(
                            new ProducerRecord<>(topic, 0, entry.key().bytes(), entry.value()), callback);
                }
                producer.flush();
            } catch (KafkaException | IllegalStateException e) {
                failed(e, producer, thread);
            }
        });
    }

    /** Stops the edge after a failed write. Otherwise a later checkpoint would confirm an incomplete commit. */
    private void failed(@Nullable Exception failure, KafkaProducer<?, ?> producer, ExecutorService thread) {
        if (failure != null && !thread.isShutdown() && !fencing.isFenced()) {
            String reason =
                    "Kafka has refused a record of topic " + config.topics().sessions() + ": " + failure;
            LOG.error("{}; stopping this edge", reason);
            fencing.fence(reason);
            producer.close(Duration.ZERO);
        }
    }
}
