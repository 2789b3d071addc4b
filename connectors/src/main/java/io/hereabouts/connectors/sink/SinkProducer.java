package io.hereabouts.connectors.sink;

import io.hereabouts.runtime.kafka.OrderedProducer;
import io.hereabouts.runtime.ops.Causes;
import io.hereabouts.runtime.ops.DaemonThreads;
import java.time.Duration;
import java.util.Collections;
import java.util.Comparator;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.Executor;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import org.apache.kafka.clients.producer.Callback;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.clients.producer.RecordMetadata;
import org.apache.kafka.common.InvalidRecordException;
import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.errors.InvalidTimestampException;
import org.apache.kafka.common.errors.RecordTooLargeException;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Writes the records of a sink in order, and gives a record the present time if Kafka refuses its timestamp.
 *
 * <p>Kafka refuses a whole batch, and a plain producer would let the next batch overtake it. An {@link OrderedProducer}
 * stops instead, and a new one sends all unanswered records again.
 *
 * <p>The producer is also replaced if the Kafka topic is recreated with fewer partitions, because it would retry the
 * records of a vanished partition forever. Call {@link #send} only on the executor's thread.
 */
final class SinkProducer {

    private static final Logger LOG = LoggerFactory.getLogger(SinkProducer.class);

    /** If all unanswered records are younger than this, Kafka has refused them for another reason than their age. */
    private static final Duration MIN_REFUSED_AGE = Duration.ofMinutes(1);

    private final Map<String, Object> settings;
    private final TargetTopic target;
    private final Executor executor;

    /** The writes that Kafka has not answered, in the order of their messages. */
    private final Set<Write> pending = Collections.synchronizedSet(new LinkedHashSet<>());

    /** Checks the partitions also while no message arrives, as none does when too many are unacknowledged. */
    private final ScheduledExecutorService timer =
            Executors.newSingleThreadScheduledExecutor(DaemonThreads.named("hereabouts-sink-partitions"));

    private volatile TopicProducer producer;

    /** Guarded by this object's monitor. */
    private boolean closing;

    SinkProducer(Map<String, Object> settings, TargetTopic target, Executor executor) {
        this.settings = settings;
        this.target = target;
        this.executor = executor;
        this.producer = new TopicProducer(settings, target.name());
        var _ = timer.scheduleWithFixedDelay(
                () -> {
                    if (!pending.isEmpty()) {
                        producer.stopIfShrunk();
                    }
                },
                1,
                1,
                TimeUnit.SECONDS);
    }

    /** A producer for one Kafka topic, which skips records that are too large. */
    private static final class TopicProducer extends OrderedProducer {
        private final String topic;
        private final AtomicInteger mostPartitions = new AtomicInteger();
        private volatile boolean hasShrunk;

        TopicProducer(Map<String, Object> settings, String topic) {
            super(settings);
            this.topic = topic;
        }

        @Override
        protected boolean maySkip(Exception failure) {
            return failure instanceof RecordTooLargeException;
        }

        /** Fails all records if the Kafka topic has lost partitions. Blocks while the Kafka topic is unknown. */
        void stopIfShrunk() {
            try {
                int most = mostPartitions.get();
                int partitions = partitionsFor(topic).size();
                mostPartitions.accumulateAndGet(partitions, Math::max);
                if (partitions < most && !hasShrunk) {
                    LOG.warn("Kafka topic {} was recreated with {} instead of {} partitions", topic, partitions, most);
                    hasShrunk = true;
                    close(Duration.ZERO);
                }
            } catch (KafkaException | IllegalStateException e) {
                LOG.debug("Cannot count the partitions of Kafka topic {}; a write reports the cause", topic, e);
            }
        }
    }

    /** Sends a record that has a timestamp. The callback runs once, on any thread. */
    void send(ProducerRecord<byte[], byte[]> record, Callback callback) {
        Write write = new Write(record, callback);
        pending.add(write);
        send(write);
    }

    private void send(Write write) {
        TopicProducer used = producer;
        // Otherwise this record would overtake those with its key that wait for a vanished partition.
        used.stopIfShrunk();
        try {
            var _ = used.send(write.record, (metadata, error) -> {
                if (error == null || error instanceof RecordTooLargeException) {
                    complete(write, metadata, error);
                } else {
                    executor.execute(() -> recover(used, write, error));
                }
            });
        } catch (RuntimeException e) {
            executor.execute(() -> recover(used, write, e));
        }
    }

    private void complete(Write write, @Nullable RecordMetadata metadata, @Nullable Exception error) {
        if (pending.remove(write)) {
            write.callback.onCompletion(metadata, error);
        }
    }

    /** Sends the pending records again if new partitions or timestamps can help, and otherwise reports the error. */
    @SuppressWarnings("ReferenceEquality") // the same producer
    private void recover(TopicProducer failed, Write write, Exception error) {
        if (failed != producer || !pending.contains(write)) {
            return;
        }
        // Closing waits for the producer's thread, so no further write of the list can be answered.
        failed.close(Duration.ZERO);
        List<Write> writes = List.copyOf(pending);
        Write oldest = Collections.min(writes, Comparator.comparingLong(each -> each.record.timestamp()));
        long now = System.currentTimeMillis();
        boolean isTooOld = !failed.hasShrunk
                && now - oldest.record.timestamp() >= MIN_REFUSED_AGE.toMillis()
                && mayBeAboutTimestamp(error);
        if (!isTooOld && !failed.hasShrunk) {
            writes.forEach(each -> complete(each, null, error));
            return;
        }
        try {
            reopen();
        } catch (KafkaException e) {
            writes.forEach(each -> complete(each, null, e));
            return;
        }
        if (isTooOld) {
            target.refused(oldest.record.timestamp(), now, error);
        }
        for (Write each : writes) {
            if (!target.accepts(each.record.timestamp(), now)) {
                each.restamp(now);
            }
            send(each);
        }
    }

    private synchronized void reopen() {
        if (closing) {
            throw new KafkaException("The sink is closing");
        }
        producer = new TopicProducer(settings, target.name());
    }

    /**
     * Kafka's client reports an {@link InvalidTimestampException} only for the single bad record of a batch. Several
     * bad records get an {@link InvalidRecordException}, and the good records get a plain {@link KafkaException}.
     */
    private static boolean mayBeAboutTimestamp(Exception error) {
        Throwable root = Causes.rootOf(error);
        return root instanceof InvalidTimestampException
                || root instanceof InvalidRecordException
                || root.getClass() == KafkaException.class;
    }

    void close(Duration timeout) {
        synchronized (this) {
            closing = true;
        }
        timer.shutdownNow();
        producer.close(timeout);
    }

    private static final class Write {
        private final Callback callback;
        private ProducerRecord<byte[], byte[]> record;

        Write(ProducerRecord<byte[], byte[]> record, Callback callback) {
            this.record = record;
            this.callback = callback;
        }

        void restamp(long now) {
            record = new ProducerRecord<>(record.topic(), null, now, record.key(), record.value(), record.headers());
        }
    }
}
