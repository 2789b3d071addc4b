package io.hereabouts.console.explain;

import static org.assertj.core.api.Assertions.assertThat;

import io.hereabouts.model.topic.TopicFilter;
import io.hereabouts.model.topic.TopicName;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class TopicMismatchTest {

    @ParameterizedTest
    @CsvSource(
            delimiter = ';',
            value = {
                "a/+/speed; a/7/Speed; level 3 is \"Speed\", not \"speed\"",
                "a/#; /a; level 1 is \"\", not \"a\"",
                "a/+; a/b/; the topic name has 3 levels, and the topic filter needs 2",
                "a/+/#; a; the topic name has 1 level, and the topic filter needs at least 2",
                "+/b; $a/b; a wildcard does not match a first level that begins with $"
            })
    void shouldSayWhereTheTopicNameDeparts(String filter, String name, String expected) {
        assertThat(TopicMismatch.describe(TopicFilter.parse(filter), TopicName.parse(name)))
                .isEqualTo(expected);
    }
}
