package io.hereabouts.system;

import static io.hereabouts.testkit.mqtt.MqttPackets.message;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.hivemq.client.mqtt.datatypes.MqttQos;
import io.hereabouts.field.FieldConfig;
import io.hereabouts.field.FieldEdge;
import io.hereabouts.field.FieldStatus;
import io.hereabouts.runtime.settings.Settings;
import io.hereabouts.testkit.mqtt.Ack;
import io.hereabouts.testkit.mqtt.MqttPackets;
import io.hereabouts.testkit.mqtt.MqttTestClient;
import io.hereabouts.testkit.process.ParentProcess;
import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import java.nio.file.Path;
import java.time.Clock;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.function.Predicate;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/**
 * The ordinary edges east and west, and the field edges that a test launches in this process. Their uplink is the proxy
 * in front of east. The id of a field edge is its {@linkplain #name name} in the running test.
 */
class FieldStack extends TwoEdges {
    static final MqttQos QOS_1 = MqttQos.AT_LEAST_ONCE;
    static final Duration TIMEOUT = Duration.ofSeconds(60);

    FieldStack(Path directory) throws Exception {
        super(directory);
    }

    /** Returns the data directory of a field edge. */
    Path dataOf(String id) {
        return directory.resolve(name(id));
    }

    /** Returns the client id with which a field edge connects to its uplink. */
    String relayId(String id) {
        return "$field/" + name(id);
    }

    /** Returns the settings of a field edge without an uplink, plus further settings given as {@code key=value}. */
    Map<String, String> fieldSettings(String id, String... more) {
        Map<String, String> settings = new HashMap<>(Map.of(
                "edge.mode",
                "field",
                "edge.id",
                name(id),
                "mqtt.port",
                "0",
                "data",
                dataOf(id).toString()));
        settings.putAll(ParentProcess.parseSettings(List.of(more)));
        return settings;
    }

    String uplink() {
        return "field.uplink=mqtt://127.0.0.1:" + proxy.port();
    }

    /** Returns the settings for one of two field edges that form a group on the loopback address. */
    static String[] overlay(int port, int peer, String... more) {
        return Stream.concat(
                        Stream.of("overlay.insecure=true", "overlay.port=" + port, "overlay.peers=127.0.0.1:" + peer),
                        Stream.of(more))
                .toArray(String[]::new);
    }

    FieldEdge launch(String id, String... more) throws Exception {
        return launch(Clock.systemUTC(), id, more);
    }

    FieldEdge launch(Clock clock, String id, String... more) throws Exception {
        if (Stream.of(more).anyMatch(setting -> setting.startsWith(uplink()))) {
            endSessionAfterTest(east.port(), relayId(id));
        }
        return add(FieldEdge.launch(
                FieldConfig.of(Settings.load(Optional.empty(), fieldSettings(id, more), Map.of())),
                new SimpleMeterRegistry(),
                clock));
    }

    MqttTestClient subscriber(int port, String topicFilter, String... properties) {
        MqttTestClient client = client(port, UUID.randomUUID().toString());
        client.subscribe(topicFilter, QOS_1, properties);
        return client;
    }

    /** Publishes at QoS 1 about one entity, all at once, and waits for the PUBACKs. */
    static void publish(MqttTestClient client, String topic, List<String> payloads) {
        List<CompletableFuture<Ack>> acks = payloads.stream()
                .map(payload -> client.publishAsync(message(topic, QOS_1, payload, "entity", "bus/7")))
                .toList();
        assertThat(acks).map(CompletableFuture::join).containsOnly(Ack.SUCCESS);
    }

    static List<String> numbered(String prefix, int count) {
        return IntStream.range(0, count).mapToObj(i -> prefix + i).toList();
    }

    static void awaitPayloads(MqttTestClient client, List<String> expected) {
        await().atMost(TIMEOUT)
                .untilAsserted(() -> assertThat(client.payloads()).isEqualTo(expected));
    }

    static void awaitPayloads(MqttTestClient client, String... expected) {
        awaitPayloads(client, List.of(expected));
    }

    static void awaitStatus(FieldEdge edge, Predicate<FieldStatus> condition) {
        await().atMost(TIMEOUT).until(edge::status, condition);
    }

    static void awaitUplink(FieldEdge edge, boolean connected) {
        awaitStatus(edge, status -> status.uplink().connected() == connected);
    }

    static Ack subscribe(MqttTestClient client, String topicFilter, String... properties) {
        return client.async()
                .subscribe(MqttPackets.subscription(topicFilter, QOS_1, properties))
                .handle((granted, e) -> e == null ? Ack.granted(1) : Ack.of(e))
                .join();
    }
}
