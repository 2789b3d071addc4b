package io.hereabouts.bridge.retained;

import static org.assertj.core.api.Assertions.assertThat;

import io.hereabouts.model.topic.TopicFilter;
import io.hereabouts.schemas.kafka.Keys;
import io.hereabouts.schemas.kafka.RetainedKey;
import java.util.HashSet;
import java.util.Random;
import java.util.Set;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class RetainedIndexTest {
    private final RetainedIndex<RetainedKey> index = new RetainedIndex<>();

    @Test
    void shouldFindWhatAScanFinds() {
        Random random = new Random(1);
        Set<RetainedKey> all = new HashSet<>();
        for (int i = 0; i < 1_000; i++) {
            var key = new RetainedKey(
                    levels(random, "", "a", "a-", "a0", "ab", "b", "$s", " "),
                    i % 2 == 0 ? "e" : Keys.ofPublisher("p"));
            all.add(key);
            index.put(key, key);
            TopicFilter filter = TopicFilter.parse(
                    levels(random, "", "a", "a-", "a0", "b", "$s", "+", "+", "+") + (i % 3 == 0 ? "/#" : ""));
            assertThat(index.matching(filter, Integer.MAX_VALUE))
                    .as("%s", filter)
                    .containsExactlyInAnyOrderElementsOf(all.stream()
                            .filter(each -> filter.matches(each.topic()))
                            .toList());
        }
    }

    private static String levels(Random random, String... choices) {
        String text = random.ints(1L + random.nextInt(4), 0, choices.length)
                .mapToObj(i -> choices[i])
                .collect(Collectors.joining("/"));
        return text.isEmpty() ? "/" : text;
    }

    @ParameterizedTest
    @CsvSource({"a/77/state, 1", "a/77/#, 1", "+/77/+, 2", "a/none/#, 0", "c/#, 0", "+, 0"})
    void shouldVisitFewOfManyNames(String filter, int matches) {
        for (int i = 0; i < 10_000; i++) {
            var key = new RetainedKey((i % 2 == 0 ? "a/" : "b/") + i / 2 + "/state", "e");
            index.put(key, key);
        }
        assertThat(index.matching(TopicFilter.parse(filter), Integer.MAX_VALUE)).hasSize(matches);
        assertThat(index.visited).isLessThan(10);
    }
}
