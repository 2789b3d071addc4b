package io.hereabouts.bridge.plain;

import io.hereabouts.bridge.delivery.Broker;
import io.hereabouts.bridge.retained.Retained;
import io.hereabouts.bridge.runtime.EdgeRuntime;
import io.hereabouts.model.topic.TopicName;
import io.hereabouts.schemas.kafka.SourcePosition;
import io.hereabouts.schemas.kafka.TopicFollower;
import io.hereabouts.schemas.kafka.TopicReader;
import io.hereabouts.schemas.record.UndecodableException;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Follows the Kafka topic of retained messages, and reconciles the broker with it: everything before there are clients,
 * and later each topic on which the broker may differ ({@link RetainedMessages}). The order of the Kafka topic decides,
 * on every edge. One thread.
 */
final class RetainedMessagesReader {

    private static final Logger LOG = LoggerFactory.getLogger(RetainedMessagesReader.class);

    private static final long SWEEP_MILLIS = 60_000;

    /** Messages that the broker is given at a time, and how long it may take. */
    private static final int BATCH_SIZE = 500;

    private static final int BROKER_TIMEOUT_SECONDS = 30;

    private final EdgeRuntime runtime;
    private final TopicReader reader;
    private final RetainedMessages retained;
    private final Broker broker;
    private long sweepAt;

    private RetainedMessagesReader(EdgeRuntime runtime, TopicReader reader, RetainedMessages retained, Broker broker) {
        this.runtime = runtime;
        this.reader = reader;
        this.retained = retained;
        this.broker = broker;
    }

    /** Reads the topic to its end. Before there are clients the broker retains what was read; then reading goes on. */
    static void start(EdgeRuntime runtime, RetainedMessages retained, Broker broker) {
        TopicReader reader = runtime.reader("retained-messages")
                .assign(runtime.config().topics().retainedMessages());
        RetainedMessagesReader messages = new RetainedMessagesReader(runtime, reader, retained, broker);
        reader.readToEnd(messages::read);
        runtime.beforeClients(() -> messages.settle(retained.due(Long.MAX_VALUE)));
        runtime.followAfterStart(new TopicFollower(reader, messages::poll));
    }

    private void poll() {
        reader.poll().forEach(this::read);
        long now = runtime.now();
        Map<String, Long> due = retained.due(now);
        if (!due.isEmpty()) {
            // what was written before these topics were quiet is in Kafka by now, or never will be
            reader.readToEnd(this::read);
            settle(due);
        }
        if (now >= sweepAt) {
            sweepAt = now + SWEEP_MILLIS;
            retained.expire(now);
        }
    }

    private void read(ConsumerRecord<byte[], byte[]> record) {
        try {
            apply(record);
        } catch (UndecodableException | IllegalArgumentException e) {
            runtime.metrics().ignored("undecodable");
            LOG.warn("Skipping the retained message at offset {}: {}", record.offset(), e.getMessage());
        }
    }

    private void apply(ConsumerRecord<byte[], byte[]> record) throws UndecodableException {
        String name = TopicName.parse(new String(record.key(), StandardCharsets.UTF_8))
                .value();
        if (!runtime.config().publish().bridged().matches(name)) {
            return;
        }
        if (record.value() == null) {
            retained.clear(name, runtime.now());
        } else {
            retained.put(
                    Retained.of(RetainedMessages.key(name), SourcePosition.UNKNOWN, record.value(), record.timestamp()),
                    runtime.now());
        }
    }

    /** Reconciles the broker with Kafka on these topics. */
    private void settle(Map<String, Long> topics) {
        List<CompletableFuture<?>> batch = new ArrayList<>();
        for (Map.Entry<String, Long> each : topics.entrySet()) {
            batch.add(settle(each.getKey()).thenRun(() -> retained.settled(each.getKey(), each.getValue())));
            if (batch.size() == BATCH_SIZE) {
                await(batch);
                batch.clear();
            }
        }
        await(batch);
    }

    private static void await(List<CompletableFuture<?>> batch) {
        CompletableFuture.allOf(batch.toArray(new CompletableFuture<?>[0]))
                .orTimeout(BROKER_TIMEOUT_SECONDS, TimeUnit.SECONDS)
                .join();
    }

    private CompletableFuture<Void> settle(String name) {
        Retained last = retained.get(name, runtime.now()).orElse(null);
        if (last == null) {
            return broker.clearRetained(name).toCompletableFuture();
        }
        try {
            return broker.retain(last.publication(), last.expiresAt()).toCompletableFuture();
        } catch (IllegalArgumentException e) {
            LOG.warn("Failed to retain {}: {}", last, e.getMessage());
            return CompletableFuture.completedFuture(null);
        }
    }
}
