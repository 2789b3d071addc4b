package io.hereabouts.system;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import io.hereabouts.connectors.source.feed.SourceWithoutKafka;
import io.hereabouts.console.http.Request;
import io.hereabouts.console.state.StateWithoutKafka;
import io.hereabouts.history.HistoryDatabase;
import io.hereabouts.history.HistoryQueries;
import io.hereabouts.history.Measure;
import io.hereabouts.history.MessageSelection;
import io.hereabouts.history.RecorderWithoutKafka;
import io.hereabouts.history.Series;
import io.hereabouts.history.SeriesKind;
import io.hereabouts.history.Steps;
import io.hereabouts.history.TimeRange;
import io.hereabouts.rules.RuleSet;
import io.hereabouts.schemas.avro.Publication;
import io.hereabouts.schemas.descriptor.DescriptorLimits;
import io.hereabouts.schemas.mqtt.TrackerTopics;
import io.hereabouts.schemas.record.Framing;
import io.hereabouts.tracker.TrackerDriver;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.time.ZoneOffset;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.common.header.internals.RecordHeaders;
import org.apache.kafka.common.record.TimestampType;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Lets a feed omit a bus about which others publish too. Runs sources, the tracker and the history without Kafka, and
 * checks that the latest state and the past state agree.
 */
class SharedEntitiesSimulationTest {

    private static final String BUS = "bus/7";
    private static final String LISTED = "{'route': 1, 'lon': 8.5, 'lat': 49.5, 'delay': 60}";
    private static final String RULES = """
            history: {all: {topic: '#'}}
            collections: {depots: {geofences: {stages: [{categories: [depot]}]}}}
            alarms:
              delayed: {topic: 'feed/#', raise: payload.delay > 300}
              empty: {topic: 'fleet/#', raise: payload.fuel < 10}
            silence: {unlisted: {topic: 'feed/#', after: 100}}
            """;

    private final List<ConsumerRecord<byte[], byte[]>> eventRecords = new ArrayList<>();
    private final List<String> events = new ArrayList<>();
    private RuleSet rules;
    private TrackerDriver tracker;
    private HistoryDatabase database;
    private RecorderWithoutKafka recorder;
    private SourceWithoutKafka feed;

    @BeforeEach
    void start(@TempDir Path directory) throws Exception {
        rules = RuleSet.parse(RULES, DescriptorLimits.DEFAULT);
        tracker = new TrackerDriver(directory.resolve("tracker"));
        tracker.addSite("depot/1", "POLYGON ((8 49, 9 49, 9 50, 8 50, 8 49))");
        tracker.useRules(RULES);
        database = HistoryDatabase.embedded(directory.resolve("history"));
        recorder = new RecorderWithoutKafka(database, rules);
        feed = source("feed", "delay");
    }

    @AfterEach
    void stop() {
        database.close();
        tracker.close();
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void shouldKeepWhatTheBusItselfHasSent(boolean isBusLast) throws Exception {
        send("fleet/7", "{'fuel': 5}");
        poll(feed, "{'route': 1, 'lon': 8.5, 'lat': 49.5, 'delay': 600}");
        if (isBusLast) {
            send("fleet/7", "{'fuel': 4}");
        }
        assertThat(events).containsExactly("enter depots", "raised empty", "raised delayed");
        events.clear();

        omit(feed);
        pass(200);

        assertThat(state()).containsExactly("8.5 {fuel=" + (isBusLast ? 4 : 5) + "} [empty]");
        assertThat(events).containsExactly("cleared delayed removed");

        poll(feed, LISTED);
        assertThat(state()).singleElement().asString().contains("delay=60, fuel=");
    }

    @Test
    void shouldEndOnlyTheVisitsOfCollectionsThatFollowTheFeedAlone() throws Exception {
        String listed = "collections: {listed: {topic: 'feed/#', geofences: {stages: [{categories: [depot]}]}}, ";
        tracker.useRules(RULES.replace("collections: {", listed));
        send("fleet/7", "{'fuel': 50}");
        poll(feed, LISTED);

        omit(feed);
        tracker.addSite("depot/2", "POLYGON ((1 1, 2 1, 2 2, 1 2, 1 1))");
        pass(10);
        pass(10);

        assertThat(state()).containsExactly("8.5 {fuel=50} []");
        assertThat(events).containsExactly("enter depots", "enter listed", "exit listed removed");
    }

    @Test
    void shouldEndTheLevelOfAValueThatTheFeedHasRemoved() throws Exception {
        Instant start = Instant.ofEpochMilli(tracker.now());
        send("fleet/7", "{'fuel': 50}");
        poll(feed, LISTED);

        omit(feed);
        pass(200);

        assertThat(state()).containsExactly("8.5 {fuel=50} []");
        assertThat(secondsOfLevel("delay", start)).isEqualTo(20);
        assertThat(secondsOfLevel("fuel", start)).isGreaterThanOrEqualTo(240);
    }

    @Test
    void shouldResumeTheLevelThatTheBusHadGivenBeforeTheFeed() throws Exception {
        send("fleet/7", "{'delay': 5}");
        poll(feed, LISTED);
        omit(feed);
        Instant start = Instant.ofEpochMilli(tracker.now());
        pass(100);

        assertThat(state()).containsExactly("8.5 {delay=5} []");
        assertThat(levels("delay", start)).extracting("mean").containsOnly(5.0);
    }

    private double secondsOfLevel(String field, Instant start) throws Exception {
        return levels(field, start).stream()
                .mapToDouble(step -> ((Series.LevelStep) step).seconds())
                .sum();
    }

    private List<Series.Step> levels(String field, Instant start) throws Exception {
        Instant now = Instant.ofEpochMilli(tracker.now());
        Series series = new HistoryQueries(database)
                .series(
                        new MessageSelection(new TimeRange(start, now), null, null, null),
                        new Measure(field, SeriesKind.LEVEL, null, null, null),
                        new Steps(Duration.ofHours(1), ZoneOffset.UTC),
                        now);
        return series.steps();
    }

    @Test
    void shouldKeepABusThatSendsOnlyItsPosition() throws Exception {
        send("fleet/7", "{}");
        poll(feed, LISTED);

        omit(feed);

        assertThat(state()).containsExactly("8.5 {} []");
        assertThat(events).containsExactly("enter depots");
    }

    @Test
    void shouldKeepTheFieldsThatTheBusSendsOnTheTopicNameOfItsItem() throws Exception {
        send("feed/1", "{'fuel': 50}");
        poll(feed, LISTED.replace("60", "600"));

        omit(feed);

        assertThat(state()).containsExactly("8.5 {fuel=50} []");
    }

    @Test
    void shouldRemoveAPositionThatOnlyFeedsHaveGiven() throws Exception {
        SourceWithoutKafka other = source("operator", "seats");
        tracker.publish(BUS, tracker.message("fleet/7", json("{'fuel': 50}")));
        poll(feed, "{'route': 2, 'lon': 8.5, 'lat': 49.5, 'delay': 0}");
        poll(feed, LISTED);
        poll(other, "{'route': 1, 'lon': 8.5, 'lat': 49.5, 'seats': 30}");

        omit(other);
        assertThat(state()).containsExactly("8.5 {delay=60, fuel=50} []");
        omit(feed);
        pass(200);

        assertThat(state()).containsExactly("0.0 {fuel=50} []");
        assertThat(events).containsExactly("enter depots", "exit depots removed");

        poll(feed, LISTED);
        assertThat(state()).containsExactly("8.5 {delay=60, fuel=50} []");
    }

    @Test
    void shouldKeepTheAlarmThatTheBusHasRaisedOnTheTopicNameOfItsItem() throws Exception {
        tracker.useRules(RULES.replace("fleet/#", "feed/#"));
        send("feed/1", "{'fuel': 5}");
        poll(feed, LISTED.replace("60", "600"));
        events.clear();

        omit(feed);

        assertThat(state()).containsExactly("8.5 {fuel=5} [empty]");
        assertThat(events).containsExactly("cleared delayed no-value");
    }

    @Test
    void shouldKeepAFieldOfTheItemThatTheBusHasSetSince() throws Exception {
        poll(feed, LISTED);
        pass(60);
        send("feed/1", "{'delay': 5}");

        omit(feed);

        assertThat(state()).containsExactly("8.5 {delay=5} []");
    }

    @Test
    void shouldForgetABusWhenTheLastFeedOmitsItWhateverRoutesItHasServed() throws Exception {
        SourceWithoutKafka other = source("operator", "seats");
        poll(other, "{'route': 1, 'lon': 8.5, 'lat': 49.5, 'seats': 30}");
        poll(feed, "{'route': 3, 'lon': 8.5, 'lat': 49.5}");
        poll(feed, "{'route': 2, 'lon': 8.5, 'lat': 49.5, 'delay': 0}");
        poll(feed, LISTED);

        omit(other);
        assertThat(state()).containsExactly("8.5 {delay=60} []");
        omit(feed);

        assertThat(state()).isEmpty();
        assertThat(events).containsExactly("enter depots", "exit depots removed");
    }

    private SourceWithoutKafka source(String name, String field) throws Exception {
        return new SourceWithoutKafka("""
                each: payload
                to: '%1$s/{item.route}'
                entity: bus/7
                location: {lon: item.lon, lat: item.lat}
                fields: {%2$s: item.%2$s}
                """.formatted(name, field), rules);
    }

    private void send(String topic, String payload) throws Exception {
        tracker.publish(BUS, tracker.fix(8.5, 49.5).setTopic(topic).setPayload(UTF_8.encode(json(payload))));
        pass(10);
    }

    /** The first answer without any item removes nothing. */
    private void omit(SourceWithoutKafka source) throws Exception {
        poll(source, "");
        poll(source, "");
    }

    private void poll(SourceWithoutKafka source, String item) throws Exception {
        source.poll(List.of(json("[" + item + "]").getBytes(UTF_8)), tracker.now());
        source.publish(tracker.now()).forEach(each -> tracker.write(BUS, Framing.encode(each.publication())));
        pass(10);
    }

    private static String json(String text) {
        return text.replace('\'', '"');
    }

    private void pass(int seconds) throws Exception {
        tracker.pass(Duration.ofSeconds(seconds));
        for (Publication record : tracker.eventRecords()) {
            if (TrackerTopics.isEvent(record.getTopic())) {
                JsonNode event = TrackerDriver.payload(record);
                String kind =
                        event.path("event").asText() + " " + event.path("rule").asText();
                events.add((kind + " " + event.path("reason").asText()).strip());
            }
            eventRecords.add(new ConsumerRecord<>(
                    "events",
                    0,
                    eventRecords.size(),
                    tracker.now(),
                    TimestampType.LOG_APPEND_TIME,
                    0,
                    0,
                    BUS.getBytes(UTF_8),
                    Framing.encode(record),
                    new RecordHeaders(),
                    Optional.empty()));
        }
    }

    /** Returns the longitude, the values and the alarms of each entity, which the past state must have too. */
    private List<String> state() throws Exception {
        StateWithoutKafka console = new StateWithoutKafka(tracker.world);
        console.update(tracker.states());
        recorder.catchUp(tracker.publications(), eventRecords);
        Instant now = Instant.ofEpochMilli(tracker.now());
        Map<String, String> buses = Map.of("prefix", "bus/");
        List<String> latest = describe(console.search(buses, now));
        assertThat(describe(console.search(buses, new HistoryQueries(database), now)))
                .as("the past state")
                .isEqualTo(latest);
        return latest;
    }

    private static List<String> describe(JsonNode features) throws Exception {
        List<String> described = new ArrayList<>();
        for (JsonNode feature : Request.JSON.readTree(Request.JSON.writeValueAsString(features))) {
            Map<String, JsonNode> fields = new TreeMap<>();
            feature.at("/properties/payloads")
                    .forEach(each -> each.path("payload").forEachEntry(fields::put));
            described.add(feature.at("/geometry/coordinates/0").asDouble() + " " + fields + " "
                    + feature.at("/properties/alarms").findValuesAsText("rule"));
        }
        return described;
    }
}
