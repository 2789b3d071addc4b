package io.hereabouts.system;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.hivemq.client.mqtt.mqtt5.message.publish.Mqtt5Publish;
import io.hereabouts.cli.launcher.EmbeddedStack;
import io.hereabouts.model.entity.Category;
import io.hereabouts.model.entity.EntityId;
import io.hereabouts.model.entity.PhysicalEntity;
import io.hereabouts.schemas.kafka.Partitions;
import io.hereabouts.testkit.mqtt.MqttPackets;
import io.hereabouts.testkit.mqtt.MqttTestClient;
import io.hereabouts.testkit.postgis.TestPostgis;
import io.hereabouts.world.writing.WorldTarget;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.NavigableSet;
import java.util.Queue;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.ConcurrentSkipListSet;
import java.util.concurrent.Semaphore;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.locationtech.jts.geom.Coordinate;
import org.locationtech.jts.geom.Envelope;
import org.locationtech.jts.geom.GeometryFactory;

/** Tests that a subscriber's neighborhood follows changes of the world model, without any action by the subscriber. */
@Tag("slow")
class ChangingWorldIT {

    private static final Duration LONG = Duration.ofSeconds(60);
    private static final GeometryFactory GEOMETRY = new GeometryFactory();
    private static final String IN_ZONE = "{\"stages\":[{\"references\":[\"zone/1\"],\"categories\":[\"sensor\"]}]}";
    private static final PhysicalEntity ZONE = entity("zone/1", "zone", new Envelope(13, 14, 52, 53));
    private static final String STATUS = "$hereabouts/neighborhoods/here";
    private static final int SWAPS = Integer.getInteger("hereabouts.world.swaps", 4);
    private static final int IN_FLIGHT = 50;

    @TempDir
    Path directory;

    @Test
    void shouldFollowTheWorldInMemory() throws Exception {
        run();
    }

    @Test
    void shouldFollowTheWorldInPostgis() throws Exception {
        TestPostgis.Database database = TestPostgis.shared().newDatabase();
        run(
                "world.kind=postgis",
                "world.postgis.url=" + database.url(),
                "world.postgis.user=" + database.user(),
                "world.postgis.password=" + database.password());
    }

    private void run(String... worldSettings) throws Exception {
        try (Cluster cluster = new Cluster(directory)) {
            EntityId first = EntityId.of("sensor/a");
            EntityId second = ofSamePartition(first, cluster.topics.partitions());
            EmbeddedStack stack = cluster.startStack(List.of(ZONE, inside(first), outside(second)), worldSettings);
            WorldTarget target = cluster.add(stack.wiring().worldTarget());
            swap(stack, target, first, second);
            addMoveAndDelete(stack, target);
        }
    }

    /**
     * Repeatedly swaps two entities of one partition in and out of the zone while publishing about them in turn. A
     * change takes effect at one point in the partition, so at any time exactly one of the two must be in the
     * neighborhood.
     */
    private static void swap(EmbeddedStack stack, WorldTarget target, EntityId first, EntityId second)
            throws Exception {
        try (Subscriber subscriber = new Subscriber(stack.mqttPort(), "swap")) {
            int published = 0;
            for (int swaps = 0; swaps <= SWAPS; swaps++) {
                // The first entity has the even numbers and the second the odd ones. Each swap changes which is inside.
                int parity = swaps % 2;
                int from = published;
                while (subscriber.inside.tailSet(from).stream().noneMatch(number -> number % 2 == parity)) {
                    subscriber.publish(published, published % 2 == 0 ? first : second);
                    published++;
                }
                if (swaps < SWAPS) {
                    target.upsert(parity == 0 ? outside(first) : inside(first));
                    target.upsert(parity == 0 ? inside(second) : outside(second));
                    target.finish();
                }
            }
            int all = published;
            await().atMost(LONG).until(() -> subscriber.received.size() == all);
            check(subscriber.inside, published);
        }
    }

    private static void check(NavigableSet<Integer> received, int published) {
        int switches = 0;
        int before = -2;
        for (int number : received) {
            int step = number - before;
            assertThat(step)
                    .as(
                            "from %d to %d of %d: two is the same entity's next, one or three a swap",
                            before, number, published)
                    .isBetween(1, 3);
            switches += step == 2 ? 0 : 1;
            before = number;
        }
        assertThat(switches).isEqualTo(SWAPS);
        System.out.printf(
                "changing world: %d swaps in %d publications, %d received%n", SWAPS, published, received.size());
    }

    /**
     * Adds, moves and deletes an entity, and deletes and restores the zone. Checks the neighborhood after each change.
     */
    private static void addMoveAndDelete(EmbeddedStack stack, WorldTarget target) throws Exception {
        EntityId id = EntityId.of("sensor/new");
        try (Subscriber subscriber = new Subscriber(stack.mqttPort(), "come")) {
            subscriber.awaitInside(id, false);
            target.upsert(inside(id));
            target.finish();
            subscriber.awaitInside(id, true);
            String before = subscriber.awaitStatus("\"state\":\"resolved\",\"entities\":2,");

            target.delete(ZONE.id());
            target.finish();
            subscriber.awaitInside(id, false);
            assertThat(subscriber.awaitStatus("\"missing\":[\"zone/1\"]")).contains("\"entities\":0,");
            target.upsert(ZONE);
            target.finish();
            subscriber.awaitInside(id, true);
            assertThat(subscriber.awaitStatus("\"state\":\"resolved\",\"entities\":2,"))
                    .isNotEqualTo(before);

            target.upsert(outside(id));
            target.finish();
            subscriber.awaitInside(id, false);
            target.upsert(inside(id));
            target.finish();
            subscriber.awaitInside(id, true);
            target.delete(id);
            target.finish();
            subscriber.awaitInside(id, false);
        }
    }

    /**
     * A client with both a plain and a neighborhood subscription. It receives every publication once, with the
     * neighborhood's id if the entity is in the neighborhood.
     */
    private static final class Subscriber implements AutoCloseable {
        private final String topic;
        private final MqttTestClient client;
        private final Semaphore inFlight = new Semaphore(IN_FLIGHT);
        private final Set<Integer> received = ConcurrentHashMap.newKeySet();
        private final NavigableSet<Integer> inside = new ConcurrentSkipListSet<>();
        private final Queue<String> failures = new ConcurrentLinkedQueue<>();
        /** The last status message of the neighborhood. */
        private volatile String status = "";

        private int next;

        Subscriber(int port, String topic) {
            this.topic = topic;
            this.client = MqttTestClient.connected(port, topic, this::add);
            assertThat(client.subscribeAsync(topic, 1).join().refused()).isFalse();
            assertThat(client.subscribeAsync(STATUS, 1).join().refused()).isFalse();
            assertThat(client.subscribeAsync(topic, 1, IN_ZONE, "here").join().refused())
                    .isFalse();
        }

        private void add(Mqtt5Publish publish) {
            String payload = MqttPackets.payload(publish);
            if (publish.getTopic().toString().equals(STATUS)) {
                status = payload;
                return;
            }
            inFlight.release();
            int number = Integer.parseInt(payload);
            boolean isIn = MqttPackets.propertyValue(publish, "neighborhood-id") != null;
            if (isIn) {
                inside.add(number);
            }
            if (!received.add(number)) {
                failures.add("duplicate: " + number);
            }
        }

        /**
         * Publishes a number about the entity. Blocks while too many publications have not come back yet, so that the
         * subscriber does not fall ever further behind.
         */
        void publish(int number, EntityId entity) throws InterruptedException {
            inFlight.acquire();
            var _ = client.publishAsync(topic, 1, String.valueOf(number), entity.value())
                    .thenAccept(ack -> {
                        if (ack.refused()) {
                            failures.add("refused: " + number + " " + ack);
                        }
                    });
        }

        /**
         * Publishes about the entity until the deliveries show that its membership in the neighborhood is as expected.
         */
        void awaitInside(EntityId entity, boolean expected) {
            await().atMost(LONG).until(() -> {
                int number = next++;
                publish(number, entity);
                await().atMost(LONG).until(() -> received.contains(number));
                return inside.contains(number) == expected;
            });
        }

        String awaitStatus(String part) {
            return await().atMost(LONG).until(() -> status, s -> s.contains(part));
        }

        @Override
        public void close() {
            client.close();
            assertThat(failures).isEmpty();
        }
    }

    private static EntityId ofSamePartition(EntityId id, int partitions) {
        return IntStream.range(0, 10_000)
                .mapToObj(i -> EntityId.of("sensor/b" + i))
                .filter(other -> Partitions.partitionOf(other, partitions) == Partitions.partitionOf(id, partitions))
                .findFirst()
                .orElseThrow();
    }

    private static PhysicalEntity inside(EntityId id) {
        return entity(id.value(), "sensor", new Envelope(new Coordinate(13.5, 52.5)));
    }

    private static PhysicalEntity outside(EntityId id) {
        return entity(id.value(), "sensor", new Envelope(new Coordinate(15.5, 52.5)));
    }

    private static PhysicalEntity entity(String id, String category, Envelope place) {
        return new PhysicalEntity(
                EntityId.of(id), GEOMETRY.toGeometry(place), new TreeSet<>(List.of(Category.of(category))));
    }
}
