package io.hereabouts.connectors.source.feed;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.hereabouts.connectors.replay.FeedItem;
import io.hereabouts.connectors.replay.FeedListing;
import io.hereabouts.connectors.replay.FeedListing.UnusableException;
import io.hereabouts.connectors.replay.RowMapping;
import io.hereabouts.connectors.source.feed.PublishedItems.Changes;
import io.hereabouts.connectors.source.feed.PublishedItems.Entry;
import io.hereabouts.schemas.kafka.RetainedKey;
import java.util.List;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class PublishedItemsTest {

    private static final String MAPPING =
            """
            each: /vans
            to: 'vans/{item.id}/{has(item.route) ? item.route : "none"}'
            entity: 'van/{item.id}'
            location: {lon: item.lon, lat: item.lat}
            time: 'has(item.t) ? item.t : payload.t'
            expires: item.end
            fields: {load: item.load}
            """;

    private final PublishedItems published = new PublishedItems();
    private long now = 1_800_000_000_000L;

    @Test
    void shouldPublishAnItemWhenItsFieldsItsPositionOrItsOwnTimeChange() throws Exception {
        poll("{id: 1, load: 1}, {id: 2, lon: 8, lat: 49}, {id: 3, t: 1800000000}, {id: 4, x: 1},"
                + " {id: 5, t: 1800000000}");
        now += 30_000;

        Changes changes = poll("{id: 1, load: 2}, {id: 2, lon: 8, lat: 50}, {id: 3, t: 1800000030}, {id: 4, x: 2},"
                + " {id: 5, t: 1800000000}, {id: 6}");

        assertThat(entities(changes.toPublish())).containsExactlyInAnyOrder("van/1", "van/2", "van/3", "van/6");
        assertThat(changes.removed()).isEmpty();
    }

    @Test
    void shouldPublishAnUnchangedItemEveryFiveMinutesWithTheTimeThatTheMappingReads() throws Exception {
        String vans = "{id: 1}, {id: 2, t: 1700000000}";
        poll(vans);
        assertThat(published.nextRefresh(listing(vans), now)).isEqualTo(now + 300_000);
        now += 299_000;
        assertThat(poll(vans).toPublish()).isEmpty();
        now += 1_000;

        assertThat(poll(vans).refreshed())
                .map(item -> item.metadata().time().orElseThrow())
                .containsExactly(1_700_000_000_000L, now);
    }

    @Test
    void shouldRemoveWhatIsNoLongerListedOrHasEndedButKeepABadItem() throws Exception {
        poll("{id: 1}, {id: 2, route: 7}, {id: 3}, {id: 4, end: 1800000010}, {id: 5}, {id: 6}");
        now += 30_000;

        Changes changes =
                poll("{id: 2, route: 8}, {id: 3, lon: 500, lat: 0}, {id: 4, end: 1800000010}, {id: 5, end: \"soon\"},"
                        + " {id: 6, t: false}, {load: 1}");

        assertThat(changes.removed().keySet())
                .map(RetainedKey::topic)
                .containsExactlyInAnyOrder("vans/1/none", "vans/2/7", "vans/4/none");
        assertThat(changes.forgotten()).containsExactlyInAnyOrder("van/1", "van/4");
        assertThat(poll("").forgotten()).containsExactlyInAnyOrder("van/2", "van/3", "van/5", "van/6");
    }

    @Test
    void shouldKeepAnItemWhoseTopicNameCannotBeMade() throws Exception {
        poll("{id: 1, route: 7}, {id: 2}");

        assertThat(poll("{id: 1, route: null}, {id: 2}").removed()).isEmpty();
    }

    @Test
    void shouldNotTakeAnErrorMessageForAnObjectOfItems() throws Exception {
        RowMapping keyed = RowMapping.parseForFeed(
                "{each: payload, to: 'vans/{key}', entity: 'van/{key}', location: {lon: item.lon, lat: item.lat}}");

        assertThatThrownBy(() -> FeedListing.of(keyed, "{\"error\": \"rate limit\"}".getBytes(UTF_8), now))
                .hasMessageStartingWith("no item has a position");
    }

    @Test
    void shouldRefuseAnAnswerWithoutPositionsWhoseFieldsAreAllNull() throws Exception {
        RowMapping optional = RowMapping.parseForFeed(
                """
                {each: payload, to: 'vans/{item.id}', entity: 'van/{item.id}', location: {lon: item.lon, lat: item.lat},
                 fields: {speed: 'has(item.speed) ? item.speed : null'}}""");

        assertThatThrownBy(() -> FeedListing.of(optional, "[{\"id\": 1}]".getBytes(UTF_8), now))
                .hasMessageStartingWith("no item has a position");
    }

    @Test
    void shouldPublishAnItemAgainWhoseLastWriteIsInDoubt() throws Exception {
        FeedItem item = poll("{id: 1}").changed().get(0);
        published.put(item.key(), Entry.of(item, now).inDoubt());

        assertThat(entities(poll("{id: 1}").changed())).containsExactly("van/1");
    }

    @ParameterizedTest
    @ValueSource(
            strings = {"{\"error\": 429}", "{\"vans\": {}}", "{\"vans\": [{\"id\": 1}, {", "{\"vans\": [{\"ID\": 1}]}"})
    void shouldNotTakeAnAnswerWithoutUsableItemsForAnEmptyList(String answer) {
        assertThatThrownBy(() -> FeedListing.of(RowMapping.parseForFeed(MAPPING), answer.getBytes(UTF_8), now))
                .isInstanceOf(UnusableException.class);
    }

    @Test
    void shouldReadAWholeFleetButNotAPartOfALargerOne() throws Exception {
        assertThat(listing(fleet(50_000)).items()).hasSize(50_000);
        assertThatThrownBy(() -> listing(fleet(50_001))).hasMessage("each: a feed may have 50000 items");
    }

    private static String fleet(int size) {
        return IntStream.range(0, size).mapToObj(id -> "{id: " + id + "}").collect(Collectors.joining(","));
    }

    private FeedListing listing(String items) throws Exception {
        String vans = items.replace("{id: ", "{load: 0, id: ");
        String json = ("{t: " + now / 1_000 + ", vans: [" + vans + "]}").replaceAll("([a-z]+): ", "\"$1\": ");
        return FeedListing.of(RowMapping.parseForFeed(MAPPING), json.getBytes(UTF_8), now);
    }

    private Changes poll(String vans) throws Exception {
        Changes changes = published.changesTo(listing(vans), now);
        changes.toPublish().forEach(item -> published.put(item.key(), Entry.of(item, now)));
        changes.removed().keySet().forEach(key -> published.put(key, null));
        return changes;
    }

    private static List<String> entities(List<FeedItem> items) {
        return items.stream().map(item -> item.key().entity()).toList();
    }
}
