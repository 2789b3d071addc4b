package io.hereabouts.replay.kafka;

import static org.assertj.core.api.Assertions.assertThat;

import io.hereabouts.model.entity.EntityId;
import io.hereabouts.replay.PublicationSink;
import io.hereabouts.runtime.kafka.KafkaConnection;
import io.hereabouts.schemas.avro.LonLat;
import io.hereabouts.schemas.avro.Publication;
import io.hereabouts.schemas.kafka.TopicCatalogue;
import java.time.Duration;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

class EntityCheckingSinkTest {

    private static final class Discarding implements PublicationSink {
        @Override
        public void send(EntityId entity, Publication publication) {}

        @Override
        public void flush() {}

        @Override
        public long acknowledged() {
            return 0;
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
        try (var sink =
                new EntityCheckingSink(new Discarding(), new KafkaConnection("localhost:1", Map.of()), topics)) {
            sink.send(EntityId.of("bus/7"), located);

            assertThat(sink.warning()).isEmpty();
        }
    }
}
