package io.hereabouts.bridge.outbox;

import static io.hereabouts.bridge.delivery.ScriptedLog.publication;
import static io.hereabouts.bridge.outbox.OutboxFixture.recipient;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.hereabouts.bridge.config.HeapPlan;
import io.hereabouts.bridge.delivery.Recipient;
import io.hereabouts.bridge.delivery.Routed;
import io.hereabouts.schemas.avro.Publication;
import io.hereabouts.schemas.avro.UserProperty;
import io.hereabouts.schemas.record.Framing;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests that the memory for messages stays bounded, whatever their content and however many clients receive them. */
class DeliveryMemoryTest {

    private final OutboxFixture edge = new OutboxFixture(config -> config.set("edge.buffer-bytes", 2 << 20));

    @Test
    void shouldChargeTheDecodedSizeOfUserProperties() {
        Outbox outbox = edge.open("c");
        for (int i = 0; i < 100; i++) {
            edge.offer(recipient("c", 1), withUserProperties(1_000));
        }

        outbox.connected(new RecordingLink(1), null, 0);
        edge.log.answer();

        // Each decoded message takes 124 kB, so no more than 16 fit.
        assertThat(outbox.waiting.front().stream()
                        .filter(copy -> copy.message != null)
                        .count())
                .isBetween(1L, 16L);
    }

    @Test
    void shouldNotDecodeAKafkaRecordWithTooManyUserProperties() {
        byte[] record = Framing.encode(withUserProperties(250_000));

        assertThatThrownBy(() -> Framing.decode(record)).hasMessageContaining("more than 1100 user properties");
    }

    @ParameterizedTest
    @ValueSource(ints = {0, 1})
    void shouldSendALargeMessageToManyClientsInTurns(int qos) {
        int size = 1_800_000;
        int fitting = (int) (HeapPlan.UNWRITTEN_PACKETS.bytes() / size);
        Routed large = edge.log.append(OutboxFixture.EDGE, 0, publication("large", qos, size));
        List<RecordingLink> links = new ArrayList<>();
        for (int i = 0; i < 3 * fitting; i++) {
            links.add(edge.connect("c" + i));
            edge.outboxes().offer(recipient("c" + i, qos), large.ref(), large.message(), 0);
        }
        RecordingLink other = edge.connect("other");
        edge.offer(recipient("other", qos), publication("small", qos, 1_000));
        assertThat(served(links)).isBetween(fitting, fitting * 5 / 4);
        assertThat(other.take()).containsExactly("small");

        IntStream.range(0, served(links)).forEach(i -> edge.disconnect("c" + i));
        edge.outboxes().retry();
        edge.log.answer();
        assertThat(served(links)).isBetween(2 * fitting, fitting * 5 / 2);

        links.forEach(RecordingLink::write);
        edge.outboxes().retry();
        edge.log.answer();
        assertThat(links).allSatisfy(link -> assertThat(link.take()).containsExactly("large"));
    }

    @Test
    void shouldBoundTheUnacknowledgedCopiesOfOfflineSessions() {
        long fitting = HeapPlan.SEND_WINDOWS.bytes() / CopyQueue.COPY_BYTES;
        Routed routed = edge.log.append(OutboxFixture.EDGE, 0, publication("m", 1, 0));
        for (int i = 0; i < fitting / 800; i++) {
            Outbox outbox = edge.open("c" + i);
            outbox.connected(new RecordingLink(1_000), null, 0);
            Recipient recipient = recipient("c" + i, 1);
            for (int copy = 0; copy < 1_000; copy++) {
                edge.outboxes().offer(recipient, routed.ref(), routed.message(), 0);
            }
            outbox.disconnected();
            assertThat(outbox.backlog().inFlight()).isPositive();
        }

        assertThat(edge.outboxes().inFlight()).isBetween(fitting, fitting * 101 / 100);
    }

    private static int served(List<RecordingLink> links) {
        return (int) links.stream().filter(link -> !link.packets.isEmpty()).count();
    }

    private static Publication withUserProperties(int count) {
        return Publication.newBuilder(publication("m", 1, 0))
                .setUserProperties(Collections.nCopies(count, new UserProperty("k", "v")))
                .build();
    }
}
