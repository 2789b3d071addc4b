package io.hereabouts.tracker;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.hereabouts.schemas.kafka.Keys;
import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Properties;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.consumer.ConsumerRecords;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.utils.Utils;
import org.junit.jupiter.api.Test;

class NoEntityFilterTest {

    @Test
    void shouldDropOnlyMessagesWithoutEntityAndKeepTheLastRecord() {
        byte[] phone = Keys.ofPublisher("phone").getBytes(UTF_8);
        byte[][] keys = {phone, "van/7".getBytes(UTF_8), Keys.forgetPrefix(), null, {}, phone, phone};
        List<ConsumerRecord<byte[], byte[]>> records = new ArrayList<>();
        for (byte[] key : keys) {
            records.add(new ConsumerRecord<>("publications", 0, records.size(), key, new byte[1]));
        }
        TopicPartition partition = new TopicPartition("publications", 0);
        var next = Map.of(partition, new OffsetAndMetadata(keys.length));
        var registry = new SimpleMeterRegistry();
        Properties settings = new Properties();
        NoEntityFilter.addTo(settings, new TrackerMetrics(registry));

        try (NoEntityFilter filter = new NoEntityFilter()) {
            filter.configure(Utils.propsToMap(settings));
            var passed = filter.onConsume(new ConsumerRecords<>(Map.of(partition, records), next));

            assertThat(passed).extracting(ConsumerRecord::offset).containsExactly(1L, 2L, 3L, 4L, 6L);
            assertThat(passed.nextOffsets()).isEqualTo(next);
        }
        assertThat(registry.counter("hereabouts.tracker.publications", "outcome", "no_entity")
                        .count())
                .isEqualTo(2);
    }

    @Test
    void shouldKeepTheInterceptorsOfTheUser() {
        Properties configured = new Properties();
        configured.put("consumer.interceptor.classes", "org.example.Audit");

        NoEntityFilter.addTo(configured, new TrackerMetrics(new SimpleMeterRegistry()));

        assertThat(configured)
                .containsEntry(
                        "main.consumer.interceptor.classes", "org.example.Audit," + NoEntityFilter.class.getName());
    }
}
