package io.hereabouts.bridge;

import static io.hereabouts.bridge.EdgeStack.descriptor;
import static io.hereabouts.bridge.EdgeStack.neighborhood;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalStateException;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.hereabouts.model.interest.EdgeId;
import io.hereabouts.model.interest.Interest;
import io.hereabouts.model.topic.TopicFilter;
import io.hereabouts.runtime.kafka.TopicAdmin;
import io.hereabouts.schemas.avro.InterestRequest;
import io.hereabouts.schemas.kafka.Keys;
import io.hereabouts.schemas.kafka.Partitions;
import io.hereabouts.schemas.kafka.TopicCatalogue.TopicSpec;
import io.hereabouts.schemas.record.Framing;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Tests that an edge cleans up after its previous run when it starts, and that a failed start leaves nothing behind.
 */
class EdgeStartIT {

    private static final String ZONE = descriptor("zone/1");

    @Test
    void shouldRemoveTheOrphansOfItsKilledRunAndNothingElse() throws Exception {
        try (EdgeStack stack = new EdgeStack()) {
            // The edge must not remove the records of edges whose ids merely end or begin with its own id.
            writeOrphans(stack, "e1");
            writeOrphans(stack, "some.e1");
            writeOrphans(stack, "e12");
            assertThat(stack.table(stack.topics.interests())).hasSize(3);

            Edge edge = stack.edge("e1");

            assertThat(edge.port()).isPositive();
            await().untilAsserted(() -> assertThat(
                            stack.table(stack.topics.interests()).keySet())
                    .hasSize(2)
                    .allMatch(key -> key.endsWith("|some.e1") || key.endsWith("|e12")));
            edge.close();
            assertThat(stack.table(stack.topics.edges()))
                    .as("the lease of an edge without sessions")
                    .isEmpty();
        }
    }

    @Test
    void shouldLeaveNothingWhenItsPortIsInUse() throws Exception {
        try (EdgeStack stack = new EdgeStack();
                ServerSocket taken = new ServerSocket(0, 1, InetAddress.getByName("localhost"))) {
            int port = taken.getLocalPort();

            assertThatIllegalStateException()
                    .isThrownBy(() -> stack.edge("e", b -> b.listen("localhost", port)))
                    .withMessageContainingAll("cannot listen on localhost:" + port, "set mqtt.port");
            assertThat(stack.records(stack.topics.edges())).isEmpty();
        }
    }

    @Test
    void shouldLeaveNoLeaseAfterAFailedStart(@TempDir Path directory) throws Exception {
        // The edge reads the security file after it has acquired the lease, so this start fails late.
        Path invalid = Files.writeString(directory.resolve("security.yaml"), "no: such key");
        try (EdgeStack stack = new EdgeStack();
                TopicAdmin admin = new TopicAdmin(stack.kafka, stack.topics)) {
            EdgeId edge = EdgeId.of("e");
            String deliveries = stack.topics.deliveries(edge);

            assertThatThrownBy(() -> stack.edge("e", b -> b.set("security.file", invalid)))
                    .hasMessageContaining("security.yaml");
            assertThat(stack.table(stack.topics.edges())).isEmpty();
            await().until(() -> admin.partitionsOf(deliveries).isEmpty());
        }
    }

    @Test
    void shouldRefuseButKeepAKafkaTopicThatCannotTakeItsLargestDelivery() throws Exception {
        try (EdgeStack stack = new EdgeStack();
                TopicAdmin admin = new TopicAdmin(stack.kafka, stack.topics)) {
            TopicSpec deliveries = stack.topics.deliveriesOf(EdgeId.of("e"));
            Map<String, String> settings = new HashMap<>(deliveries.settings());
            settings.put("max.message.bytes", "1048588");
            admin.create(List.of(deliveries.with(settings)));
            String error = deliveries.name() + ": max.message.bytes is 1048588, expected at least 4194304";

            assertThatThrownBy(() -> stack.edge("e")).hasMessageContaining(error);

            assertThat(admin.check(admin.installed())).anyMatch(line -> line.startsWith(error));
        }
    }

    private static void writeOrphans(EdgeStack stack, String edge) throws Exception {
        Interest interest = new Interest(neighborhood(ZONE), TopicFilter.parse("a/#"), EdgeId.of(edge));

        String topic = stack.topics.interests();
        try (TopicAdmin admin = new TopicAdmin(stack.kafka, stack.topics)) {
            int partition = Partitions.partitionOf(
                    interest.neighborhood(), admin.partitionsOf(topic).orElseThrow());
            stack.write(topic, partition, Keys.interest(interest), Framing.encode(new InterestRequest(ZONE, 1L)));
        }
    }
}
