package io.hereabouts.rules.device;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.hereabouts.runtime.settings.StrictObject;
import java.util.Objects;
import java.util.OptionalLong;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class EqualItemsTest {

    /** An item is a list of its entity, its time in milliseconds, its value and its longitude. */
    private static final String KEYS = """
            each: payload
            to: out
            entity: '{item[0]}'
            time: item[1]
            time-format: epoch-millis
            fields: {n: 'item[2]'}
            location: {lon: 'item[3]', lat: 'item[3]'}
            """;

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            [[7, 10, 1], [7, 10, 1], [7, 10, 1]]    | 10 11 12
            [[7, 10, 1], [7, 10, 1.0]]              | 10 11
            [[7, 10, 1], [7, 10, 1], [7, 10, 2]]    | 10 11 11
            [[7, 10, 1], [7, 10, 1], [7, 11, 1]]    | 10 11 12
            [[7, 10, 1], [7, 10, 2], [7, 20, 1]]    | 10 10 20
            [[7, 10, 1], [8, 10, 1]]                | 10 10
            [[7, 10, 1, 5], [7, 10, 1, 5]]          | 10 11
            [[7, 10, 1, 5], [7, 10, 1, 6]]          | 10 10
            """)
    void shouldDateOnlyARepetitionLaterAndKeepTheOrder(String list, String times) throws Exception {
        assertThat(timesOf(derive(list))).isEqualTo(times);
    }

    @Test
    void shouldSeparateItemsThatInheritTheTimeOfTheirMessage() throws Exception {
        Derivation undated = derive("[[7, null, 1], [7, null, 1]]");

        assertThat(timesOf(undated)).isEqualTo("-1 -1");
        assertThat(timesOf(undated.withDistinctItems(OptionalLong.of(10)))).isEqualTo("10 11");
    }

    @Test
    void shouldLeaveTheItemsOfAFeedAsTheyAre() throws Exception {
        Mapping feed = StrictObject.readYaml(KEYS, "keys", Mapping::readForFeed);

        assertThat(timesOf(feed.derive(message("[[7, 10, 1], [7, 10, 1]]")))).isEqualTo("10 10");
    }

    private static DeviceMessage message(String list) {
        return new DeviceMessage("in", UTF_8.encode(list), "c", "", 0);
    }

    private static Derivation derive(String list) throws Exception {
        return Objects.requireNonNull(PublishRule.parse("topic: in\n" + KEYS).match(message(list)))
                .derive();
    }

    private static String timesOf(Derivation derivation) {
        return derivation.publications().stream()
                .map(one -> String.valueOf(one.metadata().time().orElse(-1)))
                .collect(Collectors.joining(" "));
    }
}
