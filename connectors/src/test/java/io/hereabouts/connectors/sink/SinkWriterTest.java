package io.hereabouts.connectors.sink;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import com.hivemq.client.mqtt.mqtt5.message.publish.Mqtt5Publish;
import io.hereabouts.connectors.TopicNaming;
import io.hereabouts.schemas.mqtt.UserPropertyNames;
import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Future;
import org.apache.kafka.clients.producer.Callback;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.clients.producer.RecordMetadata;
import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.errors.RecordTooLargeException;
import org.apache.kafka.common.errors.TopicAuthorizationException;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

class SinkWriterTest {

    private record Sent(ProducerRecord<byte[], byte[]> record, Callback callback) {}

    private final MeterRegistry metrics = new SimpleMeterRegistry();
    private final List<Sent> sent = new ArrayList<>();
    private final Queue<Runnable> executor = new ArrayDeque<>();
    private final List<String> acknowledged = new ArrayList<>();
    private final CompletableFuture<String> end = new CompletableFuture<>();
    private Duration now = Duration.ZERO;
    private final SinkWriter writer = new SinkWriter(
            new SinkRecords(
                    new TargetTopic("out", Map.of()),
                    SinkConfig.Format.RAW,
                    0,
                    UserPropertyNames.DEFAULT,
                    TopicNaming.ONE_CLUSTER),
            (record, callback) -> sent.add(new Sent(record, callback)),
            this::send,
            "dead-letters",
            executor::add,
            () -> now.toNanos(),
            metrics,
            end);

    @Test
    void shouldSendInOrderAndAcknowledgeAMessageOnlyAfterKafkaHasItsRecord() {
        write("a");
        write("b");
        assertThat(sent()).containsExactly("out a", "out b");
        assertThat(acknowledged).isEmpty();

        answer(0, null);

        assertThat(acknowledged).containsExactly("a");
        assertThat(count("written")).isEqualTo(1);
        assertThat(metrics.get("hereabouts.sink.in.flight").gauge().value()).isEqualTo(1);
    }

    @Test
    void shouldEndWithoutAcknowledgingIfKafkaRefusesARecord() {
        write("a");

        answer(0, new TopicAuthorizationException("no ACL"));

        assertThat(acknowledged).isEmpty();
        assertThat(sent()).containsExactly("out a");
        assertThat(end.getNow("")).contains("Failed to write to Kafka topic out", "no ACL");
        assertThat(writer.isOpen()).isFalse();
    }

    @Test
    void shouldAcknowledgeATooLargeRecordOnlyAfterKafkaHasItsDeadLetter() {
        write("a");
        answer(0, new RecordTooLargeException());
        assertThat(sent()).as("sent from the producer's thread").containsExactly("out a");

        executor.remove().run();
        assertThat(sent()).containsExactly("out a", "dead-letters a");
        assertThat(acknowledged).isEmpty();

        answer(1, null);
        assertThat(acknowledged).containsExactly("a");
        assertThat(count("dead.letters", "reason", "too_long")).isEqualTo(1);
        assertThat(count("written")).isZero();
        assertThat(writer.isOpen()).isTrue();
    }

    @Test
    void shouldNotWriteAMessageBackToTheKafkaTopicFromWhichASourceReadIt() {
        write("a", "kafka-topic", "out");
        answer(0, null);

        assertThat(sent()).containsExactly("dead-letters a");
        assertThat(acknowledged).containsExactly("a");
        assertThat(count("dead.letters", "reason", "loop")).isEqualTo(1);
    }

    @Test
    void shouldEndWithoutAcknowledgingIfKafkaRefusesADeadLetter() {
        write("a", "kafka-topic", "out");

        answer(0, new TopicAuthorizationException("no ACL"));

        assertThat(acknowledged).isEmpty();
        assertThat(end).isDone();
        assertThat(count("dead.letters", "reason", "loop")).isZero();
    }

    @Test
    void shouldAcknowledgeOnlyWhatKafkaStoresWhileTheSinkCloses() {
        write("stored");
        write("aborted");

        writer.beginClosing();
        answer(0, null);
        answer(1, new KafkaException("Producer is closed forcefully."));

        assertThat(writer.isOpen()).isFalse();
        assertThat(acknowledged).containsExactly("stored");
        assertThat(end).isNotDone();
    }

    @Test
    void shouldReportAStallOnlyAfterTenSecondsOfWaitingForKafka() {
        now = Duration.ofSeconds(100);
        assertThat(writer.stalled()).isEmpty();
        write("a");
        now = Duration.ofSeconds(110);
        write("b");
        assertThat(writer.stalled()).isEmpty();

        now = Duration.ofSeconds(111);
        assertThat(writer.stalled()).contains("Kafka has acknowledged no write to out for 10 s");

        answer(0, null);
        assertThat(writer.stalled()).isEmpty();
    }

    private void write(String payload, String... properties) {
        Mqtt5Publish publish = EnvelopesTest.publish(properties)
                .extend()
                .payload(payload.getBytes(UTF_8))
                .build();
        writer.write(publish, 0, () -> acknowledged.add(payload));
    }

    private Future<RecordMetadata> send(ProducerRecord<byte[], byte[]> record, Callback callback) {
        sent.add(new Sent(record, callback));
        return new CompletableFuture<>();
    }

    /** Gives Kafka's answer to the record with this index. */
    private void answer(int index, @Nullable Exception error) {
        sent.get(index).callback().onCompletion(null, error);
    }

    /** Returns the Kafka topic and the value of each record that was sent. */
    private List<String> sent() {
        return sent.stream()
                .map(each ->
                        each.record().topic() + " " + new String(each.record().value(), UTF_8))
                .toList();
    }

    private double count(String name, String... tags) {
        return metrics.get("hereabouts.sink." + name).tags(tags).counter().count();
    }
}
