package io.hereabouts.resolver;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.hereabouts.model.entity.EntityId;
import io.hereabouts.model.entity.PhysicalEntity;
import io.hereabouts.model.interest.EdgeId;
import io.hereabouts.model.neighborhood.NeighborhoodDescriptor;
import io.hereabouts.schemas.avro.NeighborhoodStatus;
import io.hereabouts.schemas.avro.Resolved;
import io.hereabouts.testkit.postgis.TestPostgis;
import io.hereabouts.world.ChangeSet;
import io.hereabouts.world.ResolutionLimits;
import io.hereabouts.world.memory.InMemoryWorld;
import io.hereabouts.world.postgis.PostgisConnection;
import io.hereabouts.world.postgis.PostgisWorld;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.AlterConfigOp;
import org.apache.kafka.clients.admin.ConfigEntry;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.config.TopicConfig;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests that {@code filters} follows changes of the world model while edges add and withdraw interests. */
class ChangingWorldIT extends ResolverFixture {

    private static final Duration LONG = Duration.ofSeconds(60);
    private static final List<PhysicalEntity> CITY = TestCity.entities(7, 1_000);
    private static final List<PhysicalEntity> ZONES = CITY.subList(0, TestCity.ZONES);
    private static final NeighborhoodDescriptor ZONE_55 = TestCity.sensorsIn("zone/55");

    @Override
    InMemoryWorld newCity() {
        InMemoryWorld world = new InMemoryWorld(ResolutionLimits.DEFAULT);
        world.apply(ChangeSet.upsert(CITY));
        return world;
    }

    private Resolver launch() throws InterruptedException {
        return launch(Duration.ZERO);
    }

    /** Two resolvers share the work, and one of them stops halfway through the test. */
    @Test
    void shouldEndWithWhatResolutionFromScratchGives() throws Exception {
        Resolver first = launch();
        launch();
        Random random = new Random(1);
        Map<Integer, Long> zones = new HashMap<>();
        for (int step = 0; step < 150; step++) {
            if (step == 75) {
                first.close();
            }
            int zone = random.nextInt(TestCity.ZONES);
            if (random.nextInt(3) > 0) {
                world.apply(TestCity.change(random));
            } else if (zones.remove(zone) == null) {
                zones.put(zone, edge.join(TestCity.sensorsIn("zone/" + zone), "air/#"));
            } else {
                leave(zone);
            }
        }
        zones.forEach((zone, request) -> {
            if (edge.answer(request).getReasonCode() != 0) {
                leave(zone);
            }
        });

        await().atMost(LONG).untilAsserted(this::assertFilters);
    }

    /** Each resolver has its own in-memory world model, or its own connections to one shared PostGIS database. */
    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void shouldShareTheNeighborhoods(boolean postgis) throws Exception {
        TestPostgis.Database database = TestPostgis.shared().newDatabase();
        List<FaultyWorld> worlds = new ArrayList<>();
        for (int i = 0; i < 2; i++) {
            FaultyWorld own = open(new FaultyWorld(
                    postgis
                            ? PostgisWorld.open(
                                    PostgisConnection.of(database.url(), database.user(), database.password()),
                                    ResolutionLimits.DEFAULT)
                            : newCity()));
            if (postgis && i == 0) {
                own.apply(ChangeSet.upsert(CITY));
            }
            worlds.add(own);
            launch(Duration.ZERO, own);
        }

        int[] zone = {0};
        // The test retries because the consumer group may rebalance a moment after its second member has joined.
        await().atMost(LONG).until(() -> {
            edge.answer(edge.join(TestCity.sensorsIn("zone/" + zone[0]++ % TestCity.ZONES), "air/#"));
            return worlds.stream().allMatch(world -> world.resolutions.get() > 2);
        });
        assertFilters();

        ChangeSet gone = ChangeSet.delete(List.of(EntityId.of("zone/0"), EntityId.of("sensor/1")));
        city.apply(gone);
        for (FaultyWorld own : postgis ? worlds.subList(0, 1) : worlds) {
            own.apply(gone);
        }
        await().atMost(LONG).untilAsserted(this::assertFilters);
    }

    private void leave(int zone) {
        edge.leave(TestCity.interest(TestCity.sensorsIn("zone/" + zone), "air/#", edge.id));
    }

    @Test
    void shouldResolveAgainOnlyWhatAChangeCanAffect() throws Exception {
        launch();
        List<Long> requests = new ArrayList<>();
        for (int zone = 0; zone < TestCity.ZONES; zone++) {
            requests.add(edge.join(TestCity.sensorsIn("zone/" + zone), "air/#"));
        }
        requests.forEach(edge::answer);
        world.resolutions.set(0);

        PhysicalEntity moved = TestCity.sensor("sensor/1", 13.015, 52.015);
        world.apply(ChangeSet.upsert(List.of(moved)));

        await().atMost(LONG).untilAsserted(this::assertFilters);
        System.out.printf(
                "one sensor moved: %.0f neighborhoods spared, %.0f resolved again%n",
                count("hereabouts.resolver.footprints", "outcome", "unaffected"),
                count("hereabouts.resolver.footprints", "outcome", "affected"));
        assertThat(count("hereabouts.resolver.footprints", "outcome", "affected"))
                .isBetween(1.0, 4.0);
        assertThat(count("hereabouts.resolver.footprints", "outcome", "unaffected"))
                .isGreaterThanOrEqualTo(96);
        assertThat(world.resolutions.get()).isLessThanOrEqualTo(4);
    }

    @Test
    void shouldLoseADeletedReferenceAndFindItAgain() throws Exception {
        launch();
        edge.answer(edge.join(ZONE_55, "air/#"));
        EntityId zone = EntityId.of("zone/55");

        world.apply(ChangeSet.delete(List.of(zone)));

        await().atMost(LONG).untilAsserted(() -> assertThat(view().compacted()).isEmpty());
        Resolved late = edge.answer(edge.send(TestCity.interest(ZONE_55, "late", edge.id), ZONE_55.canonicalText()));
        assertThat(late.getReasonCode()).isEqualTo(0x83);
        assertThat(late.getReasonString()).contains("unknown entity 'zone/55'");
        await().atMost(LONG)
                .untilAsserted(() -> assertThat(edge.statuses.get(ZONE_55.id()))
                        .isEqualTo(new NeighborhoodStatus(
                                ZONE_55.id().value(), city.version(), 0, List.of("zone/55"), "", "", null)));

        world.apply(ChangeSet.upsert(List.of(ZONES.get(55))));

        await().atMost(LONG).untilAsserted(() -> {
            assertThat(view().compacted()).isNotEmpty();
            assertFilters();
        });
        await().atMost(LONG)
                .untilAsserted(() -> assertThat(edge.statuses.get(ZONE_55.id()))
                        .satisfies(status -> assertThat(status.getMissing()).isEmpty())
                        .satisfies(status -> assertThat(status.getEntityCount()).isPositive()));
    }

    @Test
    void shouldRepeatAStatusThatKafkaHasRejected() throws Exception {
        Admin admin = open(Admin.create(kafka.base("test")));
        var topic = new ConfigResource(ConfigResource.Type.TOPIC, topics.deliveries(EdgeId.of("narrow")));
        String limit = TopicConfig.MAX_MESSAGE_BYTES_CONFIG;
        // A reply fits into this limit, but a status does not.
        admin.createTopics(List.of(new NewTopic(topic.name(), 1, (short) 1).configs(Map.of(limit, "125"))))
                .all()
                .get();
        TestEdge narrow = open(new TestEdge(kafka, topics, "narrow"));
        launch();
        narrow.answer(narrow.join(ZONE_55, "air/#"));

        world.apply(ChangeSet.delete(List.of(EntityId.of("zone/55"))));
        await().atMost(LONG).until(() -> count("hereabouts.resolver.dropped", "reason", "reply_failed") > 0);
        var lift = new AlterConfigOp(new ConfigEntry(limit, null), AlterConfigOp.OpType.DELETE);
        admin.incrementalAlterConfigs(Map.of(topic, List.of(lift))).all().get();

        await().atMost(LONG).until(() -> narrow.statuses.containsKey(ZONE_55.id()));
    }

    @Test
    void shouldKnowAfterARestoreWhichReferencesAreDeleted() throws Exception {
        NeighborhoodDescriptor twoZones = TestCity.descriptor(
                "{\"stages\":[{\"references\":[\"zone/44\",\"zone/55\"],\"categories\":[\"sensor\"]}]}");
        Resolver first = launch();
        edge.answer(edge.join(twoZones, "air/#"));
        world.apply(ChangeSet.delete(List.of(EntityId.of("zone/55"))));
        await().atMost(LONG).until(() -> edge.statuses.containsKey(twoZones.id()));
        first.close();
        edge.statuses.clear();
        world.resolutions.set(0);

        launch();

        Resolved late = edge.answer(edge.send(TestCity.interest(twoZones, "late", edge.id), twoZones.canonicalText()));
        assertThat(late.getReasonCode()).isEqualTo(0x83);
        assertThat(late.getReasonString()).contains("unknown entity 'zone/55'");
        await().atMost(LONG)
                .untilAsserted(() -> assertThat(edge.statuses.get(twoZones.id()))
                        .satisfies(status -> assertThat(status.getMissing()).hasToString("[zone/55]")));
        assertThat(world.resolutions).hasValue(0);
    }

    @Test
    void shouldCatchUpWithWhatChangedWhileNoResolverRan() throws Exception {
        Resolver first = launch();
        edge.answer(edge.join(ZONE_55, "air/#"));
        edge.answer(edge.join(TestCity.sensorsIn("zone/empty"), "air/#"));
        first.close();

        world.apply(ChangeSet.upsert(
                List.of(TestCity.sensor("sensor/new", 13.055, 52.055), TestCity.sensor("sensor/far", 14.005, 53.005))));
        launch();

        await().atMost(LONG).untilAsserted(() -> {
            assertFilters();
            assertThat(view().compacted().toString()).contains("sensor/new").contains("sensor/far");
        });
    }

    @Test
    void shouldTryAgainWhenTheWorldWasAway() throws Exception {
        launch();
        edge.answer(edge.join(ZONE_55, "air/#"));
        world.resolutions.set(0);
        world.down = true;

        world.apply(ChangeSet.upsert(List.of(TestCity.sensor("sensor/new", 13.055, 52.055))));

        await().atMost(LONG).untilAsserted(() -> assertThat(world.resolutions).hasPositiveValue());
        assertThat(view().compacted()).isNotEmpty();
        world.down = false;
        await().atMost(LONG).untilAsserted(() -> {
            assertFilters();
            assertThat(view().compacted().toString()).contains("sensor/new");
        });
    }
}
