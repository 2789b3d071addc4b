package io.hereabouts.bridge;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.hivemq.client.mqtt.datatypes.MqttQos;
import io.hereabouts.model.interest.EdgeId;
import io.hereabouts.testkit.kafka.TestKafka;
import io.hereabouts.testkit.mqtt.MqttTestClient;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.stream.Stream;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.AlterConfigOp;
import org.apache.kafka.clients.admin.ConfigEntry;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.config.ConfigResource;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;

/** Tests that Kafka frees the disk space of deliveries although an offline session has an older message. */
class ParkingIT {

    private static final int SEGMENT_BYTES = 1 << 20;

    @AutoClose
    private final EdgeStack stack = new EdgeStack(
            TestKafka.start(Map.of("log.retention.check.interval.ms", "200", "log.initial.task.delay.ms", "0")));

    @Test
    void shouldFreeTheDeliveriesOfPresentAndFormerEdgesAndStillDeliverTheQueue() throws Exception {
        stack.pipeline();
        Edge east = stack.edge("east", edge -> edge.cleanUp(Duration.ofSeconds(1)));
        Edge west = stack.edge("west", edge -> edge.cleanUp(Duration.ofSeconds(1)));
        for (String id : List.of("stays", "moves")) {
            try (MqttTestClient device = MqttTestClient.create(east.port(), id).startSession(3_600)) {
                device.subscribe("commands", MqttQos.EXACTLY_ONCE);
            }
        }
        MqttTestClient publisher = stack.client(east, "publisher");
        publisher.publish("commands", MqttQos.EXACTLY_ONCE, "first");
        publisher.publish("commands", MqttQos.EXACTLY_ONCE, "second");
        try (MqttTestClient moved = MqttTestClient.builder(west.port(), "moves")
                .manualAcknowledgement()
                .build()) {
            assertThat(moved.resumeSession(3_600)).isTrue();
            await().until(() -> moved.payloads().size() == 2);
        }

        var log = new TopicPartition(stack.topics.deliveries(EdgeId.of("east")), 0);
        try (Admin admin = Admin.create(stack.kafka.base("test"))) {
            fill(admin, log);
            assertThat(diskBytes(admin, log)).isGreaterThan(4L * SEGMENT_BYTES);
            await().until(() -> diskBytes(admin, log) <= SEGMENT_BYTES);
        }

        for (String id : List.of("stays", "moves")) {
            try (MqttTestClient device = MqttTestClient.create(west.port(), id)) {
                assertThat(device.resumeSession(3_600)).isTrue();
                await().untilAsserted(() -> assertThat(device.payloads()).containsExactly("first", "second"));
            }
        }
    }

    /** Fills several small segments with records that no session needs. */
    private void fill(Admin admin, TopicPartition log) throws Exception {
        var small = new AlterConfigOp(
                new ConfigEntry("segment.bytes", String.valueOf(SEGMENT_BYTES)), AlterConfigOp.OpType.SET);
        admin.incrementalAlterConfigs(
                        Map.of(new ConfigResource(ConfigResource.Type.TOPIC, log.topic()), List.of(small)))
                .all()
                .get();
        Random random = new Random(1);
        stack.writeTogether(Stream.generate(() -> {
                    byte[] value = new byte[2_000];
                    random.nextBytes(value);
                    return new ProducerRecord<byte[], byte[]>(log.topic(), value);
                })
                .limit(3_000)
                .toList());
    }

    private static long diskBytes(Admin admin, TopicPartition log) throws Exception {
        return admin.describeLogDirs(List.of(0)).allDescriptions().get().values().stream()
                .flatMap(directories -> directories.values().stream())
                .flatMap(directory -> Stream.ofNullable(directory.replicaInfos().get(log)))
                .mapToLong(replica -> replica.size())
                .sum();
    }
}
