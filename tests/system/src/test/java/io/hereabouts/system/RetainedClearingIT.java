package io.hereabouts.system;

import static com.hivemq.client.mqtt.datatypes.MqttQos.AT_LEAST_ONCE;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.fasterxml.jackson.databind.JsonNode;
import com.hivemq.client.mqtt.datatypes.MqttQos;
import com.hivemq.client.mqtt.mqtt5.message.disconnect.Mqtt5DisconnectReasonCode;
import com.hivemq.client.mqtt.mqtt5.message.publish.Mqtt5Publish;
import io.hereabouts.cli.CommandResult;
import io.hereabouts.security.HttpAuthenticator;
import io.hereabouts.testkit.mqtt.Ack;
import io.hereabouts.testkit.mqtt.MqttPackets;
import io.hereabouts.testkit.mqtt.MqttTestClient;
import io.hereabouts.testkit.stack.SharedStack;
import java.net.URI;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/** Tests that no retained message is left behind under an entity that its publisher does not know. */
class RetainedClearingIT {

    private static final Duration TIMEOUT = Duration.ofMinutes(1);
    private static final String SECURITY = """
            users:
              admin: {password: '%1$s', roles: [operator]}
              van: {password: '%1$s', roles: [van]}
            roles:
              operator:
                publish: [{topics: '#', about: anything}]
                subscribe: [{topics: '#'}]
                permissions: [administer]
              van:
                publish: [{topics: '#', about: {entities: ['van/7']}}]
            """;

    /** A stack with its HTTP server and a console. */
    private static final class WithConsole extends Cluster {

        final int port;
        final int httpPort;
        final URI console;

        WithConsole(Path directory) throws Exception {
            super(directory, 2);
            try {
                ServedStack served = startServedStack(List.of(), secure(SECURITY));
                port = served.stack().mqttPort();
                httpPort = served.httpPort();
                console = served.stack().startConsole(meters).url();
            } catch (Exception e) {
                close();
                throw e;
            }
        }
    }

    @RegisterExtension
    static final SharedStack<WithConsole> STACK = SharedStack.of(WithConsole::new);

    private WithConsole cluster;
    private MqttTestClient device;

    @BeforeEach
    void connectDevice() {
        cluster = STACK.get();
        device = client("admin").connect();
    }

    @Test
    void shouldKeepOneMessageWhileRulesAreAddedChangedAndRemoved() throws Exception {
        MqttTestClient live = client("admin").connect();
        live.subscribe(cluster.name("gps/7"), AT_LEAST_ONCE);
        retain(device, "gps/7", "plain");
        retain(device, "gps/8", "before the will");

        useRule("gps/{id}", "van/{id}", "van/probe");
        retain(device, "gps/7", "added");
        assertThat(retained("gps/7")).containsExactly("added");
        MqttTestClient dying = client("admin");
        dying.blocking().connectWith().willPublish(message("gps/8", "will")).send();
        dying.blocking()
                .disconnectWith()
                .reasonCode(Mqtt5DisconnectReasonCode.DISCONNECT_WITH_WILL_MESSAGE)
                .send();
        await().atMost(TIMEOUT)
                .untilAsserted(() -> assertThat(retained("gps/8")).containsExactly("will"));

        useRule("gps/{id}", "truck/{id}", "truck/probe");
        retain(device, "gps/7", "changed");
        assertThat(retained("gps/7")).containsExactly("changed");

        useRule("other/{id}", "van/{id}", "");
        retain(device, "gps/7", "removed");
        assertThat(retained("gps/7")).containsExactly("removed");

        retain(device, "gps/7", "");
        assertThat(retained("gps/7")).isEmpty();
        await().untilAsserted(() -> assertThat(live.payloads())
                .filteredOn(payload -> !payload.equals("end"))
                .containsExactlyInAnyOrder("plain", "added", "changed", "removed", ""));
    }

    @Test
    void shouldKeepEachEntityOfASharedTopicNameAndClearOnlyWhatTheGrantCovers() throws Exception {
        retain(device, "gps/all", "plain");
        useRule("gps/+", "van/{/id}", "van/probe");
        retain(device, "gps/all", "{\"id\":7}");
        retain(device, "gps/all", "{\"id\":8}");
        retain(device, "gps/all", "trailer", "entity", "trailer/1");
        assertThat(retained("gps/all")).containsExactlyInAnyOrder("{\"id\":7}", "{\"id\":8}", "trailer");

        MqttTestClient van = client("van").connect();
        retain(van, "gps/all", "");
        retain(van, "gps/all", "");
        assertThat(retained("gps/all")).containsExactlyInAnyOrder("{\"id\":8}", "trailer");

        var _ = device.publishAsync(message("gps/all", "{\"id\":9}"));
        retain(device, "gps/all", "");
        assertThat(retained("gps/all")).isEmpty();
    }

    @Test
    void shouldLetNoPublisherForgeOrProbeTheContentOfAClearedMessage() {
        MqttTestClient filtered = client("admin").connect();
        filtered.subscribe(cluster.name("warning"), AT_LEAST_ONCE, "content-filter", "payload.level > 2");

        device.publish(cluster.name("warning"), AT_LEAST_ONCE, "", "$hereabouts/cleared", "");
        retain(device, "warning", "{\"level\":3}", "location", "POINT (13.4 52.5)");
        retain(device, "warning", "{\"level\":1}", "location", "POINT (13.4 52.5)");
        retain(device, "warning", "", "location", "POINT (8.6 49.4)");

        // A clearing from another place passes whatever the content was, and so reveals nothing about it.
        await().atMost(TIMEOUT)
                .untilAsserted(() -> assertThat(filtered.payloads()).containsExactly("{\"level\":3}", ""));
    }

    @Test
    void shouldNotLetAClearingOvertakeAMessageOfQos2InAPersistentSession() {
        MqttTestClient gateway = client("admin").startSession(3_600);

        Stream.of(message("gps/all", "old", "entity", "van/7"), message("gps/all", ""))
                .map(each -> gateway.publishAsync(
                        each.extend().qos(MqttQos.EXACTLY_ONCE).build()))
                .toList()
                .forEach(CompletableFuture::join);

        assertThat(retained("gps/all")).isEmpty();
        gateway.endSession();
    }

    @Test
    void shouldKeepOneMessageIfAWillHasTheEntityOfAnEarlierRule() throws Exception {
        useRule("gps/{id}", "van/{id}", "van/probe");
        MqttTestClient dying = client("admin");
        dying.blocking().connectWith().willPublish(message("gps/7", "offline")).send();
        useRule("gps/{id}", "truck/{id}", "truck/probe");
        retain(dying, "gps/7", "online");

        dying.blocking()
                .disconnectWith()
                .reasonCode(Mqtt5DisconnectReasonCode.DISCONNECT_WITH_WILL_MESSAGE)
                .send();

        await().atMost(TIMEOUT)
                .untilAsserted(() -> assertThat(retained("gps/7")).containsExactly("offline"));
    }

    @Test
    void shouldLetMosquittoSubRemoveWhatItHasReceived() throws Exception {
        retain(device, "traffic/now", "57", "entity", "detector/62");
        retain(device, "traffic/now", "31", "entity", "detector/63");
        retain(device, "traffic/now", "summary");
        retain(device, "traffic/one", "12", "entity", "detector/64");
        assertThat(retained("traffic/now")).hasSize(3);

        String command = "mosquitto_sub --remove-retained -u admin -P secret -p " + cluster.port + " -t "
                + cluster.name("traffic/#");
        Process sub = new ProcessBuilder(command.split(" ")).start();
        try {
            await().atMost(Duration.ofSeconds(20)).untilAsserted(() -> {
                assertThat(retained("traffic/now")).isEmpty();
                assertThat(retained("traffic/one")).isEmpty();
            });
        } finally {
            sub.destroy();
        }
    }

    @Test
    void shouldListAndClearByTopicFilterInTheCommandLineAndTheConsole() throws Exception {
        var console = new ApiClient(cluster.console, "Authorization", HttpAuthenticator.basic("admin", "secret"));
        IntStream.range(0, 1_001)
                .mapToObj(i -> device.publishAsync(message("many/" + i % 2, "v", "entity", "e/" + i)))
                .toList()
                .forEach(CompletableFuture::join);
        retain(device, "one", "x".repeat(500));
        assertThat(retained("one")).hasSize(1);

        assertThat(command("admin", "list", cluster.name("many/+")).out().lines())
                .hasSize(1 + 1_001);
        assertThat(command("van", "list").err()).contains("administer");
        assertThat(command("van", "clear", "#").err()).contains("administer");
        assertThat(command("admin", "clear", cluster.name("many/#")).out()).contains("cleared 1001 retained messages");
        assertThat(retained("many/0")).isEmpty();

        await().ignoreExceptions().untilAsserted(() -> console.expect(200, "GET", "retained", ""));
        JsonNode listed = console.expect(200, "GET", "retained?limit=1", "");
        assertThat(listed.at("/messages/0/preview").asText()).isEqualTo("x".repeat(100));
        assertThat(listed.path("next").isNull()).isTrue();
        console.expect(400, "DELETE", "retained", "");
        assertThat(console.expect(200, "DELETE", "retained?filter=%23", "")
                        .path("cleared")
                        .asInt())
                .isOne();
        assertThat(retained("one")).isEmpty();
    }

    private CommandResult command(String user, String... arguments) {
        String[] all =
                Stream.concat(Stream.of("retained"), Stream.of(arguments)).toArray(String[]::new);
        return CommandResult.of(all, "--edge-http", "127.0.0.1:" + cluster.httpPort, "-u", user, "-P", "secret");
    }

    /**
     * Applies one publish rule, and waits until a message on {@code gps/probe} gets this entity. The rule covers only
     * topic names of the running test, so later tests do not notice it.
     */
    private void useRule(String topic, String template, String entity) throws Exception {
        cluster.applyRules("publish: [{topic: '%s', entity: '%s'}]".formatted(cluster.name(topic), template));
        MqttTestClient probe = client("admin").connect();
        probe.subscribe(cluster.name("gps/probe"), AT_LEAST_ONCE);
        await().atMost(TIMEOUT).until(() -> {
            probe.publish(cluster.name("gps/probe"), AT_LEAST_ONCE, "{\"id\":\"probe\"}");
            return probe.received().take().getUserProperties().asList().stream()
                    .filter(property -> property.getName().toString().equals("entity"))
                    .map(property -> property.getValue().toString())
                    .findFirst()
                    .orElse("")
                    .equals(entity);
        });
    }

    /** Returns the payloads that a new subscription receives before its first live message. */
    private List<String> retained(String topic) {
        try (MqttTestClient late = client("admin").connect()) {
            late.subscribe(cluster.name(topic), AT_LEAST_ONCE);
            late.publish(cluster.name(topic), AT_LEAST_ONCE, "end");
            await().atMost(TIMEOUT).until(() -> late.payloads().contains("end"));
            return late.received().stream()
                    .filter(Mqtt5Publish::isRetain)
                    .map(MqttPackets::payload)
                    .toList();
        }
    }

    private void retain(MqttTestClient client, String topic, String payload, String... properties) {
        Ack ack = client.publishAsync(message(topic, payload, properties)).join();
        assertThat(ack.refused()).as(ack.reason()).isFalse();
    }

    /** Returns a retained message whose topic name has the prefix of the running test. */
    private Mqtt5Publish message(String topic, String payload, String... properties) {
        return MqttPackets.message(cluster.name(topic), AT_LEAST_ONCE, payload, properties)
                .extend()
                .retain(true)
                .build();
    }

    private MqttTestClient client(String user) {
        return cluster.add(
                MqttTestClient.builder(cluster.port, UUID.randomUUID().toString())
                        .credentials(user, "secret")
                        .build());
    }
}
