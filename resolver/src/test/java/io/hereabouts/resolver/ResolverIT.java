package io.hereabouts.resolver;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.hereabouts.model.entity.PhysicalEntity;
import io.hereabouts.model.interest.EdgeId;
import io.hereabouts.model.interest.Interest;
import io.hereabouts.model.neighborhood.NeighborhoodDescriptor;
import io.hereabouts.model.neighborhood.NeighborhoodId;
import io.hereabouts.model.topic.ShareName;
import io.hereabouts.model.topic.TopicFilter;
import io.hereabouts.schemas.avro.Barrier;
import io.hereabouts.schemas.avro.FilterPosition;
import io.hereabouts.schemas.avro.InterestsPosition;
import io.hereabouts.schemas.avro.Resolved;
import io.hereabouts.schemas.kafka.Keys;
import io.hereabouts.schemas.kafka.Partitions;
import io.hereabouts.schemas.record.Framing;
import io.hereabouts.schemas.record.UndecodableException;
import io.hereabouts.world.ChangeSet;
import io.hereabouts.world.ResolutionLimits;
import io.hereabouts.world.memory.InMemoryWorld;
import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CountDownLatch;
import java.util.stream.IntStream;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.junit.jupiter.api.Test;

class ResolverIT extends ResolverFixture {

    private static final ResolutionLimits LIMITS = new ResolutionLimits(100, Duration.ofSeconds(10));
    private static final List<PhysicalEntity> CITY = TestCity.entities(7, 2_000);
    private static final NeighborhoodDescriptor ZONE_55 = TestCity.sensorsIn("zone/55");
    private static final NeighborhoodDescriptor ZONE_44 = TestCity.sensorsIn("zone/44");
    private static final NeighborhoodDescriptor EMPTY = TestCity.sensorsIn("zone/empty");

    @Override
    InMemoryWorld newCity() {
        InMemoryWorld world = new InMemoryWorld(LIMITS);
        world.apply(ChangeSet.upsert(CITY));
        return world;
    }

    @Test
    void shouldPutSlicesBeforeInterestsInTheSamePartitions() throws Exception {
        launch(Duration.ofMinutes(1));

        Resolved resolved = edge.answer(edge.join(ZONE_55, "air/#"));

        List<ConsumerRecord<byte[], byte[]>> records = filters();
        assertThat(resolved.getReasonCode()).isZero();
        assertThat(resolved.getEntityCount())
                .isEqualTo(world.resolve(ZONE_55).selected().size())
                .isPositive();
        assertThat(resolved.getPositions()).hasSizeGreaterThan(1);
        for (FilterPosition position : resolved.getPositions()) {
            List<String> keys = records.stream()
                    .filter(r -> r.partition() == position.getPartition() && r.offset() <= position.getOffset())
                    .map(r -> new String(r.key(), StandardCharsets.UTF_8))
                    .filter(key -> !key.equals("!probe"))
                    .toList();
            assertThat(keys).containsExactly("S|" + ZONE_55.id(), "I|" + ZONE_55.id() + "|air/#|" + edge.id);
        }
        assertFilters();
    }

    @Test
    void shouldResolveOnceWhenTenAskAtOnce() throws Exception {
        CountDownLatch latch = world.hold(ZONE_55.id());
        launch(Duration.ofMinutes(1));

        List<Long> requests = new ArrayList<>();
        for (int i = 0; i < 10; i++) {
            requests.add(edge.join(ZONE_55, "air/" + i));
        }
        await().until(() -> world.resolutions.get() == 1);
        latch.countDown();

        assertThat(requests)
                .allSatisfy(r -> assertThat(edge.answer(r).getReasonCode()).isZero());
        assertThat(world.resolutions).hasValue(1);
        assertFilters();
        assertThat(edge.answer(edge.join(ZONE_55, "air/known")).getPositions()).isNotEmpty();
        assertThat(world.resolutions).hasValue(1);
    }

    @Test
    void shouldAnswerDuplicatesWithNewPositions() throws Exception {
        launch(Duration.ofMinutes(1));

        Resolved first = edge.answer(edge.join(ZONE_55, "air/#"));
        Resolved repeat = edge.answer(edge.join(ZONE_55, "air/#"));

        assertThat(repeat.getPositions()).hasSameSizeAs(first.getPositions());
        for (int i = 0; i < first.getPositions().size(); i++) {
            assertThat(repeat.getPositions().get(i).getOffset())
                    .isGreaterThan(first.getPositions().get(i).getOffset());
        }
    }

    @Test
    void shouldAnswerAnEmptyNeighborhoodWithoutPositions() throws Exception {
        launch(Duration.ofMinutes(1));

        Resolved resolved = edge.answer(edge.join(EMPTY, "air/#"));

        assertThat(resolved.getReasonCode()).isZero();
        assertThat(resolved.getPositions()).isEmpty();
        assertThat(view().compacted()).isEmpty();
    }

    @Test
    void shouldWriteSharedPlainInterestsToEveryPartition() throws Exception {
        launch(Duration.ZERO);
        Interest plain =
                new Interest(NeighborhoodId.EVERYWHERE, TopicFilter.parse("air/#"), new ShareName("g"), edge.id);

        Resolved resolved = edge.answer(edge.send(plain, ""));

        assertThat(resolved.getPositions()).hasSize(PARTITIONS);
        assertThat(view().compacted())
                .hasSize(PARTITIONS)
                .allSatisfy((key, ids) -> assertThat(key).contains("I|*|$share/g/air/#|"));

        edge.leave(plain);
        await().untilAsserted(() -> assertThat(view().compacted()).isEmpty());
    }

    @Test
    void shouldAnswerManyDirectInterestsWithFewBarriers() throws Exception {
        int devices = 1_000;
        List<Long> requests = IntStream.range(0, devices)
                .mapToObj(i -> edge.send(plain("devices/" + i), ""))
                .toList();
        edge.flush();

        launch(Duration.ZERO);

        Resolved last = edge.answer(requests.get(devices - 1));
        assertThat(edge.answers.keySet()).isEqualTo(Set.copyOf(requests));
        assertThat(last.getPositions()).hasSize(PARTITIONS);
        List<ConsumerRecord<byte[], byte[]>> written = filters();
        assertThat(written).hasSizeLessThan(10 * PARTITIONS);
        assertThat(FiltersView.of(written).compacted()).isEmpty();
        int partition = Partitions.partitionOf(NeighborhoodId.EVERYWHERE, TestEdge.INTEREST_PARTITIONS);
        long end = TestEdge.dump(kafka, topics.interests(), TestEdge.INTEREST_PARTITIONS).stream()
                .filter(record -> record.partition() == partition)
                .count();
        assertThat(lastBarrier())
                .isEqualTo(new Barrier(List.of(new InterestsPosition(partition, end)), List.of(edge.id.value())));

        edge.leave(plain("devices/0"));
        await().untilAsserted(() -> assertThat(lastBarrier())
                .isEqualTo(new Barrier(List.of(new InterestsPosition(partition, end + 1)), List.of())));
    }

    private Interest plain(String topicFilter) {
        return new Interest(NeighborhoodId.EVERYWHERE, TopicFilter.parse(topicFilter), edge.id);
    }

    private Barrier lastBarrier() throws UndecodableException {
        List<ConsumerRecord<byte[], byte[]>> records = filters();
        return Framing.decode(records.getLast().value(), Barrier.class);
    }

    @Test
    void shouldRefuseAndLeaveNothingBehind() throws Exception {
        launch(Duration.ofMinutes(1));
        NeighborhoodDescriptor unknown = TestCity.sensorsIn("zone/nowhere");
        NeighborhoodDescriptor crowded = TestCity.sensorsIn("zone/0");

        Resolved unknownReference =
                edge.answer(edge.send(TestCity.interest(unknown, "a", edge.id), unknown.canonicalText()));
        assertThat(unknownReference.getReasonCode()).isEqualTo(0x83);
        assertThat(unknownReference.getReasonString())
                .isEqualTo("$.stages[0].references: unknown entity 'zone/nowhere'");

        Resolved tooMany = edge.answer(edge.send(TestCity.interest(crowded, "a", edge.id), crowded.canonicalText()));
        assertThat(tooMany.getReasonCode()).isEqualTo(0x97);
        assertThat(tooMany.getReasonString()).contains("entities, the limit is 100");

        Resolved notCanonical = edge.answer(edge.send(TestCity.interest(ZONE_44, "a", edge.id), "{}"));
        assertThat(notCanonical.getReasonCode()).isEqualTo(0x83);
        assertThat(notCanonical.getReasonString()).contains("not the canonical form");

        world.down = true;
        Interest down = TestCity.interest(ZONE_55, "a", edge.id);
        Resolved unavailable = edge.answer(edge.send(down, ZONE_55.canonicalText()));
        assertThat(unavailable.getReasonCode()).isEqualTo(0x88);
        assertThat(unavailable.getReasonString()).contains("connection refused");

        edge.leave(down);
        edge.leave(TestCity.interest(unknown, "a", edge.id));
        world.down = false;
        assertThat(edge.answer(edge.join(ZONE_55, "b")).getReasonCode()).isZero();
        assertThat(count("hereabouts.resolver.requests", "outcome", "refused")).isEqualTo(4);
        assertFilters();
    }

    @Test
    void shouldRefuseWhatTakesMoreMemoryThanThereIsAndGoOn() throws Exception {
        launch(Duration.ofMinutes(1));
        world.tooMuch = true;
        Resolved refused = edge.answer(edge.send(TestCity.interest(ZONE_55, "a", edge.id), ZONE_55.canonicalText()));
        assertThat(refused.getReasonCode()).isEqualTo(0x97);
        assertThat(refused.getReasonString()).contains("more memory than the resolver has");

        world.tooMuch = false;
        assertThat(edge.answer(edge.join(ZONE_55, "b")).getReasonCode()).isZero();
        assertFilters();
    }

    @Test
    void shouldNotHoldUpOthersWhileOneIsSlow() throws Exception {
        CountDownLatch latch = world.hold(ZONE_44.id());
        launch(Duration.ofMinutes(1));

        long slow = edge.join(ZONE_44, "air/#");
        await().until(() -> world.resolutions.get() == 1);
        edge.answer(edge.join(ZONE_55, "air/#"));
        assertThat(edge.answers).doesNotContainKey(slow);

        latch.countDown();
        assertThat(edge.answer(slow).getReasonCode()).isZero();
        assertFilters();
    }

    @Test
    void shouldDropInterestsAtOnceAndSlicesLater() throws Exception {
        launch(Duration.ofSeconds(1));
        edge.answer(edge.join(ZONE_55, "air/#"));
        edge.answer(edge.join(ZONE_55, "water/#"));

        edge.leave(TestCity.interest(ZONE_55, "air/#", edge.id));
        await().untilAsserted(() -> assertThat(view().keysOf(ZONE_55.id())).noneMatch(key -> key.contains("air/#")));
        assertFilters();

        edge.leave(TestCity.interest(ZONE_55, "water/#", edge.id));
        await().untilAsserted(() ->
                assertThat(view().keysOf(ZONE_55.id())).isNotEmpty().allMatch(key -> key.contains(" S|")));
        await().untilAsserted(() -> assertThat(view().compacted()).isEmpty());
        assertThat(view().byEpochVersion()).isEmpty();
    }

    @Test
    void shouldKnowAfterARestartWhatItKnewBefore() throws Exception {
        Resolver first = launch(Duration.ofMinutes(1));
        edge.answer(edge.join(ZONE_55, "air/#"));
        edge.answer(edge.join(ZONE_44, "air/#"));
        edge.leave(TestCity.interest(ZONE_44, "air/#", edge.id));
        await().untilAsserted(() ->
                assertThat(view().keysOf(ZONE_44.id())).isNotEmpty().allMatch(key -> key.contains(" S|")));
        first.close();
        edge.leave(TestCity.interest(ZONE_55, "air/#", edge.id));
        edge.join(ZONE_55, "water/#");
        world.resolutions.set(0);

        launch(Duration.ofMillis(500));

        await().untilAsserted(() -> assertThat(view().keysOf(ZONE_44.id())).isEmpty());
        await().untilAsserted(this::assertFilters);
        Resolved resolved = edge.answer(edge.join(ZONE_55, "third"));
        assertThat(resolved.getEntityCount()).isEqualTo(resolved(ZONE_55));
        assertThat(resolved.getWorldVersion()).isEqualTo(1);
    }

    @Test
    void shouldRestoreOnlyThePartitionsThatItGainsInARebalance() throws Exception {
        launch(Duration.ZERO);
        SimpleMeterRegistry ofFirst = meters;
        joinZones("air/#");

        meters = new SimpleMeterRegistry();
        Resolver second = launch(Duration.ZERO);
        joinZones("water/#");
        assertThat(ofFirst.counter("hereabouts.resolver.takeovers").count()).isEqualTo(1);

        second.close();
        joinZones("soil/#");
        assertThat(ofFirst.counter("hereabouts.resolver.takeovers").count()).isEqualTo(2);

        await().untilAsserted(this::assertFilters);
    }

    /** Subscribes to enough zones to reach both halves of the partitions, and waits for all answers. */
    private void joinZones(String topicFilter) {
        for (int zone = 0; zone < 30; zone++) {
            NeighborhoodDescriptor sensors = TestCity.sensorsIn("zone/" + zone);
            // Some zones exceed the limit of this test's world model.
            if (edge.answer(edge.join(sensors, topicFilter)).getReasonCode() != 0) {
                edge.leave(TestCity.interest(sensors, topicFilter, edge.id));
            }
        }
    }

    @Test
    void shouldAnswerOthersWhenAnEdgeHasNoTopic() throws Exception {
        launch(Duration.ofMinutes(1));
        EdgeId gone = EdgeId.of("gone-" + run);

        // If each of these replies blocked the resolver until its timeout, the answer below would take many minutes.
        for (int i = 0; i < 200; i++) {
            edge.send(TestCity.interest(ZONE_55, "air/" + i, gone), ZONE_55.canonicalText());
        }
        edge.answer(edge.join(ZONE_55, "air/#"));

        await().untilAsserted(() -> assertThat(count("hereabouts.resolver.dropped", "reason", "edge_gone"))
                .isEqualTo(200));
    }

    @Test
    void shouldBuryWhatItCannotRead() throws Exception {
        launch(Duration.ofMinutes(1));
        Interest interest = TestCity.interest(ZONE_55, "air/#", edge.id);
        int right = Partitions.partitionOf(interest.neighborhood(), 12);

        try (KafkaProducer<byte[], byte[]> producer = new KafkaProducer<>(kafka.producer("foreign"))) {
            byte[] nonsense = {1, 2, 3};
            for (ProducerRecord<byte[], byte[]> record : List.of(
                    new ProducerRecord<>(topics.interests(), right, Keys.interest(interest), nonsense),
                    new ProducerRecord<>(topics.interests(), right, nonsense, nonsense),
                    new ProducerRecord<>(topics.interests(), (right + 1) % 12, Keys.interest(interest), nonsense))) {
                var _ = producer.send(record);
            }
        }
        edge.answer(edge.join(ZONE_55, "other"));

        await().untilAsserted(() -> assertThat(TestEdge.dump(kafka, topics.deadLetters(), 1).stream()
                        .filter(r -> !Keys.isProbe(r.key()))
                        .map(r -> new String(r.headers().lastHeader("reason").value(), StandardCharsets.UTF_8)))
                .containsExactlyInAnyOrder("undecodable", "undecodable", "misrouted"));
        assertThat(count("hereabouts.resolver.dropped", "reason", "undecodable"))
                .isEqualTo(2);
    }

    private int resolved(NeighborhoodDescriptor descriptor) throws Exception {
        return world.resolve(descriptor).selected().size();
    }
}
