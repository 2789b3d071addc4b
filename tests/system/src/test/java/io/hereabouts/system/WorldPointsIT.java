package io.hereabouts.system;

import static com.hivemq.client.mqtt.datatypes.MqttQos.AT_LEAST_ONCE;
import static io.hereabouts.tracker.TrackerDriver.site;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.hivemq.client.mqtt.mqtt5.datatypes.Mqtt5UserProperties;
import io.hereabouts.cli.launcher.Wiring;
import io.hereabouts.cluster.publish.PublicationSink;
import io.hereabouts.connectors.source.KafkaPublications;
import io.hereabouts.model.entity.Category;
import io.hereabouts.model.entity.EntityId;
import io.hereabouts.model.entity.PhysicalEntity;
import io.hereabouts.runtime.kafka.TopicReader;
import io.hereabouts.runtime.settings.StackSettings;
import io.hereabouts.schemas.avro.LonLat;
import io.hereabouts.schemas.avro.Publication;
import io.hereabouts.schemas.mqtt.Fixes;
import io.hereabouts.schemas.mqtt.UserPropertyNames;
import io.hereabouts.schemas.record.Framing;
import io.hereabouts.schemas.record.UndecodableException;
import io.hereabouts.testkit.mqtt.MqttTestClient;
import io.hereabouts.testkit.postgis.TestPostgis;
import io.hereabouts.world.ChangeSet;
import io.hereabouts.world.writing.WorldTarget;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests where the messages about entities of the world model are located, without a resolver or a tracker. */
class WorldPointsIT {

    private static final List<PhysicalEntity> WORLD = List.of(
            site("sensor/1", "POINT (1 1)", Map.of()),
            site("sensor/2", "POINT (2 2)", Map.of()),
            site("van/1", "POINT (3 3)", Map.of()),
            site("road/1", "LINESTRING (4 4, 5 5)", Map.of()),
            new PhysicalEntity(
                    EntityId.of("phone/1"), PhysicalEntity.NO_GEOMETRY, new TreeSet<>(Set.of(Category.of("phone")))));

    private Cluster cluster;
    private int port;
    private int clients;

    @BeforeEach
    void start(@TempDir Path directory) throws Exception {
        cluster = new Cluster(directory, 1);
        cluster.applyRules("publish: [{topic: list, each: payload, entity: 'sensor/{item.id}', to: item}]");
    }

    @AfterEach
    void stop() {
        cluster.close();
    }

    @Test
    void shouldLocateMessagesWithTheWorldModelInMemory() throws Exception {
        checkLocations(cluster.settings());
    }

    @Test
    void shouldLocateMessagesWithTheWorldModelInPostgis() throws Exception {
        TestPostgis.Database database = TestPostgis.shared().newDatabase();
        checkLocations(cluster.settings(
                "world.kind=postgis",
                "world.postgis.url=" + database.url(),
                "world.postgis.user=" + database.user(),
                "world.postgis.password=" + database.password()));
    }

    private void checkLocations(StackSettings settings) throws Exception {
        change(settings, ChangeSet.upsert(WORLD));
        port = cluster.startEdge("e").port();

        MqttTestClient will = connectWithWillAbout("van/1");
        MqttTestClient device = connect();
        device.publish("first", AT_LEAST_ONCE, "", "entity", "sensor/1");
        device.publish("list", AT_LEAST_ONCE, "[{\"id\": 2}, {\"id\": 9}]");
        device.publish("own", AT_LEAST_ONCE, "", "entity", "van/1", "location", "POINT (7 7)");
        device.publish("replayed", AT_LEAST_ONCE, "", "entity", "van/1", "replayed", "true");
        for (String entity : List.of("sensor/1", "van/1", "road/1", "phone/1")) {
            MqttTestClient gateway = connect();
            gateway.publish("hereabouts/location", AT_LEAST_ONCE, "POINT (8 8)");
            gateway.publish("forwarded", AT_LEAST_ONCE, "", "entity", entity);
        }
        try (PublicationSink source = new KafkaPublications(settings, cluster.topics).openUnchecked()) {
            for (String entity : List.of("sensor/2", "road/1")) {
                source.send(
                        EntityId.of(entity),
                        PublicationSink.command("test", "source", "").build());
            }
            source.sendWithoutFix(
                    EntityId.of("sensor/2"),
                    PublicationSink.command("test", "clearing", "").build());
            source.flush();
        }
        will.disconnectWithWill();

        await().untilAsserted(() -> assertThat(publications())
                .containsExactly(
                        "first sensor/1 is at 1",
                        "item sensor/2 is at 2",
                        "item sensor/9 is nowhere",
                        "own van/1 moves to 7",
                        "replayed van/1 is at 3",
                        "forwarded sensor/1 is at 1",
                        "forwarded van/1 is at 7",
                        "forwarded road/1 is at 8",
                        "forwarded phone/1 moves to 8",
                        "source sensor/2 is at 2",
                        "source road/1 is nowhere",
                        "clearing sensor/2 is at 2",
                        "will van/1 is at 7"));

        change(settings, ChangeSet.upsert(List.of(site("sensor/1", "POINT (6 6)", Map.of()))));
        awaitLocation(device, "sensor/1", "is at 6");
        change(settings, ChangeSet.delete(List.of(EntityId.of("sensor/1"))));
        awaitLocation(device, "sensor/1", "is nowhere");
    }

    private void awaitLocation(MqttTestClient device, String entity, String expected) {
        await().untilAsserted(() -> {
            device.publish("later", AT_LEAST_ONCE, "", "entity", entity);
            assertThat(publications()).endsWith("later " + entity + " " + expected);
        });
    }

    private MqttTestClient connect() {
        return cluster.add(MqttTestClient.connected(port, "c" + ++clients));
    }

    private MqttTestClient connectWithWillAbout(String entity) {
        MqttTestClient client = cluster.add(MqttTestClient.create(port, "dying"));
        client.blocking()
                .connectWith()
                .willPublish()
                .topic("will")
                .qos(AT_LEAST_ONCE)
                .userProperties(
                        Mqtt5UserProperties.builder().add("entity", entity).build())
                .applyWillPublish()
                .send();
        return client;
    }

    private static void change(StackSettings settings, ChangeSet changes) throws Exception {
        try (WorldTarget target = Wiring.of(settings).worldTarget()) {
            target.apply(changes);
            target.finish();
        }
    }

    /** Describes each publication about an entity by its topic name, its entity and its longitude. */
    private List<String> publications() throws UndecodableException {
        List<Map.Entry<String, byte[]>> records = new ArrayList<>();
        TopicReader.readAll(
                cluster.kafka,
                cluster.topics.publications(),
                record -> records.add(Map.entry(new String(record.key(), UTF_8), record.value())));
        List<String> described = new ArrayList<>();
        for (Map.Entry<String, byte[]> record : records) {
            String entity = record.getKey();
            if (entity.matches("[a-z]+/\\d")) {
                Publication publication = Framing.decode(record.getValue(), Publication.class);
                LonLat at = publication.getLocation();
                boolean isFix = Fixes.of(entity, publication, UserPropertyNames.DEFAULT, 0, 0) != null;
                String where = at == null ? "is nowhere" : (isFix ? "moves to " : "is at ") + (int) at.getLon();
                described.add(publication.getTopic() + " " + entity + " " + where);
            }
        }
        return described;
    }
}
