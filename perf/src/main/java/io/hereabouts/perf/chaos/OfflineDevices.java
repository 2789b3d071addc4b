package io.hereabouts.perf.chaos;

import com.hivemq.client.mqtt.mqtt5.message.connect.Mqtt5Connect;
import io.hereabouts.bridge.delivery.ParkedRecords;
import io.hereabouts.cluster.session.StoredSessions;
import io.hereabouts.connectors.replay.mqtt.MqttAddress;
import io.hereabouts.model.interest.EdgeId;
import io.hereabouts.perf.harness.MeasurementException;
import io.hereabouts.perf.harness.MqttClients;
import io.hereabouts.perf.harness.Result;
import io.hereabouts.runtime.kafka.KafkaConnection;
import io.hereabouts.runtime.kafka.TopicReader;
import io.hereabouts.schemas.kafka.TopicCatalogue;
import io.hereabouts.testkit.mqtt.MqttTestClient;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.LongAdder;

/**
 * Devices that are offline during the whole chaos test, each with a few queued messages of QoS 2. In a run of more than
 * two minutes, the edges park these messages. At the end, each device must get them once and in order.
 */
final class OfflineDevices {

    private static final int DEVICES = 4;
    private static final String TOPIC = "offline-devices";
    private static final List<String> COMMANDS = List.of("first", "second", "third");
    private static final Mqtt5Connect RESUME =
            Mqtt5Connect.builder().cleanStart(false).noSessionExpiry().build();

    private OfflineDevices() {}

    /** Leaves offline sessions on all edges, and queues the messages. */
    static void leave(List<MqttAddress> edges) throws MeasurementException, InterruptedException {
        for (int i = 0; i < DEVICES; i++) {
            try (MqttTestClient device = MqttClients.connect(
                    BenchmarkUser.builder(edges.get(i % edges.size()), "offline-" + i, message -> {}), RESUME)) {
                MqttClients.subscribe(device, TOPIC, 2);
            }
        }
        try (MqttTestClient publisher = BenchmarkUser.connect(edges.get(0), "offline-commands", message -> {})) {
            for (String command : COMMANDS) {
                MqttClients.await("publish to " + TOPIC, publisher.publishAsync(TOPIC, 2, command));
            }
        }
    }

    /** Returns the number of parked records in the deliveries of all edges. */
    static long countParked(KafkaConnection kafka, TopicCatalogue topics) {
        LongAdder parked = new LongAdder();
        for (String edge : StoredSessions.read(kafka, topics, client -> false)
                .checkpoints()
                .keySet()) {
            TopicReader.readAll(
                    kafka,
                    topics.deliveries(EdgeId.of(edge)),
                    record -> parked.add(ParkedRecords.isParked(record) ? 1 : 0));
        }
        return parked.sum();
    }

    /** Resumes all sessions on one edge, and adds the invariant that their queues are complete. */
    static void finish(MqttAddress edge, Result.Builder result) throws InterruptedException {
        int complete = 0;
        for (int i = 0; i < DEVICES; i++) {
            try {
                complete += fetch(edge, "offline-" + i).equals(COMMANDS) ? 1 : 0;
            } catch (MeasurementException e) {
                result.note("VIOLATION: " + e.getMessage());
                break;
            }
        }
        result.invariant("offline devices that got their queue", DEVICES, complete);
    }

    private static List<String> fetch(MqttAddress edge, String id) throws MeasurementException, InterruptedException {
        List<String> received = new ArrayList<>();
        CompletableFuture<List<String>> all = new CompletableFuture<>();
        MqttTestClient device = MqttClients.connect(
                BenchmarkUser.builder(edge, id, message -> {
                    received.add(new String(message.getPayloadAsBytes(), StandardCharsets.UTF_8));
                    if (received.size() == COMMANDS.size()) {
                        all.complete(List.copyOf(received));
                    }
                }),
                RESUME);
        try (device) {
            return MqttClients.await("receive the queue of " + id, all);
        }
    }
}
