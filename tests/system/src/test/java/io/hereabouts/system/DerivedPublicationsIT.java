package io.hereabouts.system;

import static io.hereabouts.system.FieldStack.QOS_1;
import static io.hereabouts.system.FieldStack.awaitPayloads;
import static io.hereabouts.testkit.mqtt.MqttPackets.propertyValues;
import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.within;
import static org.awaitility.Awaitility.await;

import com.hivemq.client.mqtt.datatypes.MqttQos;
import com.hivemq.client.mqtt.mqtt5.message.disconnect.Mqtt5DisconnectReasonCode;
import com.hivemq.client.mqtt.mqtt5.message.publish.Mqtt5Publish;
import io.hereabouts.runtime.kafka.TopicReader;
import io.hereabouts.testkit.mqtt.MqttPackets;
import io.hereabouts.testkit.mqtt.MqttTestClient;
import io.hereabouts.testkit.mqtt.RawMqtt;
import io.hereabouts.testkit.process.Command;
import io.hereabouts.testkit.stack.OwnStack;
import io.hereabouts.testkit.stack.SharedStack;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.time.LocalDateTime;
import java.time.ZoneOffset;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/** Tests how an edge publishes what rules with {@code to} derive. */
class DerivedPublicationsIT {

    /** The rate limit applies to a user, so the tests that share the stack each log in as a different user. */
    private static final String SECURITY = """
            users:
              slow: {password: '%1$s', roles: [slow]}
              dying: {password: '%1$s', roles: [slow]}
              repeating: {password: '%1$s', roles: [slow]}
            anonymous: {roles: [feed]}
            roles:
              feed:
                publish:
                  - {topics: ['+/feed', '+/air/+'], about: anything}
                  - {topics: ['+/bikes/#', '+/readings/#'], about: {entities: ['bike/*', 'air/*']}}
                subscribe: [{topics: '#', geofences: true}]
              slow:
                publish: [{topics: '#', about: anything}]
                messages-per-second: 100
            """;

    /** The level {@code {site}} keeps the tests apart; see {@link #topic}. */
    private static final String RULES = """
            publish:
              - topic: '{site}/feed'
                each: payload
                to: '{site}/bikes/{item.id}'
                entity: '{item.id}'
                location: {lon: item.lon, lat: item.lat}
                time: item.t
                fields: {t: item.t}
              - topic: '{site}/air/works'
                each: payload
                to: '{site}/readings/{item.id}'
                entity: 'air/{item.id}'
                expires: item.end
              - {topic: '{site}/air/{id}', to: '{site}/readings/{id}', entity: 'air/{id}', fields: {pm10: double(text)}}
              - {topic: '{site}/readings/ice', entity: air/ice, geofence: '{/area}', expires: /end}
              - {topic: '{site}/readings/local', entity: air/local, time: /t}
              - {topic: '{site}/readings/large', entity: '{payload.id}'}
              - {topic: '{site}/bikes/#', to: '{site}/readings/again', entity: air/again}
            """;

    /** A stack with the security file and the rules above. */
    private static final class WithRules extends Cluster {

        final int port;

        WithRules(Path directory) throws Exception {
            super(directory, 2);
            try {
                Path rules = Files.writeString(directory.resolve("rules.yaml"), RULES);
                port = startStack(List.of(), secure(SECURITY), "security.reload=50ms", "rules.file=" + rules)
                        .mqttPort();
            } catch (Exception e) {
                close();
                throw e;
            }
        }
    }

    @RegisterExtension
    static final SharedStack<WithRules> STACK = SharedStack.of(WithRules::new);

    private final AtomicInteger published = new AtomicInteger();
    private WithRules cluster;
    private TopicReader publications;

    @BeforeEach
    void skipEarlierPublications() {
        cluster = STACK.get();
        publications = cluster.add(TopicReader.withoutWaiting(cluster.kafka))
                .assign(cluster.topics.publications())
                .seekToEnd();
    }

    /** Returns a topic name or topic filter below the first level that belongs to the running test. */
    private String topic(String levels) {
        return cluster.name("site/" + levels);
    }

    private static String fix(String entity, int second) {
        return "{\"id\":\"%s\",\"lon\":13.4,\"lat\":52.5,\"t\":%d}".formatted(entity, 1_700_000_000 + second);
    }

    private static String list(Stream<String> fixes) {
        return fixes.collect(Collectors.joining(",", "[", "]"));
    }

    private static String feedOf(int bikes) {
        return list(IntStream.range(0, bikes).mapToObj(bike -> fix("bike/" + bike, 0)));
    }

    private static String payloadAt(int second) {
        return "{\"t\":" + (1_700_000_000 + second) + "}";
    }

    @Test
    void shouldPublishTheAuthorizedItemsOldestFirstAndLeaveTheOriginalAsItIs() {
        MqttTestClient bikes = subscriber(topic("bikes/#"), "geofence", "CIRCLE (13.4 52.5, 100)");
        MqttTestClient originals = subscriber(topic("feed"));
        String buffer = list(Stream.of(fix("bike/1", 2), fix("tram/1", 1), "{}", fix("bike/1", 0)));

        client().publish(topic("feed"), MqttQos.EXACTLY_ONCE, buffer, "trace", "t1");

        assertThat(publicationsInKafka())
                .as("the rule for bikes/# must not apply")
                .isEqualTo(3);
        awaitPayloads(bikes, payloadAt(0), payloadAt(2));
        Mqtt5Publish first = bikes.received().element();
        assertThat(first.getTopic()).hasToString(topic("bikes/bike/1"));
        assertThat(Stream.of("entity", "location", "event-time", "trace")
                        .flatMap(name -> propertyValues(first, name).stream()))
                .containsExactly("bike/1", "POINT (13.4 52.5)", "2023-11-14T22:13:20Z", "t1");
        awaitPayloads(originals, buffer);
        assertThat(propertyValues(originals.received().element(), "entity")).isEmpty();
        assertThat(skipped()).isEqualTo(2);
    }

    @Test
    void shouldKeepTheIntervalsAndTheEqualItemsOfALoggerWhoseClockIsFast() {
        MqttTestClient bikes = subscriber(topic("bikes/#"));
        int now = (int) (Instant.now().getEpochSecond() - 1_700_000_000);

        client().publish(
                        topic("feed"),
                        QOS_1,
                        list(Stream.of(20, 20, 60, 180).map(lead -> fix("bike/logger", now + lead))));

        await().until(() -> bikes.received().size() == 4);
        List<Instant> times = eventTimes(bikes);
        assertThat(times.getLast()).isBeforeOrEqualTo(Instant.now());
        assertThat(times)
                .map(time -> Duration.between(times.getFirst(), time).toMillis())
                .containsExactly(0L, 1L, 40_000L, 160_000L);
    }

    @Test
    void shouldCorrectLocalTimesThatAreSteadilyOffWithAndWithoutAList() {
        MqttTestClient items = subscriber(topic("bikes/#"));
        MqttTestClient messages = subscriber(topic("readings/local"));
        MqttTestClient device = client();
        Instant began = Instant.now();

        await().untilAsserted(() -> {
            String fix = "{\"id\": \"bike/local\", \"lon\": 13.4, \"lat\": 52.5, \"t\": \"%s\"}"
                    .formatted(LocalDateTime.now(ZoneOffset.ofHours(-6)));
            device.publish(topic("feed"), QOS_1, "[" + fix + "]");
            device.publish(topic("readings/local"), QOS_1, fix);
            assertThat(eventTimes(items)).anyMatch(began::isBefore);
            assertThat(eventTimes(messages)).anyMatch(began::isBefore);
        });
    }

    @Test
    void shouldRefuseAReplayedLocalTimeIfItsRuleHasNoZone() {
        MqttTestClient device = client();
        String fix = "{\"id\": \"bike/old\", \"lon\": 13.4, \"lat\": 52.5, \"t\": \"2024-03-01T10:15:00%s\"}";

        for (String levels : List.of("feed", "readings/local")) {
            String payload = levels.equals("feed") ? "[" + fix + "]" : fix;
            Mqtt5Publish local = MqttPackets.message(topic(levels), QOS_1, payload.formatted(""), "replayed", "true");

            assertThat(device.publishAsync(local).join().reason()).contains("'time-zone'");
            device.publish(topic(levels), QOS_1, payload.formatted("Z"), "replayed", "true");
        }
    }

    private static List<Instant> eventTimes(MqttTestClient subscriber) {
        return subscriber.received().stream()
                .map(message ->
                        Instant.parse(propertyValues(message, "event-time").getFirst()))
                .toList();
    }

    @Test
    void shouldRefuseAListOfForbiddenItemsOnlyIfTheClientCanBeTold() {
        MqttTestClient originals = subscriber(topic("feed"));
        MqttTestClient device = client();
        String unanswered = list(Stream.of(fix("tram/1", 2)));

        for (int qos = 1; qos <= 2; qos++) {
            assertThat(device.publishAsync(topic("feed"), qos, list(Stream.of(fix("tram/1", 0), fix("tram/2", 0))))
                            .join()
                            .code())
                    .isEqualTo(0x87);
        }
        device.publish(topic("feed"), MqttQos.AT_MOST_ONCE, unanswered);

        awaitPayloads(originals, unanswered);
        assertThat(publicationsInKafka()).isOne();
    }

    @Test
    void shouldGiveTheGeofenceAndTheExpiryOfARuleWithoutToToTheMessageItself() {
        MqttTestClient inside = subscriber(topic("readings/ice"));
        inside.publish("hereabouts/location", QOS_1, "POINT (13.4 52.5)");
        String warning = "{\"area\":\"CIRCLE (%s 52.5, 100)\",\"end\":\"%s\"}";
        String current = warning.formatted(13.4, Instant.now().plusSeconds(3_600));
        MqttTestClient device = client();

        device.publish(
                topic("readings/ice"),
                QOS_1,
                warning.formatted(13.5, Instant.now().plusSeconds(3_600)));
        device.publish(topic("readings/ice"), QOS_1, warning.formatted(13.4, Instant.EPOCH));
        for (String unreadable : List.of("{}", warning.formatted(13.4, "soon"))) {
            assertThat(device.publishAsync(topic("readings/ice"), 1, unreadable)
                            .join()
                            .reason())
                    .startsWith("the publish rule");
        }
        device.publish(topic("readings/ice"), QOS_1, current);

        awaitPayloads(inside, current);
        assertThat(inside.received().element().getMessageExpiryInterval().orElseThrow())
                .isBetween(3_000L, 3_600L);
    }

    @Test
    void shouldClearARetainedItemOnceWhenItsFeedSaysThatItHasEnded() {
        MqttTestClient subscriber = subscriber(topic("readings/w1"));
        MqttTestClient feed = client();
        String current = "{\"id\":\"w1\",\"end\":\"" + Instant.now().plusSeconds(3_600) + "\"}";
        String ended = "{\"id\":\"w1\",\"end\":\"" + Instant.EPOCH + "\"}";

        for (String item : List.of(ended, current, ended, current)) {
            feed.blocking()
                    .publish(MqttPackets.message(topic("air/works"), QOS_1, "[" + item + "]")
                            .extend()
                            .retain(true)
                            .build());
        }

        awaitPayloads(subscriber, current, "", current);
    }

    @Test
    void shouldAcknowledgeAFeedOf5000VehiclesWhenKafkaHasThemAll() {
        client().publish(topic("feed"), QOS_1, feedOf(5_000));

        assertThat(publicationsInKafka()).isEqualTo(5_001);
    }

    @Test
    void shouldKeepTheOrderOfListsOfQos0FromAClientThatLeavesAtOnce() throws Exception {
        MqttTestClient bike = subscriber(topic("bikes/bike/a"));
        String lines = IntStream.range(0, 20)
                .mapToObj(second -> feedOf(50).replace("[", "[" + fix("bike/a", second) + ","))
                .collect(Collectors.joining("\n"));
        Path file = Files.writeString(cluster.directory.resolve("lines"), lines);

        Command.run(List.of(
                        "sh",
                        "-c",
                        "mosquitto_pub -V 311 -t " + topic("feed") + " -l -p " + cluster.port + " < " + file))
                .requireSuccess();

        awaitPayloads(
                bike,
                IntStream.range(0, 20)
                        .mapToObj(DerivedPublicationsIT::payloadAt)
                        .toArray(String[]::new));
    }

    @Test
    void shouldKeepTheOrderOfLargeAndSmallMessagesThatARuleWithoutToReads() throws Exception {
        MqttTestClient readings = subscriber(topic("readings/large"));
        List<String> lines = IntStream.range(0, 20)
                .mapToObj(second -> " ".repeat(second % 2 * 20_000) + fix("bike/a", second))
                .toList();
        Path file = Files.write(cluster.directory.resolve("lines"), lines);

        Command.run(List.of(
                        "sh",
                        "-c",
                        "mosquitto_pub -t " + topic("readings/large") + " -l -p " + cluster.port + " < " + file))
                .requireSuccess();

        awaitPayloads(readings, lines.toArray(String[]::new));
        assertThat(readings.received())
                .flatMap(message -> propertyValues(message, "entity"))
                .hasSize(20)
                .containsOnly("bike/a");
    }

    @Test
    void shouldRefuseALargeMessageAboutAForbiddenEntityAndGoOn() {
        MqttTestClient device = client();
        String padding = " ".repeat(20_000);

        assertThat(device.publishAsync(topic("readings/large"), 1, padding + fix("tram/1", 0))
                        .join()
                        .code())
                .isEqualTo(0x87);
        device.publish(topic("readings/large"), MqttQos.EXACTLY_ONCE, padding + fix("bike/1", 0));

        assertThat(publicationsInKafka()).isOne();
    }

    @Test
    void shouldPublishAWillAfterTheLastList() throws Exception {
        MqttTestClient bike = subscriber(topic("bikes/bike/a"));
        MqttTestClient device = client("dying");
        device.blocking()
                .connectWith()
                .willPublish()
                .topic(topic("bikes/bike/a"))
                .qos(QOS_1)
                .payload(new byte[] {'w'})
                .userProperties()
                .add("entity", "bike/a")
                .applyUserProperties()
                .applyWillPublish()
                .send();

        var _ = device.publishAsync(topic("feed"), 1, feedOf(250).replace("]", "," + fix("bike/a", 1) + "]"));
        await().until(() -> publicationsInKafka() > 0);
        device.blocking()
                .disconnectWith()
                .reasonCode(Mqtt5DisconnectReasonCode.DISCONNECT_WITH_WILL_MESSAGE)
                .send();

        awaitPayloads(bike, payloadAt(1), "w");
    }

    @Test
    void shouldDeriveAgainFromADuplicateOfQos2ButStoreTheOriginalOnce() throws Exception {
        try (RawMqtt device = new RawMqtt(cluster.port)) {
            device.connect(new byte[] {'d'}, "repeating", "secret", new byte[0]);
            assertThat(device.reason()).isZero();
            assertThat(device.publishQos2(1, topic("feed"), "bike/0", feedOf(2)))
                    .isZero();
            assertThat(device.publishAgain(2, 1, topic("feed"), "bike/0", feedOf(2)))
                    .isZero();
        }

        assertThat(publicationsInKafka()).isEqualTo(1 + 2 + 2);
    }

    @Test
    void shouldRetainAndClearADerivedPublicationWithItsOriginal() {
        MqttTestClient live = subscriber(topic("readings/#"));
        MqttTestClient sensor = client();

        sensor.blocking()
                .publishWith()
                .topic(topic("air/1"))
                .qos(QOS_1)
                .retain(true)
                .payload(new byte[] {'7'})
                .send();
        sensor.blocking()
                .publishWith()
                .topic(topic("air/2"))
                .qos(QOS_1)
                .retain(true)
                .payload(new byte[] {'8'})
                .send();
        sensor.blocking()
                .publishWith()
                .topic(topic("air/1"))
                .qos(QOS_1)
                .retain(true)
                .send();
        await().until(() -> live.received().size() == 3);

        MqttTestClient late = subscriber(topic("readings/#"));
        sensor.publish(topic("air/2"), QOS_1, "9");
        awaitPayloads(late, "{\"pm10\":8}", "{\"pm10\":9}");
    }

    @Test
    void shouldChargeEachItemToTheRateLimitOfItsUser() {
        MqttTestClient slow = client("slow").connect();
        long begin = System.nanoTime();

        slow.publish(topic("feed"), QOS_1, feedOf(450));

        assertThat(Duration.ofNanos(System.nanoTime() - begin)).isGreaterThan(Duration.ofSeconds(3));
    }

    @Test
    @OwnStack("changes the security file")
    void shouldPublishNoFurtherItemsOfAUserWhoHasBeenRemoved() throws Exception {
        MqttTestClient slow = client("slow").connect();
        slow.publish(topic("feed"), MqttQos.AT_MOST_ONCE, feedOf(10_000));
        slow.disconnect();
        await().until(() -> publicationsInKafka() > 1);

        cluster.secure("roles: {}");

        await().atMost(Duration.ofSeconds(30)).until(() -> publicationsInKafka() + skipped() + dropped() == 10_001);
        assertThat(skipped()).isPositive();
    }

    private double dropped() {
        return cluster.count("hereabouts.edge.dropped", "reason", "connection_closed");
    }

    @Test
    void shouldCountTheCopiedUserPropertiesInBytes() {
        client().publish(topic("feed"), QOS_1, feedOf(200), "note", "€".repeat(20_000));

        assertThat(publicationsInKafka()).isCloseTo((8 << 20) / 60_000, within(3));
    }

    private double skipped() {
        return cluster.count("hereabouts.edge.devices.skipped");
    }

    private MqttTestClient client() {
        return cluster.client(cluster.port, UUID.randomUUID().toString());
    }

    private MqttTestClient client(String user) {
        return cluster.add(MqttTestClient.builder(cluster.port, cluster.name(user))
                .credentials(user, "secret")
                .build());
    }

    private MqttTestClient subscriber(String topicFilter, String... properties) {
        MqttTestClient client = client();
        client.subscribe(topicFilter, QOS_1, properties);
        return client;
    }

    /** Returns how many publications of the running test Kafka has. */
    private int publicationsInKafka() {
        publications.readToEnd(record -> {
            if (new String(record.value(), ISO_8859_1).contains(topic(""))) {
                published.incrementAndGet();
            }
        });
        return published.get();
    }
}
