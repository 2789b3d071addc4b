package io.hereabouts.connectors.source.feed;

import static io.hereabouts.schemas.mqtt.FeedMark.CHANGE;
import static io.hereabouts.schemas.mqtt.FeedMark.REFRESH;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.tuple;
import static org.assertj.core.api.InstanceOfAssertFactories.STRING;

import io.hereabouts.connectors.replay.FeedItem;
import io.hereabouts.connectors.replay.FeedListing;
import io.hereabouts.connectors.replay.FeedListing.UnusableException;
import io.hereabouts.connectors.replay.RecordMapper;
import io.hereabouts.connectors.replay.RowMapping;
import io.hereabouts.model.geofence.Location;
import io.hereabouts.rules.RuleSet;
import io.hereabouts.schemas.avro.Publication;
import io.hereabouts.schemas.descriptor.DescriptorLimits;
import io.hereabouts.schemas.json.JsonMappers;
import io.hereabouts.schemas.kafka.RetainedKey;
import io.hereabouts.schemas.mqtt.FeedMark;
import io.hereabouts.schemas.mqtt.NewPlace;
import io.hereabouts.schemas.mqtt.UserPropertyNames;
import io.hereabouts.schemas.state.Measured;
import io.hereabouts.schemas.state.Values;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

class PublishedItemsTest {

    private static final String MAPPING = """
            each: /vans
            to: 'vans/{item.id}/{has(item.route) ? item.route : "none"}'
            entity: 'van/{item.id}'
            location: {lon: item.lon, lat: item.lat}
            time: 'has(item.t) ? item.t : payload.t'
            expires: item.end
            fields: {load: item.load, speed: item.speed}
            """;

    private final RowMapping mapping = RowMapping.parseForFeed(MAPPING);
    private PublishedItems published = new PublishedItems();
    private Freshness freshness = Freshness.WITHOUT_RULES;
    private long now = 1_800_000_000_000L;
    private long lagMillis;

    PublishedItemsTest() throws Exception {}

    @Test
    void shouldPublishAnItemWhenItsFieldsItsPositionOrItsOwnTimeChange() throws Exception {
        poll("{id: 1, load: 1}, {id: 2, lon: 8, lat: 49}, {id: 3, t: 1800000000}, {id: 4, x: 1},"
                + " {id: 5, t: 1800000000}");
        now += 30_000;

        FeedChanges changes = poll("{id: 1, load: 2}, {id: 2, lon: 8, lat: 50}, {id: 3, t: 1800000030}, {id: 4, x: 2},"
                + " {id: 5, t: 1800000000}, {id: 6}");

        assertThat(entities(changes.items(CHANGE))).containsExactlyInAnyOrder("van/1", "van/2", "van/3", "van/6");
        assertThat(changes.removed()).isEmpty();
    }

    @Test
    void shouldRefreshAnItemEveryFourMinutesWithItsOwnTimeOrThatOfThePoll() throws Exception {
        String vans = "{id: 1}, {id: 2, t: 1700000000}";
        poll(vans);
        assertThat(published.nextRefresh(listing(vans), freshness, now, now)).isEqualTo(now + 240_000);
        now += 239_000;
        assertThat(poll(vans).updates()).isEmpty();
        now += 1_000;

        assertThat(sent(poll(vans)))
                .extracting(Publication::getEventTime, FeedMark::of, Publication::getRetain)
                .containsExactly(tuple(1_700_000_000_000L, REFRESH, false), tuple(now, REFRESH, false));
    }

    /** The feed's time lags by so many seconds. If the lag is negative, that time changes only every five minutes. */
    @ParameterizedTest
    @ValueSource(ints = {0, 15, 100, 300, -1})
    void shouldKeepAListedItemFreshForTheRulesAndItsTimesInOrder(int lag) throws Exception {
        useRules("""
                silence: {quiet: {topic: 'vans/1/#', after: 45}}
                aggregates: {sum: {topic: 'vans/2/#', collection: c, max-age: 45}}
                collections: {c: {geofences: {stages: [{categories: [site]}]}}}""");
        long start = now;
        long polledAt = now;
        Map<String, Long> times = new HashMap<>();
        Map<String, Long> arrivals = new HashMap<>();
        for (int second = 0; second < 600; second++, now += 1_000) {
            polledAt = second % 30 == 0 ? now : polledAt;
            lagMillis = now - (lag < 0 ? start + 300_000L * (second / 300) : polledAt - 1_000L * lag);
            FeedListing listing = listing("{id: 1}, {id: 3}, {id: 2, load: " + (polledAt - start) / 120_000 + "}");
            for (Publication each : sent(apply(listing, polledAt))) {
                assertThat(each.getEventTime()).isGreaterThanOrEqualTo(times.getOrDefault(each.getTopic(), 0L));
                times.put(each.getTopic(), each.getEventTime());
                arrivals.put(each.getTopic(), now);
            }
            assertThat(published.nextRefresh(listing, freshness, polledAt, now)).isGreaterThan(now);
            assertThat(arrivals.get("vans/1/none")).isGreaterThan(now - 45_000);
            assertThat(times.get("vans/2/none")).isGreaterThan(now - 45_000);
        }
        assertThat(arrivals.get("vans/3/none")).as("no rule applies").isLessThan(now - 45_000);
    }

    @Test
    void shouldLetItemsAgeWhileTheTimeOfTheirFeedIsOld() throws Exception {
        long frozenAt = now - 7_200_000;
        List<Publication> sent = new ArrayList<>();
        for (int poll = 0; poll < 20; poll++, now += 30_000) {
            lagMillis = now - frozenAt;
            sent.addAll(sent(poll("{id: 1}")));
            assertThat(published.nextRefresh(listing("{id: 1}"), freshness, now, now))
                    .isGreaterThan(now);
        }
        assertThat(sent).map(Publication::getEventTime).containsExactly(frozenAt);

        lagMillis = 3_600_000;
        assertThat(sent(poll("{id: 1}"))).map(Publication::getEventTime).containsExactly(now - lagMillis);
        lagMillis = 0;
        assertThat(sent(poll("{id: 1}"))).map(Publication::getEventTime).containsExactly(now);
    }

    @Test
    void shouldNotRefreshAFeedThatLagsByAnHourAtEachPoll() throws Exception {
        lagMillis = 3_600_000;
        int updates = 0;
        for (int poll = 0; poll < 20; poll++, now += 30_000) {
            updates += poll("{id: 1}").updates().size();
        }

        assertThat(updates).isEqualTo(3);
    }

    @Test
    void shouldKeepItemsFreshForAnHourIfTheTimeOfTheirFeedChangesOnlyWithItsContent() throws Exception {
        pollBusyFeed(15);

        assertThat(minutesOfRefreshes(90)).endsWith(52L, 56L);
    }

    @Test
    void shouldStopRefreshingItemsFiveMinutesAfterASteadyFeedHasFrozen() throws Exception {
        lagMillis = 1_000;
        for (int poll = 0; poll < 32; poll++, now += 30_000) {
            poll("{id: 1}");
        }

        assertThat(minutesOfRefreshes(30)).containsExactly(0L, 4L);
    }

    @Test
    void shouldLearnTheLongPausesOfAFeedAndKeepThemThroughARestart() throws Exception {
        minutesOfRefreshes(600);
        lagMillis = 1_000;
        FeedChanges changes = poll("{id: 1, speed: 1}");
        published = new PublishedItems();
        changes.done(mapping, now).forEach(published::put);

        assertThat(minutesOfRefreshes(1_440)).hasSize(360);
    }

    @Test
    void shouldRememberAQuietNightThroughABusyDay() throws Exception {
        pollBusyFeed(600);
        minutesOfRefreshes(480);
        pollBusyFeed(960);

        assertThat(minutesOfRefreshes(480)).hasSize(120);
    }

    @Test
    void shouldNoticeAFreezeAfterFiveMinutesIfAFeedHasBeenBusyForADay() throws Exception {
        pollBusyFeed(1_500);

        assertThat(minutesOfRefreshes(30)).containsExactly(0L, 4L);
    }

    @Test
    void shouldKeepTheItemsOfAFrozenFeedFromExpiring() throws Exception {
        lagMillis = 7_200_000;
        poll("{id: 1}");
        now += Duration.ofDays(7).toMillis();
        lagMillis += Duration.ofDays(7).toMillis();

        assertThat(sent(poll("{id: 1}"))).map(Publication::getEventTime).containsExactly(now - lagMillis);
    }

    private void pollBusyFeed(int minutes) throws Exception {
        lagMillis = 1_000;
        for (int poll = 0; poll < 2 * minutes; poll++, now += 30_000) {
            poll("{id: 1, speed: " + poll + "}");
        }
    }

    @Test
    void shouldNotTakeOneFreezeForAUsualPause() throws Exception {
        minutesOfRefreshes(600);
        lagMillis = 1_000;
        for (int poll = 0; poll < 32; poll++, now += 30_000) {
            poll("{id: 1}");
        }

        assertThat(minutesOfRefreshes(30)).containsExactly(0L, 4L);
    }

    @Test
    void shouldNotTakeTheArrivalOfAnUnmodifiedAnswerForTheTimeOfTheFeed() throws Exception {
        RowMapping byArrival = RowMapping.parseForFeed("{each: payload, to: a, entity: a, time: arrival}");
        FeedListing unmodified = FeedListing.of(byArrival, "[{\"id\": 1}]".getBytes(UTF_8), now);
        apply(unmodified, now);
        now += 7_200_000;

        assertThat(sent(apply(unmodified, now))).map(Publication::getEventTime).containsExactly(now);
    }

    /** Polls a feed whose time stands still, and returns the minutes in which its item is published as fresh. */
    private List<Long> minutesOfRefreshes(int minutes) throws Exception {
        long start = now;
        List<Long> refreshes = new ArrayList<>();
        for (; now < start + 60_000L * minutes; now += 30_000) {
            lagMillis = now - start + 1_000;
            for (Publication each : sent(poll("{id: 1}"))) {
                assertThat(each.getEventTime()).isGreaterThanOrEqualTo(now - 1_000);
                refreshes.add(lagMillis / 60_000);
            }
        }
        return refreshes;
    }

    @ParameterizedTest
    @ValueSource(strings = {"lon: 0, lat: 0", "lon: 0, lat: 0, t: 1800000020", "speed: 0"})
    void shouldPreferTheListingOfAnItemThatHasAPosition(String nextTrip) throws Exception {
        String located = "{id: 1, lon: 8, lat: 49}";
        String other = "{id: 1, " + nextTrip + "}";

        for (String vans : List.of(located + "," + other, other + "," + located)) {
            assertThat(listing(vans).items()).hasSize(1);
            assertThat(listing(vans).countWithoutPosition()).isZero();
        }
    }

    /** The first version is dated so many seconds after its poll, and its correction goes back by some seconds. */
    @ParameterizedTest
    @CsvSource({"-10, 1, 1", "-10, 60, 2", "-10, 7200, 10", "25, 1, 1"})
    void shouldCorrectTheStateOnceTheFeedHasKeptAnOlderVersion(int ahead, int back, int polls) throws Exception {
        useRules("silence: {quiet: {after: 100}}");
        long time = now / 1_000 + ahead;
        List<Publication> sent = new ArrayList<>(sent(poll("{id: 1, t: " + time + ", speed: 30}")));
        String corrected = "{id: 1, t: " + (time - back) + ", speed: 40}";

        for (int poll = 0; poll < 20; poll++, now += 30_000) {
            sent.addAll(sent(poll(corrected)));

            assertThat(stateAfter(sent))
                    .as("after poll " + poll)
                    .isEqualTo("{'load':0,'speed':" + (poll < polls ? 30 : 40) + "}");
            assertThat(poll(corrected).updates()).isEmpty();
        }
        assertThat(sent)
                .as("what subscribers get")
                .filteredOn(Publication::getRetain)
                .hasSize(2);
        sent.addAll(sent(poll("{id: 1, t: " + time + ", speed: 50}")));
        assertThat(stateAfter(sent)).isEqualTo("{'load':0,'speed':50}");
    }

    @Test
    void shouldWarnOfTheRulesForItsItemsThatTheIntervalCannotMeet() throws Exception {
        useRules("""
                silence: {a: {after: 120}, b: {after: 121}, c: {topic: 'buses/#', after: 10}}
                aggregates: {buses: {collection: d, max-age: 45}}
                collections: {d: {topic: 'buses/#', geofences: {stages: [{categories: [site]}]}}}""");

        assertThat(freshness.warnings(listing("{id: 1}"), Duration.ofMinutes(2)))
                .singleElement(STRING)
                .contains("every 120 s", "silence.a.after of 120 s");
        FeedListing warnings = FeedListing.of(
                RowMapping.parseForFeed("{each: payload, to: a, entity: a, geofence: 'CIRCLE (8 49, 100)'}"),
                "[{\"id\": 1}]".getBytes(UTF_8),
                now);
        assertThat(freshness.warnings(warnings, Duration.ofMinutes(2))).isEmpty();
    }

    @Test
    void shouldPublishNullForAFieldThatAnItemHasLostEvenIfItsTimeWentBack() throws Exception {
        poll("{id: 1, t: 1799999990, speed: 30}, {id: 2, t: 1799999990}");

        FeedChanges late = poll("{id: 1, t: 1799999980}, {id: 2, t: 1799999990}");
        FeedChanges next = poll("{id: 1, t: 1799999995}, {id: 2, t: 1799999995}");

        assertThat(List.of(late.goneBack(), next.goneBack())).containsExactly(1, 0);
        assertThat(payloads(next)).containsExactly("{'load':0,'speed':null}", "{'load':0}");
        assertThat(payloads(poll("{id: 1, speed: 1.5}, {id: 2, t: 1799999995}")))
                .containsExactly("{'load':0,'speed':1.5}");
    }

    @Test
    void shouldKeepAFieldOfAnOutdatedVersionOutOfTheState() throws Exception {
        List<Publication> sent = new ArrayList<>(sent(poll("{id: 1, t: 1799999990}")));
        sent.addAll(sent(poll("{id: 1, t: 1799999980, speed: 30}")));

        assertThat(stateAfter(sent)).isEqualTo("{'load':0}");
    }

    @Test
    void shouldEndAWarningOnlyInTheAreaThatItHasLeft() throws Exception {
        RowMapping around = RowMapping.parseForFeed(
                "{each: payload, to: ice, entity: ice, location: {lon: item.lon, lat: 0}, geofence: 'AROUND (2000)'}");
        apply(FeedListing.of(around, "[{\"lon\": 8}]".getBytes(UTF_8), now), now);

        FeedChanges moved = apply(FeedListing.of(around, "[{\"lon\": 8.01}]".getBytes(UTF_8), now), now);

        assertThat(payloads(moved)).containsExactly("", "{'lon':8.01}");
        Publication end = sent(moved).get(0);
        assertThat(end.getRetain()).isFalse();
        assertThat(NewPlace.of(end)).isEqualTo(new NewPlace(new Location(8, 0), "AROUND (2000)"));
        assertThat(NewPlace.in(end)).isEqualTo(NewPlace.of(sent(moved).get(1)));
        moved.inDoubtBeforeEndings().forEach(published::put);
        assertThat(payloads(apply(FeedListing.of(around, "[{\"lon\": 8.01}]".getBytes(UTF_8), now), now)))
                .as("after a crash")
                .containsExactly("", "{'lon':8.01}");
    }

    @Test
    void shouldRemoveTheValuesOnTheOldTopicNameOfAnItem() throws Exception {
        poll("{id: 1, route: 7, t: 1799999990, speed: 30}");

        FeedChanges changes = poll("{id: 1, route: 8, t: 1799999995}");

        assertThat(payloads(changes))
                .containsExactly(
                        "",
                        "{'load':null,'speed':null}",
                        "{'load':0}",
                        "{'topic':'vans/1/7','fields':['load','speed'],'until':1799999990000,'last':false}");
        assertThat(sent(changes).get(1))
                .extracting(Publication::getTopic, Publication::getEventTime, FeedMark::of)
                .containsExactly("vans/1/7", 1_799_999_990_000L, REFRESH);
    }

    @Test
    void shouldRemoveTheFieldsThatAnItemOfVersion410MayHaveLost() throws Exception {
        FeedItem item = listing("{id: 1}").items().values().iterator().next();
        String stored = "{\"fingerprint\": %d, \"publishedAt\": %d}".formatted(item.fingerprint(), now - 300_000);
        published.put(item.key(), JsonMappers.TOLERANT.readValue(stored, PublishedItem.class));

        FeedChanges changes = poll("{id: 1}");

        assertThat(changes.items(REFRESH)).hasSize(1);
        assertThat(payloads(changes)).containsExactly("{'load':0,'speed':null}");
    }

    @Test
    void shouldNotKeepHidingAFieldOfAnotherItemOfTheSameEntity() throws Exception {
        String vans = "{id: 1, route: 7, speed: 30}, {id: 1, route: 8}";
        for (FeedItem item : listing(vans).items().values()) {
            published.put(item.key(), JsonMappers.TOLERANT.readValue("{\"fingerprint\": 1}", PublishedItem.class));
        }
        assertThat(payloads(poll(vans))).containsExactly("{'load':0,'speed':30}", "{'load':0}");

        vans = "{id: 1, route: 7}, {id: 1, route: 8, speed: 40}";
        assertThat(payloads(poll(vans))).containsExactly("{'load':0,'speed':null}", "{'load':0,'speed':40}");
        now += 300_000;
        assertThat(payloads(poll(vans))).containsExactly("{'load':0}", "{'load':0,'speed':40}");
    }

    @Test
    void shouldPublishAnUnchangedItemWhenItsMappingBeginsToRetain() throws Exception {
        byte[] answer = "{\"t\": 1800000000, \"vans\": [{\"id\": 1, \"load\": 0}]}".getBytes(UTF_8);
        apply(FeedListing.of(RowMapping.parseForFeed(MAPPING + "retain: false"), answer, now), now);

        assertThat(sent(poll("{id: 1}"))).map(Publication::getRetain).containsExactly(true);
    }

    @Test
    void shouldRemoveWhatIsNoLongerListedOrHasEndedButKeepABadItem() throws Exception {
        poll("{id: 1}, {id: 2, route: 7}, {id: 3}, {id: 4, end: 1800000010}, {id: 5}, {id: 6}");
        now += 30_000;

        FeedChanges changes =
                poll("{id: 2, route: 8}, {id: 3, lon: 500, lat: 0}, {id: 4, end: 1800000010}, {id: 5, end: \"soon\"},"
                        + " {id: 6, t: false}, {load: 1}");

        assertThat(changes.removed().keySet())
                .map(RetainedKey::topic)
                .containsExactlyInAnyOrder("vans/1/none", "vans/2/7", "vans/4/none");
        assertThat(changes.forgotten()).containsExactlyInAnyOrder("van/1", "van/4");
        assertThat(poll("").forgotten()).containsExactlyInAnyOrder("van/2", "van/3", "van/5", "van/6");
    }

    @Test
    void shouldRemoveTheLastGoodItemBesideAnItemThatHasBeenBadBefore() throws Exception {
        FeedListing before = listing("{id: 1}, {id: 2, lon: 500, lat: 0}");
        apply(before, now);
        List<byte[]> onlyBad = List.of("{\"t\": 1, \"vans\": [{\"id\": 2, \"lon\": 500, \"lat\": 0}]}".getBytes(UTF_8));

        assertThatThrownBy(() -> FeedListing.of(mapping, onlyBad, null, Set.of("van/3"), now))
                .hasMessageStartingWith("all 1 items are bad");
        assertThat(apply(FeedListing.of(mapping, onlyBad, null, before.keptEntities(), now), now)
                        .forgotten())
                .containsExactly("van/1");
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
        RowMapping optional = RowMapping.parseForFeed("""
                {each: payload, to: 'vans/{item.id}', entity: 'van/{item.id}', location: {lon: item.lon, lat: item.lat},
                 fields: {speed: 'has(item.speed) ? item.speed : null'}}""");

        assertThatThrownBy(() -> FeedListing.of(optional, "[{\"id\": 1}]".getBytes(UTF_8), now))
                .hasMessageStartingWith("no item has a position");
    }

    @Test
    void shouldPublishAnItemAgainWhoseLastWriteIsInDoubt() throws Exception {
        poll("{id: 1}").inDoubtBeforePublications(now).forEach(published::put);

        assertThat(entities(poll("{id: 1}").items(CHANGE))).containsExactly("van/1");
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
        byte[] page = ("{\"t\": 1, \"vans\": [" + fleet(25_001).replace("id", "\"id\"") + "]}").getBytes(UTF_8);
        assertThatThrownBy(() ->
                        FeedListing.of(RowMapping.parseForFeed(MAPPING), List.of(page, page), null, Set.of(), now))
                .hasMessageStartingWith("each: a feed may have 50000 items");
    }

    private static String stateAfter(List<Publication> sent) {
        Values state = Values.NONE;
        for (Publication each : sent) {
            state = state.after(each.getTopic(), each.getPayload(), new Measured(each.getEventTime(), 0));
        }
        return UTF_8.decode(state.payloads().get(0).getPayload().duplicate())
                .toString()
                .replace('"', '\'');
    }

    private static String fleet(int size) {
        return IntStream.range(0, size).mapToObj(id -> "{id: " + id + "}").collect(Collectors.joining(","));
    }

    private FeedListing listing(String items) throws Exception {
        String vans = items.replace("{id: ", "{load: 0, id: ");
        String json =
                ("{t: " + (now - lagMillis) / 1_000 + ", vans: [" + vans + "]}").replaceAll("([a-z]+): ", "\"$1\": ");
        return FeedListing.of(mapping, json.getBytes(UTF_8), now);
    }

    private void useRules(String yaml) throws Exception {
        freshness = Freshness.of(RuleSet.parse(yaml, DescriptorLimits.DEFAULT));
    }

    private FeedChanges poll(String vans) throws Exception {
        return apply(listing(vans), now);
    }

    private FeedChanges apply(FeedListing listing, long polledAt) {
        FeedChanges changes = published.changesTo(listing, freshness, polledAt, now);
        changes.done(mapping, now).forEach(published::put);
        return changes;
    }

    private List<Publication> sent(FeedChanges changes) {
        return Stream.concat(
                        changes.endings(mapping).stream(),
                        changes.publications(mapping, UserPropertyNames.DEFAULT, now).stream())
                .map(RecordMapper.Mapped::publication)
                .toList();
    }

    private List<String> payloads(FeedChanges changes) {
        return sent(changes).stream()
                .map(each -> UTF_8.decode(each.getPayload()).toString().replace('"', '\''))
                .toList();
    }

    private static List<String> entities(List<FeedItem> items) {
        return items.stream().map(item -> item.key().entity()).toList();
    }
}
