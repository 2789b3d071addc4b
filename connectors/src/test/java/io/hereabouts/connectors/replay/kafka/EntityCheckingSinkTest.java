package io.hereabouts.connectors.replay.kafka;

import static org.assertj.core.api.Assertions.assertThat;

import io.hereabouts.cluster.publish.PublicationSink;
import io.hereabouts.model.entity.EntityId;
import io.hereabouts.runtime.kafka.KafkaConnection;
import io.hereabouts.schemas.avro.LonLat;
import io.hereabouts.schemas.avro.Publication;
import io.hereabouts.schemas.kafka.TopicCatalogue;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CopyOnWriteArrayList;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

class EntityCheckingSinkTest {

    private static final class Discarding implements PublicationSink {
        private long sent;

        @Override
        public void send(EntityId entity, Publication publication) {
            sent++;
        }

        @Override
        public void flush() {}

        @Override
        public long acknowledged() {
            return sent;
        }

        @Override
        public void close() {}
    }

    /** Nothing listens at the address, so reading the world model would exceed the timeout. */
    @Test
    @Timeout(value = 10, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
    void shouldNotLookForEntitiesThatPublishTheirLocation() throws Exception {
        Publication located = new Publication();
        located.put("location", new LonLat());
        var topics = new TopicCatalogue("test.", 1, (short) 1, Duration.ofDays(1));
        List<String> warnings = new CopyOnWriteArrayList<>();
        try (var sink = new EntityCheckingSink(
                new Discarding(), new KafkaConnection("localhost:1", Map.of()), topics, warnings::add)) {
            sink.send(EntityId.of("bus/7"), located);
            sink.awaitCheck();

            assertThat(sink.isCheckComplete()).isTrue();
            assertThat(warnings).isEmpty();
        }
    }

    /** Nothing listens at the address, so a check on the publishing thread would exceed the timeout. */
    @Test
    @Timeout(value = 10, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
    void shouldNotMakePublicationsWaitForTheCheck() throws Exception {
        var topics = new TopicCatalogue("test.", 1, (short) 1, Duration.ofDays(1));
        Discarding destination = new Discarding();
        try (var sink = new EntityCheckingSink(
                destination, new KafkaConnection("localhost:1", Map.of()), topics, warning -> {})) {
            for (int i = 0; i < 3_000; i++) {
                sink.send(EntityId.of("sensor/" + i), new Publication());
            }

            assertThat(sink.acknowledged()).isEqualTo(3_000);
        }
    }
}
