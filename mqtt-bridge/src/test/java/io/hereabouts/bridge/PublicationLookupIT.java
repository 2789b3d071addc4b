package io.hereabouts.bridge;

import static org.assertj.core.api.Assertions.assertThat;

import io.hereabouts.bridge.config.EdgeConfig;
import io.hereabouts.bridge.publish.KafkaPublicationLookup;
import io.hereabouts.model.interest.EdgeId;
import io.hereabouts.runtime.kafka.TopicAdmin;
import io.hereabouts.schemas.kafka.Generation;
import io.hereabouts.schemas.kafka.Generations;
import io.hereabouts.schemas.kafka.Partitions;
import io.hereabouts.schemas.record.Framing;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

class PublicationLookupIT {

    private static final byte[] KEY = "van/7".getBytes(StandardCharsets.UTF_8);

    @Test
    void shouldSearchBothGenerationsOfAPartitionExpansionFromTheTimeOfTheWrite() throws Exception {
        try (EdgeStack stack = new EdgeStack();
                TopicAdmin admin = new TopicAdmin(stack.kafka, stack.topics)) {
            Generations both =
                    Generations.only(stack.topics.generation()).preparing(5).switched();
            admin.create(stack.topics.at(both.published()).ofGeneration());
            long before = System.currentTimeMillis();
            write(stack, both.current(), "old");
            write(stack, both.current(), "too early");
            write(stack, both.published(), "new");
            EdgeConfig config = EdgeConfig.builder(EdgeId.of("e"), stack.kafka, stack.topics)
                    .build();

            try (var lookup = new KafkaPublicationLookup(
                    config, () -> both, (user, key, publication, at, time) -> new CompletableFuture<>())) {
                assertThat(lookup.isStored(null, "van/7", "too early", before + 3_600_000))
                        .succeedsWithin(Duration.ofMinutes(1))
                        .isEqualTo(false);
                List<CompletableFuture<Boolean>> results = Stream.of("old", "new", "missing", "old")
                        .map(id -> lookup.isStored(null, "van/7", id, before))
                        .toList();

                assertThat(results).map(CompletableFuture::join).containsExactly(true, true, false, true);
            }
        }
    }

    private static void write(EdgeStack stack, Generation generation, String id) {
        stack.write(
                stack.topics.at(generation).publications(),
                Partitions.partitionOf(KEY, generation.partitions()),
                KEY,
                Framing.encode(TestPublications.publication("t", id, 2, "").build()));
    }
}
