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
import java.util.concurrent.CopyOnWriteArrayList;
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

    @Test
    void shouldAnswerForRecentWritesBeforeItReadsFromTheTimeOfAnOldWrite() throws Exception {
        try (EdgeStack stack = new EdgeStack()) {
            Generations one = Generations.only(stack.topics.generation());
            long before = System.currentTimeMillis();
            write(stack, one.current(), "first", true);
            write(stack, one.current(), "old", true);
            EdgeConfig config = EdgeConfig.builder(EdgeId.of("e"), stack.kafka, stack.topics)
                    .build();
            List<String> order = new CopyOnWriteArrayList<>();
            var isSearching = new CompletableFuture<Void>();
            var mayContinue = new CompletableFuture<Void>();

            // The first search occupies the thread, so that the other two searches wait together.
            try (var lookup = new KafkaPublicationLookup(config, () -> one, (user, key, publication, at, time) -> {
                isSearching.complete(null);
                mayContinue.join();
                return mayContinue;
            })) {
                var first = lookup.isStored(null, "van/7", "first", before);
                assertThat(isSearching).succeedsWithin(Duration.ofMinutes(1));
                var old = lookup.isStored(null, "van/7", "old", before - 3_600_000)
                        .thenAccept(found -> order.add("old " + found));
                var recent = lookup.isStored(null, "van/7", "missing", before)
                        .thenAccept(found -> order.add("recent " + found));
                mayContinue.complete(null);

                assertThat(CompletableFuture.allOf(first, old, recent)).succeedsWithin(Duration.ofMinutes(1));
                assertThat(order).containsExactly("recent false", "old true");
            }
        }
    }

    private static void write(EdgeStack stack, Generation generation, String id) {
        write(stack, generation, id, false);
    }

    private static void write(EdgeStack stack, Generation generation, String id, boolean retain) {
        stack.write(
                stack.topics.at(generation).publications(),
                Partitions.partitionOf(KEY, generation.partitions()),
                KEY,
                Framing.encode(TestPublications.publication("t", id, 2, "")
                        .setRetain(retain)
                        .build()));
    }
}
