package io.hereabouts.connectors.replay;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.hereabouts.table.TableDialect;
import io.hereabouts.table.TableSample;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.ZoneId;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

@SuppressWarnings("NullAway.Init")
class MappingGuessTest {

    @TempDir
    Path directory;

    @Test
    void shouldTakeTheVehicleAndNotItsRouteAsTheEntity() throws IOException {
        MappingGuess guess = guess("buses.csv", """
                route_id,vehicle_id,timestamp,speed,latitude,longitude
                1,2619,2017-03-21T00:00:31-05:00,17.4,30.19,-97.77
                """);

        assertThat(guess.json()).isEqualTo("""
                        {
                          "entity": "vehicle/{/vehicle_id}",
                          "to": "vehicle/{/vehicle_id}",
                          "time": "/timestamp",
                          "time-format": "iso",
                          "time-zone": "UTC",
                          "location": {"lon": "/longitude", "lat": "/latitude"},
                          "fields": {"time": "event_time", "route_id": "/route_id", "speed": "/speed"}
                        }""");
        assertThat(guess.doubts()).isEmpty();
    }

    @Test
    void shouldJoinDateAndHourAndDoubtTheZone() throws IOException {
        MappingGuess guess = guess("counts.csv", "mq_name;tag;stunde;qualitaet\nTE001;01.03.2024;0;0,5\n");

        assertThat(guess.json())
                .contains(
                        "\"entity\": \"{/mq_name}\"",
                        "\"time\": \"{/tag} {/stunde}\"",
                        "\"time-format\": \"day-first\"",
                        "\"time-zone\": \"Europe/Berlin\"");
        assertThat(guess.questions()).singleElement().asString().contains("same name", "--entity mq_name");
        assertThat(guess.doubts())
                .satisfiesExactly(
                        doubt -> assertThat(doubt).contains("\"entity\"", "including any prefix"),
                        doubt -> assertThat(doubt).contains("zone"));
    }

    @Test
    void shouldNameNestedFieldsByJsonPointers() throws IOException {
        String line = "{'VP':{'veh':640,'ts':1539059572000,'lat':60.2,'long':25.1,'spd':8},'gps':{'hdop':7}}\n";

        assertThat(guess("hfp.json", line.replace('\'', '"') + "broken\n").json())
                .contains(
                        "\"entity\": \"veh/{/VP/veh}\"",
                        "\"time\": \"/VP/ts\"",
                        "\"time-format\": \"epoch-millis\"",
                        "{\"lon\": \"/VP/long\", \"lat\": \"/VP/lat\"}",
                        "\"spd\": \"/VP/spd\", \"hdop\": \"/gps/hdop\"}",
                        "\"format\": \"ndjson\"");
    }

    @ParameterizedTest
    @CsvSource(
            delimiterString = " => ",
            quoteCharacter = '`',
            value = {
                "'free':{'value':1},'total':{'value':39} => 'free': '/free', 'total': '/total'",
                "'free':{'type':'Property','value':1} => 'free': '/free'",
                "'data':{'in':{'n':1},'out':{'n':2,'max':3},'ok':true} => 'in': '/data/in', 'out': '/data/out', 'ok': '/data/ok'",
                "'a':{'b':{'n':1}},'c':{'b':{'n':2}},'n':3 => 'a': '/a', 'c': '/c', 'n': '/n'"
            })
    void shouldLeaveOutNoNestedField(String fields, String columns) throws IOException {
        String line = "{'id':'P0','time':'2024-03-01T08:00:00Z'," + fields + "}";

        assertThat(guess("a.ndjson", line.replace('\'', '"')).json())
                .contains("\"event_time\", " + columns.replace('\'', '"') + "}");
    }

    @Test
    void shouldFindTheLocationInAGeoJsonPoint() throws IOException {
        String line = "{'id':'a','time':'2024-03-01T08:00:00Z','at':{'type':'Point','coordinates':[13.4,52.5]}}";

        assertThat(guess("a.ndjson", line.replace('\'', '"')).json())
                .contains("{\"lon\": \"/at/coordinates/0\", \"lat\": \"/at/coordinates/1\"}");
    }

    @ParameterizedTest
    @CsvSource(
            delimiterString = " => ",
            value = {
                "VesselName,MMSI~ANNA,367000001~ANNA,367000002 => mmsi/{/MMSI}",
                "station,SourceMMSI~north,219000001 => mmsi/{/SourceMMSI}",
                "icao24,origin_name~4b1816,Zurich => {/icao24}",
                "station,station_id~Main Street,a7 => {/station_id}",
                "station_name,id~Main Street,a7~Main Street,a8~Mill,a9 => {/id}",
                "vehicle_type_id,bike_id~scooter,a7 => {/bike_id}",
                "id,route_id,vehicle_name~1,7,Anna~2,7,Anna => {/vehicle_name}"
            })
    void shouldPreferAnIdToANameThatEntitiesCanShare(String rows, String entity) throws IOException {
        String text = "time," + rows.replace("~", "\n2024-03-01T08:00:00,");

        assertThat(guess("a.csv", text).json()).contains("\"entity\": \"" + entity + "\"");
    }

    @Test
    void shouldDoubtANameAsTheId() throws IOException {
        assertThat(guess("a.csv", "VesselName,ts\nANNA,1709280000\n").questions())
                .anyMatch(doubt -> doubt.contains("same name"));
    }

    @ParameterizedTest
    @CsvSource({"MMSI, BaseDateTime", "id, time_utc"})
    void shouldNotTakeTheLocalZoneForTimesThatAreKnownToBeUtc(String id, String time) throws IOException {
        MappingGuess guess = guess("a.csv", id + "," + time + "\n367000001,2024-03-01T08:00:00\n");

        assertThat(guess.json()).contains("\"time-zone\": \"UTC\"");
        assertThat(guess.doubts()).noneMatch(doubt -> doubt.contains("zone"));
    }

    @Test
    void shouldSayHowToConvertAJsonArray() {
        assertThatThrownBy(() -> guess("a.json", "[\n {\"id\": 1}]")).hasMessageContaining("jq -c '.[]'");
        assertThatThrownBy(() -> guess("a.geojson", "{\n\"type\": \"FeatureCollection\"}"))
                .hasMessageContaining("is GeoJSON");
    }

    @ParameterizedTest
    @CsvSource({
        "1709280000, epoch-seconds, false",
        "2024-03-01 08:00, iso, false",
        "3/25/2024 8:00:00 PM, month-first, false",
        "03/04/2024 08:00, day-first, true",
        "01.03.2024, day-first, false"
    })
    void shouldRecognizeTheFormatOfTimes(String time, String format, boolean ambiguous) throws IOException {
        MappingGuess guess = guess("a.csv", "id,time\na," + time + "\n");

        assertThat(guess.json()).contains("\"time-format\": \"" + format + "\"");
        assertThat(guess.questions().toString().contains("--time-format month-first"))
                .isEqualTo(ambiguous);
    }

    @Test
    void shouldMakeEachFileAnEntityIfNoColumnIsAnId() throws IOException {
        assertThat(guess("link7.csv", "TIMESTAMP,vehicleCount\n2014-08-25T00:00:00Z,3\n")
                        .json())
                .contains("\"entity\": \"{/file}\"");
    }

    @Test
    void shouldDoubtAnIdThatSeveralEntitiesShare() throws IOException {
        assertThat(guess("a.csv", "operator,vehicle,ts\na,1,1709280000\nb,1,1709280000\n")
                        .questions())
                .first()
                .asString()
                .contains("needs a second column");
    }

    @Test
    void shouldNotMistakeLargeNumbersForTimes() {
        assertThatThrownBy(() -> guess("a.csv", "id,count\n9000001786,1709280000\n"))
                .hasMessageContaining("no column with times was recognized among [id, count]");
    }

    @Test
    void shouldAskWhichOfTwoColumnsIsTheEntityUnlessItsIdsAreKnown() throws IOException {
        Path file = write("a.csv", """
                sensor_id,device_id,ts
                s1,d1,1709280000
                s1,d2,1709280060
                s2,d1,1709280120
                s2,d2,1709280180
                """);

        assertThat(guess(GuessChoices.NONE, Set.of(), file).questions())
                .singleElement()
                .asString()
                .contains("--entity sensor_id", "--entity device_id");
        for (MappingGuess answered : List.of(
                guess(GuessChoices.NONE, Set.of("s1", "s2"), file),
                guess(choices("sensor_id", null), Set.of(), file))) {
            assertThat(answered.questions()).isEmpty();
            assertThat(answered.json()).contains("\"entity\": \"{/sensor_id}\"");
        }
    }

    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            value = {
                "Z1|Z2|counter/Z1 counter/Z2|counter/{/id}|false",
                "1.0|2.0|meter/1 meter/2 park/1 park/2|meter/{/id}|false",
                "90017|90018|stop/90017 stop/90018 stop/5|stop/{/id}|false",
                "1|2|park/1|meter/{/id}|false",
                "1|2|park/1 park/2 park/3|meter/{/id}|true",
                "Z1|Z2|a/Z1 a/Z2 b/Z1 b/Z2|a/{/id}|true"
            })
    void shouldTakeThePrefixOfKnownIdsUnlessTheyMatchByChance(
            String first, String second, String known, String entity, boolean asks) throws IOException {
        Path file = write(
                "meters.csv",
                "id,ts\n%1$s,1709280000\n%2$s,1709280000\n%1$s,1709280060\n%2$s,1709280060\n".formatted(first, second));

        MappingGuess guess = guess(GuessChoices.NONE, Set.of(known.split(" ", -1)), file);

        assertThat(guess.json()).contains("\"entity\": \"" + entity + "\"");
        assertThat(guess.questions()).hasSize(asks ? 1 : 0).allMatch(question -> question.contains(entity));
    }

    @Test
    void shouldNotMakeVehiclesOfThePlacesThatTheyVisitOrThatHaveTheirNumbers() throws IOException {
        Path file = write("buses.csv", """
                vehicle_id,stop_id,ts,lat,lon
                1,S1,1709280000,52.5,13.4
                2,S1,1709280060,52.5,13.4
                1,S2,1709280120,52.6,13.4
                2,S2,1709280180,52.6,13.4
                """);

        MappingGuess guess = guess(GuessChoices.NONE, Set.of("S1", "S2", "park/1", "park/2"), file);

        assertThat(guess.json()).contains("\"entity\": \"vehicle/{/vehicle_id}\"");
        assertThat(guess.questions()).isEmpty();
    }

    @Test
    void shouldReadAllRowsAndFilesForTheOrderOfDayAndMonth() throws IOException {
        String early = "id,time\n" + "a,03/04/2024 08:00\n".repeat(TableSample.MAX_ROWS + 1);
        Path open = write("a.csv", early);
        Path late = write("b.csv", early + "a,03/25/2024 08:00\n");

        assertThat(guess(GuessChoices.NONE, Set.of(), open).questions())
                .singleElement()
                .asString()
                .contains("03/04/2024", "--time-format day-first");
        for (MappingGuess settled : List.of(
                guess(GuessChoices.NONE, Set.of(), open, late), guess(choices(null, "month-first"), Set.of(), open))) {
            assertThat(settled.questions()).isEmpty();
            assertThat(settled.json()).contains("\"time-format\": \"month-first\"");
        }
    }

    @Test
    void shouldOfferTheYearFirstIfItMayBe() throws IOException {
        assertThat(guess("a.csv", "id,time\na,24-03-01 08:00\na,24-03-02 08:00\n")
                        .questions())
                .singleElement()
                .asString()
                .contains("--time-format year-first", "--time-format day-first");
    }

    @Test
    void shouldAskForTheReferenceSystemOfMeters() throws IOException {
        assertThat(guess("a.csv", "vehicle,ts,x,y\na,1709280000,500000,5538630.7\n")
                        .questions())
                .singleElement()
                .asString()
                .contains("--crs EPSG:25832");
    }

    @ParameterizedTest
    @CsvSource(
            delimiterString = " => ",
            value = {
                "time (UTC) => UTC",
                "Date Time GMT+02:00 => +02:00",
                "time (UTC-5) => -05:00",
                "time_utc-1min => UTC"
            })
    void shouldTakeTheZoneFromTheHeaderAndAskIfTheOptionDiffers(String column, String zone) throws IOException {
        Path file = write("a.csv", "sensor," + column + ",n\na,2024-03-01 08:00,1\n");

        assertThat(guess(GuessChoices.NONE, Set.of(), file).json()).contains("\"time-zone\": \"" + zone + "\"");
        assertThat(guess(inZone(zone), Set.of(), file).questions()).isEmpty();
        assertThat(guess(inZone("Europe/Berlin"), Set.of(), file).questions())
                .singleElement()
                .asString()
                .contains(column, "--time-zone");
    }

    @Test
    void shouldAskForTheIdsOfFixedSensorsIfTheWorldModelCannotBeRead() throws IOException {
        List<Path> fixed = List.of(write("a.csv", "sensor,time,n\n7,2024-03-01T08:00Z,1\n"));
        List<Path> moving = List.of(write("b.csv", "bus_id,time,lon,lat\n7,2024-03-01T08:00Z,1,2\n"));
        ZoneId zone = ZoneId.of("UTC");

        assertThat(MappingGuess.of(fixed, GuessChoices.NONE, zone, null).questions())
                .singleElement()
                .asString()
                .contains("--entity 'sensor/{/sensor}'");
        assertThat(MappingGuess.of(fixed, choices("site/{/sensor}", null), zone, null)
                        .questions())
                .isEmpty();
        assertThat(MappingGuess.of(moving, GuessChoices.NONE, zone, null).questions())
                .isEmpty();
    }

    @Test
    void shouldFindTheColumnsOfOptionsInAnotherCase() throws IOException {
        Path file = write("a.csv", "SENSOR,DAY,HOUR,n\n7,01.03.2024,8,1\n");
        GuessChoices chosen = new GuessChoices("sensor", List.of("day", "hour"), null, null, null, TableDialect.DETECT);

        assertThat(guess(chosen, Set.of(), file).json()).contains("{/SENSOR}", "{/DAY} {/HOUR}");
    }

    private static GuessChoices inZone(String zone) {
        return new GuessChoices(null, List.of(), null, ZoneId.of(zone), null, TableDialect.DETECT);
    }

    private static GuessChoices choices(@Nullable String entity, @Nullable String timeFormat) {
        return new GuessChoices(entity, List.of(), timeFormat, null, null, TableDialect.DETECT);
    }

    private Path write(String name, String text) throws IOException {
        return Files.writeString(directory.resolve(name), text);
    }

    private MappingGuess guess(String name, String text) throws IOException {
        return guess(GuessChoices.NONE, Set.of(), write(name, text));
    }

    private static MappingGuess guess(GuessChoices chosen, Set<String> known, Path... files) throws IOException {
        return MappingGuess.of(List.of(files), chosen, ZoneId.of("Europe/Berlin"), () -> known);
    }
}
