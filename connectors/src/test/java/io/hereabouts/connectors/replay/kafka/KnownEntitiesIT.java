package io.hereabouts.connectors.replay.kafka;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.hereabouts.model.entity.EntityId;
import io.hereabouts.runtime.kafka.GenerationsTopic;
import io.hereabouts.runtime.kafka.TopicAdmin;
import io.hereabouts.schemas.avro.TrackedEntity;
import io.hereabouts.schemas.kafka.Generations;
import io.hereabouts.schemas.kafka.Partitions;
import io.hereabouts.schemas.kafka.TopicCatalogue;
import io.hereabouts.schemas.record.Framing;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.IntStream;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.KafkaException;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

class KnownEntitiesIT {

    private static final EntityId VAN = new EntityId("van/1");
    private static final EntityId FORGOTTEN = new EntityId("van/2");
    private static final EntityId DAMAGED = new EntityId("van/3");

    private final ReplayKafka kafka = new ReplayKafka();

    @AfterEach
    void close() {
        kafka.close();
    }

    @Test
    void shouldReadTheLastStatesAndNotTakeAnUnreadableOneForNone() throws Exception {
        assertThat(states(VAN)).as("before a tracker has run").isEmpty();
        write(List.of(VAN));
        try (var producer = new KafkaProducer<byte[], byte[]>(kafka.connection().producer("test"))) {
            producer.send(record(VAN, heardAt(2))).get();
            producer.send(record(FORGOTTEN, heardAt(1))).get();
            producer.send(record(FORGOTTEN, null)).get();
            producer.send(record(DAMAGED, new byte[] {1})).get();
        }

        assertThat(states()).isEmpty();
        assertThat(states(VAN, FORGOTTEN))
                .containsOnlyKeys(VAN)
                .allSatisfy((_, state) -> assertThat(state.getLastHeard()).isEqualTo(2));
        assertThatThrownBy(() -> states(DAMAGED))
                .isInstanceOf(KafkaException.class)
                .hasMessageContaining("van/3");
    }

    @Test
    void shouldReadTheOldGenerationUntilAnExpansionHasCopiedItsState() throws Exception {
        Generations expanded = Generations.only(kafka.topics.generation())
                .preparing(7)
                .switched()
                .completed();
        TopicCatalogue next = kafka.topics.at(expanded.current());
        write(List.of(VAN));
        try (TopicAdmin admin = new TopicAdmin(kafka.connection(), kafka.topics)) {
            admin.create(kafka.topics.ofGeneration());
            admin.create(kafka.topics.fixed().stream()
                    .filter(topic -> topic.name().equals(kafka.topics.generations()))
                    .toList());
            admin.create(List.of(next.trackerChangelog()));
        }
        GenerationsTopic.write(kafka.connection(), kafka.topics, expanded);

        assertThat(states(VAN)).containsOnlyKeys(VAN);
    }

    @Test
    void shouldReadOnlyAsManyPartitionsAsTenCandidatesNeed() throws Exception {
        List<EntityId> vans =
                IntStream.range(0, 120).mapToObj(i -> new EntityId("van/" + i)).toList();
        write(vans);
        var records = new AtomicInteger();

        Set<EntityId> read = KnownEntities.states(
                        kafka.connection(), kafka.topics, Set.copyOf(vans), records::incrementAndGet)
                .keySet();

        assertThat(read).hasSizeGreaterThanOrEqualTo(20).hasSize(records.get());
        assertThat(read.stream()
                        .map(id -> Partitions.partitionOf(id, kafka.topics.partitions()))
                        .distinct())
                .hasSize(1);
        assertThat(states(vans.subList(0, 10).toArray(EntityId[]::new))).hasSize(10);
    }

    private void write(List<EntityId> ids) throws Exception {
        try (TopicAdmin admin = new TopicAdmin(kafka.connection(), kafka.topics)) {
            admin.create(List.of(kafka.topics.trackerChangelog()));
        }
        try (var producer = new KafkaProducer<byte[], byte[]>(kafka.connection().producer("test"))) {
            for (var sent : ids.stream()
                    .map(id -> producer.send(record(id, heardAt(1))))
                    .toList()) {
                sent.get();
            }
        }
    }

    private Map<EntityId, TrackedEntity> states(EntityId... ids) {
        return KnownEntities.states(kafka.connection(), kafka.topics, Set.of(ids), () -> {});
    }

    private ProducerRecord<byte[], byte[]> record(EntityId id, byte @Nullable [] value) {
        int partition = Partitions.partitionOf(id, kafka.topics.partitions());
        return new ProducerRecord<>(kafka.topics.trackerChangelog().name(), partition, id.bytes(), value);
    }

    private static byte[] heardAt(long time) {
        return Framing.encode(TrackedEntity.newBuilder()
                .setLastHeard(time)
                .setPayloads(List.of())
                .setTracks(List.of())
                .setSilenceTimers(List.of())
                .setWrittenAt(0)
                .setWritten(true)
                .build());
    }
}
