package io.hereabouts.system;

import static io.hereabouts.system.FieldStack.QOS_1;
import static io.hereabouts.system.FieldStack.awaitPayloads;
import static io.hereabouts.testkit.mqtt.MqttPackets.propertyValues;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.hivemq.client.mqtt.mqtt5.message.disconnect.Mqtt5DisconnectReasonCode;
import io.hereabouts.cli.launcher.EmbeddedStack;
import io.hereabouts.runtime.kafka.TopicReader;
import io.hereabouts.runtime.ops.Started;
import io.hereabouts.runtime.settings.Settings;
import io.hereabouts.schemas.avro.LonLat;
import io.hereabouts.schemas.avro.Publication;
import io.hereabouts.schemas.record.Framing;
import io.hereabouts.schemas.record.PublicationBytes;
import io.hereabouts.schemas.record.UndecodableException;
import io.hereabouts.system.device.TokenIssuer;
import io.hereabouts.testkit.kafka.TestKafka;
import io.hereabouts.testkit.mqtt.MqttPackets;
import io.hereabouts.testkit.mqtt.MqttTestClient;
import io.hereabouts.testkit.process.Command;
import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests publish rules on a secured stack, with Mosquitto's clients speaking MQTT 3.1.1. */
class DeviceRulesIT {

    private static final String SECURITY =
            """
            users:
              mast: {password: '%s', roles: [all], location: 'POINT (1 1)'}
            anonymous: {roles: [all]}
            roles:
              all:
                publish: [{topics: '#', about: anything}]
                subscribe: [{topics: '#', geofences: true}]
              own:
                publish: [{topics: '#', about: {entities: ['sensor/${username}', 'meter/${username}']}}]
            """;
    private static final String RULES =
            """
            publish:
              - {topic: '{kind}/state', entity: '{kind}/{username}'}
              - %s
              - topic: 'van/{id}'
                entity: 'van/{id}'
                location: {lon: /lon, lat: /lat}
                time: /t
                locates-client: true
              - topic: 'raw/{id}'
                to: 'readings/{id}'
                entity: 'van/{id}'
                location: {lon: /lon, lat: /lat}
                time: /t
                locates-client: true
              - {topic: 'bus/{id}', entity: 'bus/{id}', location: {lon: /lon, lat: /lat}}
              - {topic: 'tele/{device}/#', entity: 'sensor/{device}'}
              - topic: 'owntracks/{user}/{device}'
                entity: 'phone/{user}'
                location: {lon: /lon, lat: /lat, accuracy: /acc}
                time: /tst
              - topic: 'gps/{id}'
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

    @TempDir
    Path directory;

    private final MeterRegistry metrics = new SimpleMeterRegistry();
    private final Started running = new Started();
    private final Started clients = new Started();
    private TokenIssuer issuer;
    private EmbeddedStack stack;

    @BeforeEach
    void start() throws Exception {
        TestKafka kafka = running.add(TestKafka.shared());
        issuer = running.add(TokenIssuer.start());
        Path security = Files.writeString(
                directory.resolve("security.yaml"),
                SECURITY.formatted(Passwords.cheapHash("secret")) + issuer.jwtSection());
        Map<String, String> settings = Map.of(
                "data",
                directory.resolve("data").toString(),
                "kafka.bootstrap-servers",
                kafka.bootstrapServers(),
                "topics.prefix",
                kafka.prefix(),
                "topics.partitions",
                "2",
                "mqtt.port",
                "0",
                "security.file",
                security.toString(),
                "security.reload",
                "50ms",
                "rules.file",
                writeRules("{topic: changing}").toString());
        stack = running.add(EmbeddedStack.launch(Settings.load(Optional.empty(), settings, Map.of()), metrics));
    }

    @AfterEach
    void stop() {
        clients.close();
        running.close();
    }

    @ParameterizedTest
    @ValueSource(strings = {"van/7", "raw/7"})
    void shouldReachAVanWhereItsNewestFixIs(String topic) {
        List<String> van = mosquitto("sub", "-i", "van7", "-c", "-t", "commands", "-t", "hereabouts/in/near/hazards");
        publish(topic, BERLIN, "-i", "van7", "-c");
        publish(topic, EARLIER_IN_PARIS, "-i", "van7", "-c");
        Command.run(Stream.concat(van.stream(), Stream.of("-E")).toList()).requireSuccess();
        MqttTestClient office = subscriber("unused");

        office.publish("commands", QOS_1, "to Paris", "geofence", "CIRCLE (2.3 48.8, 500)");
        office.publish("hazards", QOS_1, "far", "location", "POINT (13.42 52.5)");
        office.publish("commands", QOS_1, "to Berlin", "geofence", "CIRCLE (13.4 52.5, 500)");
        office.publish("hazards", QOS_1, "near", "location", "POINT (13.401 52.5)");

        van.addAll(List.of("-C", "2", "-W", "30"));
        assertThat(Command.run(van).requireSuccess().lines()).containsExactly("to Berlin", "near");
    }

    @Test
    void shouldLocateNoGatewayAndNoPinnedClient() throws Exception {
        MqttTestClient van = subscriber("commands");
        van.publish("van/1", QOS_1, BERLIN);
        MqttTestClient gateway = subscriber("commands");
        gateway.publish("hereabouts/location", QOS_1, "geo:1,1", "event-time", "2020-01-01T00:00:00Z");
        gateway.publish("van/2", QOS_1, BERLIN);
        gateway.publish("status", QOS_1, "");
        gateway.publish("raw/3", QOS_1, BERLIN);
        gateway.publish("van/2", QOS_1, BERLIN);
        MqttTestClient other = subscriber("commands");
        other.publish("van/4", QOS_1, BERLIN, "replayed", "true");
        other.publish("van/4", QOS_1, BERLIN, "entity", "bus/4");
        other.publish("bus/4", QOS_1, BERLIN);
        MqttTestClient pinned = clients.add(MqttTestClient.builder(stack.mqttPort(), "mast")
                .credentials("mast", "secret")
                .build()
                .connect());
        pinned.subscribe("commands", QOS_1);
        assertThat(pinned.publishAsync("van/5", 1, BERLIN).join().code()).isEqualTo(0x87);
        MqttTestClient office = subscriber("unused");

        office.publish("commands", QOS_1, "to Berlin", "geofence", "CIRCLE (13.4 52.5, 500)");
        office.publish("commands", QOS_1, "to the mast", "geofence", "CIRCLE (1 1, 500)");
        office.publish("commands", QOS_1, "to all");

        awaitPayloads(van, "to Berlin", "to all");
        awaitPayloads(gateway, "to the mast", "to all");
        awaitPayloads(pinned, "to the mast", "to all");
        awaitPayloads(other, "to all");
        assertThat(locationsInKafka("status")).containsOnlyNulls();
    }

    @Test
    void shouldNotLendThePositionOfAnEntityToAnotherInTheNextConnection() throws Exception {
        publish("van/1", BERLIN, "-i", "gateway", "-c");
        publish("van/2", "{}", "-i", "gateway", "-c");

        assertThat(locationsInKafka("van/2")).containsOnlyNulls();
    }

    @ParameterizedTest
    @CsvSource({"van/1, true", "status, false"})
    void shouldGiveThePositionOfAnEntityOnlyToAWillAboutThatEntity(String topic, boolean isLocated) throws Exception {
        MqttTestClient office = subscriber(topic);
        MqttTestClient van = clients.add(MqttTestClient.create(stack.mqttPort(), "van"));
        van.blocking()
                .connectWith()
                .willPublish(MqttPackets.message(topic, QOS_1, "gone"))
                .send();
        van.publish("raw/1", QOS_1, BERLIN);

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
        MqttTestClient fenced = subscriber("owntracks/ann/+", "geofence", "CIRCLE (13.4 52.5, 100)");
        double missing = count("devices.missing", "value", "location");

        publish("owntracks/ann/pixel", "{\"_type\":\"lwt\"}");
        publish("owntracks/ann/pixel", "{\"lon\":2.3,\"lat\":48.8}");
        publish("owntracks/ann/pixel", IN_BERLIN, "-r");

        awaitPayloads(fenced, IN_BERLIN);
        assertThat(values(fenced, "entity")).containsExactly("phone/ann");
        assertThat(values(fenced, "location")).containsExactly("POINT (13.4 52.5)");
        assertThat(values(fenced, "event-time")).containsExactly("2023-11-14T22:13:20Z");
        assertThat(count("devices.missing", "value", "location")).isEqualTo(missing + 1);
        assertThat(locationsInKafka("owntracks/ann/pixel"))
                .endsWith(new LonLat(13.4, 52.5, 12f, true, 1_700_000_000_000L));
        assertThat(Command.run(mosquitto("sub", "-t", "owntracks/ann/#", "-C", "1", "-W", "30"))
                        .requireSuccess())
                .isEqualTo(IN_BERLIN);
    }

    @Test
    void shouldCauseNoEventByAFixThatTheRuleLeavesOut() throws Exception {
        MqttTestClient events = subscriber("gps/+", "geofence", "CIRCLE (11.5 48.1, 100)", "detect", "enter,exit");
        MqttTestClient plain = subscriber("gps/+");
        String fix = "{\"pos\":\"%s\",\"acc\":%d,\"ts\":\"2024030110150%d\"}";
        String[] fixes = {
            fix.formatted("48.2,11.5", 5, 0),
            fix.formatted("48.1,11.5", 3_000, 1),
            fix.formatted("48.1,11.5", 5, 2),
            fix.formatted("48.2,11.5", 5, 3)
        };

        Stream.of(fixes).forEach(payload -> publish("gps/7", payload));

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
        MqttTestClient client = subscriber("gps/8");
        String[] payloads = {"{\"pos\":\"0,0\",\"acc\":5}", "{\"pos\":\"48.1,11.5\",\"acc\":3000}", "{\"acc\":5}"};
        MqttTestClient fenced = subscriber("gps/8", "geofence", "CIRCLE (13.4 52.5, 100)");

        client.publish("hereabouts/location", QOS_1, IN_BERLIN);
        Stream.of(payloads).forEach(payload -> client.publish("gps/8", QOS_1, payload));

        awaitPayloads(client, payloads);
        awaitPayloads(fenced, payloads[2]);
    }

    @Test
    void shouldLetUserPropertiesBeatTheRule() throws Exception {
        String topic = "owntracks/bob/pixel";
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
        MqttTestClient client = subscriber("stored");

        client.publish("hereabouts/location", QOS_1, IN_BERLIN);
        client.publish("stored", QOS_1, "here");

        awaitPayloads(client, "here");
        assertThat(values(client, "location")).isEmpty();
        assertThat(values(client, "event-time")).isEmpty();
        assertThat(locationsInKafka("stored")).containsExactly(new LonLat(13.4, 52.5, 12f, false, 1_700_000_000_000L));
    }

    @ParameterizedTest
    @ValueSource(strings = {"1", "2"})
    void shouldAcknowledgeAndDropWhatIsRefusedForGood(String qos) throws Exception {
        MqttTestClient plug = subscriber("tele/plug/SENSOR");
        MqttTestClient phone = subscriber("owntracks/mast/+");
        double dropped = count("dropped", "reason", "refused", "qos", qos);

        publish("tele/plug/SENSOR", "forged", "-q", qos, "-u", "eve", "-P", issuer.token("eve", "own"));
        publish("tele/plug/SENSOR", "own", "-q", qos, "-u", "plug", "-P", issuer.token("plug", "own"));
        publish("owntracks/mast/a", IN_BERLIN, "-q", qos, "-u", "mast", "-P", "secret");
        publish("owntracks/mast/a", "pinned", "-q", qos, "-u", "mast", "-P", "secret");
        publish("$SYS/x", "x", "-q", qos);

        awaitPayloads(plug, "own");
        awaitPayloads(phone, "pinned");
        assertThat(count("dropped", "reason", "refused", "qos", qos)).isEqualTo(dropped + 3);
    }

    @Test
    void shouldRefuseASubscribeWith0x80() throws Exception {
        assertThat(Command.run(mosquitto(
                                "sub", "-t", "tele/#", "-d", "-E", "-u", "eve", "-P", issuer.token("eve", "own")))
                        .output())
                .contains("Subscribed (mid: 1): 128");
    }

    @Test
    void shouldApplyRulesToWillsWithTheUserThatTheTokenProves() throws Exception {
        MqttTestClient lamp = subscriber("tele/lamp/LWT");
        MqttTestClient meter = subscriber("meter/state");

        connectAndDie("--will-topic", "tele/lamp/LWT", "--will-payload", "Offline");
        connectAndDie(
                "--will-topic", "meter/state", "--will-payload", "gone", "-V", "5", "-P", issuer.token("m7", "all"));
        awaitPayloads(meter, "gone");
        connectAndDie("--will-topic", "meter/state", "--will-payload", "anonymous");

        awaitPayloads(lamp, "Offline");
        awaitPayloads(meter, "gone", "anonymous");
        assertThat(values(lamp, "entity")).containsExactly("sensor/lamp");
        assertThat(values(meter, "entity")).containsExactly("meter/m7");
    }

    @ParameterizedTest
    @ValueSource(strings = {"tele/lamp/LWT", "valve/state"})
    void shouldRefuseAWillAboutAnEntityThatIsNotGranted(String topic) throws Exception {
        assertThat(Command.run(mosquitto(
                                "pub",
                                "-t",
                                "t",
                                "-n",
                                "--will-topic",
                                topic,
                                "-V",
                                "5",
                                "-P",
                                issuer.token("eve", "own")))
                        .output())
                .contains("Not authorized");
    }

    @Test
    void shouldFollowTheFileAndKeepTheLastGoodOne() throws Exception {
        MqttTestClient client = subscriber("changing");

        writeRules("{topic: changing, entity: good}");
        await().until(() -> count("devices.reloads", "outcome", "applied") == 2);
        writeRules("{topic: changing, entity: bad, colour: red}");
        await().until(() -> count("devices.reloads", "outcome", "refused") == 1);
        publish("changing", "x");

        awaitPayloads(client, "x");
        assertThat(values(client, "entity")).containsExactly("good");
    }

    private Path writeRules(String extra) throws IOException {
        String rules = RULES.formatted(extra);
        return Files.move(
                Files.writeString(directory.resolve("next.yaml"), rules),
                directory.resolve("rules.yaml"),
                StandardCopyOption.ATOMIC_MOVE);
    }

    private List<String> mosquitto(String tool, String... arguments) {
        return Stream.concat(
                        Stream.of("mosquitto_" + tool, "-V", "311", "-q", "1", "-p", String.valueOf(stack.mqttPort())),
                        Stream.of(arguments))
                .collect(Collectors.toCollection(ArrayList::new));
    }

    private void publish(String topic, String payload, String... options) {
        List<String> command = mosquitto("pub", options);
        command.addAll(List.of("-t", topic, "-m", payload, "-d"));
        assertThat(Command.run(command).requireSuccess()).containsPattern("received (PUBACK|PUBCOMP)");
    }

    private void connectAndDie(String... options) throws IOException {
        publish("ready", "ready", "-r");
        List<String> command = mosquitto("sub", options);
        command.addAll(List.of("-t", "ready", "-W", "30"));
        Process device = new ProcessBuilder(command).redirectErrorStream(true).start();
        try {
            assertThat(device.inputReader(StandardCharsets.UTF_8).readLine()).isEqualTo("ready");
        } finally {
            device.destroyForcibly();
        }
    }

    private MqttTestClient subscriber(String topicFilter, String... properties) {
        MqttTestClient client = clients.add(
                MqttTestClient.connected(stack.mqttPort(), UUID.randomUUID().toString()));
        client.subscribe(topicFilter, QOS_1, properties);
        return client;
    }

    private static List<String> values(MqttTestClient client, String property) {
        return client.received().stream()
                .flatMap(each -> propertyValues(each, property).stream())
                .toList();
    }

    private double count(String name, String... tags) {
        return metrics.get("hereabouts.edge." + name).tags(tags).counter().count();
    }

    private List<LonLat> locationsInKafka(String topic) throws UndecodableException {
        List<byte[]> records = new ArrayList<>();
        TopicReader.readAll(
                stack.wiring().kafka(), stack.wiring().topics().publications(), record -> records.add(record.value()));
        List<LonLat> locations = new ArrayList<>();
        for (byte[] record : records) {
            if (PublicationBytes.topic(record).equals(topic)) {
                locations.add(Framing.decode(record, Publication.class).getLocation());
            }
        }
        return locations;
    }
}
