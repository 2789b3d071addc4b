package io.hereabouts.router;

import static org.assertj.core.api.Assertions.assertThat;

import io.hereabouts.runtime.kafka.KafkaConnection;
import io.hereabouts.runtime.kafka.TopicAdmin;
import io.hereabouts.schemas.kafka.TopicCatalogue;
import io.hereabouts.testkit.kafka.TestKafka;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Future;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.consumer.ConsumerRecords;
import org.apache.kafka.clients.producer.Producer;
import org.apache.kafka.clients.producer.ProducerConfig;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.clients.producer.RecordMetadata;
import org.apache.kafka.common.TopicPartition;
import org.junit.jupiter.api.Test;

class FlushWhenIdleIT {

    private static final Duration TIMEOUT = Duration.ofMillis(100);
    private static final ConsumerRecords<byte[], byte[]> ONE_RECORD = new ConsumerRecords<>(
            Map.of(new TopicPartition("a", 0), List.of(new ConsumerRecord<>("a", 0, 0, new byte[1], new byte[1]))),
            Map.of());

    private final List<Duration> timeouts = new ArrayList<>();

    @Test
    void shouldLingerWhileRecordsArriveAndFlushBeforeWaitingForMore() throws Exception {
        try (TestKafka broker = TestKafka.shared()) {
            var kafka = new KafkaConnection(broker.bootstrapServers(), TestKafka.CLIENT_SETTINGS);
            var topics = new TopicCatalogue(broker.prefix(), 1, (short) 1, Duration.ofHours(1));
            try (TopicAdmin admin = new TopicAdmin(kafka, topics)) {
                admin.create(topics.fixed());
            }
            Map<String, Object> settings = kafka.producer("idle");
            settings.put(ProducerConfig.LINGER_MS_CONFIG, Duration.ofHours(1).toMillis());

            try (Producer<byte[], byte[]> producer = FlushWhenIdle.newProducer(settings)) {
                Future<RecordMetadata> sent =
                        producer.send(new ProducerRecord<>(topics.deadLetters(), new byte[1], new byte[1]));
                poll(ONE_RECORD);
                assertThat(sent).isNotDone();

                poll(ConsumerRecords.empty());
                assertThat(sent).succeedsWithin(Duration.ZERO);

                poll(ConsumerRecords.empty());
                assertThat(timeouts).containsExactly(Duration.ZERO, Duration.ZERO, TIMEOUT);
            }
        }
    }

    private void poll(ConsumerRecords<byte[], byte[]> fetched) {
        var polled = FlushWhenIdle.poll(
                timeout -> {
                    timeouts.add(timeout);
                    return fetched;
                },
                TIMEOUT);
        assertThat(polled).isSameAs(fetched);
    }
}
