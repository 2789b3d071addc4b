package io.hereabouts.system;

import static com.hivemq.client.mqtt.datatypes.MqttQos.AT_LEAST_ONCE;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.hereabouts.cli.launcher.EmbeddedStack;
import io.hereabouts.model.entity.EntityId;
import io.hereabouts.model.entity.PhysicalEntity;
import io.hereabouts.testkit.mqtt.MqttPackets;
import io.hereabouts.testkit.mqtt.MqttTestClient;
import io.hereabouts.testkit.postgis.TestPostgis;
import io.hereabouts.testkit.process.FaultProxy;
import io.hereabouts.tracker.Tracker;
import io.hereabouts.world.writing.WorldTarget;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests an alarm that needs an entity from PostGIS while PostGIS is down. */
class AlarmInWorldOutageIT {

    private static final Duration TIMEOUT = Duration.ofMinutes(2);

    @Test
    void shouldRaiseAlarmsAndReportEventsWhilePostgisIsDown(@TempDir Path directory) throws Exception {
        try (Cluster cluster = new Cluster(directory, 1)) {
            cluster.applyRules("""
                    collections:
                      yards: {geofences: {stages: [{categories: [yard]}]}, topic: 'vans/#'}
                    alarms:
                      named: {topic: 'yards/#', raise: 'has(properties.name)'}
                    """);
            TestPostgis.Database database = TestPostgis.shared().newDatabase();
            FaultProxy proxy = cluster.add(FaultProxy.to(database.host(), database.port()));
            EmbeddedStack stack = cluster.startStack(
                    List.of(HistoryApiContract.YARD),
                    "world.kind=postgis",
                    "world.postgis.url=jdbc:postgresql://127.0.0.1:" + proxy.port() + "/" + database.name(),
                    "world.postgis.user=" + database.user(),
                    "world.postgis.password=" + database.password());
            Tracker tracker = stack.startTracker(cluster.meters);
            MqttTestClient office = cluster.add(MqttTestClient.connected(stack.mqttPort(), "office"));
            office.subscribe("$hereabouts/events/#", AT_LEAST_ONCE);
            await().atMost(TIMEOUT).until(() -> tracker.notReady().isEmpty());

            await().atMost(TIMEOUT)
                    .until(() -> cluster.meters
                                    .get("hereabouts.tracker.world.copied")
                                    .gauge()
                                    .value()
                            == 1);
            // The copy must follow this change. The geofences change with it, which shows when the tracker has read it.
            try (WorldTarget world = stack.wiring().worldTarget()) {
                PhysicalEntity yard = HistoryApiContract.YARD;
                world.upsert(new PhysicalEntity(
                        EntityId.of("yard/2"), yard.geometry(), yard.categories(), yard.properties()));
                world.finish();
            }
            await().atMost(TIMEOUT)
                    .until(() -> cluster.meters
                                    .get("hereabouts.tracker.geofences")
                                    .gauge()
                                    .value()
                            == 2);

            proxy.cut();
            for (String yard : List.of("yard/1", "yard/2", "yard/unknown")) {
                office.publish("yards/1", AT_LEAST_ONCE, "{}", "entity", yard);
            }
            office.publish("vans/7", AT_LEAST_ONCE, "{}", "entity", "van/7", "location", "POINT (2 1)");

            await().atMost(TIMEOUT)
                    .untilAsserted(() -> assertThat(office.received())
                            .extracting(event -> event.getTopic() + " " + MqttPackets.propertyValue(event, "entity"))
                            .containsExactly(
                                    "$hereabouts/events/named/raised yard/1",
                                    "$hereabouts/events/named/raised yard/2",
                                    "$hereabouts/events/yards/enter/yard/1 van/7",
                                    "$hereabouts/events/yards/enter/yard/2 van/7"));
            proxy.restore();
        }
    }
}
