package io.hereabouts.bridge.session;

import io.hereabouts.bridge.TestPublications;
import io.hereabouts.bridge.delivery.LogPosition;
import io.hereabouts.model.interest.EdgeId;
import io.hereabouts.model.interest.Interest;
import io.hereabouts.schemas.avro.Publication;
import io.hereabouts.schemas.avro.Resolved;
import io.hereabouts.schemas.record.DeliveryBytes;
import io.hereabouts.schemas.record.Framing;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.Set;
import java.util.stream.IntStream;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.header.internals.RecordHeaders;
import org.apache.kafka.common.record.TimestampType;
import org.jspecify.annotations.Nullable;

/**
 * Simulates the Kafka topics that sessions depend on, a resolver and a router. Resolver and router advance in small
 * steps.
 */
final class SimulatedKafka implements InstantSource {

    static final int PARTITIONS = 2;

    /** The deliveries of one edge. */
    static final class Log {
        final List<ConsumerRecord<byte[], byte[]>> records = new ArrayList<>();
        long first;
        long recordsRead;

        /** The end offset of leader epoch 0. It is infinite unless the log has been truncated. */
        private long firstEpochEnd = Long.MAX_VALUE;

        /** Loses the records from the offset on, and begins leader epoch 1. May be called only once. */
        void truncate(int offset) {
            records.subList(offset, records.size()).clear();
            firstEpochEnd = offset;
        }

        int leaderEpochAt(long offset) {
            return offset < firstEpochEnd ? 0 : 1;
        }

        /** Returns the position's offset, or the first lost offset if that is lower. */
        long validate(LogPosition position) {
            return position.leaderEpoch() == 0 ? Math.min(position.offset(), firstEpochEnd) : position.offset();
        }
    }

    final List<ConsumerRecord<byte[], byte[]>> sessions = new ArrayList<>();
    final List<List<Publication>> publications = List.of(new ArrayList<>(), new ArrayList<>());
    final Set<Interest> interests = new LinkedHashSet<>();
    long now = 1_000_000;
    int parked;

    /** The interval at which the edges park messages and delete deliveries. */
    Duration cleanUp = Duration.ofMinutes(1);

    private final Map<String, Log> logs = new HashMap<>();
    private final Deque<Runnable> requests = new ArrayDeque<>();
    private final int[] routed = new int[PARTITIONS];
    private final int[] committed = new int[PARTITIONS];

    @Override
    public Instant instant() {
        return Instant.ofEpochMilli(now);
    }

    Log log(String topic) {
        return logs.computeIfAbsent(topic, name -> new Log());
    }

    void append(SessionLog.Entry entry) {
        sessions.add(record("sessions", sessions.size(), entry.key().bytes(), entry.value()));
    }

    /** Returns the records of {@code sessions} that a starting edge reads after a complete compaction. */
    List<ConsumerRecord<byte[], byte[]>> compactedSessions() {
        Map<ByteBuffer, ConsumerRecord<byte[], byte[]>> last = new LinkedHashMap<>();
        for (var record : sessions) {
            last.remove(ByteBuffer.wrap(record.key()));
            if (record.value() != null) {
                last.put(ByteBuffer.wrap(record.key()), record);
            }
        }
        return List.copyOf(last.values());
    }

    void publish(int partition, String topic, int qos, String id, String payload) {
        publications
                .get(partition)
                .add(TestPublications.publication(topic, id, qos, payload)
                        .setEventTime(now)
                        .build());
    }

    int[] ends() {
        return publications.stream().mapToInt(List::size).toArray();
    }

    boolean hasCommitted(int[] ends) {
        return IntStream.range(0, PARTITIONS).allMatch(partition -> committed[partition] >= ends[partition]);
    }

    void request(Interest interest, long requestId) {
        requests.add(() -> {
            interests.add(interest);
            deliver(interest.edge(), "", Framing.encode(new Resolved(requestId, 0, "", 0L, 0, List.of(), 1, null)));
        });
    }

    void withdraw(Interest interest) {
        requests.add(() -> interests.remove(interest));
    }

    void step(Random random) {
        int partition = random.nextInt(PARTITIONS);
        if (!requests.isEmpty() && random.nextBoolean()) {
            requests.remove().run();
        }
        for (int i = random.nextInt(20);
                i > 0 && routed[partition] < publications.get(partition).size();
                i--) {
            route(partition, routed[partition]++);
        }
        if (random.nextInt(20) == 0) {
            committed[partition] = routed[partition];
        }
    }

    /** Simulates a router failover. The new router routes again all publications after the committed offsets. */
    void failRouter() {
        System.arraycopy(committed, 0, routed, 0, PARTITIONS);
    }

    private void route(int partition, int offset) {
        Publication publication = publications.get(partition).get(offset);
        long[] handles = interests.stream()
                .mapToLong(each -> each.isShared()
                        ? each.group().handle()
                        : each.neighborhood().handle())
                .distinct()
                .toArray();
        interests.stream()
                .filter(interest -> interest.topicFilter().matches(publication.getTopic()))
                .map(Interest::edge)
                .distinct()
                .forEach(edge -> deliver(
                        edge,
                        "entity/" + partition,
                        DeliveryBytes.encode(
                                1, partition, 0, 0, offset, handles, handles.length, Framing.encode(publication))));
    }

    long park(ProducerRecord<byte[], byte[]> message) {
        var records = log(message.topic()).records;
        var record = record(message.topic(), records.size(), message.key(), message.value());
        message.headers().forEach(record.headers()::add);
        records.add(record);
        parked++;
        return record.offset();
    }

    /** Appends deliveries that match no subscription, and returns the end offset. */
    long fill(EdgeId edge, int count) {
        byte[] value = Framing.encode(new Resolved(-1L, 0, "", 0L, 0, List.of(), 1, null));
        IntStream.range(0, count).forEach(i -> deliver(edge, "", value));
        return log(edge.value()).records.size();
    }

    private void deliver(EdgeId edge, String key, byte[] value) {
        Log log = log(edge.value());
        log.records.add(record(edge.value(), log.records.size(), key.getBytes(StandardCharsets.UTF_8), value));
    }

    private ConsumerRecord<byte[], byte[]> record(String topic, long offset, byte[] key, byte @Nullable [] value) {
        return new ConsumerRecord<>(
                topic,
                0,
                offset,
                now,
                TimestampType.LOG_APPEND_TIME,
                0,
                0,
                key,
                value,
                new RecordHeaders(),
                Optional.empty());
    }
}
