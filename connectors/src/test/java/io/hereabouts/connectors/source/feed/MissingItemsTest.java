package io.hereabouts.connectors.source.feed;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.hereabouts.connectors.replay.FeedListing;
import io.hereabouts.connectors.replay.RowMapping;
import io.hereabouts.connectors.source.feed.MissingItems.Extent;
import io.hereabouts.schemas.kafka.RetainedKey;
import java.util.HashSet;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class MissingItemsTest {

    /**
     * A letter is an item, and its capital is the same entity under another topic name. An answer with {@code +} has
     * several pages, and one with {@code ?} is incomplete. The source restarts before an answer with {@code !}.
     */
    @ParameterizedTest(name = "{0}")
    @CsvSource(delimiter = '|', textBlock = """
                    half is removed at once            | abcd ab             | abcd ab
                    more than half waits               | abcd a a            | abcd abcd a
                    a glitch removes nothing           | abc - abc - abc     | abc abc abc abc abc
                    each item waits by itself          | abcde ab - -        | abcde abcde ab -
                    an item slips between pages        | abc+ abd+ abcd+     | abc abcd abcd
                    a paged answer confirms            | abc+ ab+ ab+        | abc abc ab
                    an incomplete answer never removes | abc ab? ab? ab+ ab+ | abc abc abc abc ab
                    an incomplete answer lists an item | abc ab+ c? ab+      | abc abc abc abc
                    a restart only delays              | abc - -! -          | abc abc abc -
                    all ids change                     | abc def gh ijk+     | abc def gh ijk
                    few new ids replace nothing        | abcd e f g          | abcd abcde f g
                    a new topic name replaces the old  | abc+ abC+           | abc Cab
                    """)
    void shouldKeepAnItemUntilAWholeAnswerLacksIt(String rule, String answers, String expected) throws Exception {
        RowMapping mapping = RowMapping.parseForFeed("{each: payload, to: '{item.topic}', entity: '{item.id}'}");
        MissingItems missing = new MissingItems();
        Set<RetainedKey> published = new HashSet<>();
        Stream.Builder<String> states = Stream.builder();
        for (String answer : answers.split(" ", -1)) {
            String json = answer.chars()
                    .filter(Character::isLetter)
                    .mapToObj(c -> "{\"topic\": \"%c\", \"id\": \"%c\"}".formatted(c, Character.toLowerCase(c)))
                    .collect(Collectors.joining(",", "[", "]"));
            FeedListing listing = FeedListing.of(mapping, json.getBytes(UTF_8), 0);
            Extent extent = answer.endsWith("?")
                    ? Extent.INCOMPLETE
                    : answer.endsWith("+") ? Extent.SEVERAL_PAGES : Extent.ONE_PAGE;
            missing = answer.endsWith("!") ? new MissingItems() : missing;

            published.retainAll(missing.onPoll(published, listing, extent, 0));
            published.addAll(listing.items().keySet());

            states.add(
                    published.isEmpty()
                            ? "-"
                            : published.stream()
                                    .map(RetainedKey::topic)
                                    .sorted()
                                    .collect(Collectors.joining()));
        }

        assertThat(states.build().collect(Collectors.joining(" "))).as(rule).isEqualTo(expected);
    }

    @Test
    void shouldRefuseAnIncompleteAnswerOnceTooManyItemsWait() throws Exception {
        FeedListing empty =
                FeedListing.of(RowMapping.parseForFeed("{each: payload, to: a, entity: a}"), "[]".getBytes(UTF_8), 0);
        Set<RetainedKey> published = IntStream.rangeClosed(0, 50_000)
                .mapToObj(id -> new RetainedKey("a", "a/" + id))
                .collect(Collectors.toSet());

        assertThatThrownBy(() -> new MissingItems().onPoll(published, empty, Extent.INCOMPLETE, 0))
                .hasMessageContaining("lacks more than 50000 published items");
    }

    @Test
    void shouldNotKeepAnItemThatHasExpired() throws Exception {
        RowMapping mapping = RowMapping.parseForFeed("{each: payload, to: a, entity: a, expires: item.end}");
        long end = 1_800_000_000_000L;
        FeedListing listed = FeedListing.of(mapping, "[{\"end\": 1800000000}]".getBytes(UTF_8), 0);
        FeedListing empty = FeedListing.of(mapping, "[]".getBytes(UTF_8), 0);
        Set<RetainedKey> published = listed.items().keySet();
        MissingItems missing = new MissingItems();
        missing.onPoll(Set.of(), listed, Extent.INCOMPLETE, end - 2);

        assertThat(missing.onPoll(published, empty, Extent.INCOMPLETE, end - 1)).isEqualTo(published);
        assertThat(missing.onPoll(published, empty, Extent.INCOMPLETE, end)).isEmpty();
    }
}
