package io.hereabouts.connectors.sink;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import com.hivemq.client.mqtt.mqtt5.message.publish.Mqtt5Publish;
import io.hereabouts.connectors.TopicNaming;
import io.hereabouts.schemas.avro.Envelope;
import io.hereabouts.schemas.mqtt.UserPropertyNames;
import io.hereabouts.schemas.record.Framing;
import io.hereabouts.schemas.record.SchemaIds;
import java.util.Map;
import org.junit.jupiter.api.Test;

class SinkRecordsTest {

    private final SinkRecords avro = new SinkRecords(
            new TargetTopic("t", Map.of()),
            SinkConfig.Format.AVRO,
            42,
            UserPropertyNames.DEFAULT,
            TopicNaming.ONE_CLUSTER);

    @Test
    void shouldNotLetAPublisherForgeTheSinksHeaders() {
        SinkRecords records = new SinkRecords(
                new TargetTopic("t", Map.of()),
                SinkConfig.Format.RAW,
                0,
                UserPropertyNames.DEFAULT,
                TopicNaming.ONE_CLUSTER);
        Mqtt5Publish publish = Mqtt5Publish.builder()
                .topic("a/b")
                .userProperties()
                .add("mqtt-topic", "forged")
                .add("content-type", "forged")
                .add("line", "M41")
                .applyUserProperties()
                .build();

        assertThat(records.of(publish, 0).headers())
                .map(header -> header.key() + "=" + new String(header.value(), UTF_8))
                .containsExactly("line=M41", "mqtt-topic=a/b");
    }

    @Test
    void shouldKeyByTheEntityOrElseByTheTopicName() {
        assertThat(avro.of(EnvelopesTest.publish("entity", "d1"), 0).key())
                .asString(UTF_8)
                .isEqualTo("d1");
        assertThat(avro.of(EnvelopesTest.publish(), 0).key()).asString(UTF_8).isEqualTo("a/b");
    }

    @Test
    void shouldWriteTheEventTimeAndTheSchemaIdOfTheUsersRegistry() throws Exception {
        var record = avro.of(EnvelopesTest.publish("event-time", "1970-01-01T00:00:05Z"), 9_000);

        assertThat(record.timestamp()).isEqualTo(5_000);
        assertThat(Framing.schemaId(record.value())).isEqualTo(42);
    }

    @Test
    void shouldWriteAnAvroEnvelopeThatAgreesWithTheHeaders() throws Exception {
        SinkRecords records = new SinkRecords(
                new TargetTopic("t", Map.of()),
                SinkConfig.Format.AVRO,
                SchemaIds.ENVELOPE,
                UserPropertyNames.DEFAULT,
                TopicNaming.ONE_CLUSTER);

        var record = records.of(EnvelopesTest.publish("entity", "d1", "publication-id", "7f", "replayed", "true"), 0);

        Envelope envelope = Framing.decode(record.value(), Envelope.class);
        assertThat(envelope.getEntity()).isEqualTo("d1");
        assertThat(envelope.getPublicationId()).isEqualTo("7f");
        assertThat(record.headers())
                .map(header -> header.key() + "=" + new String(header.value(), UTF_8))
                .containsExactly("entity=d1", "publication-id=7f", "replayed=true", "mqtt-topic=a/b");
    }

    @Test
    void shouldDetectALoopOnlyByTheLastSource() {
        assertThat(avro.isLoop(avro.of(EnvelopesTest.publish("kafka-topic", "other", "kafka-topic", "t"), 0)))
                .isTrue();
        assertThat(avro.isLoop(avro.of(EnvelopesTest.publish("kafka-topic", "t", "kafka-topic", "other"), 0)))
                .isFalse();
    }

    @Test
    void shouldFindALoopOnlyInTheClusterOfItsTopic() {
        SinkRecords other = new SinkRecords(
                new TargetTopic("t", Map.of()),
                SinkConfig.Format.RAW,
                0,
                UserPropertyNames.DEFAULT,
                new TopicNaming("a", "b"));

        assertThat(other.isLoop(other.of(EnvelopesTest.publish("kafka-topic", "t@b"), 0)))
                .isTrue();
        assertThat(other.isLoop(other.of(EnvelopesTest.publish("kafka-topic", "t"), 0)))
                .isFalse();
        assertThat(avro.isLoop(avro.of(EnvelopesTest.publish("kafka-topic", "t@b"), 0)))
                .isFalse();
    }
}
