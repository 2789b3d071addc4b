package io.hereabouts.cli;

import static com.hivemq.client.mqtt.datatypes.MqttQos.AT_LEAST_ONCE;
import static com.hivemq.client.mqtt.datatypes.MqttQos.EXACTLY_ONCE;
import static io.hereabouts.cli.SampleSystem.SESSION_SECONDS;
import static io.hereabouts.cli.SampleSystem.eventually;
import static io.hereabouts.cli.SampleWriter.AT_SITE_12;
import static io.hereabouts.cli.SampleWriter.EVENTS;
import static io.hereabouts.cli.SampleWriter.REPLAYED_TIME;
import static io.hereabouts.cli.SampleWriter.retain;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import com.hivemq.client.mqtt.mqtt5.message.publish.Mqtt5Publish;
import io.hereabouts.testkit.mqtt.MqttPackets;
import io.hereabouts.testkit.mqtt.MqttTestClient;
import io.hereabouts.testkit.process.WallClock;
import java.nio.file.Path;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Supplier;

/**
 * Asserts that a running system has everything that {@link SampleWriter} has stored, and continues from there. A queue
 * is compared after a new message has been added to it, which proves that the queue has nothing more, and that its
 * subscription still works.
 *
 * @param directory the directory in which the sample is unpacked
 * @param stoppedAt a time after the last message of the sample, and before the first new message
 * @param clock the clock of the system
 */
record SampleCheck(Sample sample, SampleSystem system, Path directory, Instant stoppedAt, WallClock clock) {

    private static final String AT_SITE_13 = "{\"lon\": 13.4610, \"lat\": 52.4937}";

    /** The keys of answers that say how far the console or the recorder lags. */
    private static final Set<String> LAG_KEYS = Set.of("behind", "recording");

    void assertAll() throws Exception {
        assertSameAnswers();
        assertRetainedMessages();
        assertQueues();
        assertWill();
        assertJournal();
        assertDetectionAndEvents();
        if (sample.isSince("2.0.0")) {
            system.awaitAnswer("state/van/7", "[13.461,52.4937]", "\"load\":70");
        }
        if (sample.isSince("3.0.0")) {
            assertHistoryContinues();
        }
        if (sample.isSince("4.0.0")) {
            system.awaitAnswer("state/site/12", "\"north\":52.4868,\"members\":1");
            system.awaitAnswer("state/site/13", "\"north\":52.4937,\"members\":1");
        }
        if (sample.isSince("4.1.0")) {
            assertFeedContinues();
        }
    }

    /** An answer may have gained keys, but must have every value that the earlier release has given. */
    private void assertSameAnswers() throws Exception {
        JsonNode answers =
                SampleSystem.JSON.readTree(directory.resolve(Sample.ANSWERS).toFile());
        assertThat(answers).isNotEmpty();
        eventually(() -> {
            List<String> differences = new ArrayList<>();
            for (var answer : answers.properties()) {
                compare(answer.getKey() + " ", answer.getValue(), system.get(answer.getKey()), differences);
            }
            assertThat(differences).isEmpty();
        });
    }

    private static void compare(String path, JsonNode old, JsonNode now, List<String> differences) {
        if (old.isObject() && now.isObject()) {
            old.propertyStream()
                    .filter(each -> !LAG_KEYS.contains(each.getKey()))
                    .forEach(each ->
                            compare(path + "/" + each.getKey(), each.getValue(), now.path(each.getKey()), differences));
        } else if (old.isArray() && now.isArray() && old.size() == now.size()) {
            for (int i = 0; i < old.size(); i++) {
                compare(path + "/" + i, old.get(i), now.get(i), differences);
            }
        } else if (!old.equals(now)) {
            differences.add(path + " was " + old + ", and is " + now);
        }
    }

    private void assertRetainedMessages() {
        assertRetained(
                () -> system.client("reader"),
                "notices",
                "notices/all 1 kept",
                "notices/replaced 1 old",
                "notices/site 1 kept at 12 site/12",
                "notices/site 1 old at 13 site/13");
        try (MqttTestClient device = system.client("device").connect()) {
            retain(device, "notices/replaced", "new");
            retain(device, "notices/site", "new at 13", "entity", "site/13");
        }
        assertRetained(
                () -> system.client("reader"),
                "notices",
                "notices/all 1 kept",
                "notices/replaced 1 new",
                "notices/site 1 kept at 12 site/12",
                "notices/site 1 new at 13 site/13");
    }

    private static void assertRetained(Supplier<MqttTestClient> client, String level, String... expected) {
        eventually(() -> {
            try (MqttTestClient reader = client.get().connect()) {
                reader.subscribe(level + "/#", AT_LEAST_ONCE);
                // A subscription gets its retained messages before any live message.
                reader.publish(level + "/end", AT_LEAST_ONCE, "end");
                eventually(() -> assertThat(reader.payloads()).contains("end"));
                assertThat(reader.received())
                        .filteredOn(Mqtt5Publish::isRetain)
                        .map(SampleCheck::describe)
                        .containsExactlyInAnyOrder(expected);
            }
        });
    }

    private void assertQueues() {
        try (MqttTestClient device = system.client("device").connect()) {
            device.publish("doors/13", EXACTLY_ONCE, "outside the neighborhood", "entity", "site/13");
            device.publish("doors/12", EXACTLY_ONCE, "third", "entity", "site/12");
            device.publish("jobs/2", AT_LEAST_ONCE, "sweep");
            device.publish("orders/3", AT_LEAST_ONCE, "rolls", "kind", "usual");
            device.publish("orders/4", AT_LEAST_ONCE, "milk", "kind", "urgent");
        }
        assertQueue(
                system.client("office"),
                "doors/12 2 first site/12",
                "doors/12 1 second site/12",
                "doors/12 2 third site/12");
        assertQueue(system.client("worker"), "jobs/1 1 paint", "jobs/2 1 sweep");
        assertQueue(system.client("manager"), "orders/1 1 bread urgent", "orders/4 1 milk urgent");
    }

    /** The delay of the will has ended while the system was stopped. */
    private void assertWill() {
        assertQueue(
                system.client("archive"),
                "plain/request 2 größer question text/plain plain/response 42",
                "plain/will 1 gone");
    }

    private void assertJournal() throws Exception {
        try (var _ = system.startFieldEdge()) {
            assertQueue(system.fieldClient("display"), "doors/12 1 from the journal site/12");
            assertQueue(system.client("office"), "doors/12 1 from the journal site/12");
            String[] retained = {"bus/line 1 M41 bus/1", "bus/driver 1 Kim"};
            assertRetained(() -> system.client("reader"), "bus", retained);
            assertRetained(() -> system.fieldClient("local-reader"), "bus", retained);
        }
    }

    /** The first fix and the first temperature change nothing, so they must cause no second event. */
    private void assertDetectionAndEvents() {
        try (MqttTestClient device = system.client("device").connect()) {
            device.publish("fleet/7", AT_LEAST_ONCE, AT_SITE_12);
            device.publish("fleet/7", AT_LEAST_ONCE, AT_SITE_13);
            device.publish("fridges/14", AT_LEAST_ONCE, "{\"celsius\": 10}", "entity", "site/14");
            device.publish("fridges/14", AT_LEAST_ONCE, "{\"celsius\": 5}", "entity", "site/14");
            device.publish("meters/1", AT_LEAST_ONCE, "2", "entity", "meter/1");
        }
        try (MqttTestClient gate = resume(system.client("gate"))) {
            eventually(() -> assertThat(gate.received())
                    .map(event -> event.getTopic() + " " + MqttPackets.propertyValue(event, "detect"))
                    .containsExactlyInAnyOrder("fleet/8 enter depot", "fleet/7 enter depot", "fleet/7 exit depot"));
        }
        if (sample.isSince("2.0.0")) {
            try (MqttTestClient dispatcher = resume(system.client("dispatcher"))) {
                eventually(() -> {
                    assertThat(events(dispatcher, "customers"))
                            .containsExactlyInAnyOrder(
                                    "enter/site/12", "enter/site/12", "exit/site/12", "enter/site/13");
                    assertThat(events(dispatcher, "quiet")).containsExactly("silent", "resumed", "silent");
                    assertThat(events(dispatcher, "warm"))
                            .isEqualTo(sample.isSince("3.0.0") ? List.of("raised", "cleared") : List.of());
                });
            }
        }
    }

    /** Returns the topic names of the received events of a rule, without their common prefix. */
    private static List<String> events(MqttTestClient subscriber, String rule) {
        String prefix = EVENTS + rule + "/";
        return subscriber.received().stream()
                .map(event -> event.getTopic().toString())
                .filter(topic -> topic.startsWith(prefix))
                .map(topic -> topic.substring(prefix.length()))
                .toList();
    }

    private void assertHistoryContinues() throws Exception {
        eventually(() -> {
            assertThat(system.get("history/track/van/7").findValuesAsText("lat"))
                    .containsExactly("52.4869", "52.4868", "52.4937");
            assertThat(system.get("events?entity=site/14").findValuesAsText("event"))
                    .containsExactlyInAnyOrder("raised", "cleared");
            assertThat(system.get("history/visits?entity=van/7").findValuesAsText("geofence"))
                    .containsExactlyInAnyOrder("site/12", "site/13");
            assertThat(system.get("history/series?entity=site/14&field=celsius").findValues("sum").stream()
                            .mapToInt(JsonNode::asInt)
                            .sum())
                    .isEqualTo(9 + 10 + 5);
        });

        String before = "at=" + stoppedAt;
        String after = "at=" + clock.now();
        system.awaitAnswer("state/van/6?at=" + REPLAYED_TIME, "[13.3,52.6]", "\"load\":60");
        system.awaitAnswer("state/van/7?" + before, "[13.4248,52.4869]", "\"load\":70");
        system.awaitAnswer("state/van/7?" + after, "[13.461,52.4937]", "\"load\":70");
        assertThat(entities("inside=site/12&" + before)).containsExactly("van/7", "van/8");
        assertThat(entities("inside=site/12&" + after)).containsExactly("van/8");
        assertThat(entities("alarmed=true&" + before)).containsExactly("site/14");
        assertThat(entities("alarmed=true&" + after)).isEmpty();
    }

    /** Only the earlier release has seen the garage that is gone. */
    private void assertFeedContinues() throws Exception {
        assertThat(system.pollGarages(Map.of("same", 1, "changed", 20))).contains("listed 2, changed 1, removed 1");

        system.awaitAnswer("state/garage/changed", "\"free\":20");
        eventually(() -> assertThat(entities("prefix=garage/")).containsExactly("garage/changed", "garage/same"));
        system.awaitAnswer("state/garage/gone?at=" + stoppedAt, "\"free\":3");
        system.awaitAnswer("state/garage/changed?at=" + stoppedAt, "\"free\":2}");
    }

    private List<String> entities(String query) throws Exception {
        return system.get("state?" + query).findValuesAsText("id");
    }

    private static MqttTestClient resume(MqttTestClient client) {
        assertThat(client.resumeSession(SESSION_SECONDS)).as("Session Present").isTrue();
        return client;
    }

    private static void assertQueue(MqttTestClient client, String... expected) {
        try (client) {
            resume(client);
            eventually(() ->
                    assertThat(client.received()).map(SampleCheck::describe).containsExactly(expected));
        }
    }

    /** Returns the topic name, the QoS, the payload, and the properties that the publisher has set. */
    private static String describe(Mqtt5Publish message) {
        List<String> parts = new ArrayList<>(
                List.of(message.getTopic() + " " + message.getQos().getCode(), MqttPackets.payload(message)));
        parts.addAll(MqttPackets.propertyValues(message, "entity"));
        parts.addAll(MqttPackets.propertyValues(message, "kind"));
        message.getContentType().ifPresent(type -> parts.add(type.toString()));
        message.getResponseTopic().ifPresent(topic -> parts.add(topic.toString()));
        message.getCorrelationData()
                .ifPresent(data -> parts.add(UTF_8.decode(data).toString()));
        return String.join(" ", parts);
    }
}
