package io.hereabouts.resolver;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.hereabouts.cluster.publish.EntityPoints;
import io.hereabouts.model.entity.Category;
import io.hereabouts.model.entity.EntityId;
import io.hereabouts.model.entity.EntityProperties;
import io.hereabouts.model.entity.PhysicalEntity;
import io.hereabouts.model.geofence.Location;
import io.hereabouts.runtime.kafka.KafkaConnection;
import io.hereabouts.runtime.kafka.TopicAdmin;
import io.hereabouts.schemas.avro.Entity;
import io.hereabouts.schemas.geometry.GeometryCodec;
import io.hereabouts.schemas.kafka.Keys;
import io.hereabouts.schemas.kafka.Partitions;
import io.hereabouts.schemas.kafka.TopicCatalogue;
import io.hereabouts.schemas.record.Framing;
import io.hereabouts.testkit.kafka.TestKafka;
import io.hereabouts.testkit.postgis.TestPostgis;
import io.hereabouts.world.ChangeSet;
import io.hereabouts.world.EncodedChanges;
import io.hereabouts.world.EncodedEntity;
import io.hereabouts.world.ResolutionLimits;
import io.hereabouts.world.WorldChange;
import io.hereabouts.world.feed.EntitiesFeed;
import io.hereabouts.world.feed.EntitiesScan;
import io.hereabouts.world.feed.EntityMirror;
import io.hereabouts.world.feed.EntityMirror.Difference;
import io.hereabouts.world.feed.WorldWriter;
import io.hereabouts.world.memory.InMemoryWorld;
import io.hereabouts.world.postgis.PostgisConnection;
import io.hereabouts.world.postgis.PostgisWorld;
import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import java.time.Duration;
import java.util.AbstractList;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.TreeSet;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.IntStream;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.TransactionState;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.KafkaException;
import org.awaitility.Awaitility;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.locationtech.jts.geom.Coordinate;
import org.locationtech.jts.geom.GeometryFactory;

class EntitiesFeedIT {

    private static final List<PhysicalEntity> CITY = TestCity.entities(3, 2_000);
    private static final EntityId ZONE = EntityId.of("zone/55");
    private static final PhysicalEntity NAMED =
            TestCity.sensor("sensor/named", 15, 54).with(new EntityProperties(Map.of("name", "Süd")));

    private static TestKafka broker;
    private static KafkaConnection kafka;

    @BeforeAll
    static void startKafka() {
        Awaitility.pollInSameThread();
        broker = TestKafka.shared();
        kafka = new KafkaConnection(broker.bootstrapServers(), TestKafka.CLIENT_SETTINGS);
    }

    @AfterAll
    static void stopKafka() {
        Awaitility.reset();
        broker.close();
    }

    @Test
    void shouldReadWithAnotherNumberOfPartitions() throws Exception {
        TopicCatalogue topics = topics("other-count.");
        try (WorldWriter writer = WorldWriter.open(kafka, topics)) {
            writer.apply(ChangeSet.upsert(CITY));
        }
        for (int partitions : List.of(1, 12)) {
            TopicCatalogue wrong = new TopicCatalogue(topics.prefix(), partitions, (short) 1, topics.retention());
            try (InMemoryWorld world = new InMemoryWorld(ResolutionLimits.DEFAULT);
                    EntitiesFeed feed = EntitiesFeed.start(kafka, wrong, world, new SimpleMeterRegistry())) {
                assertThat(feed.awaitReady(Duration.ofSeconds(25))).isTrue();
                List<PhysicalEntity> read = new ArrayList<>();
                world.scan(read::add);
                assertThat(read).hasSameSizeAs(CITY);
            }
        }
    }

    @Test
    void shouldNameAnEntityThatIsTooLargeForKafka() throws Exception {
        TopicCatalogue topics = topics("large.");
        Coordinate[] points = new Coordinate[550_000];
        Arrays.setAll(points, i -> new Coordinate(i * 1e-5, 0));
        PhysicalEntity coast = new PhysicalEntity(
                EntityId.of("coast"), new GeometryFactory().createLineString(points), NAMED.categories());

        try (WorldWriter writer = WorldWriter.open(kafka, topics)) {
            assertThatThrownBy(() -> writer.apply(ChangeSet.upsert(List.of(coast))))
                    .hasMessageContainingAll("entity coast needs 88", "max.message.bytes", topics.entities());
        }
    }

    @Test
    void shouldGiveEveryFeedTheSameWorld() throws Exception {
        TopicCatalogue topics = topics("feed.");
        try (WorldWriter writer = WorldWriter.open(kafka, topics)) {
            writer.apply(ChangeSet.upsert(CITY));
        }

        SimpleMeterRegistry meters = new SimpleMeterRegistry();
        try (InMemoryWorld first = new InMemoryWorld(ResolutionLimits.DEFAULT);
                InMemoryWorld second = new InMemoryWorld(ResolutionLimits.DEFAULT);
                EntitiesFeed feed = EntitiesFeed.start(kafka, topics, first, meters)) {
            assertThat(feed.awaitReady(Duration.ofSeconds(30))).isTrue();
            assertThat(first.resolve(TestCity.sensorsIn("zone/55")).selected())
                    .isEqualTo(scratch().resolve(TestCity.sensorsIn("zone/55")).selected())
                    .isNotEmpty();
            long loaded = first.version();

            try (WorldWriter writer = WorldWriter.open(kafka, topics)) {
                writer.apply(ChangeSet.builder().delete(ZONE).upsert(NAMED).build());
            }
            await().until(() -> first.entity(ZONE).isEmpty());
            assertThat(first.entity(NAMED.id()).map(PhysicalEntity::properties)).contains(NAMED.properties());
            assertThat(first.version()).isGreaterThan(loaded);
            assertThat(first.entity(EntityId.of("zone/54"))).isPresent();

            try (EntitiesFeed later = EntitiesFeed.start(kafka, topics, second, meters)) {
                assertThat(later.awaitReady(Duration.ofSeconds(30))).isTrue();
                assertThat(second.version()).isEqualTo(first.version());
                assertThat(second.entity(ZONE)).isEmpty();
            }
        }
    }

    /**
     * Two entities in different partitions swap places repeatedly. A reader must always see exactly one of them in the
     * zone.
     */
    @Test
    void shouldApplyChangeSetsAsAWholeInOrder() throws Exception {
        TopicCatalogue topics = topics("whole.");
        EntityId here = EntityId.of("sensor/a");
        EntityId there = IntStream.range(0, 100)
                .mapToObj(i -> EntityId.of("sensor/b" + i))
                .filter(id -> Partitions.partitionOf(id, 3) != Partitions.partitionOf(here, 3))
                .findFirst()
                .orElseThrow();
        try (WorldWriter writer = WorldWriter.open(kafka, topics);
                InMemoryWorld world = new InMemoryWorld(ResolutionLimits.DEFAULT)) {
            writer.apply(ChangeSet.upsert(CITY));
            long begin = writer.apply(swapped(here, there));
            try (EntitiesFeed feed = EntitiesFeed.start(kafka, topics, world, new SimpleMeterRegistry())) {
                assertThat(feed.awaitReady(Duration.ofSeconds(30))).isTrue();
                assertThat(world.version()).isEqualTo(begin);
                List<Long> written = new ArrayList<>();
                int swaps = 200;
                Thread swapping = new Thread(() -> {
                    for (int i = 0; i < swaps; i++) {
                        written.add(writer.apply(i % 2 == 0 ? swapped(there, here) : swapped(here, there)));
                    }
                });
                swapping.start();

                List<Long> seen = new ArrayList<>();
                while (seen.size() < swaps) {
                    long since = seen.isEmpty() ? begin : seen.getLast();
                    for (WorldChange change : world.awaitChanges(since, Duration.ofSeconds(30))) {
                        seen.add(change.version());
                    }
                    List<EntityId> inside =
                            world.resolve(TestCity.sensorsIn("zone/empty")).selected();
                    assertThat(inside).hasSize(1);
                }
                swapping.join();
                assertThat(seen).isEqualTo(written);
            }
        }
    }

    /**
     * Consecutive change sets go to different partitions, and the feeds begin to read while the change sets are
     * written.
     */
    @Test
    void shouldBeTheSameForFeedsThatBeginWhileTheWorldChanges() throws Exception {
        TopicCatalogue topics = topics("begin.");
        try (WorldWriter writer = WorldWriter.open(kafka, topics)) {
            writer.apply(ChangeSet.upsert(CITY));
            AtomicLong last = new AtomicLong();
            Thread changing = new Thread(() -> {
                for (int i = 0; i < 150; i++) {
                    last.set(writer.apply(ChangeSet.upsert(List.of(
                            TestCity.sensor("sensor/" + i, 14.005, 53.005), TestCity.sensor("sensor/x", 15, 54)))));
                }
            });
            changing.start();
            List<List<EntityId>> ends = new ArrayList<>();
            for (int i = 0; i < 5; i++) {
                try (InMemoryWorld world = new InMemoryWorld(ResolutionLimits.DEFAULT);
                        EntitiesFeed feed = EntitiesFeed.start(kafka, topics, world, new SimpleMeterRegistry())) {
                    assertThat(feed.awaitReady(Duration.ofSeconds(30))).isTrue();
                    assertWholePrefix(world);
                    if (i == 4) {
                        changing.join();
                    }
                    await().atMost(Duration.ofSeconds(30))
                            .until(() -> changing.isAlive() || world.version() == last.get());
                    ends.add(assertWholePrefix(world));
                }
            }
            assertThat(ends.get(4)).hasSize(150);
        }
    }

    /** Asserts that the zone contains the sensors 0 to n without gaps, for some n, and returns their ids. */
    private static List<EntityId> assertWholePrefix(InMemoryWorld world) throws Exception {
        List<EntityId> inside = world.resolve(TestCity.sensorsIn("zone/empty")).selected();
        assertThat(inside)
                .containsExactlyInAnyOrderElementsOf(IntStream.range(0, inside.size())
                        .mapToObj(i -> EntityId.of("sensor/" + i))
                        .toList());
        return inside;
    }

    private static ChangeSet swapped(EntityId in, EntityId out) {
        return ChangeSet.upsert(
                List.of(TestCity.sensor(in.value(), 14.005, 53.005), TestCity.sensor(out.value(), 15, 54)));
    }

    @Test
    void shouldLeaveNothingOfAChangeSetThatAnotherWriterInterrupts() throws Exception {
        TopicCatalogue topics = topics("fenced.");
        try (WorldWriter first = WorldWriter.open(kafka, topics)) {
            first.apply(ChangeSet.upsert(CITY));
            try (WorldWriter second = WorldWriter.open(kafka, topics);
                    InMemoryWorld world = new InMemoryWorld(ResolutionLimits.DEFAULT)) {
                long version = second.apply(ChangeSet.delete(List.of(ZONE)));

                assertThatThrownBy(() -> first.apply(ChangeSet.delete(List.of(EntityId.of("zone/54")))))
                        .isInstanceOf(KafkaException.class)
                        .hasMessageContaining("another process has begun to change it");

                try (EntitiesFeed feed = EntitiesFeed.start(kafka, topics, world, new SimpleMeterRegistry())) {
                    assertThat(feed.awaitReady(Duration.ofSeconds(30))).isTrue();
                    assertThat(world.entity(EntityId.of("zone/54"))).isPresent();
                    assertThat(world.entity(ZONE)).isEmpty();
                    assertThat(world.version()).isEqualTo(version);
                }
            }
        }
    }

    @Test
    void shouldNameTheTimeoutIfKafkaAbortsASlowTransaction() throws Exception {
        TopicCatalogue topics = topics("slow.");
        var impatient =
                new KafkaConnection(broker.bootstrapServers(), Map.of("producer.transaction.timeout.ms", "200"));
        try (WorldWriter writer = WorldWriter.open(impatient, topics);
                Admin admin = Admin.create(kafka.base("slow"))) {
            String id = topics.prefix() + "world";
            List<EncodedEntity> slow = new AbstractList<>() {
                @Override
                public EncodedEntity get(int index) {
                    if (index == 1) {
                        Awaitility.await()
                                .until(() -> admin.describeTransactions(List.of(id))
                                                .description(id)
                                                .get()
                                                .state()
                                        == TransactionState.COMPLETE_ABORT);
                    }
                    return EncodedEntity.of(CITY.get(index));
                }

                @Override
                public int size() {
                    return 2;
                }
            };

            assertThatThrownBy(() -> writer.apply(new EncodedChanges(slow, List.of())))
                    .hasMessageContainingAll("aborts a transaction after 200 ms", "producer.transaction.timeout.ms");
        }
        assertThat(scan(topics)).isEmpty();
    }

    @Test
    void shouldScanOnlyTheLastStateOfEachEntity() throws Exception {
        TopicCatalogue topics = topics("scan.");
        PhysicalEntity gone = TestCity.sensor("sensor/gone", 14, 53);
        try (WorldWriter writer = WorldWriter.open(kafka, topics)) {
            writer.apply(ChangeSet.upsert(List.of(gone, NAMED.with(EntityProperties.NONE), CITY.getFirst())));
            writer.apply(ChangeSet.builder().upsert(NAMED).delete(gone.id()).build());
        }

        assertThat(scan(topics)).containsExactlyInAnyOrder(NAMED, CITY.getFirst());
    }

    private static List<PhysicalEntity> scan(TopicCatalogue topics) throws Exception {
        List<PhysicalEntity> entities = new ArrayList<>();
        new EntitiesScan(kafka, topics).scan(entities::add);
        return entities;
    }

    @Test
    void shouldSkipAndCountWhatIsNotAnEntity() throws Exception {
        TopicCatalogue topics = topics("skip.");
        try (KafkaProducer<byte[], byte[]> producer = new KafkaProducer<>(kafka.producer("foreign"))) {
            producer.send(new ProducerRecord<>(topics.entities(), 0, ZONE.bytes(), new byte[] {1}))
                    .get();
        }
        SimpleMeterRegistry meters = new SimpleMeterRegistry();
        try (InMemoryWorld world = new InMemoryWorld(ResolutionLimits.DEFAULT);
                EntitiesFeed feed = EntitiesFeed.start(kafka, topics, world, meters)) {
            assertThat(feed.awaitReady(Duration.ofSeconds(30))).isTrue();
        }
        assertThat(meters.get("hereabouts.resolver.dropped")
                        .tag("reason", "undecodable_entity")
                        .counter()
                        .count())
                .isEqualTo(1);
    }

    @Test
    void shouldMirrorIdsAndCategoriesOnceAndThenTheDifference() throws Exception {
        TopicCatalogue topics = topics("mirror.");
        TestPostgis.Database database = TestPostgis.shared().newDatabase();
        PostgisConnection connection = PostgisConnection.of(database.url(), database.user(), database.password());
        try (PostgisWorld world = PostgisWorld.open(connection, ResolutionLimits.DEFAULT)) {
            world.apply(ChangeSet.upsert(CITY));
            assertThat(EntityMirror.sync(kafka, topics, world, count -> {})).isEqualTo(new Difference(CITY.size(), 0));
            assertThat(EntityMirror.sync(kafka, topics, world, count -> {})).isEqualTo(new Difference(0, 0));

            world.apply(ChangeSet.delete(List.of(ZONE)));
            assertThat(EntityMirror.sync(kafka, topics, world, count -> {})).isEqualTo(new Difference(0, 1));
            assertThat(EntityMirror.sync(kafka, topics, world, count -> {})).isEqualTo(new Difference(0, 0));

            PhysicalEntity sensor = TestCity.sensor("sensor/named", 15, 54);
            world.apply(ChangeSet.upsert(List.of(sensor)));
            assertThat(EntityMirror.sync(kafka, topics, world, count -> {})).isEqualTo(new Difference(1, 0));
            TreeSet<Category> categories = new TreeSet<>(sensor.categories());
            categories.add(Category.of("b"));
            world.apply(ChangeSet.upsert(
                    List.of(new PhysicalEntity(sensor.id(), sensor.geometry(), categories, sensor.properties()))));
            assertThat(EntityMirror.sync(kafka, topics, world, count -> {})).isEqualTo(new Difference(1, 0));

            world.apply(ChangeSet.upsert(
                    List.of(new PhysicalEntity(sensor.id(), GeometryCodec.readWkt("POINT (0.1 1e-7)"), categories))));
            assertThat(EntityMirror.sync(kafka, topics, world, count -> {})).isEqualTo(new Difference(1, 0));
            assertThat(pointOf(sensor.id().value(), new EntityPoints(), topics)).isEqualTo(new Location(0.1, 1e-7));
        }
        List<ConsumerRecord<byte[], byte[]>> records = TestEdge.dump(kafka, topics.entities(), topics.partitions());
        for (ConsumerRecord<byte[], byte[]> record : records) {
            if (record.value() != null && !Keys.isProbe(record.key())) {
                assertThat(Framing.decode(record.value(), Entity.class).getGeometry())
                        .isNull();
            }
        }
    }

    @Test
    void shouldAddTheMarkerToALineThatVersion4MirroredAndFollowItsGeometry() throws Exception {
        TopicCatalogue topics = topics("marker.");
        // Schema id 1,000,000,009, world version 1, the category "a", no geometry and no point.
        byte[] ofVersion4 = HexFormat.of().parseHex("003b9aca09" + "02" + "02026100" + "00" + "00");
        assertThat(Framing.decode(ofVersion4, Entity.class).getCategories()).containsExactly("a");
        EntityId id = EntityId.of("line");
        try (KafkaProducer<byte[], byte[]> producer = new KafkaProducer<>(kafka.producer("version-4"))) {
            int partition = Partitions.partitionOf(id.bytes(), topics.entityPartitions());
            producer.send(new ProducerRecord<>(topics.entities(), partition, id.bytes(), ofVersion4))
                    .get();
        }
        TestPostgis.Database database = TestPostgis.shared().newDatabase();
        PostgisConnection connection = PostgisConnection.of(database.url(), database.user(), database.password());
        try (PostgisWorld world = PostgisWorld.open(connection, ResolutionLimits.DEFAULT)) {
            for (int end : List.of(2, 4)) {
                world.apply(ChangeSet.upsert(List.of(new PhysicalEntity(
                        id,
                        GeometryCodec.readWkt("LINESTRING (0 1, " + end + " 1)"),
                        new TreeSet<>(List.of(Category.of("a")))))));

                assertThat(EntityMirror.sync(kafka, topics, world, count -> {})).isEqualTo(new Difference(1, 0));
                assertThat(EntityMirror.sync(kafka, topics, world, count -> {})).isEqualTo(new Difference(0, 0));

                assertThat(pointOf("line", EntityPoints.markers("", changed -> {}), topics))
                        .isEqualTo(new Location(end / 2.0, 1));
            }
        }
        assertThat(pointOf("line", new EntityPoints(), topics))
                .as("only a point locates messages")
                .isNull();
    }

    private static @Nullable Location pointOf(String entity, EntityPoints points, TopicCatalogue topics) {
        try (points) {
            points.load(kafka, topics, "points").close();
            return points.of(entity);
        }
    }

    @Test
    void shouldMirrorAnEntityWithoutAGeometryAndDropItsMarker() throws Exception {
        TopicCatalogue topics = topics("moving.");
        TestPostgis.Database database = TestPostgis.shared().newDatabase();
        PostgisConnection connection = PostgisConnection.of(database.url(), database.user(), database.password());
        try (PostgisWorld world = PostgisWorld.open(connection, ResolutionLimits.DEFAULT)) {
            for (var geometry : List.of(GeometryCodec.readWkt("LINESTRING (0 1, 2 1)"), PhysicalEntity.NO_GEOMETRY)) {
                world.apply(ChangeSet.upsert(
                        List.of(new PhysicalEntity(EntityId.of("ferry"), geometry, NAMED.categories()))));

                assertThat(EntityMirror.sync(kafka, topics, world, count -> {})).isEqualTo(new Difference(1, 0));
                assertThat(EntityMirror.sync(kafka, topics, world, count -> {})).isEqualTo(new Difference(0, 0));
            }
        }
        assertThat(pointOf("ferry", EntityPoints.markers("", changed -> {}), topics))
                .isNull();
    }

    private static InMemoryWorld scratch() {
        InMemoryWorld world = new InMemoryWorld(ResolutionLimits.DEFAULT);
        world.apply(ChangeSet.upsert(CITY));
        return world;
    }

    private static TopicCatalogue topics(String prefix) throws Exception {
        TopicCatalogue topics = new TopicCatalogue(broker.prefix() + prefix, 3, (short) 1, Duration.ofDays(1));
        try (TopicAdmin admin = new TopicAdmin(kafka, topics)) {
            admin.create(topics.fixed());
        }
        return topics;
    }
}
