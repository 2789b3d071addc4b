package io.hereabouts.model.index;

import static org.assertj.core.api.Assertions.assertThat;

import io.hereabouts.model.topic.TopicFilter;
import java.nio.charset.StandardCharsets;
import java.util.List;
import org.junit.jupiter.api.Test;

class CurrentTopicTest {

    private static final List<TopicFilter> FILTERS =
            List.of(TopicFilter.parse("#"), TopicFilter.parse("bus/+/ü"), TopicFilter.parse("bus/7/#"));

    private final TopicFilters filters = new TopicFilters();
    private final TopicCache cache = new TopicCache(filters, 1 << 20);
    private final CurrentTopic topic = new CurrentTopic(filters, cache);

    /**
     * The result must depend neither on the number of earlier topic names nor on which topic filter is tested first.
     */
    @Test
    void shouldMatchAsTheFiltersDo() {
        FILTERS.forEach(filters::use);
        for (int n = 0; n < 3_000; n++) {
            String name = "bus/" + n % 2_000 + (n % 3 == 0 ? "/ü" : "/x");
            byte[] bytes = ("--" + name + "-").getBytes(StandardCharsets.UTF_8);
            TopicCache.Entry known = topic.next(bytes, 2, bytes.length - 3);
            for (int i = 0; i < 2 * FILTERS.size(); i++) {
                int filter = (n + i) % FILTERS.size();
                assertThat(topic.matches(known, filter))
                        .as("%s matches %s", FILTERS.get(filter), name)
                        .isEqualTo(FILTERS.get(filter).matches(name));
            }
        }
        assertThat(cache.isLarge()).isTrue();
    }
}
