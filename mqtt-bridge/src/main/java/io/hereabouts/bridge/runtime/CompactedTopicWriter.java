package io.hereabouts.bridge.runtime;

import io.hereabouts.schemas.kafka.UserHeader;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Executor;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.jspecify.annotations.Nullable;

/**
 * Writes keys and values to a compacted Kafka topic, and makes sure that the latest value of each key arrives. If the
 * write of that value fails, {@link #retry} sends it again. An older value never overtakes a newer one. Confined to the
 * thread of the executor that is passed to the constructor.
 */
public final class CompactedTopicWriter {

    private static final class Desired {
        byte @Nullable [] value;

        @Nullable
        String user;

        int partition;
        long version;
        boolean inFlight;
        List<Runnable> stored = new ArrayList<>(1);
    }

    private final EdgeProducer producer;
    private final String topic;
    private final Executor owner;
    private final Map<ByteBuffer, Desired> wanted = new HashMap<>();
    private boolean flushScheduled;

    public CompactedTopicWriter(EdgeProducer producer, String topic, Executor owner) {
        this.producer = producer;
        this.topic = topic;
        this.owner = owner;
    }

    /**
     * Writes a new value for a key.
     *
     * @param value null deletes the key
     * @param user the value of the {@link UserHeader}
     * @param stored runs on this writer's thread when Kafka has acknowledged this value, or a later value of the key
     */
    public void put(int partition, byte[] key, byte @Nullable [] value, @Nullable String user, Runnable stored) {
        Desired entry = wanted.computeIfAbsent(ByteBuffer.wrap(key), k -> new Desired());
        entry.value = value;
        entry.user = user;
        entry.partition = partition;
        entry.version++;
        entry.stored.add(stored);
        send(key, entry);
    }

    /** Sends the latest value again for each key whose last write has failed. Must be called periodically. */
    public void retry() {
        for (Map.Entry<ByteBuffer, Desired> entry : List.copyOf(wanted.entrySet())) {
            if (!entry.getValue().inFlight) {
                send(entry.getKey().array(), entry.getValue());
            }
        }
    }

    /** Returns the number of keys whose latest value Kafka has not acknowledged yet. */
    public int unacknowledged() {
        return wanted.size();
    }

    private void send(byte[] key, Desired entry) {
        long version = entry.version;
        entry.inFlight = true;
        ProducerRecord<byte[], byte[]> record = new ProducerRecord<>(topic, entry.partition, key, entry.value);
        UserHeader.write(record.headers(), entry.user);
        producer.append(
                record, (offset, failure) -> owner.execute(() -> finished(key, entry, version, failure == null)));
        // The records of this task, and of the tasks that are already queued, share one request to Kafka.
        if (!flushScheduled) {
            flushScheduled = true;
            owner.execute(() -> {
                flushScheduled = false;
                producer.flush();
            });
        }
    }

    private void finished(byte[] key, Desired entry, long version, boolean success) {
        if (entry.version != version || !entry.equals(wanted.get(ByteBuffer.wrap(key)))) {
            return;
        }
        entry.inFlight = false;
        if (success) {
            wanted.remove(ByteBuffer.wrap(key));
            List<Runnable> stored = entry.stored;
            entry.stored = new ArrayList<>();
            stored.forEach(Runnable::run);
        }
    }
}
