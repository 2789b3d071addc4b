package io.hereabouts.system;

import static com.hivemq.client.mqtt.datatypes.MqttQos.AT_LEAST_ONCE;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.hereabouts.cli.launcher.EmbeddedStack;
import io.hereabouts.testkit.mqtt.MqttTestClient;
import io.hereabouts.testkit.postgis.TestPostgis;
import io.hereabouts.testkit.process.FaultProxy;
import io.hereabouts.tracker.Tracker;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests an alarm that needs an entity from PostGIS while PostGIS is down. */
class AlarmInWorldOutageIT {

    private static final Duration TIMEOUT = Duration.ofMinutes(2);

    @Test
    void shouldRaiseTheAlarmWhenTheWorldModelIsBack(@TempDir Path directory) throws Exception {
        try (Cluster cluster = new Cluster(directory, 1)) {
            cluster.applyRules("alarms: {named: {topic: 'yards/#', raise: 'has(properties.name)'}}");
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

            proxy.cut();
            office.publish("yards/1", AT_LEAST_ONCE, "{}", "entity", "yard/1");
            await().atMost(TIMEOUT).untilAsserted(() -> assertThat(tracker.notReady())
                    .anyMatch(reason -> reason.contains("retrying after a failure")));
            proxy.restore();

            await().atMost(TIMEOUT).untilAsserted(() -> assertThat(office.payloads())
                    .singleElement()
                    .asString()
                    .contains("\"raised\""));
        }
    }
}
