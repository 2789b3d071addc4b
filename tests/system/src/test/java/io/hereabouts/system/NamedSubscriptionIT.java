package io.hereabouts.system;

import static io.hereabouts.system.FieldStack.QOS_1;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.hivemq.client.mqtt.mqtt5.message.unsubscribe.unsuback.Mqtt5UnsubAckReasonCode;
import io.hereabouts.bridge.Edge;
import io.hereabouts.field.FieldEdge;
import io.hereabouts.model.geofence.Area;
import io.hereabouts.model.geofence.Location;
import io.hereabouts.model.neighborhood.NeighborhoodDescriptor;
import io.hereabouts.rules.store.RulesMonitor;
import io.hereabouts.rules.store.RulesStore;
import io.hereabouts.runtime.ops.OpsAddress;
import io.hereabouts.runtime.ops.OpsEndpoint;
import io.hereabouts.runtime.ops.ProcessHealth;
import io.hereabouts.schemas.mqtt.TrackerTopics;
import io.hereabouts.schemas.subscription.Constraint;
import io.hereabouts.testkit.mqtt.Ack;
import io.hereabouts.testkit.mqtt.MqttPackets;
import io.hereabouts.testkit.mqtt.MqttTestClient;
import io.hereabouts.testkit.process.Background;
import io.hereabouts.testkit.process.Command;
import io.hereabouts.testkit.process.Http;
import io.hereabouts.testkit.process.ParentProcess;
import io.hereabouts.testkit.stack.OwnStack;
import io.hereabouts.testkit.stack.SharedStack;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Tests named subscriptions, whose topic filters begin with {@code hereabouts/in/}. The publisher is on another edge.
 */
class NamedSubscriptionIT {

    private static final String IN = "hereabouts/in/";
    private static final String SPEED_60 = "{\"speed\":60}";
    private static final String PARIS = "POINT (2.36 48.88)";
    private static final String FRANKFURT = "POINT (8.66 50.11)";
    private static final String IN_PARIS = "{geofence: 'CIRCLE (2.36 48.88, 1000)'}";
    private static final String IN_FRANKFURT = "{geofence: 'CIRCLE (8.66 50.11, 1000)'}";
    private static final String IN_ZONES = "{neighborhood: " + TwoEdges.neighborhood() + "}";

    private static final Map<String, String> DEFINITIONS = Map.of(
            "paris",
            IN_PARIS,
            "zones",
            IN_ZONES,
            "changing",
            IN_PARIS,
            "roaming",
            IN_PARIS,
            "granted",
            IN_ZONES,
            "depot",
            "{geofence: 'CIRCLE (2.36 48.88, 1000)', detect: 'enter,inside,exit'}",
            "fast",
            "{content-filter: 'payload.speed > 50'}");

    @RegisterExtension
    static final SharedStack<RulesStack> STACK = SharedStack.of(RulesStack::new);

    private final Map<String, String> names = new HashMap<>(DEFINITIONS);
    private RulesStack stack;
    private Edge open;
    private Edge secured;
    private MqttTestClient publisher;

    @BeforeEach
    void restoreRulesAndConnect() throws IOException {
        stack = STACK.get();
        stack.storeRules(names);
        open = stack.open;
        secured = stack.secured;
        publisher = stack.client(stack.west.port(), "publisher");
    }

    @Test
    void shouldSendEachEventToMosquittoSubAsAMessageOfItsOwn() {
        String buses = stack.name("bus");
        String bus = buses + "/7";
        var all = mosquitto(stack.name("all"), IN + "depot/#", 3);
        var any = mosquitto(stack.name("any"), IN + "depot/+/" + buses + "/+", 3);
        var exits = mosquitto(stack.name("exits"), IN + "depot/exit/" + buses + "/#", 1);

        publish(bus, "here", PARIS);
        publish(bus, "away", FRANKFURT);

        assertThat(all.join())
                .isEqualTo(any.join())
                .containsExactly(
                        IN + "depot/enter/" + bus + "=here",
                        IN + "depot/inside/" + bus + "=here",
                        IN + "depot/exit/" + bus + "=away");
        assertThat(exits.join()).containsExactly(IN + "depot/exit/" + bus + "=away");
    }

    @Test
    void shouldSendRetainedMessagesWithThePrefix() {
        String state = stack.name("state");
        publisher
                .blocking()
                .publish(MqttPackets.message(state + "/1", QOS_1, "on", "entity", TwoEdges.neighbor())
                        .extend()
                        .retain(true)
                        .build());

        assertThat(run("mosquitto_sub", "-t", IN + "zones/" + state + "/#", "-C", "1", "-W", "30", "-F", "%r %t %p")
                        .strip())
                .isEqualTo("1 " + IN + "zones/" + state + "/1 on");
    }

    @Test
    @OwnStack("subscribes to all topic names")
    void shouldDeliverTheTrackersEventsInEveryWayToSubscribe() throws Exception {
        int port = open.port();
        String all = TrackerTopics.EVENTS + "#";
        FieldEdge field = stack.launch("events", stack.uplink());
        FieldStack.awaitUplink(field, true);
        List<MqttTestClient> subscribers = List.of(
                stack.subscriber(port, all),
                stack.subscriber(port, "$hereabouts/#"),
                stack.subscriber(port, "$hereabouts/+/+/enter/#"),
                stack.subscriber(port, "$share/g/$hereabouts/#"),
                stack.subscriber(port, all, "geofence", "CIRCLE (2.36 48.88, 1000)"),
                stack.subscriber(port, "$hereabouts/#", "neighborhood", TwoEdges.neighborhood()),
                stack.subscriber(port, all, "content-filter", "payload.event == 'enter'"),
                stack.subscriber(secured.port(), TrackerTopics.EVENTS + "open/#"),
                stack.subscriber(field.port(), "$hereabouts/#"));
        await().atMost(FieldStack.TIMEOUT)
                .until(() -> !stack.east.subscriptions(stack.relayId("events")).isEmpty());
        MqttTestClient everythingElse = stack.subscriber(port, "#");
        var named = mosquitto("named", IN + "paris/" + all, 1);
        String topic = TrackerTopics.EVENTS + "open/enter/site/12";
        String payload = "{\"event\":\"enter\"}";

        try (var tracker = new KafkaPublications(stack.kafka, stack.topics)) {
            for (String each : List.of(TrackerTopics.FORGET, TrackerTopics.ERASE, topic, "end")) {
                assertThat(tracker.publish("tracker", each, payload, TwoEdges.neighbor(), new Location(2.36, 48.88))
                                .join())
                        .isTrue();
            }
        }

        subscribers.forEach(each -> awaitReceived(each, topic + "=" + payload));
        assertThat(named.join()).containsExactly(IN + "paris/" + topic + "=" + payload);
        awaitReceived(everythingElse, "end=" + payload);
    }

    @Test
    void shouldRefuseTheTrackersEventsWithoutAGrantThatNamesThemOrAsFixes() {
        MqttTestClient reader = stack.client(secured.port(), "refused-reader");
        MqttTestClient client = stack.client(open.port(), "refused");

        assertThat(List.of(
                        "$hereabouts/events/#",
                        "$hereabouts/aggregates/#",
                        "$hereabouts/#",
                        IN + "paris/$hereabouts/events/#"))
                .map(filter -> FieldStack.subscribe(reader, filter).code())
                .containsOnly(0x87);
        assertThat(FieldStack.subscribe(client, IN + "depot/enter/$hereabouts/#")
                        .reason())
                .contains("cannot be applied to the tracker's events");
    }

    @Test
    void shouldWarnOfEventsThatNoRuleCausesAndSuggestOnlyWhatIsGranted() {
        String warning = "no rule causes events on '$hereabouts/events/ovens/#'";

        assertThat(warningAbout(open, "oven/#")).isEmpty();
        assertThat(warningAbout(open, "ovens/#")).isEqualTo(warning + " (did you mean '$hereabouts/events/oven/#'?)");
        assertThat(warningAbout(secured, "ovens/#")).isEqualTo(warning);
        assertThat(warningAbout(secured, "open/slient")).endsWith("open/silent'?)");
    }

    private String warningAbout(Edge edge, String events) {
        return stack.client(edge.port(), UUID.randomUUID().toString())
                .subscribe(TrackerTopics.EVENTS + events, QOS_1)
                .getReasonString()
                .map(Object::toString)
                .orElse("");
    }

    @Test
    void shouldKeepNamedAndPlainSubscriptionsApart() {
        String topic = stack.name("apart");
        MqttTestClient client = stack.subscriber(open.port(), "hereabouts/#");
        List.of(topic, IN + "paris/" + topic, IN + "zones/" + topic).forEach(filter -> client.subscribe(filter, QOS_1));
        publish(topic, "1", PARIS);
        awaitReceived(client, topic + "=1", IN + "paris/" + topic + "=1", IN + "zones/" + topic + "=1");

        for (String filter : List.of(topic, IN + "paris/" + topic)) {
            assertThat(client.blocking()
                            .unsubscribeWith()
                            .topicFilter(filter)
                            .send()
                            .getReasonCodes())
                    .containsExactly(Mqtt5UnsubAckReasonCode.SUCCESS);
        }
        publish(topic, "2", PARIS);
        publish(topic, "3", PARIS);

        awaitReceived(client, IN + "zones/" + topic + "=2", IN + "zones/" + topic + "=3");
    }

    @Test
    void shouldShareAmongAGroup() {
        String topic = stack.name("shared");
        MqttTestClient one = stack.subscriber(open.port(), "$share/g/" + IN + "paris/" + topic);
        MqttTestClient other = stack.subscriber(open.port(), "$share/g/" + IN + "paris/" + topic);
        List<String> buses = FieldStack.numbered("bus/", 40);

        publish(topic, "outside", FRANKFURT);
        buses.forEach(bus -> publisher.publish(topic, QOS_1, bus, "entity", bus, "location", PARIS));

        await().untilAsserted(() -> assertThat(List.of(one, other))
                .flatMap(MqttTestClient::payloads)
                .containsExactlyInAnyOrderElementsOf(buses));
        assertThat(List.of(one, other))
                .allSatisfy(member -> assertThat(member.received())
                        .allSatisfy(MqttPackets::assertDocumented)
                        .map(each -> each.getTopic().toString())
                        .containsOnly(IN + "paris/" + topic));
    }

    @ParameterizedTest
    @ValueSource(ints = {0, 1})
    void shouldSendAPlainMessageOnceForANameThatMatchesAllTopics(int qos) {
        String topic = stack.name("once");
        String last = stack.name("last");
        MqttTestClient client = stack.subscriber(open.port(), topic);
        client.subscribe(IN + "fast/#", QOS_1);

        client.publish(topic, MqttPackets.qos(qos), SPEED_60);
        await().atMost(FieldStack.TIMEOUT)
                .untilAsserted(() -> assertThat(client.received())
                        .filteredOn(each -> each.getTopic().toString().endsWith(topic))
                        .hasSizeGreaterThanOrEqualTo(2));
        // This message follows any duplicate of the first, because both have the same publisher.
        client.publish(last, QOS_1, SPEED_60);

        await().until(() -> client.received().stream()
                .anyMatch(each -> each.getTopic().toString().endsWith(last)));
        assertThat(client.received())
                .map(each -> each.getTopic().toString())
                .filteredOn(each -> each.endsWith(topic))
                .containsExactlyInAnyOrder(topic, IN + "fast/" + topic);
    }

    @Test
    void shouldFilterPlainMessagesByContent() {
        String topic = stack.name("plain");
        run("mosquitto_pub", "-t", topic + "/0", "-r", "-m", SPEED_60);
        assertThat(run("mosquitto_sub", "-t", IN + "fast/" + topic + "/#", "-C", "1", "-W", "30", "-F", "%r %t"))
                .isEqualToIgnoringNewLines("1 " + IN + "fast/" + topic + "/0");
        MqttTestClient client = stack.subscriber(open.port(), IN + "fast/" + topic + "/1");
        client.subscribe(topic + "/1", QOS_1);

        client.publish(topic + "/1", QOS_1, "slow");
        client.publish(topic + "/1", QOS_1, SPEED_60);

        awaitReceived(client, topic + "/1=slow", topic + "/1=" + SPEED_60, IN + "fast/" + topic + "/1=" + SPEED_60);
    }

    @Test
    void shouldFollowANameThatBecomesAContentFilterAndCeasesToBeOne() throws IOException {
        String end = stack.name("end");
        String topic = stack.name("turn");
        define("turning", IN_PARIS);
        MqttTestClient client = stack.client(open.port(), "turning");
        await().until(() ->
                FieldStack.subscribe(client, IN + "turning/" + topic).code() == 1);
        client.subscribe(end, QOS_1);

        define("turning", "{content-filter: 'payload.speed > 50'}");
        await().until(() -> {
            client.publish(topic, QOS_1, SPEED_60);
            return !client.received().isEmpty();
        });
        assertThat(client.received()).map(each -> each.getTopic().toString()).containsOnly(IN + "turning/" + topic);

        define("turning", IN_FRANKFURT);
        awaitServed(open, stack.name("turning"), NamedSubscriptionIT::isInFrankfurt);
        await().untilAsserted(() -> {
            client.received().clear();
            client.publish(topic, QOS_1, SPEED_60);
            client.publish(end, QOS_1, "end");
            await().until(() -> client.payloads().contains("end"));
            assertThat(client.payloads()).containsExactly("end");
        });
    }

    @ParameterizedTest
    @CsvSource({
        "rome/#, no subscription named 'rome'",
        "+/a, no subscription named '+'",
        "paris, expected a topic filter",
        "depot/enter, expected a topic filter",
        "depot/dwell/#, found 'dwell'",
        "paris/$hereabouts/neighborhoods/#, no client may publish"
    })
    void shouldRefuseWhatCanNeverMatch(String filter, String reason) {
        Ack ack = FieldStack.subscribe(stack.client(open.port(), "refused"), IN + filter);

        assertThat(ack.code()).isEqualTo(0x8F);
        assertThat(ack.reason()).contains(reason);
        assertThat(run("mosquitto_sub", "-t", IN + filter, "-d", "-E")).contains("Subscribed (mid: 1): 128");
    }

    @Test
    void shouldRefuseFurtherPropertiesAndSharedEvents() {
        MqttTestClient client = stack.client(open.port(), "refused");

        assertThat(FieldStack.subscribe(client, IN + "paris/#", "content-filter", "true")
                        .code())
                .isEqualTo(0x83);
        assertThat(FieldStack.subscribe(client, "$share/g/" + IN + "depot/#").code())
                .isEqualTo(0x83);
    }

    @Test
    void shouldLetNobodyPublishThere() {
        assertThat(publisher.publishAsync(IN + "paris/a", 1, "forged").join().code())
                .isEqualTo(0x87);
        assertThat(publisher
                        .publishAsync(IN + "paris/a", 1, "forged", "bus/7")
                        .join()
                        .code())
                .isEqualTo(0x87);
        assertThat(run("mosquitto_pub", "-t", "a", "-n", "--will-topic", IN + "paris/a"))
                .contains("not authorised");
    }

    @Test
    void shouldFollowTheFile() throws Exception {
        String id = stack.name("following");
        String topic = stack.name("follow");
        String end = stack.name("end");
        MqttTestClient client = stack.client(open.port(), "following");
        client.subscribe(IN + "changing/" + topic, QOS_1);
        client.subscribe("$share/g/" + IN + "changing/" + topic, QOS_1);
        client.subscribe(end, QOS_1);

        define("changing", IN_FRANKFURT);
        awaitServed(open, id, NamedSubscriptionIT::isInFrankfurt);
        publish(topic, "1", PARIS);
        publish(topic, "2", FRANKFURT);
        awaitReceived(client, IN + "changing/" + topic + "=2", IN + "changing/" + topic + "=2");

        names.remove("changing");
        stack.storeRules(names);
        awaitServed(open, id, Constraint::isSuspended);
        publish(topic, "3", FRANKFURT);
        publish(end, "", FRANKFURT);
        awaitReceived(client, end + "=");
        try (OpsEndpoint endpoint = OpsEndpoint.open(new OpsAddress("127.0.0.1", 0), new ProcessHealth(List.of()))) {
            open.serve(endpoint);
            assertThat(new Http(endpoint.port())
                            .get("/clients?id=" + id + "&topic=" + topic)
                            .body())
                    .contains(IN + "changing/" + topic + ", suspended");
        }

        define("changing", IN_ZONES);
        awaitServed(open, id, each -> !each.isSuspended());
        publish(topic, "4", PARIS);
        awaitReceived(client, IN + "changing/" + topic + "=4", IN + "changing/" + topic + "=4");

        define("changing", "{geofence: 'ENTITY (unknown)'}");
        awaitServed(open, id, Constraint::isSuspended);
    }

    @Test
    @OwnStack("adds an edge")
    @Tag("slow")
    void shouldGiveEachClientItsOwnNeighborhoodAlsoAfterAChangeAndAMove() throws Exception {
        define("mine", besideZone("{clientid}"));
        String center = numberOf(TwoEdges.CITY.centralZone());
        String neighbor = numberOf(TwoEdges.neighbor());
        var ofCenter = mosquitto(center, IN + "mine/own", 1);
        MqttTestClient before =
                stack.add(MqttTestClient.create(open.port(), neighbor)).startSession(600);
        before.subscribe(IN + "mine/own", QOS_1);
        before.disconnect();

        publisher.publish("own", QOS_1, "center", "entity", TwoEdges.CITY.centralZone());
        publisher.publish("own", QOS_1, "neighbor", "entity", TwoEdges.neighbor());

        assertThat(ofCenter.join()).containsExactly(IN + "mine/own=neighbor");
        define("mine", "{neighborhood: " + beside("{clientid}") + ", content-filter: 'payload.speed > 50'}");
        awaitServed(open, neighbor, each -> each.contentFilter() != null);
        MqttTestClient after =
                stack.add(MqttTestClient.create(stack.launchEdge("other").port(), neighbor));
        assertThat(after.resumeSession(600)).isTrue();
        publisher.publish("own", QOS_1, "slow", "entity", TwoEdges.CITY.centralZone());
        publisher.publish("own", QOS_1, SPEED_60, "entity", TwoEdges.CITY.centralZone());
        awaitReceived(after, IN + "mine/own=center", IN + "mine/own=" + SPEED_60);
    }

    @Test
    void shouldKeepMembersOfAGroupApartIfTheirNeighborhoodsDiffer() throws Exception {
        String topic = stack.name("own");
        define("mine", besideZone("{clientid}"));
        MqttTestClient center = stack.add(MqttTestClient.connected(open.port(), numberOf(TwoEdges.CITY.centralZone())));
        MqttTestClient neighbor = stack.add(MqttTestClient.connected(open.port(), numberOf(TwoEdges.neighbor())));
        center.subscribe("$share/g/" + IN + "mine/" + topic, QOS_1);
        neighbor.subscribe("$share/g/" + IN + "mine/" + topic, QOS_1);

        publish(topic, "1", PARIS);
        publish(topic, "2", PARIS);

        awaitReceived(center, IN + "mine/" + topic + "=1", IN + "mine/" + topic + "=2");
    }

    @Test
    @OwnStack("adds an edge")
    void shouldAuthorizeTheNeighborhoodThatAPlaceholderGives() throws Exception {
        String user = numberOf(TwoEdges.CITY.centralZone());
        String other = numberOf(TwoEdges.neighbor());
        String yaml = """
                users: {'%s': {password: '%s', roles: [own]}}
                anonymous: {roles: [own]}
                neighborhoods: {beside: %s}
                roles: {own: {subscribe: [{topics: [own], within: {neighborhoods: [beside]}}]}}
                """.formatted(user, Passwords.cheapHash("secret"), beside("${username}"));
        names.put("user", besideZone("{username}"));
        define("client", besideZone("{clientid}"));
        Edge edge = stack.launchEdge(
                "own", "security.file=" + Files.writeString(stack.directory.resolve("own.yaml"), yaml));
        MqttTestClient client = stack.add(MqttTestClient.builder(edge.port(), other)
                .credentials(user, "secret")
                .build()
                .connect());
        MqttTestClient anonymous = stack.add(MqttTestClient.connected(edge.port(), user));

        assertThat(FieldStack.subscribe(client, IN + "client/own").code()).isEqualTo(0x87);
        assertThat(FieldStack.subscribe(anonymous, IN + "client/own").code()).isEqualTo(0x87);
        assertThat(FieldStack.subscribe(anonymous, IN + "user/own").code()).isEqualTo(0x8F);
        client.subscribe(IN + "user/own", QOS_1);
        publish("own", "granted", PARIS);
        awaitReceived(client, IN + "user/own=granted");

        define("user", besideZone("{clientid}"));
        awaitServed(edge, other, Constraint::isSuspended);
        define("user", besideZone("{username}"));
        awaitServed(edge, other, each -> !each.isSuspended());
    }

    @Test
    @OwnStack("changes the security file")
    void shouldAuthorizeWithoutThePrefixAndAgainAfterAChange() throws Exception {
        String reader = stack.name("reader");
        MqttTestClient client = stack.client(secured.port(), "reader");
        assertThat(FieldStack.subscribe(client, IN + "granted/private/#").code())
                .isEqualTo(0x87);
        assertThat(FieldStack.subscribe(client, IN + "paris/public/#").code()).isEqualTo(0x87);
        client.subscribe(IN + "granted/public/#", QOS_1);

        define("granted", IN_PARIS);
        awaitServed(secured, reader, Constraint::isSuspended);

        define("granted", IN_ZONES);
        awaitServed(secured, reader, each -> !each.isSuspended());

        define("granted", "{neighborhood: {stages: [{categories: [site], filter: has(properties.tier)}]}}");
        awaitServed(secured, reader, Constraint::isSuspended);

        stack.writeSecurityFile("read-world");
        awaitServed(secured, reader, each -> !each.isSuspended());
        stack.writeSecurityFile("read-state");
        awaitServed(secured, reader, Constraint::isSuspended);
        stack.writeSecurityFile("read-world");
        awaitServed(secured, reader, each -> !each.isSuspended());

        define("granted", IN_ZONES);
        awaitServed(secured, reader, each -> !NeighborhoodDescriptor.hasFilter(each.descriptor()));
        stack.writeSecurityFile("read-state");
        publish("public/1", "again", FRANKFURT);
        awaitReceived(client, IN + "granted/public/1=again");
    }

    @Test
    @Tag("slow")
    @OwnStack("adds an edge")
    void shouldFollowOfflineAndTakeTheDefinitionOfTheNextEdge() throws Exception {
        Edge other = edgeWithOlderRules("other", "roaming", IN_ZONES);
        MqttTestClient before =
                stack.add(MqttTestClient.create(open.port(), "roamer")).startSession(600);
        before.subscribe(IN + "roaming/roam", QOS_1);
        before.disconnect();
        define("roaming", IN_FRANKFURT);
        awaitServed(open, "roamer", NamedSubscriptionIT::isInFrankfurt);
        publish("roam", "queued", FRANKFURT);

        MqttTestClient after = stack.add(MqttTestClient.create(other.port(), "roamer"));
        assertThat(after.resumeSession(600)).isTrue();
        awaitServed(other, "roamer", each -> !each.descriptor().isEmpty());
        publish("roam", "live", PARIS);

        awaitReceived(after, IN + "roaming/roam=queued", IN + "roaming/roam=live");
    }

    @Test
    @Tag("slow")
    void shouldServeAndFollowOnAFieldEdge() throws Exception {
        define("field", IN_PARIS);
        FieldEdge field = stack.launch("field", "rules.file=" + stack.rulesFile(), "security.reload=100ms");
        MqttTestClient client = stack.client(field.port(), "local");
        client.subscribe(IN + "field/#", QOS_1);
        client.publish("a", QOS_1, "1", "location", PARIS);
        awaitReceived(client, IN + "field/a=1");

        define("field", "{geofence: 'CIRCLE (8.66 50.11, 1000)', detect: enter}");
        await().until(() -> {
            client.publish("a", QOS_1, "2", "location", FRANKFURT);
            return !client.received().isEmpty();
        });

        awaitReceived(client, IN + "field/enter/a=2");
    }

    @Test
    @Tag("slow")
    @OwnStack("adds an edge")
    void shouldAuthorizeARoamingSessionForTheDefinitionOfTheNextEdge() throws Exception {
        Edge other = edgeWithOlderRules(
                "fenced", "zones", IN_PARIS, "security.file=" + stack.directory.resolve("security.yaml"));
        MqttTestClient before =
                stack.add(MqttTestClient.create(secured.port(), "guest")).startSession(600);
        before.subscribe(IN + "zones/public/#", QOS_1);
        before.disconnect();

        assertThat(stack.add(MqttTestClient.create(other.port(), "guest")).resumeSession(600))
                .isTrue();

        awaitServed(other, "guest", Constraint::isSuspended);
    }

    /** Starts an edge that has another definition of a name, because the newest rules exceed its limits. */
    private Edge edgeWithOlderRules(String id, String name, String older, String... more) throws Exception {
        String newer = names.getOrDefault(name, "");
        names.remove("large");
        define(name, older);
        names.put("large", "{neighborhood: {stages: [{categories: [site]}, {from: [0], categories: [zone]}]}}");
        define(name, newer);
        return stack.launchEdge(
                id,
                Stream.concat(Stream.of("neighborhood.max-stages=1"), Stream.of(more))
                        .toArray(String[]::new));
    }

    private void define(String name, String properties) throws IOException {
        names.put(name, properties);
        stack.storeRules(names);
    }

    /** Publishes about one fixed entity, so that all publications stay in order. */
    private void publish(String topic, String payload, String location) {
        publisher.publish(topic, QOS_1, payload, "entity", TwoEdges.neighbor(), "location", location);
    }

    private String run(String program, String... arguments) {
        return Command.run(Stream.concat(
                                Stream.of(program, "-V", "311", "-q", "1", "-p", String.valueOf(open.port())),
                                Stream.of(arguments))
                        .toList())
                .output();
    }

    private CompletableFuture<List<String>> mosquitto(String client, String filter, int count) {
        CompletableFuture<List<String>> lines = Background.supply(
                () -> run("mosquitto_sub", "-i", client, "-t", filter, "-C", "" + count, "-W", "60", "-F", "%t=%p")
                        .lines()
                        .toList());
        awaitServed(open, client, any -> true);
        return lines;
    }

    private static String numberOf(String zone) {
        return zone.substring("zone/".length());
    }

    /** Returns the descriptor of the zones that touch the zone with this number. */
    private static String beside(String number) {
        return TwoEdges.neighborhood().replace(TwoEdges.CITY.centralZone(), "zone/" + number);
    }

    private static String besideZone(String number) {
        return "{neighborhood: " + beside(number) + "}";
    }

    private static boolean isInFrankfurt(Constraint constraint) {
        return constraint.geofence() instanceof Area area && area.covers(new Location(8.66, 50.11));
    }

    private static void awaitServed(Edge edge, String client, Predicate<Constraint> test) {
        await().atMost(FieldStack.TIMEOUT)
                .untilAsserted(() -> assertThat(edge.subscriptions(client))
                        .map(served -> served.subscription().constraint())
                        .filteredOn(Constraint::isByTopic)
                        .isNotEmpty()
                        .allMatch(test));
    }

    private static void awaitReceived(MqttTestClient client, String... messages) {
        await().atMost(FieldStack.TIMEOUT)
                .untilAsserted(() -> assertThat(client.received())
                        .map(each -> each.getTopic() + "=" + MqttPackets.payload(each))
                        .containsExactlyInAnyOrder(messages));
        client.received().clear();
    }

    /** A stack with rules, and with two further edges, of which one has a security file. */
    private static final class RulesStack extends FieldStack {

        final Edge open;
        final Edge secured;

        private final RulesStore store;
        private final RulesMonitor monitor;
        private Map<String, String> stored = Map.of();

        RulesStack(Path directory) throws Exception {
            super(directory);
            try {
                store = add(new RulesStore(kafka, topics));
                monitor = add(new RulesMonitor(kafka, topics, Duration.ofMinutes(1)));
                storeRules(DEFINITIONS);
                open = launchEdge("open");
                secured = launchEdge("secured", "security.file=" + writeSecurityFile("read-state"));
            } catch (Exception e) {
                close();
                throw e;
            }
        }

        /** Starts an edge with further settings, each as {@code key=value}. */
        Edge launchEdge(String id, String... more) {
            return startEdge(id, config -> {
                ParentProcess.parseSettings(List.of(more)).forEach(config::set);
                return config.set("security.reload", "100ms");
            });
        }

        Path writeSecurityFile(String permission) throws IOException {
            String yaml = """
                    anonymous: {roles: [reader]}
                    roles:
                      reader:
                        permissions: [%s]
                        subscribe:
                          - topics: ['public/#', '+/events/#', '$hereabouts/events/open/#', '$hereabouts/+/ovens/#']
                    """;
            Path next = Files.writeString(directory.resolve("next"), yaml.formatted(permission));
            return Files.move(next, directory.resolve("security.yaml"), StandardCopyOption.ATOMIC_MOVE);
        }

        Path rulesFile() {
            return directory.resolve("rules.yaml");
        }

        /** Stores the definitions in Kafka, and in a file for a field edge, unless they are already stored. */
        void storeRules(Map<String, String> names) throws IOException {
            if (names.equals(stored)) {
                return;
            }
            stored = Map.copyOf(names);
            StringBuilder yaml = new StringBuilder("silence: {open: {after: 60}, oven: {after: 60}}\nsubscriptions:\n");
            names.forEach((name, properties) -> yaml.append("  " + name + ": " + properties + "\n"));
            Files.move(Files.writeString(directory.resolve("next"), yaml), rulesFile(), StandardCopyOption.ATOMIC_MOVE);
            long version = store.set(yaml.toString(), "").number();
            await().until(() ->
                    monitor.processes().stream().allMatch(edge -> edge.version() >= version || edge.refusal() != null));
        }
    }
}
