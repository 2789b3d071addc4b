package io.hereabouts.cli;

import static com.hivemq.client.mqtt.datatypes.MqttQos.AT_LEAST_ONCE;
import static com.hivemq.client.mqtt.datatypes.MqttQos.EXACTLY_ONCE;
import static io.hereabouts.cli.SampleSystem.SESSION_SECONDS;
import static io.hereabouts.cli.SampleSystem.SETTINGS;
import static io.hereabouts.cli.SampleSystem.eventually;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.node.ObjectNode;
import com.hivemq.client.mqtt.mqtt5.message.disconnect.Mqtt5DisconnectReasonCode;
import io.hereabouts.testkit.mqtt.MqttPackets;
import io.hereabouts.testkit.mqtt.MqttTestClient;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;

/**
 * Lets an installation of any release store all that it can, and packs its files as a {@link Sample}. A sample has:
 *
 * <ul>
 *   <li>the settings and the other files that a user writes, in the syntax of that release;
 *   <li>{@code data}, the data directory of {@code up}, and the dump of its database if that is PostGIS;
 *   <li>{@code bus}, the data directory of a field edge that has never reached its uplink;
 *   <li>the answers of that release about the world model, the rules, the latest state and the history.
 * </ul>
 *
 * <p>A sample is written only once. If you add something here, let {@link SampleCheck} expect it only {@link
 * Sample#isSince since} the next release. Not thread-safe.
 */
final class SampleWriter {

    static final String EVENTS = "$hereabouts/events/";
    static final String AT_SITE_12 = "{\"lon\": 13.4247, \"lat\": 52.4868}";
    static final String REPLAYED_TIME = "2024-03-04T09:00:00Z";
    static final Duration WILL_DELAY = Duration.ofHours(1);

    private static final String GOLD_SITES = """
            {"stages": [{"categories": ["site"], "filter": "properties.tier == 'gold'"}]}\
            """;
    private static final String NEAR_HERMANNPLATZ = """
            {"stages": [{"references": [{"wkt": "POINT (13.425 52.487)"}], "categories": ["site"],\
             "where": {"relation": "dwithin", "distance": 100}}]}\
            """;
    private static final String PUBLISH_RULES = """
            publish:
              - {topic: 'fleet/{id}', entity: 'van/{id}', location: {lon: /lon, lat: /lat}}
              - {topic: 'bikes/{id}', entity: 'bike/{id}', location: {lon: /lon, lat: /lat, time: /at}}
            """;
    private static final String TRACKER_RULES = """
            collections: {customers: {topic: 'fleet/#', geofences: {stages: [{categories: [site]}]}, distance: 50}}
            silence: {quiet: {topic: 'meters/#', after: 2}}
            """;
    private static final String HISTORY_RULES = """
            alarms: {warm: {topic: 'fridges/#', raise: 'payload.celsius > 8'}}
            history: {fleet: {topic: 'fleet/#'}, fridges: {topic: 'fridges/#'}, parking: {topic: 'parking/#'}}
            """;
    private static final String AGGREGATE_RULES = """
            aggregates:
              parked: {collection: customers, topic: 'fleet/#', max-age: 86400, fields: {north: {max: payload.lat}}}
            """;

    private final Sample sample;
    private final Path directory;
    private final SampleSystem system;

    /** The requests whose answers the sample keeps. */
    private final List<String> requests = new ArrayList<>();

    private SampleWriter(Sample sample, Path installation, Path directory) throws IOException {
        this.sample = sample;
        this.directory = directory;
        Files.writeString(directory.resolve(SETTINGS), settings(sample));
        this.system = new SampleSystem(sample, installation, directory, Map.of());
    }

    /**
     * Writes the archive of a sample.
     *
     * @param installation the directory with {@code bin/hereabouts} of the release after which the sample is named
     * @param directory an empty working directory
     */
    static void write(Sample sample, Path installation, Path directory) throws Exception {
        new SampleWriter(sample, installation, directory).write();
    }

    private static String settings(Sample sample) {
        return "topics.partitions=2\n"
                + (sample.isSince("2.0.0") ? "" : "bridge.topics=#\n")
                + (sample.isSince("3.0.0") ? "" : "devices.file=devices.yaml\n")
                + (sample.isSince("2.0.0") && !sample.isSince("3.0.0") ? "tracker.file=tracker.yaml\n" : "")
                + (sample.withPostgis() ? "world.kind=postgis\nsecurity.file=security.yaml\n" : "");
    }

    private void write() throws Exception {
        if (sample.withPostgis()) {
            writeSecurityFile();
        }
        try (ShellCommand up = system.start("up --config " + SETTINGS + writeRules(), "console: ")) {
            importWorld();
            createSessions();
            publishMessages();
            moveVans();
            if (sample.isSince("2.0.0")) {
                createState();
            }
            if (sample.isSince("3.0.0")) {
                createHistory();
            }
            if (sample.isSince("4.0.0")) {
                keep("state/site/12", "\"north\":52.4869,\"members\":2");
            }
            if (sample.isSince("4.1.0")) {
                createFeedItems();
            }
            writeAnswers();
            SampleSystem.stop(up);
        }
        createJournal();
        Files.writeString(directory.resolve(Sample.STOPPED_AT), Instant.now().toString());
        if (sample.withPostgis()) {
            system.run("pg_dump --no-owner --no-privileges --file " + Sample.DUMP);
        }
        Files.writeString(directory.resolve(SETTINGS), settings(sample));
        // The rules must come from Kafka. RocksDB's text logs name the machine.
        system.run("rm -f rules.yaml sites.csv && find data bus -name 'LOG' -delete -o -name 'LOG.old.*' -delete");
        sample.pack(directory);
    }

    private void writeSecurityFile() throws Exception {
        system.run("""
                cat >security.yaml <<END
                users:
                  ann: {password: '$(echo secret | hereabouts password)', roles: [operator, reader]}
                roles:
                  reader: {permissions: [read-world, read-state, read-history]}
                  operator:
                    publish: [{topics: '#', about: anything}]
                    subscribe: [{topics: ['#', '\\$hereabouts/events/#'], geofences: true}]
                    permissions: [administer]
                    relays: true
                END
                """);
    }

    /** Writes the files of the rules, and returns the arguments that {@code up} needs for them. */
    private String writeRules() throws IOException {
        if (sample.isSince("3.0.0")) {
            Files.writeString(
                    directory.resolve("rules.yaml"),
                    PUBLISH_RULES + TRACKER_RULES + HISTORY_RULES + (sample.isSince("4.0.0") ? AGGREGATE_RULES : ""));
            return " --set rules.file=rules.yaml";
        }
        Files.writeString(directory.resolve("devices.yaml"), PUBLISH_RULES);
        if (sample.isSince("2.0.0")) {
            Files.writeString(directory.resolve("tracker.yaml"), TRACKER_RULES);
        }
        return "";
    }

    private void importWorld() throws Exception {
        Files.writeString(directory.resolve("sites.csv"), """
                id,name,tier,kind,wkt
                12,Hermannplatz bakery,gold,site/bakery,POINT (13.4247 52.4868)
                13,Treptow warehouse,silver,site/warehouse,POINT (13.4610 52.4937)
                14,Gärtnerei,gold,site/garden,"POLYGON ((13.385 52.47, 13.386 52.47, 13.386 52.471, 13.385 52.47))"
                """);
        system.run("hereabouts world import sites.csv --wkt wkt --id id --id-prefix site/ --category-property kind"
                + " --config " + SETTINGS);
        keep("entities/site/12", "bakery");
        keep("entities/site/13", "warehouse");
        keep("entities/site/14", "Polygon");
    }

    /** Leaves offline sessions with each kind of subscription, and one with a will that is not due yet. */
    private void createSessions() {
        String sites = sample.isSince("2.0.0") ? GOLD_SITES : NEAR_HERMANNPLATZ;
        String isUrgent = (sample.isSince("4.0.0") ? "user_properties" : "properties") + ".kind == 'urgent'";
        String depot = "CIRCLE (13.4247 52.4868, 300)";
        leaveSession(system.client("office"), "doors/#", "neighborhood", sites);
        leaveSession(system.client("archive"), "plain/#");
        leaveSession(system.client("worker"), "$share/team/jobs/#");
        leaveSession(system.client("manager"), "orders/#", "content-filter", isUrgent);
        leaveSession(
                system.client("gate"), "fleet/#", "geofence", depot, "geofence-id", "depot", "detect", "enter,exit");
        if (sample.isSince("2.0.0")) {
            leaveSession(system.client("dispatcher"), EVENTS + "#");
        }
        try (MqttTestClient sensor = system.client("sensor")) {
            sensor.blocking()
                    .connectWith()
                    .sessionExpiryInterval(SESSION_SECONDS)
                    .willPublish()
                    .topic("plain/will")
                    .qos(AT_LEAST_ONCE)
                    .payload("gone".getBytes(UTF_8))
                    .delayInterval(WILL_DELAY.toSeconds())
                    .applyWillPublish()
                    .send();
            sensor.blocking()
                    .disconnectWith()
                    .reasonCode(Mqtt5DisconnectReasonCode.DISCONNECT_WITH_WILL_MESSAGE)
                    .send();
        }
    }

    private static void leaveSession(MqttTestClient client, String topicFilter, String... userProperties) {
        try (client) {
            client.startSession(SESSION_SECONDS).subscribe(topicFilter, EXACTLY_ONCE, userProperties);
        }
    }

    private void publishMessages() {
        try (MqttTestClient device = system.client("device").connect()) {
            device.publish("doors/12", EXACTLY_ONCE, "first", "entity", "site/12");
            device.publish("doors/12", AT_LEAST_ONCE, "second", "entity", "site/12");
            device.publish("jobs/1", AT_LEAST_ONCE, "paint");
            device.publish("orders/1", AT_LEAST_ONCE, "bread", "kind", "urgent");
            device.publish("orders/2", AT_LEAST_ONCE, "cake", "kind", "usual");
            device.blocking()
                    .publish(MqttPackets.message("plain/request", EXACTLY_ONCE, "größer", "kind", "question")
                            .extend()
                            .contentType("text/plain")
                            .responseTopic("plain/response")
                            .correlationData("42".getBytes(UTF_8))
                            .build());
            retain(device, "notices/all", "kept");
            retain(device, "notices/replaced", "old");
            retain(device, "notices/cleared", "cleared");
            retain(device, "notices/cleared", "");
            retain(device, "notices/site", "kept at 12", "entity", "site/12");
            retain(device, "notices/site", "old at 13", "entity", "site/13");
        }
    }

    static void retain(MqttTestClient client, String topic, String payload, String... userProperties) {
        client.blocking()
                .publish(MqttPackets.message(topic, AT_LEAST_ONCE, payload, userProperties)
                        .extend()
                        .retain(true)
                        .build());
    }

    /** Leaves the vans 8 and 7 inside site 12. */
    private void moveVans() {
        try (MqttTestClient device = system.client("device").connect()) {
            device.subscribe(sample.isSince("2.0.0") ? EVENTS + "customers/#" : "fleet/#", AT_LEAST_ONCE);
            // The fix is repeated, because the tracker may not have the imported sites yet.
            eventually(() -> {
                device.publish("fleet/8", AT_LEAST_ONCE, AT_SITE_12);
                assertThat(device.received()).isNotEmpty();
            });
            device.publish("fleet/8", AT_LEAST_ONCE, "{\"lon\": 13.4247, \"lat\": 52.4868, \"load\": 80}");
            device.publish("fleet/7", AT_LEAST_ONCE, "{\"lon\": 13.4248, \"lat\": 52.4869, \"load\": 70}");
        }
    }

    private void createState() {
        try (MqttTestClient device = system.client("device").connect()) {
            device.publish("meters/1", AT_LEAST_ONCE, "1", "entity", "meter/1");
        }
        keep("state/meter/1", "quiet");
        keep("state/van/7", "site/12", "\"load\":70");
        keep("state/van/8", "site/12", "\"load\":80");
    }

    /** Leaves a raised alarm and a replayed van. */
    private void createHistory() {
        try (MqttTestClient device = system.client("device").connect()) {
            device.publish("fridges/14", AT_LEAST_ONCE, "{\"celsius\": 9}", "entity", "site/14");
            String fix = "{\"lon\": 13.3, \"lat\": 52.6, \"load\": 60}";
            device.publish("fleet/6", AT_LEAST_ONCE, fix, "event-time", REPLAYED_TIME, "replayed", "true");
        }
        String range = "from=" + Instant.now().minus(Duration.ofHours(1)) + "&to="
                + Instant.now().plus(Duration.ofHours(1));
        keep("rules", "warm");
        keep("state/site/14", "warm");
        keep("state/van/6", "\"load\":60");
        keep("events?entity=site/14&" + range, "raised");
        keep("events?entity=meter/1&" + range, "silent");
        keep("events?entity=van/7&" + range, "enter");
        keep("history/visits?geofence=site/12&" + range, "van/7", "van/8");
        keep("history/series?entity=site/14&field=celsius&" + range, "\"max\":9");
        keep("history/track/van/6?from=" + REPLAYED_TIME + "&to=2024-03-05T00:00:00Z", "52.6");
        keep("history/track/van/7?" + range, "52.4869");
    }

    private void createFeedItems() throws Exception {
        Files.writeString(directory.resolve("parking.yaml"), """
                each: /garages
                to: 'parking/{item.id}'
                entity: 'garage/{item.id}'
                location: {lon: item.lon, lat: item.lat}
                fields: {free: item.free}
                """);
        system.pollGarages(Map.of("same", 1, "changed", 2, "gone", 3));
        for (String garage : List.of("same", "changed", "gone")) {
            keep("state/garage/" + garage, "free");
        }
    }

    /** Leaves a session with a queue, a retained message, and a backlog for the uplink. */
    private void createJournal() throws Exception {
        try (ShellCommand field = system.startFieldEdge()) {
            leaveSession(system.fieldClient("display"), "doors/#");
            try (MqttTestClient bus = system.fieldClient("bus").connect()) {
                bus.publish("doors/12", AT_LEAST_ONCE, "from the journal", "entity", "site/12");
                retain(bus, "bus/line", "M41", "entity", "bus/1");
                retain(bus, "bus/driver", "Kim");
            }
            SampleSystem.stop(field);
        }
    }

    /** Waits until the answer to a request has these parts, and notes the request for {@link #writeAnswers}. */
    private void keep(String request, String... parts) {
        system.awaitAnswer(request, parts);
        requests.add(request);
    }

    private void writeAnswers() throws Exception {
        ObjectNode answers = SampleSystem.JSON.createObjectNode();
        for (String request : requests) {
            answers.set(request, system.get(request));
        }
        Files.writeString(directory.resolve(Sample.ANSWERS), answers.toPrettyString());
    }
}
