package io.hereabouts.bridge.neighborhood;

import static org.assertj.core.api.Assertions.assertThat;

import io.hereabouts.model.neighborhood.NeighborhoodId;
import io.hereabouts.runtime.kafka.KafkaConnection;
import io.hereabouts.runtime.kafka.TopicAdmin;
import io.hereabouts.runtime.kafka.TopicReader;
import io.hereabouts.schemas.avro.Slice;
import io.hereabouts.schemas.kafka.EpochVersionHeaders;
import io.hereabouts.schemas.kafka.Generation;
import io.hereabouts.schemas.kafka.Generations;
import io.hereabouts.schemas.kafka.Keys;
import io.hereabouts.schemas.kafka.TopicCatalogue;
import io.hereabouts.schemas.record.Framing;
import io.hereabouts.schemas.record.SliceIds;
import io.hereabouts.testkit.kafka.TestKafka;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.IntStream;
import org.apache.kafka.clients.consumer.ConsumerConfig;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.Test;

class MembershipCacheIT {

    private static final int NEIGHBORHOODS = 1_000;
    private static final int REPLACEMENTS = 100;
    private static final int BATCH = 10;
    private static final TestKafka KAFKA = TestKafka.shared();
    private static final KafkaConnection CONNECTION =
            new KafkaConnection(KAFKA.bootstrapServers(), TestKafka.CLIENT_SETTINGS);
    private static final TopicCatalogue TOPICS = new TopicCatalogue(KAFKA.prefix(), 1, (short) 1, Duration.ofDays(1));

    private final List<String> entered = new ArrayList<>();

    @AfterAll
    static void stopKafka() {
        KAFKA.close();
    }

    @Test
    void shouldFetchOnlyTheNewestSlicesOfANewNeighborhood() throws Exception {
        try (TopicAdmin admin = new TopicAdmin(CONNECTION, TOPICS)) {
            admin.create(TOPICS.fixed().stream()
                    .filter(topic -> topic.name().equals(TOPICS.filters()))
                    .toList());
        }
        Map<String, Object> settings = CONNECTION.committedConsumer("members");
        settings.put(ConsumerConfig.MAX_POLL_RECORDS_CONFIG, BATCH);
        settings.put(ConsumerConfig.FETCH_MAX_WAIT_MS_CONFIG, 10);
        try (var producer = new KafkaProducer<byte[], byte[]>(CONNECTION.producer("resolver"));
                TopicReader reader = TopicReader.open(settings)) {
            write(producer, slice(2, 2, "new"), slice(4, 1, "four"), slice(3, 1, "deleted"), slice(2, 1, "zombie"));
            IntStream.range(5, NEIGHBORHOODS).forEach(i -> write(producer, slice(i, 1, "e" + i)));
            write(producer, tombstone(3));
            // Slices that were replaced or deleted must not displace the recent slices from the cache.
            for (int i = 1; i <= REPLACEMENTS; i++) {
                write(
                        producer,
                        slice(NEIGHBORHOODS + i, 1, "brief"),
                        tombstone(NEIGHBORHOODS + i),
                        slice(6, 1 + i, "e6"));
            }
            producer.flush();
            var cache = new MembershipCache(reader, TOPICS, () -> Generations.only(new Generation(1, 1)), 10_000);
            cache.add(id(5));
            assertThat(readToEnd(reader, cache)).isEqualTo(NEIGHBORHOODS + 3 * REPLACEMENTS);

            cache.follow(Set.of());
            cache.add(id(990));
            assertThat(readToEnd(reader, cache))
                    .as("a recent slice needs no fetch")
                    .isZero();

            write(producer, slice(500, 2, "e500", "newcomer"));
            producer.flush();
            List<NeighborhoodId> old = List.of(id(500), id(2), id(3), id(4), id(700));
            old.forEach(cache::add);
            assertThat(readToEnd(reader, cache)).isLessThanOrEqualTo(3 * BATCH + 1);

            assertThat(cache.of(id(990))).containsExactly("e990");
            assertThat(old).flatMap(cache::of).containsExactlyInAnyOrder("e500", "newcomer", "new", "four", "e700");
            assertThat(entered).containsExactly("e5", "newcomer");
        }
    }

    /** Applies all remaining records to the cache, and returns their number. */
    private int readToEnd(TopicReader reader, MembershipCache cache) {
        AtomicInteger count = new AtomicInteger();
        reader.readToEnd(record -> {
            count.incrementAndGet();
            cache.apply(record).ifPresent(change -> entered.addAll(change.entered()));
        });
        return count.get();
    }

    @SafeVarargs
    private static void write(KafkaProducer<byte[], byte[]> producer, ProducerRecord<byte[], byte[]>... records) {
        for (ProducerRecord<byte[], byte[]> record : records) {
            var _ = producer.send(record);
        }
    }

    private static ProducerRecord<byte[], byte[]> slice(int neighborhood, long epoch, String... ids) {
        var slice = new Slice(epoch, 1L, 1L, ids.length, ids.length, ByteBuffer.wrap(SliceIds.encode(List.of(ids))));
        return new ProducerRecord<>(TOPICS.filters(), 0, Keys.slice(id(neighborhood)), Framing.encode(slice));
    }

    private static ProducerRecord<byte[], byte[]> tombstone(int neighborhood) {
        return new ProducerRecord<>(
                TOPICS.filters(), 0, Keys.slice(id(neighborhood)), (byte[]) null, EpochVersionHeaders.headers(2, 1));
    }

    private static NeighborhoodId id(int number) {
        return NeighborhoodId.ofCanonical("neighborhood " + number);
    }
}
