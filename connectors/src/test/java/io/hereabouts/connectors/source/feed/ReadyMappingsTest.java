package io.hereabouts.connectors.source.feed;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.catchThrowable;

import com.google.transit.realtime.GtfsRealtime.FeedHeader.Incrementality;
import com.google.transit.realtime.GtfsRealtime.FeedMessage;
import io.hereabouts.connectors.ConnectorException;
import io.hereabouts.connectors.replay.FeedListing;
import io.hereabouts.connectors.replay.RowMapping;
import io.hereabouts.schemas.kafka.RetainedKey;
import io.hereabouts.testkit.data.PublishedData;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.zip.GZIPInputStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

class ReadyMappingsTest {

    private static final long POLLED_AT = Instant.parse("2024-03-01T10:30:00Z").toEpochMilli();

    private final List<String> out = new ArrayList<>();

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
                    stations | {"station_id": 7, "num_bikes_available": 4}        | station/7 time=2024-03-01T10:15:00Z {"bikes":4}
                    stations | {"station_id": "7", "num_vehicles_available": 4}   | station/7 time=2024-03-01T10:15:00Z {"bikes":4}
                    bikes    | {"bike_id": "b", "lon": 8.6, "lat": 49.4, "last_reported": null} | bike/b location=8.6,49.4 time=2024-03-01T10:15
                    vehicles | {"vehicle_id": "b", "is_reserved": true, "last_reported": "2024-03-01T09:00:00Z"} | bike/b time=2024-03-01T09:00
                    """)
    void shouldReadGbfs(String list, String item, String sample) throws Exception {
        fit("{\"last_updated\": 1709288100, \"data\": {\"" + list + "\": [" + item + "]}}");

        assertThat(out.get(0)).startsWith("The ready rule 'GBFS 2 and 3");
        assertThat(out.getLast()).contains(" entity=" + sample);
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
                    true    | false   | 4
                    1       | 0       | 4.0
                    "1"     | "0"     | "4"
                    "true"  | "False" | "4.0"
                    """)
    void shouldGiveEachFieldOfGbfsOneType(String yes, String no, String four) throws Exception {
        String station = """
                {"data": {"stations": [{"station_id": 7, "is_renting": %s, "num_bikes_available": %3$s,
                  "num_docks_available": %3$s}]}}""";
        String bike = """
                {"data": {"bikes": [{"bike_id": 7, "is_reserved": %s, "is_disabled": %s, "current_range_meters": %s}]}}""";

        assertThat(lastSample(station.formatted(yes, no, four))).endsWith("{\"bikes\":4,\"docks\":4,\"renting\":true}");
        for (String vehicle : List.of(bike, bike.replace("bike", "vehicle"))) {
            assertThat(lastSample(vehicle.formatted(yes, no, four)))
                    .endsWith("{\"range\":4,\"reserved\":true,\"disabled\":false}");
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {"2", "null", "\"maybe\"", "[]"})
    void shouldNotGuessABoolean(String unclear) throws Exception {
        String answer =
                "{\"data\": {\"stations\": [{\"station_id\": 7, \"num_bikes_available\": 4, \"is_renting\": %s}]}}";

        assertThat(lastSample(answer.formatted(unclear))).endsWith("{\"bikes\":4}");
    }

    @ParameterizedTest
    @CsvSource({
        "1709287200000, 1709288100, 10:00",
        "'\"1709287200\"', 1709288100, 10:00",
        "0, 1709288100, 10:15",
        "null, 0, 10:30"
    })
    void shouldDateAVehicleByTheFirstTimeThatIsKnown(String own, String ofFeed, String expected) throws Exception {
        String answer = """
                {"last_updated": %s, "data": {"bikes": [{"bike_id": 7, "lon": 8, "lat": 49, "last_reported": %s}]}}""";

        assertThat(lastSample(answer.formatted(ofFeed, own))).contains("time=2024-03-01T" + expected);
    }

    @Test
    void shouldReadGtfsRealtimeWithoutTimesAndWithAnUnknownSpeed() throws Exception {
        FeedMessage.Builder feed = FeedMessage.newBuilder();
        feed.getHeaderBuilder().setGtfsRealtimeVersion("1.0").setTimestamp(0);
        feed.addEntityBuilder()
                .setId("7")
                .getVehicleBuilder()
                .getPositionBuilder()
                .setLongitude(8)
                .setLatitude(49)
                .setSpeed(-1);

        ReadyMappings.fitting(feed.build().toByteArray(), POLLED_AT, out::add);

        assertThat(out.getLast()).contains("time=2024-03-01T10:30:00Z {\"speed\":null");
    }

    @ParameterizedTest
    @ValueSource(strings = {"id", "ID", "guid", "OBJECTID"})
    void shouldFindTheIdOfAFeatureInItsProperties(String name) throws Exception {
        assertThat(lastSample("{\"features\": [{\"properties\": {\"" + name + "\": 17278902806}}]}"))
                .contains(" entity=feature/17278902806 ");
    }

    @Test
    void shouldDateStationsByThePollIfTheirFeedHasNoTime() throws Exception {
        byte[] answer = "{\"data\": {\"stations\": [{\"station_id\": 7, \"num_bikes_available\": 4}]}}".getBytes(UTF_8);
        RowMapping mapping = ReadyMappings.fitting(answer, 1_709_288_100_123L, out::add);
        Set<Long> fingerprints = new HashSet<>();

        for (long now : List.of(1_709_288_100_000L, 1_709_288_130_000L)) {
            FeedListing.of(mapping, answer, now).items().values().forEach(item -> fingerprints.add(item.fingerprint()));
        }

        assertThat(out.getLast()).contains("time=2024-03-01T10:15:00");
        assertThat(fingerprints).as("a new time of the poll is no change").hasSize(1);
    }

    @Test
    void shouldSkipTheEntitiesOfGtfsRealtimeThatAreNoVehicles() throws Exception {
        FeedMessage.Builder night = FeedMessage.newBuilder();
        night.getHeaderBuilder().setGtfsRealtimeVersion("2.0");
        night.addEntityBuilder().setId("closure").getAlertBuilder();

        ReadyMappings.fitting(night.build().toByteArray(), 0, out::add);

        assertThat(out.get(out.size() - 2)).isEqualTo("The feed lists no items at present.");
        assertThat(out.getLast()).contains("has alerts of GTFS Realtime", "expects vehicle positions");
    }

    @Test
    void shouldSayThatTripUpdatesAreNoVehiclePositions() throws Exception {
        FeedMessage.Builder feed = FeedMessage.newBuilder();
        feed.getHeaderBuilder().setGtfsRealtimeVersion("2.0");
        feed.addEntityBuilder().setId("1").getTripUpdateBuilder().getTripBuilder();

        ReadyMappings.fitting(feed.build().toByteArray(), 0, out::add);
        feed.addEntityBuilder()
                .setId("2")
                .getVehicleBuilder()
                .getPositionBuilder()
                .setLongitude(8)
                .setLatitude(49);
        ReadyMappings.fitting(feed.build().toByteArray(), 0, out::add);

        assertThat(String.join("\n", out)).containsOnlyOnce("has trip updates of GTFS Realtime");
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', quoteCharacter = '"', textBlock = """
                    'time': '1', 'publicID': 'a', 'mmi': 3 | 'time': '2', 'publicID': 'b', 'mmi': 3 | publicID, time
                    'FID': 1, 'GlobalID': 'a', 'x': 0.5    | 'FID': 2, 'GlobalID': 'b', 'x': 1.5    | GlobalID, FID
                    'road no.': 'a', 'note': 'c'           | 'road no.': 'b', 'note': null          | road no.
                    """)
    void shouldProposeAMappingForFeaturesWithoutAnId(String one, String other, String unique) throws Exception {
        String answer =
                ("{'features': [{'properties': {" + one + "}}, {'properties': {" + other + "}}]}").replace('\'', '"');

        String error = requireNonNull(catchThrowable(() -> fit(answer)).getMessage());

        assertThat(error).contains("unique in this answer: " + unique + ". Choose");
        RowMapping pasted = RowMapping.parseForFeed(error.split("for --mapping:\n", -1)[1]);
        assertThat(FeedListing.of(pasted, answer.getBytes(UTF_8), 0).items().keySet())
                .extracting(RetainedKey::entity)
                .containsExactly("feature/a", "feature/b");
    }

    @Test
    void shouldProposeNoMappingIfNoPropertyIsUnique() {
        assertThatThrownBy(() -> fit("{\"features\": [{\"properties\": {\"a\": 1}}, {\"properties\": {\"a\": 1}}]}"))
                .hasMessageContaining("No property is unique");
    }

    @Test
    void shouldWarnOfTheTemporaryIdsOfGeoServer() throws Exception {
        fit("{\"features\": [{\"id\": \"fires.fid--1a2b3c4d_19000000000_-7ffd\", \"properties\": {\"no\": 7}}]}");

        assertThat(String.join("\n", out)).contains("new ids in each answer", "feature/{item.properties[\"no\"]}");
    }

    @Test
    void shouldRefuseGtfsRealtimeThatListsOnlyChanges() {
        FeedMessage.Builder changes = FeedMessage.newBuilder();
        changes.getHeaderBuilder().setGtfsRealtimeVersion("2.0").setIncrementality(Incrementality.DIFFERENTIAL);

        assertThatThrownBy(() -> ReadyMappings.fitting(changes.build().toByteArray(), 0, out::add))
                .hasMessageContaining("the feed is DIFFERENTIAL");
    }

    @Test
    void shouldNotDecodeAnAnswerThatTheMappingReadsAsText() throws Exception {
        RowMapping words = RowMapping.parseForFeed("{each: \"text.split(' ')\", to: 'a/{item}', entity: '{item}'}");

        assertThat(FeedListing.of(words, "p1 p2".getBytes(UTF_8), 0).items()).hasSize(2);
    }

    @Test
    void shouldPrintAMappingThatReadsTheSameItems() throws Exception {
        String answer = """
                {"features": [{"properties": {"id": "r1", "lanes": 2},
                  "geometry": {"type": "LineString", "coordinates": [[8, 49], [9, 49]]}}]}""";
        fit(answer);
        RowMapping saved = RowMapping.parseForFeed(String.join("\n", out.subList(1, out.size() - 2)));

        assertThat(out.getLast())
                .isEqualTo("  readings/feature/r1 entity=feature/r1 location=8.5,49.0 {\"id\":\"r1\",\"lanes\":2}");
        assertThat(FeedListing.of(saved, answer.getBytes(UTF_8), 0).items().keySet())
                .containsExactly(new RetainedKey("readings/feature/r1", "feature/r1"));
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "{\"error\": \"no key\"}",
                "{\"last_updated\": 1709288100, \"data\": {\"stations\": [{\"station_id\": 7, \"lat\": 49, \"lon\": 8}]}}",
                "{\"features\": [{\"id\": 1, \"geometry\": {\"type\": \"Point\", \"coordinates\": [391000, 5820000]}}]}",
                // These bytes are valid Protocol Buffers, with two unknown fields.
                "hi x"
            })
    void shouldSayThatNoRuleFits(String answer) {
        assertThatThrownBy(() -> fit(answer)).hasMessageStartingWith("no ready rule fits");
        assertThat(out).isEmpty();
    }

    @Test
    @Tag("extended")
    void shouldReadAllOfBerlinsRoadworks() throws Exception {
        Path file = PublishedData.require("feeds").resolve("feeds/berlin-roadworks-2023-02-06.geojson.gz");
        try (InputStream in = new GZIPInputStream(Files.newInputStream(file))) {
            byte[] answer = in.readAllBytes();

            FeedListing listing = FeedListing.of(ReadyMappings.fitting(answer, 0, out::add), answer, 0);

            assertThat(listing.firstProblem()).isNull();
            assertThat(listing.items().values())
                    .hasSize(228)
                    .allMatch(item -> item.payload().startsWith("{\"id\":"))
                    .filteredOn(item -> item.metadata().location() == null)
                    .as("the roadworks with an empty geometry")
                    .hasSize(1);
        }
    }

    private String lastSample(String answer) throws ConnectorException {
        ReadyMappings.fitting(answer.getBytes(UTF_8), POLLED_AT, out::add);
        return out.getLast();
    }

    private void fit(String answer) throws ConnectorException {
        ReadyMappings.fitting(answer.getBytes(UTF_8), 0, out::add);
    }
}
