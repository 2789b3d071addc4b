package io.hereabouts.bridge;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.hereabouts.bridge.kafka.DeliveryReader;
import io.hereabouts.bridge.loop.Received;
import io.hereabouts.bridge.loop.Taken;
import java.nio.charset.StandardCharsets;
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

class DeliveryReaderIT {

    private final EdgeStack stack = new EdgeStack();
    private final KafkaProducer<byte[], byte[]> producer = new KafkaProducer<>(stack.kafka.producer("test"));
    private final List<String> received = new CopyOnWriteArrayList<>();
    private final AtomicInteger failures = new AtomicInteger();
    private final AtomicInteger gaps = new AtomicInteger();

    private volatile CompletableFuture<Void> room = CompletableFuture.completedFuture(null);

    @AfterEach
    void close() {
        producer.close();
        stack.close();
    }

    private final class Keys implements DeliveryReader.Records {
        @Override
        public Taken received(List<Received> records) {
            for (Received record : records) {
                String key = new String(record.key(), StandardCharsets.UTF_8);
                if (key.equals("bad")) {
                    throw new IllegalStateException("bad record");
                }
                received.add(key);
            }
            CompletableFuture<Void> done = CompletableFuture.completedFuture(null);
            return new Taken(done, room, "");
        }

        @Override
        public void gap() {
            gaps.incrementAndGet();
        }
    }

    private DeliveryReader read(String topic, DeliveryReader.Start start) {
        DeliveryReader reader = DeliveryReader.open(
                stack.kafka, "reader", topic, start, "nobodys", new Keys(), failures::incrementAndGet);
        reader.begin();
        return reader;
    }

    private void send(String topic, int partition, String key) throws Exception {
        producer.send(new ProducerRecord<>(topic, partition, key.getBytes(StandardCharsets.UTF_8), new byte[] {1}))
                .get();
    }

    @Test
    void shouldGoOnAfterABatchThatFails() throws Exception {
        String topic = stack.topics.edges();
        try (DeliveryReader reader = read(topic, DeliveryReader.Start.END)) {
            send(topic, 0, "bad");
            await().until(() -> failures.get() == 1);

            send(topic, 0, "good");

            await().untilAsserted(() -> assertThat(received).containsExactly("good"));
            assertThat(failures).hasValue(1);
            assertThat(reader.isAlive()).isTrue();
        }
    }

    @ParameterizedTest
    @EnumSource(names = {"END", "CONTINUE"})
    void shouldReadNoFurtherUntilThereIsRoom(DeliveryReader.Start start) throws Exception {
        String topic = stack.topics.edges();
        room = new CompletableFuture<>();
        try (DeliveryReader reader = read(topic, start)) {
            send(topic, 0, "fills");
            await().until(() -> received.contains("fills"));

            send(topic, 0, "waits");
            await().during(Duration.ofSeconds(1)).atMost(Duration.ofSeconds(10)).until(() -> received.size() == 1);
            room.complete(null);

            await().untilAsserted(() -> assertThat(received).containsExactly("fills", "waits"));
            assertThat(reader.isAlive()).isTrue();
        }
    }

    @Test
    void shouldBeginAnewOnlyWhereRecordsAreMissing() throws Exception {
        String topic = stack.topics.messages();
        try (DeliveryReader first = read(topic, DeliveryReader.Start.CONTINUE)) {
            send(topic, 0, "quiet");
            send(topic, 1, "busy");
            await().until(() -> received.size() == 2);
            assertThat(first.isAlive()).isTrue();
        }
        received.clear();
        send(topic, 0, "lost");
        try (Admin admin = Admin.create(stack.kafka.base("admin"))) {
            admin.deleteRecords(Map.of(new TopicPartition(topic, 0), RecordsToDelete.beforeOffset(-1)))
                    .all()
                    .get();
        }

        try (DeliveryReader second = read(topic, DeliveryReader.Start.CONTINUE)) {
            await().until(() -> gaps.get() > 0);
            send(topic, 0, "after the gap");
            send(topic, 1, "new");
            await().until(() -> received.containsAll(List.of("after the gap", "new")));
            assertThat(second.isAlive()).isTrue();
        }
        assertThat(received).containsExactlyInAnyOrder("after the gap", "new");
    }
}
