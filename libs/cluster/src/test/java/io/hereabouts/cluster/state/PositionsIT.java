package io.hereabouts.cluster.state;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.hereabouts.runtime.kafka.KafkaConnection;
import io.hereabouts.runtime.kafka.TopicAdmin;
import io.hereabouts.schemas.avro.EntityState;
import io.hereabouts.schemas.avro.StateFix;
import io.hereabouts.schemas.kafka.TopicCatalogue;
import io.hereabouts.schemas.kafka.TopicCatalogue.TopicSpec;
import io.hereabouts.schemas.record.Framing;
import io.hereabouts.testkit.kafka.TestKafka;
import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;

class PositionsIT {

    private static final Duration TIMEOUT = Duration.ofSeconds(60);
    private static final Duration MAX_AGE = Duration.ofHours(1);

    @AutoClose
    private final TestKafka broker = TestKafka.shared();

    private final KafkaConnection kafka = KafkaConnection.to(broker.bootstrapServers());
    private final TopicCatalogue topics = new TopicCatalogue(broker.prefix(), 2, (short) 1, Duration.ofDays(1));
    private final SimpleMeterRegistry metrics = new SimpleMeterRegistry();
    private final long now = System.currentTimeMillis();

    @AutoClose
    private final KafkaProducer<byte[], byte[]> producer = new KafkaProducer<>(kafka.producer("test"));

    @Test
    void shouldLoadAndFollowTheRecentLiveFixes() throws Exception {
        try (TopicAdmin admin = new TopicAdmin(kafka, topics)) {
            admin.create(List.of(new TopicSpec(topics.state(), 2, Map.of())));
        }
        write("bus/7", state(1, now, /* replayed= */ false));
        write("bus/7", state(2, now, /* replayed= */ false));
        write("bus/replayed", state(1, now, /* replayed= */ true));
        write("bus/old", state(1, now - MAX_AGE.toMillis() - 1, /* replayed= */ false));
        write("bus/damaged", new byte[] {1, 2, 3});

        try (Positions positions = Positions.following(kafka, topics, "test", MAX_AGE, metrics)) {
            positions.load().get(TIMEOUT.toSeconds(), TimeUnit.SECONDS);

            assertThat(positions.of("bus/7")).isEqualTo(new Position(2, 50, 5, now));
            assertThat(positions.of("bus/replayed")).isNull();
            assertThat(positions.of("bus/old")).isNull();
            assertThat(metrics.counter("hereabouts.positions.bad.records").count())
                    .isEqualTo(1);

            write("bus/7", state(3, now, /* replayed= */ false));
            await().atMost(TIMEOUT).until(() -> new Position(3, 50, 5, now).equals(positions.of("bus/7")));

            write("bus/7", null);
            await().atMost(TIMEOUT).until(() -> positions.of("bus/7") == null);
        }
    }

    private static byte[] state(double lon, long time, boolean replayed) {
        return Framing.encode(EntityState.newBuilder()
                .setLastHeard(time + 1)
                .setFix(new StateFix(lon, 50.0, 5f, time))
                .setReplayed(replayed)
                .setPayloads(List.of())
                .setGeofences(List.of())
                .setSilent(List.of())
                .build());
    }

    private void write(String entity, byte @Nullable [] value) throws Exception {
        producer.send(new ProducerRecord<>(topics.state(), entity.getBytes(UTF_8), value))
                .get();
    }
}
