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
 * Writes the desired values of this edge's keys to a compacted Kafka topic. The last value of a key is sent again until
 * Kafka acknowledges it; an older one never overtakes it. Owned by the thread behind {@code owner}.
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

    public CompactedTopicWriter(EdgeProducer producer, String topic, Executor owner) {
        this.producer = producer;
        this.topic = topic;
        this.owner = owner;
    }

    /**
     * Sets the value of a key.
     *
     * @param value null deletes the key
     * @param user the value of the {@link UserHeader}
     * @param stored runs on the owner's thread when Kafka has acknowledged this value or a later one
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

    /** Sends the values again whose last write has failed. */
    public void retry() {
        for (Map.Entry<ByteBuffer, Desired> entry : List.copyOf(wanted.entrySet())) {
            if (!entry.getValue().inFlight) {
                send(entry.getKey().array(), entry.getValue());
            }
        }
    }

    /** How many keys have a value that Kafka has not acknowledged yet. */
    public int unacknowledged() {
        return wanted.size();
    }

    private void send(byte[] key, Desired entry) {
        long version = entry.version;
        entry.inFlight = true;
        ProducerRecord<byte[], byte[]> record = new ProducerRecord<>(topic, entry.partition, key, entry.value);
        UserHeader.write(record.headers(), entry.user);
        producer.send(record, (offset, failure) -> owner.execute(() -> finished(key, entry, version, failure == null)));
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
