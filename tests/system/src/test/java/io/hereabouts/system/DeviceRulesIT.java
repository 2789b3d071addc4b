package io.hereabouts.system;

import static io.hereabouts.system.FieldStack.QOS_1;
import static io.hereabouts.system.FieldStack.awaitPayloads;
import static io.hereabouts.testkit.mqtt.MqttPackets.propertyValues;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.hivemq.client.mqtt.mqtt5.message.disconnect.Mqtt5DisconnectReasonCode;
import io.hereabouts.runtime.kafka.TopicReader;
import io.hereabouts.schemas.avro.LonLat;
import io.hereabouts.schemas.avro.Publication;
import io.hereabouts.schemas.record.Framing;
import io.hereabouts.schemas.record.PublicationBytes;
import io.hereabouts.schemas.record.UndecodableException;
import io.hereabouts.system.device.TokenIssuer;
import io.hereabouts.testkit.mqtt.MqttPackets;
import io.hereabouts.testkit.mqtt.MqttTestClient;
import io.hereabouts.testkit.process.Command;
import io.hereabouts.testkit.stack.OwnStack;
import io.hereabouts.testkit.stack.SharedStack;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.ArrayList;
import java.util.List;
import java.util.UUID;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests publish rules on a secured stack, with Mosquitto's clients speaking MQTT 3.1.1. */
class DeviceRulesIT {

    private static final String SECURITY = """
            users:
              mast: {password: '%1$s', roles: [all], location: 'POINT (1 1)'}
            anonymous: {roles: [all]}
            roles:
              all:
                publish: [{topics: '#', about: anything}]
                subscribe: [{topics: '#', geofences: true}]
              own:
                publish: [{topics: '#', about: {entities: ['sensor/${username}', 'meter/${username}']}}]
            """;

    /** The level {@code {site}} keeps the tests apart; see {@link #topic}. */
    private static final String RULES = """
            publish:
              - {topic: '{site}/{kind}/state', entity: '{kind}/{username}'}
              - %s
              - topic: '{site}/van/{id}'
                entity: 'van/{id}'
                location: {lon: /lon, lat: /lat}
                time: /t
                locates-client: true
              - topic: '{site}/raw/{id}'
                to: '{site}/readings/{id}'
                entity: 'van/{id}'
                location: {lon: /lon, lat: /lat}
                time: /t
                locates-client: true
              - {topic: '{site}/bus/{id}', entity: 'bus/{id}', location: {lon: /lon, lat: /lat}}
              - {topic: '{site}/tele/{device}/#', entity: 'sensor/{device}'}
              - topic: '{site}/owntracks/{user}/{device}'
                entity: 'phone/{user}'
                location: {lon: /lon, lat: /lat, accuracy: /acc}
                time: /tst
              - topic: '{site}/gps/{id}'
                entity: 'van/{id}'
                location:
                  when: payload.acc < 100
                  lat: payload.pos.split(',')[0]
                  lon: payload.pos.split(',')[1]
                  accuracy: /acc
                time: /ts
            subscriptions:
              near: {geofence: 'AROUND (500)'}
            """;

    private static final String BERLIN = "{\"lon\":13.4,\"lat\":52.5,\"t\":1700000002}";
    private static final String EARLIER_IN_PARIS = "{\"lon\":2.3,\"lat\":48.8,\"t\":1700000001}";
    private static final String IN_BERLIN =
            "{\"_type\":\"location\",\"lon\":13.4,\"lat\":52.5,\"tst\":1700000000,\"acc\":12}";

    /** A stack with the security file and the rules above, which also accepts tokens. */
    private static final class WithRules extends Cluster {

        final TokenIssuer issuer;
        final int port;

        WithRules(Path directory) throws Exception {
            super(directory, 2);
            try {
                issuer = add(TokenIssuer.start());
                String security = secure(SECURITY + issuer.jwtSection());
                Path rules = writeRules("{topic: +/changing}");
                port = startStack(List.of(), security, "security.reload=50ms", "rules.file=" + rules)
                        .mqttPort();
            } catch (Exception e) {
                close();
                throw e;
            }
        }

        Path writeRules(String extra) throws IOException {
            return Files.move(
                    Files.writeString(directory.resolve("next.yaml"), RULES.formatted(extra)),
                    directory.resolve("rules.yaml"),
                    StandardCopyOption.ATOMIC_MOVE);
        }
    }

    @RegisterExtension
    static final SharedStack<WithRules> STACK = SharedStack.of(WithRules::new);

    private WithRules cluster;

    @BeforeEach
    void getStack() {
        cluster = STACK.get();
    }

    @ParameterizedTest
    @ValueSource(strings = {"van/7", "raw/7"})
    void shouldReachAVanWhereItsNewestFixIs(String levels) {
        String topic = topic(levels);
        String id = persistentId("van7");
        List<String> van = mosquitto(
                "sub", "-i", id, "-c", "-t", topic("commands"), "-t", "hereabouts/in/near/" + topic("hazards"));
        publish(topic, BERLIN, "-i", id, "-c");
        publish(topic, EARLIER_IN_PARIS, "-i", id, "-c");
        Command.run(Stream.concat(van.stream(), Stream.of("-E")).toList()).requireSuccess();
        MqttTestClient office = subscriber(topic("unused"));

        office.publish(topic("commands"), QOS_1, "to Paris", "geofence", "CIRCLE (2.3 48.8, 500)");
        office.publish(topic("hazards"), QOS_1, "far", "location", "POINT (13.42 52.5)");
        office.publish(topic("commands"), QOS_1, "to Berlin", "geofence", "CIRCLE (13.4 52.5, 500)");
        office.publish(topic("hazards"), QOS_1, "near", "location", "POINT (13.401 52.5)");

        van.addAll(List.of("-C", "2", "-W", "30"));
        assertThat(Command.run(van).requireSuccess().lines()).containsExactly("to Berlin", "near");
    }

    @Test
    void shouldLocateNoGatewayAndNoPinnedClient() throws Exception {
        MqttTestClient van = subscriber(topic("commands"));
        van.publish(topic("van/1"), QOS_1, BERLIN);
        MqttTestClient gateway = subscriber(topic("commands"));
        gateway.publish("hereabouts/location", QOS_1, "geo:1,1", "event-time", "2020-01-01T00:00:00Z");
        gateway.publish(topic("van/2"), QOS_1, BERLIN);
        gateway.publish(topic("status"), QOS_1, "");
        gateway.publish(topic("raw/3"), QOS_1, BERLIN);
        gateway.publish(topic("van/2"), QOS_1, BERLIN);
        MqttTestClient other = subscriber(topic("commands"));
        other.publish(topic("van/4"), QOS_1, BERLIN, "replayed", "true");
        other.publish(topic("van/4"), QOS_1, BERLIN, "entity", "bus/4");
        other.publish(topic("bus/4"), QOS_1, BERLIN);
        MqttTestClient pinned = cluster.add(MqttTestClient.builder(cluster.port, cluster.name("mast"))
                .credentials("mast", "secret")
                .build()
                .connect());
        pinned.subscribe(topic("commands"), QOS_1);
        assertThat(pinned.publishAsync(topic("van/5"), 1, BERLIN).join().code()).isEqualTo(0x87);
        MqttTestClient office = subscriber(topic("unused"));

        office.publish(topic("commands"), QOS_1, "to Berlin", "geofence", "CIRCLE (13.4 52.5, 500)");
        office.publish(topic("commands"), QOS_1, "to the mast", "geofence", "CIRCLE (1 1, 500)");
        office.publish(topic("commands"), QOS_1, "to all");

        awaitPayloads(van, "to Berlin", "to all");
        awaitPayloads(gateway, "to the mast", "to all");
        awaitPayloads(pinned, "to the mast", "to all");
        awaitPayloads(other, "to all");
        assertThat(locationsInKafka(topic("status"))).containsOnlyNulls();
    }

    @Test
    void shouldNotLendThePositionOfAnEntityToAnotherInTheNextConnection() throws Exception {
        String id = persistentId("gateway");
        publish(topic("van/1"), BERLIN, "-i", id, "-c");
        publish(topic("van/2"), "{}", "-i", id, "-c");

        assertThat(locationsInKafka(topic("van/2"))).containsOnlyNulls();
    }

    @ParameterizedTest
    @CsvSource({"van/1, true", "status, false"})
    void shouldGiveThePositionOfAnEntityOnlyToAWillAboutThatEntity(String levels, boolean isLocated) throws Exception {
        String topic = topic(levels);
        MqttTestClient office = subscriber(topic);
        MqttTestClient van = cluster.add(MqttTestClient.create(cluster.port, cluster.name("van")));
        van.blocking()
                .connectWith()
                .willPublish(MqttPackets.message(topic, QOS_1, "gone"))
                .send();
        van.publish(topic("raw/1"), QOS_1, BERLIN);

        van.blocking()
                .disconnectWith()
                .reasonCode(Mqtt5DisconnectReasonCode.DISCONNECT_WITH_WILL_MESSAGE)
                .send();

        awaitPayloads(office, "gone");
        assertThat(locationsInKafka(topic))
                .singleElement()
                .isEqualTo(isLocated ? new LonLat(13.4, 52.5, 0f, false, 1_700_000_002_000L) : null);
    }

    @Test
    void shouldLocateAPhoneAndRetainItsMessage() throws Exception {
        MqttTestClient fenced = subscriber(topic("owntracks/ann/+"), "geofence", "CIRCLE (13.4 52.5, 100)");
        double missing = count("devices.missing", "value", "location");

        publish(topic("owntracks/ann/pixel"), "{\"_type\":\"lwt\"}");
        publish(topic("owntracks/ann/pixel"), "{\"lon\":2.3,\"lat\":48.8}");
        publish(topic("owntracks/ann/pixel"), IN_BERLIN, "-r");

        awaitPayloads(fenced, IN_BERLIN);
        assertThat(values(fenced, "entity")).containsExactly("phone/ann");
        assertThat(values(fenced, "location")).containsExactly("POINT (13.4 52.5)");
        assertThat(values(fenced, "event-time")).containsExactly("2023-11-14T22:13:20Z");
        assertThat(count("devices.missing", "value", "location")).isEqualTo(missing + 1);
        assertThat(locationsInKafka(topic("owntracks/ann/pixel")))
                .endsWith(new LonLat(13.4, 52.5, 12f, true, 1_700_000_000_000L));
        assertThat(Command.run(mosquitto("sub", "-t", topic("owntracks/ann/#"), "-C", "1", "-W", "30"))
                        .requireSuccess())
                .isEqualTo(IN_BERLIN);
    }

    @Test
    void shouldCauseNoEventByAFixThatTheRuleLeavesOut() throws Exception {
        MqttTestClient events = subscriber(
                topic("gps/+"), "geofence", "CIRCLE (11.5 48.1, 100)", "detect", "enter,exit", "max-speed", "off");
        MqttTestClient plain = subscriber(topic("gps/+"));
        String fix = "{\"pos\":\"%s\",\"acc\":%d,\"ts\":\"2024030110150%d\"}";
        String[] fixes = {
            fix.formatted("48.2,11.5", 5, 0),
            fix.formatted("48.1,11.5", 3_000, 1),
            fix.formatted("48.1,11.5", 5, 2),
            fix.formatted("48.2,11.5", 5, 3)
        };

        Stream.of(fixes).forEach(payload -> publish(topic("gps/7"), payload));

        awaitPayloads(plain, fixes);
        assertThat(values(plain, "location"))
                .containsExactly("POINT (11.5 48.2)", "POINT (11.5 48.1)", "POINT (11.5 48.2)");
        assertThat(values(plain, "event-time")).hasSize(4).contains("2024-03-01T10:15:01Z");
        await().until(() -> values(events, "detect").size() == 2);
        assertThat(values(events, "detect"))
                .map(event -> event.split(" ", 2)[0])
                .containsExactly("enter", "exit");
        assertThat(values(events, "event-time")).containsExactly("2024-03-01T10:15:02Z", "2024-03-01T10:15:03Z");
    }

    @Test
    void shouldUseTheClientsLocationForAnAbsentPositionButNotForARejectedOne() throws Exception {
        MqttTestClient client = subscriber(topic("gps/8"));
        String[] payloads = {"{\"pos\":\"0,0\",\"acc\":5}", "{\"pos\":\"48.1,11.5\",\"acc\":3000}", "{\"acc\":5}"};
        MqttTestClient fenced = subscriber(topic("gps/8"), "geofence", "CIRCLE (13.4 52.5, 100)");

        client.publish("hereabouts/location", QOS_1, IN_BERLIN);
        Stream.of(payloads).forEach(payload -> client.publish(topic("gps/8"), QOS_1, payload));

        awaitPayloads(client, payloads);
        awaitPayloads(fenced, payloads[2]);
    }

    @Test
    void shouldLetUserPropertiesBeatTheRule() throws Exception {
        String topic = topic("owntracks/bob/pixel");
        String time = "1970-01-01T01:00:01+01:00";
        MqttTestClient client = subscriber(topic);

        client.publish(topic, QOS_1, IN_BERLIN, "entity", "e", "location", "geo:2,1;u=3", "event-time", time);
        client.publish(topic, QOS_1, IN_BERLIN, "entity", "e", "event-time", time);

        awaitPayloads(client, IN_BERLIN, IN_BERLIN);
        assertThat(values(client, "entity")).containsExactly("e", "e");
        assertThat(values(client, "location")).containsExactly("geo:2,1;u=3", "POINT (13.4 52.5)");
        assertThat(values(client, "event-time")).containsExactly(time, time);
        assertThat(locationsInKafka(topic))
                .containsExactly(new LonLat(1.0, 2.0, 3f, false, 1_000L), new LonLat(13.4, 52.5, 12f, true, 1_000L));
        assertThat(client.publishAsync(MqttPackets.message(topic, QOS_1, "", "event-time", "noon"))
                        .join()
                        .code())
                .isEqualTo(0x83);
    }

    @Test
    void shouldPassOnAccuracyAndTimeOfTheClientsLocationButNotShowThem() throws Exception {
        MqttTestClient client = subscriber(topic("stored"));

        client.publish("hereabouts/location", QOS_1, IN_BERLIN);
        client.publish(topic("stored"), QOS_1, "here");

        awaitPayloads(client, "here");
        assertThat(values(client, "location")).isEmpty();
        assertThat(values(client, "event-time")).isEmpty();
        assertThat(locationsInKafka(topic("stored")))
                .containsExactly(new LonLat(13.4, 52.5, 12f, false, 1_700_000_000_000L));
    }

    @ParameterizedTest
    @ValueSource(strings = {"1", "2"})
    void shouldAcknowledgeAndDropWhatIsRefusedForGood(String qos) throws Exception {
        MqttTestClient plug = subscriber(topic("tele/plug/SENSOR"));
        MqttTestClient phone = subscriber(topic("owntracks/mast/+"));
        double dropped = count("dropped", "reason", "refused", "qos", qos);

        publish(topic("tele/plug/SENSOR"), "forged", "-q", qos, "-u", "eve", "-P", cluster.issuer.token("eve", "own"));
        publish(topic("tele/plug/SENSOR"), "own", "-q", qos, "-u", "plug", "-P", cluster.issuer.token("plug", "own"));
        publish(topic("owntracks/mast/a"), IN_BERLIN, "-q", qos, "-u", "mast", "-P", "secret");
        publish(topic("owntracks/mast/a"), "pinned", "-q", qos, "-u", "mast", "-P", "secret");
        publish("$SYS/x", "x", "-q", qos);

        awaitPayloads(plug, "own");
        awaitPayloads(phone, "pinned");
        assertThat(count("dropped", "reason", "refused", "qos", qos)).isEqualTo(dropped + 3);
    }

    @Test
    void shouldRefuseASubscribeWith0x80() throws Exception {
        assertThat(Command.run(mosquitto(
                                "sub",
                                "-t",
                                topic("tele/#"),
                                "-d",
                                "-E",
                                "-u",
                                "eve",
                                "-P",
                                cluster.issuer.token("eve", "own")))
                        .output())
                .contains("Subscribed (mid: 1): 128");
    }

    @Test
    void shouldApplyRulesToWillsWithTheUserThatTheTokenProves() throws Exception {
        MqttTestClient lamp = subscriber(topic("tele/lamp/LWT"));
        MqttTestClient meter = subscriber(topic("meter/state"));

        connectAndDie("--will-topic", topic("tele/lamp/LWT"), "--will-payload", "Offline");
        connectAndDie(
                "--will-topic",
                topic("meter/state"),
                "--will-payload",
                "gone",
                "-V",
                "5",
                "-P",
                cluster.issuer.token("m7", "all"));
        awaitPayloads(meter, "gone");
        connectAndDie("--will-topic", topic("meter/state"), "--will-payload", "anonymous");

        awaitPayloads(lamp, "Offline");
        awaitPayloads(meter, "gone", "anonymous");
        assertThat(values(lamp, "entity")).containsExactly("sensor/lamp");
        assertThat(values(meter, "entity")).containsExactly("meter/m7");
    }

    @ParameterizedTest
    @ValueSource(strings = {"tele/lamp/LWT", "valve/state"})
    void shouldRefuseAWillAboutAnEntityThatIsNotGranted(String levels) throws Exception {
        assertThat(Command.run(mosquitto(
                                "pub",
                                "-t",
                                "t",
                                "-n",
                                "--will-topic",
                                topic(levels),
                                "-V",
                                "5",
                                "-P",
                                cluster.issuer.token("eve", "own")))
                        .output())
                .contains("Not authorized");
    }

    @Test
    @OwnStack("changes the rules")
    void shouldFollowTheFileAndKeepTheLastGoodOne() throws Exception {
        MqttTestClient client = subscriber(topic("changing"));

        cluster.writeRules("{topic: +/changing, entity: good}");
        await().until(() -> count("devices.reloads", "outcome", "applied") == 2);
        cluster.writeRules("{topic: +/changing, entity: bad, colour: red}");
        await().until(() -> count("devices.reloads", "outcome", "refused") == 1);
        publish(topic("changing"), "x");

        awaitPayloads(client, "x");
        assertThat(values(client, "entity")).containsExactly("good");
    }

    /** Returns a topic name or topic filter below the first level that belongs to the running test. */
    private String topic(String levels) {
        return cluster.name("site/" + levels);
    }

    /** Returns a client id whose session is ended after the test. */
    private String persistentId(String name) {
        cluster.endSessionAfterTest(cluster.port, cluster.name(name));
        return cluster.name(name);
    }

    private List<String> mosquitto(String tool, String... arguments) {
        return Stream.concat(
                        Stream.of("mosquitto_" + tool, "-V", "311", "-q", "1", "-p", String.valueOf(cluster.port)),
                        Stream.of(arguments))
                .collect(Collectors.toCollection(ArrayList::new));
    }

    private void publish(String topic, String payload, String... options) {
        List<String> command = mosquitto("pub", options);
        command.addAll(List.of("-t", topic, "-m", payload, "-d"));
        assertThat(Command.run(command).requireSuccess()).containsPattern("received (PUBACK|PUBCOMP)");
    }

    private void connectAndDie(String... options) throws IOException {
        publish(topic("ready"), "ready", "-r");
        List<String> command = mosquitto("sub", options);
        command.addAll(List.of("-t", topic("ready"), "-W", "30"));
        Process device = new ProcessBuilder(command).redirectErrorStream(true).start();
        try {
            assertThat(device.inputReader(StandardCharsets.UTF_8).readLine()).isEqualTo("ready");
        } finally {
            device.destroyForcibly();
        }
    }

    private MqttTestClient subscriber(String topicFilter, String... properties) {
        MqttTestClient client = cluster.client(cluster.port, UUID.randomUUID().toString());
        client.subscribe(topicFilter, QOS_1, properties);
        return client;
    }

    private static List<String> values(MqttTestClient client, String property) {
        return client.received().stream()
                .flatMap(each -> propertyValues(each, property).stream())
                .toList();
    }

    private double count(String name, String... tags) {
        return cluster.meters
                .get("hereabouts.edge." + name)
                .tags(tags)
                .counter()
                .count();
    }

    private List<LonLat> locationsInKafka(String topic) throws UndecodableException {
        List<byte[]> records = new ArrayList<>();
        TopicReader.readAll(cluster.kafka, cluster.topics.publications(), record -> records.add(record.value()));
        List<LonLat> locations = new ArrayList<>();
        for (byte[] record : records) {
            if (PublicationBytes.topic(record).equals(topic)) {
                locations.add(Framing.decode(record, Publication.class).getLocation());
            }
        }
        return locations;
    }
}
