package io.hereabouts.world.importing;

import static org.assertj.core.api.Assertions.assertThat;

import io.hereabouts.model.entity.Category;
import io.hereabouts.world.importing.ImportRules.DuplicateIds;
import io.hereabouts.world.importing.manifest.FileFormats;
import io.hereabouts.world.importing.manifest.WorldManifest;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.zip.GZIPOutputStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

final class SequenceAndWktTest {

    private static final ImportRules RULES =
            new ImportRules(IdRule.ofFeature(), CategoryRule.ofProperty("is", ""), DuplicateIds.LAST_WINS);

    @TempDir
    private Path directory;

    @Test
    void shouldReadAFeatureALine() throws Exception {
        ReadFile read = read("""
                \uFEFF{"type":"Feature","id":"a","properties":{"is":"k"},"geometry":{"type":"Point","coordinates":[1,2]}}

                {"type":"Feature","id":"cut","properties":{"is":"k"},"geome
                {"type":"FeatureCollection","features":[]}
                {"type":"Feature","id":"two","properties":{"is":"k"},"geometry":null} {}
                {"geometry":{"type":"Point","coordinates":[3,4]},"id":"ß","properties":{"is":["k","l/m"]},"type":"Feature"}""");
        assertThat(read.text("a")).isEqualTo("[k] POINT (1 2)");
        assertThat(read.text("ß")).isEqualTo("[k, l/m] POINT (3 4)");
        assertThat(read.bad()).hasSize(3);
        assertThat(read.bad().get(0).position()).isEqualTo("feature 2 (line 3)");
        assertThat(read.bad().get(0).reason()).startsWith("malformed JSON: Unexpected end-of-input");
        assertThat(read.problems().get(1)).isEqualTo("null: expected a Feature");
        assertThat(read.bad().get(2).position()).isEqualTo("feature 4 (line 5)");
        assertThat(read.bad().get(2).reason()).startsWith("malformed JSON: Trailing token");
    }

    @Test
    void shouldRejectAFeatureOrGeometryInAReferenceSystemThatNeedsGdal() throws Exception {
        String feature = """
                {"type":"Feature","id":"%s",%s"properties":{"is":"k"},"geometry":{%s"type":"Point","coordinates":[1,2]}}
                """;
        String crs = "\"crs\":{\"type\":\"name\",\"properties\":{\"name\":\"EPSG:%d\"}},";
        ReadFile read = read(feature.formatted("a", crs.formatted(4230), "")
                + feature.formatted("b", "", crs.formatted(27700))
                + feature.formatted("c", crs.formatted(4326), crs.formatted(4326)));
        assertThat(read.ids()).containsExactly("c");
        assertThat(read.problems())
                .containsExactly(
                        "a: reference system 'EPSG:4230' is not lon/lat WGS 84, UTM or another built-in system",
                        "b: reference system 'EPSG:27700' is not lon/lat WGS 84, UTM or another built-in system");
    }

    @Test
    void shouldReadTextSequences() throws Exception {
        ReadFile read = read("""
                ^{
                  "type": "Feature", "id": "a",
                  "properties": {"is": "k"}, "geometry": {"type": "Point", "coordinates": [1, 2]}
                }
                ^{"type": "Feature", "id": "cut", "prop
                ^{"type": "Feature", "id": "b", "properties": {"is": "k"}, "geometry": {"type": "Point", "coordinates": [3, 4]}}
                """.replace('^', '\u001e'));
        assertThat(read.ids()).containsExactly("a", "b");
        assertThat(read.bad()).singleElement().satisfies(bad -> {
            assertThat(bad.position()).isEqualTo("feature 2 (line 5)");
            assertThat(bad.reason()).startsWith("malformed JSON");
        });
    }

    @Test
    void shouldEndAFeatureAtEachKindOfLineEnd() throws Exception {
        String feature = """
                {"type": "Feature", "id": "%s", "properties": {"is": "k"}, \
                "geometry": {"type": "Point", "coordinates": [1, 2]}}""";

        ReadFile read = read(feature.formatted("a") + "\r" + feature.formatted("b") + "\r\n{\r");

        assertThat(read.ids()).containsExactly("a", "b");
        assertThat(read.bad()).extracting(bad -> bad.position()).containsExactly("feature 3 (line 3)");
    }

    @Test
    void shouldReadPrettyPrintedFeatures() throws Exception {
        String feature = """
                {"type": "Feature",
                  "id": "%s",
                  "properties": {"is": "k"},
                  "geometry": {"type": "Point", "coordinates": [1, 2]}
                }
                """;

        ReadFile one = read(feature.formatted("a"));
        assertThat(one.problems()).isEmpty();
        assertThat(one.ids()).containsExactly("a");
        // The command jq '.features[]' prints features in this form.
        assertThat(read(feature.formatted("a") + feature.formatted("b")).ids()).containsExactly("a", "b");
    }

    @Test
    void shouldReadOnAfterAFirstLineThatBreaksOff() throws Exception {
        ReadFile read = read("""
                {"type":"Feature","id":"cut","geometry":
                {"type":"Feature","id":"a","properties":{"is":"k"},"geometry":{"type":"Point","coordinates":[1,2]}}
                """);

        assertThat(read.ids()).containsExactly("a");
    }

    @Test
    void shouldReadGzippedSequences() throws Exception {
        Path file = directory.resolve("seq.gz");
        try (OutputStream out = new GZIPOutputStream(Files.newOutputStream(file))) {
            out.write(
                    "{\"type\":\"Feature\",\"id\":1,\"properties\":{\"is\":\"k\"},\"geometry\":{\"type\":\"Point\",\"coordinates\":[1,2]}}"
                            .getBytes(StandardCharsets.UTF_8));
        }
        assertThat(ReadFile.of(FileFormats.of(file, null, null, RULES)).ids()).containsExactly("1");
    }

    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            value = {
                "{\"type\":\"Feature\"} | true",
                "{\"bbox\":[1,[2]],\"properties\":{},\"geometry\":null} | true",
                "{\"id\":\"x\",\"properties\":{},\"type\":\"FeatureCollection\"} | false",
                "{\"bbox\":[1,[2]],\"features\":[],\"type\":\"Feature\"} | false",
                "{\"name\":\"x\",\"type\":\"FeatureCollection\"} | false",
                "[] | false",
                "{ | false",
                "'' | false"
            })
    void shouldDistinguishASequenceFromACollection(String text, boolean sequence) throws Exception {
        assertThat(GeoJsonSequence.isSequence(Files.writeString(directory.resolve("x"), text), ReadProgress.NONE))
                .isEqualTo(sequence);
        assertThat(GeoJsonSequence.isSequence(directory.resolve("none"), ReadProgress.NONE))
                .isFalse();
    }

    @Test
    void shouldReadWktFromCsv() throws Exception {
        Path file = Files.writeString(directory.resolve("zones.csv"), """
                name;shape
                a;POLYGON ((0 0, 2 0, 2 2, 0 0))
                b;SRID=4326;POINT Z (1 2 3)
                c;"SRID=4326;LINESTRING ZM (1 2 3 4, 5 6 7 8)"
                d;"srid=31468;POINT (390000 5820000)"
                e;POINT (1,5 2,5)
                f;POINT (1 2) x
                g;
                """);
        ImportRules rules = new ImportRules(
                IdRule.ofProperty("name"), CategoryRule.constant(Category.of("k")), DuplicateIds.LAST_WINS);
        CsvLayout layout = CsvLayout.of(new CsvLayout.Wkt("shape"));
        ReadFile read = ReadFile.of(new CsvFile(file, layout, rules));
        assertThat(read.text("a")).isEqualTo("[k] POLYGON ((0 0, 2 0, 2 2, 0 0))");
        assertThat(read.entity("c").geometry().getCoordinates())
                .extracting(c -> c.x)
                .containsExactly(1.0, 5.0);
        assertThat(read.problems()).hasSize(5);
        assertThat(read.problems().get(0)).isEqualTo("null: row has 3 columns, expected 2");
        assertThat(read.problems().get(1)).startsWith("d: reference system 'srid=31468' is not lon/lat");
        assertThat(read.problems().get(2)).startsWith("e: not WKT: ");
        assertThat(read.problems().get(3)).isEqualTo("f: not WKT: unexpected text after the geometry");
        assertThat(read.problems().get(4)).startsWith("g: not WKT: ");
    }

    private ReadFile read(String text) throws IOException {
        Path file = Files.writeString(directory.resolve("seq.geojson"), text);
        WorldFile found = FileFormats.of(file, null, null, RULES);
        assertThat(found).isInstanceOf(GeoJsonSequence.class);
        return ReadFile.of(found);
    }

    @Test
    void shouldTakeMovingEntitiesWithoutGeometryButNotWithABadOne() throws Exception {
        Files.writeString(directory.resolve("plain.csv"), "id,line\na,7\n");
        Files.writeString(directory.resolve("mixed.csv"), "id,at\nb,\nc,POINT (1 2)\nbad,POINT (\n");
        Files.writeString(directory.resolve("fleet.geojsonl"), """
    {"type":"Feature","properties":{"id":"d"},"geometry":null}
    """);
        String rules = "\"moving\": true, \"id\": {\"property\": \"id\"}, \"category\": {\"constant\": \"bus\"}";
        List<WorldFile> files = WorldManifest.parse("""
    {"files": [{"file": "plain.csv", %1$s}, {"file": "mixed.csv", "csv": {"wkt": "at"}, %1$s},
               {"file": "fleet.geojsonl", %1$s}]}""".formatted(rules), directory);

        assertThat(ReadFile.of(files.get(0)).entity("a").hasGeometry()).isFalse();
        ReadFile mixed = ReadFile.of(files.get(1));
        assertThat(mixed.ids()).containsExactly("b", "c");
        assertThat(mixed.text("c")).isEqualTo("[bus] POINT (1 2)");
        assertThat(ReadFile.of(files.get(2)).entity("d").hasGeometry()).isFalse();
    }
}
