package io.hereabouts.router;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.hereabouts.runtime.kafka.KafkaConnection;
import io.hereabouts.runtime.kafka.StreamThreadStalls;
import io.hereabouts.runtime.kafka.TopicAdmin;
import io.hereabouts.schemas.kafka.TopicCatalogue;
import io.hereabouts.schemas.kafka.TopicCatalogue.TopicSpec;
import io.hereabouts.testkit.kafka.TestKafka;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import org.apache.kafka.common.serialization.Serdes;
import org.apache.kafka.streams.KafkaStreams;
import org.apache.kafka.streams.StreamsBuilder;
import org.apache.kafka.streams.StreamsConfig;
import org.apache.kafka.streams.kstream.Consumed;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;

class StreamThreadStallsIT {
    private static final Duration TIMEOUT = Duration.ofMinutes(1);

    @AutoClose
    private final TestKafka broker = TestKafka.shared();

    @Test
    void shouldReportABlockedThreadButNotAnIdleThread() throws Exception {
        KafkaConnection kafka = KafkaConnection.to(broker.bootstrapServers());
        String topic = broker.prefix() + "input";
        // The new Kafka topic has one probe record, at which the stream thread blocks.
        try (TopicAdmin admin = new TopicAdmin(kafka, TopicCatalogue.withPartitions(1))) {
            admin.create(List.of(new TopicSpec(topic, 1, Map.of())));
        }
        CompletableFuture<Void> blocked = new CompletableFuture<>();
        CompletableFuture<Void> unblocked = new CompletableFuture<>();
        StreamsBuilder builder = new StreamsBuilder();
        builder.stream(topic, Consumed.with(Serdes.ByteArray(), Serdes.ByteArray()))
                .foreach((key, value) -> {
                    blocked.complete(null);
                    unblocked.join();
                });
        Map<String, Object> settings = kafka.common();
        settings.put(StreamsConfig.APPLICATION_ID_CONFIG, broker.prefix() + "blocked");
        StreamThreadStalls stalls = new StreamThreadStalls(Duration.ofSeconds(1));

        try (KafkaStreams streams = new KafkaStreams(builder.build(), new StreamsConfig(settings))) {
            try {
                streams.start();
                assertThat(blocked).succeedsWithin(TIMEOUT);
                await().atMost(TIMEOUT)
                        .untilAsserted(() -> assertThat(stalls.check(streams.metrics()))
                                .singleElement()
                                .asString()
                                .endsWith("StreamThread-1 has made no progress for 1 s"));
            } finally {
                unblocked.complete(null);
            }
            await().during(Duration.ofSeconds(2))
                    .atMost(TIMEOUT)
                    .until(() -> stalls.check(streams.metrics()).isEmpty());
        }
    }
}
