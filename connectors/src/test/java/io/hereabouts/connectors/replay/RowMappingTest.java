package io.hereabouts.connectors.replay;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;
import static org.assertj.core.api.Assertions.catchThrowableOfType;

import io.hereabouts.runtime.settings.InvalidDocumentException;
import io.hereabouts.table.DecimalMark;
import io.hereabouts.table.TableDialect;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

class RowMappingTest {

    private static final String REQUIRED = "entity: '{/id}'\nto: 't/{payload.kind}'\ntime: /at\n";

    @Test
    void shouldHaveDefaultsForWhatIsNotNamed() throws Exception {
        RowMapping mapping = RowMapping.parse(REQUIRED);

        assertThat(mapping.file().dialect()).isEqualTo(TableDialect.DETECT);
        assertThat(mapping.qos()).isEqualTo(1);
        assertThat(mapping.columns()).containsExactly("at", "id", "kind");
        assertThat(Stream.of("a.csv.gz", "a", "a.NDJSON", "directory.csv/a.jsonl.gz"))
                .map(name -> mapping.file().formatOf(Path.of(name)))
                .containsExactly(LineFormat.CSV, LineFormat.CSV, LineFormat.NDJSON, LineFormat.NDJSON);
    }

    @Test
    void shouldReadYamlAndJsonAlike() throws Exception {
        String file = """
                {"separator": "\\t", "quote": "'", "encoding": "ISO-8859-1", "decimal": ",", "header": ["a"]}""";
        String json = "{\n\t\"entity\": \"e\", \"to\": \"t\", \"time\": \"/a\", \"qos\": 0, \"file\": " + file + "}";

        for (String text : List.of(json, REQUIRED + "qos: 0\nfile: " + file)) {
            RowMapping mapping = RowMapping.parse(text);
            assertThat(mapping.qos()).isZero();
            assertThat(mapping.file().dialect())
                    .isEqualTo(new TableDialect(
                            StandardCharsets.ISO_8859_1, '\t', '\'', List.of("a"), DecimalMark.COMMA, null, false));
        }
    }

    @Test
    void shouldTakeColumnsOutOfTheNameOfTheFile() throws Exception {
        RowMapping mapping = RowMapping.parse(
                REQUIRED + "file: {format: ndjson, name: '(?<kind>[a-z]+)Data(?<id>\\d+)(-old)?\\.txt'}");

        assertThat(mapping.columns()).containsExactly("at");
        assertThat(mapping.file().formatOf(Path.of("a.csv"))).isEqualTo(LineFormat.NDJSON);
        assertThat(mapping.file().columns().of(Path.of("x/trafficData158324.txt.gz")))
                .isEqualTo(Map.of("kind", "traffic", "id", "158324"));
        assertThatIllegalArgumentException()
                .isThrownBy(() -> mapping.file().columns().of(Path.of("x/trafficData.txt")))
                .withMessageContaining("the name trafficData.txt does not match");
    }

    @Test
    void shouldReportEverythingThatIsWrongAtOnce() {
        InvalidDocumentException e = refused("""
                entity: '{/id'
                to: 't/#'
                time-zone: Europe/Berln
                qos: 3
                colour: 1
                file: {separator: ';;', encoding: UTF-61, decimal: x, colour: 1}""");

        assertThat(e.problems())
                .extracting(InvalidDocumentException.DocumentProblem::path)
                .containsExactlyInAnyOrder(
                        "entity",
                        "to",
                        "time",
                        "time-zone",
                        "qos",
                        "colour",
                        "file.separator",
                        "file.encoding",
                        "file.decimal",
                        "file.colour");
        assertThat(e).hasMessageContaining("line 3: time-zone: 'Europe/Berln' is not a time zone");
    }

    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            quoteCharacter = '\0',
            value = {
                "{\"qos\": 1, \"qos\": 1}|malformed JSON",
                "{}|entity: is missing",
                "{}|to: is missing",
                "{}|time: is missing",
                "entity: '{id}'|entity: has {id}; expected a JSON Pointer",
                "entity: '{kafka.key}'|entity: has {kafka.key}",
                "time: event_time|time: expected a JSON Pointer",
                "format: cbor|format: is only for sources",
                "file: {gap: skip}|file.gap: expected one of refuse shift",
                "file: {overlap: both}|file.overlap: expected one of earlier later order",
                "file: {separator: \"\\n\"}|file.separator: expected one ASCII character",
                "file: {separator: '\"'}|file.quote: must differ from the separator",
                "file: {encoding: latin-nine}|file.encoding: 'latin-nine' is not known",
                "file: {format: xml}|file.format: expected one of csv gpx ndjson",
                "file: {format: ndjson, decimal: ','}|file.decimal: is allowed only with format csv",
                "file: {name: '('}|file.name: '(' is not a regular expression: Unclosed group at index 1",
                "file: {name: '(a)'}|file.name: '(a)' has no named group",
                "file: {name: '[(?<a>]'}|file.name: '[(?<a>]' is not a regular expression",
            })
    void shouldNameTheKeyOfWhatItRefuses(String text, String problem) {
        assertThat(refused(text).problems())
                .map(Object::toString)
                .anySatisfy(line -> assertThat(line).startsWith("line 1: " + problem));
    }

    @ParameterizedTest
    @ValueSource(strings = {"aarhus-traffic", "austin-buses", "berlin-zaehlt", "parking.ndjson"})
    void shouldAcceptTheExamples(String name) throws Exception {
        assertThat(RowMapping.load(Path.of("../docs/examples", name + ".json")).columns())
                .isNotEmpty();
    }

    private static InvalidDocumentException refused(String text) {
        InvalidDocumentException e = catchThrowableOfType(InvalidDocumentException.class, () -> RowMapping.parse(text));
        assertThat(e).as(text).isNotNull();
        return e;
    }
}
