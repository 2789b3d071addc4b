package io.hereabouts.system;

import static io.hereabouts.system.FieldStack.QOS_1;
import static io.hereabouts.system.FieldStack.awaitPayloads;
import static io.hereabouts.testkit.mqtt.MqttPackets.propertyValues;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.hereabouts.bridge.Edge;
import io.hereabouts.cli.launcher.EmbeddedStack;
import io.hereabouts.model.entity.Category;
import io.hereabouts.model.entity.EntityId;
import io.hereabouts.model.entity.PhysicalEntity;
import io.hereabouts.runtime.kafka.TopicReader;
import io.hereabouts.schemas.avro.EntityState;
import io.hereabouts.schemas.avro.StateFix;
import io.hereabouts.schemas.geometry.GeometryCodec;
import io.hereabouts.schemas.record.Framing;
import io.hereabouts.testkit.mqtt.MqttTestClient;
import io.hereabouts.testkit.postgis.TestPostgis;
import io.hereabouts.world.ChangeSet;
import io.hereabouts.world.feed.WorldWriter;
import io.hereabouts.world.writing.WorldTarget;
import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.time.Duration;
import java.time.Instant;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.UUID;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.io.TempDir;

/** Tests that a client with {@code locates-client} is where its entity is, on a secured stack with a tracker. */
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
class EntityLocationIT {

    private static final String SECURITY = """
            users:
              mast: {password: '%1$s', roles: [all], location: 'POINT (2.3 48.8)'}
              tenant: {password: '%1$s', roles: [tenant]}
            anonymous: {roles: [all]}
            roles:
              all:
                publish: [{topics: '#', about: anything}]
                subscribe: [{topics: '#', geofences: true}]
                permissions: [read-world]
              tenant:
                publish: [{topics: '#', about: {entities: ['%2$s']}}]
                subscribe: [{topics: '#'}]
            """;
    private static final String RULES = """
            publish:
              - {topic: 'lamp/{id}', entity: 'lamp/{id}', locates-client: true}
              - topic: 'van/{id}/#'
                entity: 'van/{id}'
                location: {lon: /lon, lat: /lat}
                time: /t
                locates-client: true
            """;
    private static final String HASH = Passwords.cheapHash("secret");
    private static final String DISTRICT = "ENTITY (district/mitte)";
    private static final String PARIS = "CIRCLE (2.3 48.8, 500)";
    private final long daysAgo = Instant.now().minus(Duration.ofDays(3)).getEpochSecond();

    private Path directory;
    private Cluster cluster;
    private EmbeddedStack stack;
    private MqttTestClient office;

    @BeforeAll
    void start(@TempDir Path temporary) throws Exception {
        directory = temporary;
        cluster = new Cluster(directory, 2);
        stack = cluster.startStack(
                List.of(),
                "security.file=" + grantTenant("van/leased"),
                "security.reload=50ms",
                "rules.file=" + Files.writeString(directory.resolve("rules.yaml"), RULES));
        put("district/mitte", "POLYGON ((13 52, 14 52, 14 53, 13 53, 13 52))");
        for (String id : List.of("lamp/1", "lamp/2", "lamp/3", "lamp/moved", "lamp/quiet", "van/parked")) {
            put(id, "POINT (13.4 52.5)");
        }
        put("lamp/strip", "LINESTRING (12 52.5, 15 52.5)");
        cluster.add(stack.startTracker(new SimpleMeterRegistry()));
        office = client(stack.mqttPort());
    }

    @AfterAll
    void stop() {
        cluster.close();
    }

    @Test
    void shouldReachALampFromItsFirstMessage() {
        int port = cluster.startEdge("cold").port();
        MqttTestClient lamp = client(port);
        MqttTestClient strip = client(port);
        MqttTestClient unknown = client(port);

        lamp.publish("lamp/1", QOS_1, "on");
        strip.publish("lamp/strip", QOS_1, "on");
        unknown.publish("lamp/unknown", QOS_1, "on");

        assertThat(reached(DISTRICT, lamp, strip, unknown)).containsExactly(lamp, strip);
        assertThat(reached("CIRCLE (13.5 52.5, 10)", lamp, strip)).containsExactly(strip);
    }

    @Test
    void shouldFollowTheWorldModelAndGiveALampNoFix() {
        MqttTestClient lamp = client(stack.mqttPort());
        MqttTestClient fenced = client(stack.mqttPort());
        fenced.subscribe("lamp/moved", QOS_1, "geofence", DISTRICT);
        MqttTestClient events = client(stack.mqttPort());
        events.subscribe("lamp/moved", QOS_1, "geofence", DISTRICT, "detect", "enter");

        lamp.publish("lamp/moved", QOS_1, "on");

        awaitPayloads(fenced, "on");
        assertThat(reached(DISTRICT, lamp, events)).containsExactly(lamp);
        assertThat(events.payloads()).doesNotContain("on");
        assertThat(awaitState("lamp/moved", state -> true).getFix()).isNull();
        put("lamp/moved", "POINT (2.3 48.8)");
        await().until(() -> reached(PARIS, lamp).contains(lamp));
        apply(ChangeSet.delete(List.of(EntityId.of("lamp/moved"))));
        await().until(() -> reached(PARIS, lamp).isEmpty());
    }

    @Test
    void shouldReachAVanWhereItWasParkedDaysAgoThroughAnotherEdge() {
        client(stack.mqttPort())
                .publish("van/parked/gps", QOS_1, "{}", "location", "geo:48.8,2.3;u=40", "event-time", daysLater(0));
        StateFix parked =
                awaitState("van/parked", state -> state.getFix() != null).getFix();
        Edge other = cluster.startEdge("other");
        MqttTestClient van = client(other.port());
        MqttTestClient uploading = client(other.port());
        MqttTestClient events = client(other.port());
        events.subscribe("van/parked/status", QOS_1, "geofence", PARIS, "detect", "enter");

        van.publish("van/parked/hello", QOS_1, "{}");
        uploading.publish("van/parked/gps", QOS_1, inBerlin(daysAgo - 60));

        assertThat(reached(PARIS, van, uploading)).containsExactly(van, uploading);
        van.publish("van/parked/status", QOS_1, "{\"t\":" + (daysAgo - 3_600) + "}");
        await().until(() -> events.received().stream()
                .anyMatch(message -> !propertyValues(message, "detect").isEmpty()));
        assertThat(awaitState("van/parked", state -> state.toString().contains("van/parked/status"))
                        .getFix())
                .isEqualTo(parked);
        van.publish("van/parked/gps", QOS_1, inBerlin(daysAgo + 60));
        van.publish("van/parked/hello", QOS_1, "{}");
        assertThat(reached(DISTRICT, van)).containsExactly(van);
        await().until(() -> reached(DISTRICT, uploading).contains(uploading));
    }

    @Test
    void shouldLocateNoGatewayNoReplayAndNoClientWithoutAGrant() {
        MqttTestClient gateway = client(stack.mqttPort());
        gateway.publish("lamp/2", QOS_1, "on");
        gateway.publish("lamp/3", QOS_1, "on");
        gateway.publish("lamp/2", QOS_1, "on");
        MqttTestClient replay = client(stack.mqttPort());
        replay.publish("lamp/2", QOS_1, "on", "replayed", "true");
        MqttTestClient pinned = loggedIn("mast");
        pinned.publish("lamp/2", QOS_1, "on");
        MqttTestClient tenant = loggedIn("tenant");
        assertThat(tenant.publishAsync("lamp/2", 1, "on").join().code()).isEqualTo(0x87);
        MqttTestClient lamp = client(stack.mqttPort());
        lamp.publish("lamp/2", QOS_1, "on");

        assertThat(reached(DISTRICT, gateway, replay, pinned, tenant, lamp)).containsExactly(lamp);
        assertThat(reached(PARIS, pinned)).containsExactly(pinned);
    }

    @Test
    void shouldStopFollowingAnEntityWhenTheGrantIsRevoked() throws Exception {
        MqttTestClient tenant = loggedIn("tenant");
        MqttTestClient van = client(stack.mqttPort());
        tenant.publish("van/leased/hello", QOS_1, "{}");
        van.publish("van/leased/hello", QOS_1, "{}");
        grantTenant("van/other");
        await().until(() ->
                tenant.publishAsync("van/leased/hello", 1, "{}").join().code() == 0x87);

        client(stack.mqttPort()).publish("van/leased/gps", QOS_1, inBerlin(daysAgo));

        await().until(() -> reached(DISTRICT, van).contains(van));
        assertThat(reached(DISTRICT, tenant)).isEmpty();
    }

    @Test
    void shouldLetAnOldFixExpireButNotAPlaceInTheWorldModel() {
        office.publish("old", QOS_1, "", "entity", "van/old", "location", "geo:52.5,13.4", "event-time", daysLater(0));
        office.publish("new", QOS_1, "", "entity", "van/new", "location", "geo:52.5,13.4", "event-time", daysLater(2));
        awaitState("van/old", state -> state.getFix() != null);
        awaitState("van/new", state -> state.getFix() != null);
        int port = cluster.startEdge("expiring", config -> config.set("edge.location-max-age", "48h"))
                .port();
        MqttTestClient old = client(port);
        MqttTestClient recent = client(port);
        MqttTestClient lamp = client(port);

        old.publish("van/old/hello", QOS_1, "{}");
        recent.publish("van/new/hello", QOS_1, "{}");
        lamp.publish("lamp/quiet", QOS_1, "on");

        assertThat(reached(DISTRICT, old, recent, lamp)).containsExactly(recent, lamp);
    }

    @Test
    void shouldPlaceLinesAndAreasOfPostgisAsThoseInMemory(@TempDir Path other) throws Exception {
        List<PhysicalEntity> world = List.of(
                site("lamp/row", "MULTILINESTRING ((12 52.5, 13 52.5), (13.25 52.5, 15.25 52.5))"),
                site(
                        "lamp/ring",
                        "POLYGON ((13 52, 17 52, 17 53, 13 53, 13 52), (14 52.1, 16.5 52.1, 16.5 52.9,"
                                + " 14 52.9, 14 52.1))"));
        apply(ChangeSet.upsert(world));
        TestPostgis.Database database = TestPostgis.shared().newDatabase();
        try (Cluster second = new Cluster(other, 1)) {
            EmbeddedStack postgis = second.startStack(
                    world,
                    "world.kind=postgis",
                    "world.postgis.url=" + database.url(),
                    "world.postgis.user=" + database.user(),
                    "world.postgis.password=" + database.password(),
                    "rules.file=" + directory.resolve("rules.yaml"));
            for (int port : List.of(cluster.startEdge("memory").port(), postgis.mqttPort())) {
                try (MqttTestClient row = client(port);
                        MqttTestClient ring = client(port)) {
                    row.publish("lamp/row", QOS_1, "on");
                    ring.publish("lamp/ring", QOS_1, "on");

                    assertThat(reachedFrom(row, "CIRCLE (13.75 52.5, 1)", row, ring))
                            .containsExactly(row);
                    assertThat(reachedFrom(row, "CIRCLE (13.5 52.5, 1)", row, ring))
                            .containsExactly(ring);
                }
            }

            try (MqttTestClient row = client(postgis.mqttPort());
                    WorldTarget target = postgis.wiring().worldTarget()) {
                row.publish("lamp/row", QOS_1, "on");
                target.upsert(site("lamp/row", "LINESTRING (2.2 48.8, 2.4 48.8)"));
                target.finish();

                await().until(() -> reachedFrom(row, PARIS, row).contains(row));
            }
        }
    }

    /** Sends a message to an area, and returns the clients that receive it. */
    private List<MqttTestClient> reached(String geofence, MqttTestClient... clients) {
        return reachedFrom(office, geofence, clients);
    }

    private static List<MqttTestClient> reachedFrom(MqttTestClient sender, String geofence, MqttTestClient... clients) {
        String id = UUID.randomUUID().toString();
        sender.publish("commands", QOS_1, id, "geofence", geofence);
        sender.publish("commands", QOS_1, "after " + id);
        await().until(() -> Stream.of(clients).allMatch(each -> each.payloads().contains("after " + id)));
        return Stream.of(clients).filter(each -> each.payloads().contains(id)).toList();
    }

    private MqttTestClient client(int port) {
        return subscribed(MqttTestClient.connected(port, UUID.randomUUID().toString()));
    }

    private MqttTestClient loggedIn(String user) {
        return subscribed(
                MqttTestClient.builder(stack.mqttPort(), UUID.randomUUID().toString())
                        .credentials(user, "secret")
                        .build()
                        .connect());
    }

    private MqttTestClient subscribed(MqttTestClient client) {
        cluster.add(client).subscribe("commands", QOS_1);
        return client;
    }

    private Path grantTenant(String entity) throws Exception {
        String security = SECURITY.formatted(HASH, entity);
        return Files.move(
                Files.writeString(directory.resolve("next.yaml"), security),
                directory.resolve("security.yaml"),
                StandardCopyOption.ATOMIC_MOVE);
    }

    private static String inBerlin(long second) {
        return "{\"lon\":13.4,\"lat\":52.5,\"t\":" + second + "}";
    }

    private String daysLater(int days) {
        return Instant.ofEpochSecond(daysAgo).plus(Duration.ofDays(days)).toString();
    }

    private void put(String id, String wkt) {
        apply(ChangeSet.upsert(List.of(site(id, wkt))));
    }

    private static PhysicalEntity site(String id, String wkt) {
        return new PhysicalEntity(
                EntityId.of(id), GeometryCodec.readWkt(wkt), new TreeSet<>(Set.of(Category.of("site"))));
    }

    private void apply(ChangeSet changes) {
        try (WorldWriter writer =
                WorldWriter.open(stack.wiring().kafka(), stack.wiring().topics())) {
            writer.apply(changes);
        }
    }

    private EntityState awaitState(String entity, Predicate<EntityState> condition) {
        return await().atMost(Duration.ofMinutes(2))
                .until(
                        () -> {
                            Map<String, byte[]> states = new HashMap<>();
                            TopicReader.readAll(
                                    stack.wiring().kafka(),
                                    stack.wiring().topics().state(),
                                    record -> states.put(new String(record.key(), UTF_8), record.value()));
                            byte[] value = states.get(entity);
                            return value == null ? null : Framing.decode(value, EntityState.class);
                        },
                        state -> state != null && condition.test(state));
    }
}
