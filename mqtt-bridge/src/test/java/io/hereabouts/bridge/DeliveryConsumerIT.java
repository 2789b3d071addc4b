package io.hereabouts.bridge;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.hereabouts.bridge.config.EdgeConfig;
import io.hereabouts.bridge.delivery.BatchResult;
import io.hereabouts.bridge.delivery.DeliveryConsumer;
import io.hereabouts.bridge.delivery.InboundRecord;
import io.hereabouts.bridge.runtime.EdgeRuntime;
import io.hereabouts.model.interest.EdgeId;
import java.nio.charset.StandardCharsets;
import java.time.Clock;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicInteger;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.RecordsToDelete;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

class DeliveryConsumerIT {

    private final EdgeStack stack = new EdgeStack();
    private final KafkaProducer<byte[], byte[]> producer = new KafkaProducer<>(stack.kafka.producer("test"));
    private final List<String> received = new CopyOnWriteArrayList<>();

    private final AtomicInteger gaps = new AtomicInteger();

    private volatile CompletableFuture<Void> room = CompletableFuture.completedFuture(null);

    @AfterEach
    void close() {
        producer.close();
        stack.close();
    }

    private final class Keys implements DeliveryConsumer.Records {
        @Override
        public BatchResult received(List<InboundRecord> records) {
            for (InboundRecord record : records) {
                String key = new String(record.key(), StandardCharsets.UTF_8);
                if (key.equals("bad")) {
                    throw new IllegalStateException("bad record");
                }
                if (key.equals("fatal")) {
                    throw new NoClassDefFoundError("fatal record");
                }
                received.add(key);
            }
            CompletableFuture<Void> done = CompletableFuture.completedFuture(null);
            return new BatchResult(done, room, "");
        }

        @Override
        public void gap() {
            gaps.incrementAndGet();
        }
    }

    /** Reads until the runtime is closed. */
    private EdgeRuntime read(String topic, DeliveryConsumer.Start start) {
        EdgeRuntime runtime = new EdgeRuntime(
                EdgeConfig.builder(EdgeId.of("e"), stack.kafka, stack.topics).build(),
                stack.registry,
                Clock.systemUTC());
        var unused = DeliveryConsumer.open(
                runtime, "reader", topic, start, stack.topics.deliveriesGroup(EdgeId.of("e")), new Keys());
        runtime.start();
        return runtime;
    }

    private double failures() {
        return stack.registry
                .counter("hereabouts.edge.ignored", "reason", "failed_batch")
                .count();
    }

    private void send(String topic, int partition, String key) throws Exception {
        producer.send(new ProducerRecord<>(topic, partition, key.getBytes(StandardCharsets.UTF_8), new byte[] {1}))
                .get();
    }

    @Test
    void shouldGoOnAfterABatchThatFails() throws Exception {
        String topic = stack.topics.edges();
        try (EdgeRuntime reader = read(topic, DeliveryConsumer.Start.END)) {
            send(topic, 0, "bad");
            await().until(() -> failures() == 1);

            send(topic, 0, "good");

            await().untilAsserted(() -> assertThat(received).containsExactly("good"));
            assertThat(failures()).isEqualTo(1);
            assertThat(reader.dead()).isEmpty();
        }
    }

    @ParameterizedTest
    @EnumSource(names = {"END", "CONTINUE"})
    void shouldReadNoFurtherUntilThereIsRoom(DeliveryConsumer.Start start) throws Exception {
        String topic = stack.topics.edges();
        room = new CompletableFuture<>();
        try (EdgeRuntime reader = read(topic, start)) {
            send(topic, 0, "fills");
            await().until(() -> received.contains("fills"));

            send(topic, 0, "waits");
            await().during(Duration.ofSeconds(1)).atMost(Duration.ofSeconds(10)).until(() -> received.size() == 1);
            room.complete(null);

            await().untilAsserted(() -> assertThat(received).containsExactly("fills", "waits"));
            assertThat(reader.dead()).isEmpty();
        }
    }

    @Test
    void shouldBeginAnewOnlyWhereRecordsAreMissing() throws Exception {
        String topic = stack.topics.messages();
        try (EdgeRuntime first = read(topic, DeliveryConsumer.Start.CONTINUE)) {
            send(topic, 0, "quiet");
            send(topic, 1, "busy");
            await().until(() -> received.size() == 2);
            assertThat(first.dead()).isEmpty();
        }
        received.clear();
        send(topic, 0, "lost");
        try (Admin admin = Admin.create(stack.kafka.base("admin"))) {
            admin.deleteRecords(Map.of(new TopicPartition(topic, 0), RecordsToDelete.beforeOffset(-1)))
                    .all()
                    .get();
        }

        try (EdgeRuntime second = read(topic, DeliveryConsumer.Start.CONTINUE)) {
            await().until(() -> gaps.get() > 0);
            send(topic, 0, "after the gap");
            send(topic, 1, "new");
            await().until(() -> received.containsAll(List.of("after the gap", "new")));
            assertThat(second.dead()).isEmpty();
        }
        assertThat(received).containsExactlyInAnyOrder("after the gap", "new");
    }

    @Test
    void shouldReportTheEdgeDeadWhenAReaderDies() throws Exception {
        String topic = stack.topics.edges();
        try (EdgeRuntime runtime = read(topic, DeliveryConsumer.Start.END)) {
            send(topic, 0, "fatal");
            await().untilAsserted(() ->
                    assertThat(runtime.dead()).get().asString().contains("hereabouts-edge-e-reader", "fatal record"));
        }
    }
}
