package io.hereabouts.connectors.replay;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.within;

import io.hereabouts.schemas.avro.LonLat;
import io.hereabouts.table.DecimalMark;
import io.hereabouts.table.TableDialect;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.time.ZoneId;
import java.time.ZoneOffset;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests the replay of tables as people save them. */
class TableReplayTest extends InMemoryReplay {

    private static final Path FILES = Path.of("src/test/resources/io/hereabouts/connectors/replay");
    private static final String PLAIN = "{entity: '{/id}', to: 't/{/id}', time: /at, fields: {n: /n}}";

    @Test
    void shouldReadCountsWithPointsBetweenThousandsOnlyIfTheDecimalMarkIsKnown() throws Exception {
        Path file = FILES.resolve("counts.csv");
        assertThatThrownBy(() -> runGuessed(file, TableDialect.DETECT))
                .isInstanceOf(InvalidFileException.class)
                .hasMessageContainingAll("2.310", "--decimal-comma", "file.decimal");
        assertThat(sink.sent).isEmpty();

        runGuessed(file, TableDialect.DETECT.withDecimalMark(DecimalMark.COMMA));

        assertThat(messages())
                .containsExactly(
                        "Z1 {\"time\":\"2024-06-25T07:00:00Z\",\"Räder\":845}",
                        "Z1 {\"time\":\"2024-06-25T08:00:00Z\",\"Räder\":2310}",
                        "Z1 {\"time\":\"2024-06-25T09:00:00Z\",\"Räder\":1075}");
        assertThat(bad).isEmpty();
    }

    @Test
    void shouldTakeTheDeviceAndTheTimeOfTheFixFromATableOfAServer() throws Exception {
        ReplayReport report = runGuessed(FILES.resolve("server-table.csv"), TableDialect.DETECT);

        assertThat(sink.sent.stream().map(Sent::entity).distinct()).hasSize(3);
        assertThat(report.sent()).isEqualTo(12);
        assertThat(report.firstEvent()).isEqualTo(Instant.parse("2024-06-25T07:00:00Z"));
        assertThat(sink.sent.get(1).publication().getLocation()).isEqualTo(new LonLat(11.501, 48.101, 0f, true, null));
    }

    @Test
    void shouldReadAWorkbookAndNameItsSheets() throws Exception {
        Path file = FILES.resolve("readings.xlsx");
        runGuessed(file, TableDialect.DETECT);

        assertThat(messages())
                .containsExactly(
                        "m1 {\"time\":\"2024-06-25T07:00:00Z\",\"kwh\":1.5}",
                        "m1 {\"time\":\"2024-06-25T08:00:00Z\",\"kwh\":2}");
        assertThatThrownBy(() -> run(config(file, "{entity: e, to: t, time: /time, file: {sheet: 2023}}")))
                .hasMessageContainingAll("2023", "--sheet");
    }

    @Test
    void shouldReadUtf16WithATitlePaddingAndLineBreaksInCells() throws Exception {
        String text = "Counts of June\r\n\r\nid\t at \tn\r\n 12.0 \t1\t\"a\nb\"\r\n\t\t\r\n12\t2\t1.200,5\r\n";

        run(config(Files.writeString(directory.resolve("a.txt"), text, StandardCharsets.UTF_16), PLAIN));

        assertThat(messages()).containsExactly("12 {\"n\":\"a\\nb\"}", "12 {\"n\":1200.5}");
        assertThat(sink.sent).allMatch(sent -> sent.publication().getTopic().equals("t/12"));
        assertThat(bad).isEmpty();
    }

    @Test
    void shouldReadAllNumbersOfAFileInOneStyle() throws Exception {
        Path file = file("id;at;n;speed", "a;1;12.040;7", "a;2;1.500;48,5");

        run(config(file, PLAIN.replace("fields", "geofence: 'CIRCLE (13 52, {/n})', fields")));

        assertThat(messages()).containsExactly("a {\"n\":12040}", "a {\"n\":1500}");
        assertThat(sink.sent.get(1).publication().getGeofence()).isEqualTo("CIRCLE (13 52, 1500)");
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void shouldSendNothingIfALateNumberIsAmbiguous(boolean isSorted) throws Exception {
        Path file = file("id;at;n", "a;1;5\n".repeat(200) + "a;2;12.040");

        assertThatThrownBy(() -> run(config(file, PLAIN).withSorted(isSorted)))
                .isInstanceOf(InvalidFileException.class)
                .hasMessageContainingAll("line 202", "file.decimal");
        assertThat(sink.sent).isEmpty();
    }

    @Test
    void shouldRefuseRowsWhoseIdIsMissingOrRounded() throws Exception {
        run(config(file("id;at;n", "Nan;1;5", "NaN;2;5", "n/a;3;5", "3,56938E+14;4;5"), PLAIN.replace("t/{/id}", "t")));

        assertThat(messages()).containsExactly("Nan {\"n\":5}");
        assertThat(bad).hasSize(3);
    }

    @Test
    void shouldNotDoubtTheEntityForARepeatedHourOrAColumnOfMissingIds() throws Exception {
        Path file = file("imei;sensor;time;n", "NaN;a;27.10.2024 02:30;2", "NaN;a;27.10.2024 02:30;3");

        MappingGuess guess = MappingGuess.of(List.of(file), GuessChoices.NONE, ZoneId.of("Europe/Berlin"), Set::of);

        assertThat(guess.questions()).isEmpty();
        assertThat(guess.json()).contains("{/sensor}");
    }

    @Test
    void shouldFindAColumnInAnotherCase() throws Exception {
        run(config(file("ID;At;N", "a;1;5"), PLAIN));

        assertThat(messages()).containsExactly("a {\"n\":5}");
    }

    @Test
    void shouldReadJsonLinesAmongCommentsAndBlankLines() throws Exception {
        Path file = file("a.ndjson", "// exported\n{\"id\":\"a\",\"time\":\"2024-03-24T09:00Z\"}\n  \n");

        ReplayReport report = runGuessed(file, TableDialect.DETECT);

        assertThat(report.sent()).isEqualTo(1);
        assertThat(report.bad()).isEqualTo(1);
    }

    @Test
    void shouldCountFooterRows() throws Exception {
        Path file = file("sensor;time;speed", "a;2024-03-24 09:00;5", "Total;;5", "Source: the city");

        assertThat(runGuessed(file, TableDialect.DETECT).warnings()).containsEntry("no_data", 2L);
    }

    @Test
    void shouldGuessDespiteARowOfUnits() throws Exception {
        Path file = file("sensor;time;speed", ";;km/h", "a;2024-03-24 09:00;5", "a;2024-03-24 09:01;6");

        assertThat(runGuessed(file, TableDialect.DETECT).sent()).isEqualTo(2);
    }

    @Test
    void shouldReadTheDatesOfASpreadsheetAsNumbersOnlyWithConsent() throws Exception {
        Path file = file("sensor;time;n", "a;45375,3756944444;5");

        MappingGuess guess = MappingGuess.of(List.of(file), GuessChoices.NONE, ZoneOffset.UTC, Set::of);

        assertThat(guess.questions()).singleElement().asString().contains("--time-format excel-days");
        assertThat(run(config(file, guess.json())).firstEvent()).isEqualTo(Instant.parse("2024-03-24T09:01:00Z"));
    }

    @Test
    void shouldKeepAListOfNumbersAsText() throws Exception {
        run(config(file("a.csv", "id,at,n", "a,1,\"1,2\"", "a,2,\"3,4,5\""), PLAIN));

        assertThat(messages()).containsExactly("a {\"n\":\"1,2\"}", "a {\"n\":\"3,4,5\"}");
    }

    @Test
    void shouldNotMindAnAmbiguousNumberThatItDoesNotPublish() throws Exception {
        run(config(file("id;at;n;other", "a;1;5;12.040"), PLAIN));

        assertThat(messages()).containsExactly("a {\"n\":5}");
    }

    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            value = {
                "lat-lon: /a|50.0, 9.0;",
                "lon-lat: /a|(9 50);",
                "geometry: /a|POINT (9 50);",
                "lon: /a, lat: /b|9° E;50.0 N",
                "lon: /a, lat: /b, crs: EPSG:25832|500000;5538630,7"
            })
    void shouldReadPositionsAsTablesWriteThem(String keys, String cells) throws Exception {
        run(config(file("at;a;b", "1;" + cells), "{entity: e, to: t, time: /at, location: {" + keys + "}}"));

        assertThat(bad).isEmpty();
        LonLat at = Objects.requireNonNull(sink.sent.getFirst().publication().getLocation());
        assertThat(at.getLon()).isCloseTo(9, within(1e-5));
        assertThat(at.getLat()).isCloseTo(50, within(1e-5));
    }

    @Test
    void shouldRefuseMetersWithoutAReferenceSystem() throws Exception {
        run(config(file("at;x;y", "1;500000;5538630"), "{entity: e, to: t, time: /at, location: {lon: /x, lat: /y}}"));

        assertThat(bad).singleElement().asString().contains("add 'crs' to 'location'");
    }

    /** Release 4.2.0 has computed these ids. Subscribers that have them must recognize a second replay. */
    @Test
    void shouldKeepThePublicationIdsOfEarlierReleases() throws Exception {
        String text =
                "\ufeffmq;tag;stunde;q;v;ort\r\nA;01.03.2024;0;12;-1,50;\"K\u00f6ln;\"\"\"\r\n\r\nB;01.03.2024;1; 7;;x";

        run(config(Files.writeString(directory.resolve("a.csv"), text), MAPPING));

        assertThat(sink.ids()).containsExactly("50070fc7163ed1e53b74c68087740074", "989dfd6f1d2dc0ee2565585a6da1ea83");
    }

    @Test
    void shouldNameAFormatThatItDoesNotRead() throws Exception {
        Path file = file("a.parquet", "PAR1\u0015\u0004");

        assertThatThrownBy(() -> runGuessed(file, TableDialect.DETECT)).hasMessageContaining("is a Parquet file");
        assertThatThrownBy(() -> run(config(file, PLAIN))).hasMessageContaining("is a Parquet file");
    }

    private ReplayReport runGuessed(Path file, TableDialect dialect) throws Exception {
        var chosen = new GuessChoices(null, List.of(), null, null, null, dialect);
        MappingGuess guess = MappingGuess.of(List.of(file), chosen, ZoneOffset.UTC, Set::of);
        assertThat(guess.questions()).isEmpty();
        return run(config(file, guess.json()));
    }

    private List<String> messages() {
        return sink.sent.stream()
                .map(sent -> sent.entity() + " " + text(sent.publication()))
                .toList();
    }
}
