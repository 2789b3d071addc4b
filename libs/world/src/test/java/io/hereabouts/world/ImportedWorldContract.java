package io.hereabouts.world;

import static org.assertj.core.api.Assertions.assertThat;

import io.hereabouts.model.entity.EntityId;
import io.hereabouts.model.entity.PhysicalEntity;
import io.hereabouts.schemas.descriptor.DescriptorLimits;
import io.hereabouts.schemas.descriptor.DescriptorParser;
import io.hereabouts.world.exporting.GeoJsonExport;
import io.hereabouts.world.importing.CategoryRule;
import io.hereabouts.world.importing.IdRule;
import io.hereabouts.world.importing.ImportRules;
import io.hereabouts.world.importing.ImportRules.DuplicateIds;
import io.hereabouts.world.importing.ReadFile;
import io.hereabouts.world.importing.manifest.FileFormats;
import io.hereabouts.world.importing.osm.TestPbf;
import java.io.StringWriter;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.SortedMap;
import java.util.TreeMap;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests of file imports that every implementation of the world model must pass. */
public abstract class ImportedWorldContract {

    private static final ImportRules RULES =
            new ImportRules(IdRule.ofFeature(), CategoryRule.ofProperty("categories", ""), DuplicateIds.LAST_WINS);

    @TempDir
    private Path directory;

    private WorldModel world;

    /** Returns a new, empty world model. */
    protected abstract WorldModel newWorld(ResolutionLimits limits) throws Exception;

    @BeforeEach
    void openWorld() throws Exception {
        world = newWorld(ResolutionLimits.DEFAULT);
    }

    @AfterEach
    void closeWorld() {
        world.close();
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                // The same area is written cut in two, with longitudes beyond 180, and with a jump to -170.
                "{\"type\":\"MultiPolygon\",\"coordinates\":[[[[170,0],[180,0],[180,10],[170,10],[170,0]]],[[[-180,0],[-170,0],[-170,10],[-180,10],[-180,0]]]]}",
                "{\"type\":\"Polygon\",\"coordinates\":[[[170,0],[190,0],[190,10],[170,10],[170,0]]]}",
                "{\"type\":\"Polygon\",\"coordinates\":[[[170,0],[-170,0],[-170,10],[170,10],[170,0]]]}",
                "{\"type\":\"Polygon\",\"bbox\":[170,0,-170,10],"
                        + "\"coordinates\":[[[170,0],[-170,0],[-170,10],[170,10],[170,0]]]}"
            })
    void shouldRelateOverTheAntimeridian(String polygon) throws Exception {
        importText(String.join(
                "\n",
                feature("zone", "zone", polygon),
                feature("in-east", "pole", point(-175)),
                feature("in-west", "pole", point(175)),
                feature("out-east", "pole", point(-165)),
                feature("out-west", "pole", point(165)),
                feature("other-side", "pole", point(0)),
                feature("ferry", "ferry", "{\"type\":\"LineString\",\"coordinates\":[[165,5],[-165,5]]}"),
                feature("train", "ferry", "{\"type\":\"LineString\",\"coordinates\":[[-165,15],[165,20]]}")));

        assertThat(resolve("pole", "{\"relation\":\"within\"}")).containsExactly("in-east", "in-west");
        assertThat(resolve("pole", "{\"relation\":\"disjoint\"}"))
                .containsExactly("other-side", "out-east", "out-west");
        // At latitude 5°, 5° of longitude are about 554.5 km.
        assertThat(resolve("pole", "{\"relation\":\"dwithin\",\"distance\":560000}"))
                .containsExactly("in-east", "in-west", "out-east", "out-west");
        assertThat(resolve("ferry", "{\"relation\":\"crosses\"}")).containsExactly("ferry");
    }

    @Test
    void shouldRelateToACapRoundThePole() throws Exception {
        importText(String.join(
                "\n",
                feature(
                        "zone",
                        "zone",
                        "{\"type\":\"Polygon\",\"coordinates\":[[[-180,80],[180,80],[180,90],[-180,90],[-180,80]]]}"),
                feature("in-east", "mast", point(179, 85)),
                feature("in-west", "mast", point(-100, 89.9)),
                feature("near", "mast", point(-179, 79.9)),
                feature("far", "mast", point(0, 79.8))));

        assertThat(resolve("mast", "{\"relation\":\"within\"}")).containsExactly("in-east", "in-west");
        // A latitude difference of 0.1° is about 11.2 km.
        assertThat(resolve("mast", "{\"relation\":\"dwithin\",\"distance\":12000}"))
                .containsExactly("in-east", "in-west", "near");
    }

    @Test
    void shouldReplaceWhatIsImportedAgain() throws Exception {
        importText(feature("zone", "zone", point(1)) + "\n" + feature("a", "pole", point(2)));
        importText(feature("a", "mast", point(3)));
        importText(feature("a", "mast", point(3)));
        assertThat(export()).isEqualTo(exported(feature("a", "mast", point(3)), feature("zone", "zone", point(1))));
    }

    @Test
    void shouldExportWhatItsImportMakesAgain() throws Exception {
        importText(feature("a", "pole\",\"mast/high", point(0.1 + 0.2)) + "\n"
                + feature("b", "zone", "{\"type\":\"Polygon\",\"coordinates\":[[[0,0],[1e-7,0],[0,1e-7],[0,0]]]}"));
        String before = export();
        world.apply(ChangeSet.delete(List.of(EntityId.of("a"), EntityId.of("b"))));
        assertThat(export()).isEmpty();
        importText(before);
        assertThat(before).contains("0.30000000000000004", "[\"mast/high\",\"pole\"]");
        assertThat(export()).isEqualTo(before);
    }

    @Test
    void shouldGiveBackProperties() throws Exception {
        importText(feature(
                "a",
                "pole\"],\"width\":2.5,\"name\":\"\\\"Allee\\\" ß\",\"owner\":null,\"operator\":[\"x\",\"y",
                point(1)));
        String before = export();
        assertThat(before)
                .contains(
                        "{\"categories\":[\"pole\"],\"name\":\"\\\"Allee\\\" ß\",\"operator\":\"x\\ny\",\"width\":\"2.5\"}");
        importText(before);
        assertThat(export()).isEqualTo(before);
        importText(feature("a", "pole", point(1)));
        assertThat(export()).as("replaced as a whole").isEqualTo(exported(feature("a", "pole", point(1))));
    }

    /** The file has about three times as many ways as Berlin's inner city. */
    @Test
    void shouldImportThirtyThousandWaysWithinAMinute() throws Exception {
        int side = 123;
        List<String> nodes = new ArrayList<>();
        List<String> ways = new ArrayList<>();
        for (int i = 0; i < side * side; i++) {
            int row = i / side;
            nodes.add(i + " " + (13 + i % side * 0.001) + " " + (52 + row * 0.001));
            if (i % side > 0) {
                ways.add(2 * i + " " + (i - 1) + "," + i + " highway=residential");
            }
            if (i >= side) {
                ways.add((2 * i + 1) + " " + (i - side) + "," + i + " highway=primary");
            }
        }
        Path file = directory.resolve("streets.osm.pbf");
        try (TestPbf pbf = TestPbf.create(file)) {
            pbf.denseNodes(nodes.toArray(new String[0])).ways(ways.toArray(new String[0]));
        }

        long begin = System.nanoTime();
        ImportRules rules = new ImportRules(IdRule.ofFeature(), CategoryRule.osmTags(), DuplicateIds.LAST_WINS);
        world.apply(ChangeSet.upsert(
                ReadFile.of(FileFormats.of(file, null, null, rules)).entities().values()));

        assertThat(Duration.ofNanos(System.nanoTime() - begin)).isLessThan(Duration.ofMinutes(1));
        long[] imported = {0};
        world.scan(entity -> imported[0]++);
        assertThat(imported[0]).isEqualTo(2L * side * (side - 1)).isGreaterThan(30_000);
    }

    private static String exported(String... features) {
        StringBuilder text = new StringBuilder();
        for (String feature : features) {
            text.append('\u001e').append(feature).append('\n');
        }
        return text.toString();
    }

    private void importText(String text) throws Exception {
        Path file = Files.writeString(directory.resolve("import.geojson"), text);
        ReadFile read = ReadFile.of(FileFormats.of(file, null, null, RULES));
        assertThat(read.bad()).isEmpty();
        world.apply(ChangeSet.upsert(read.entities().values()));
    }

    private String export() throws Exception {
        SortedMap<EntityId, PhysicalEntity> entities = new TreeMap<>();
        world.scan(entity -> entities.put(entity.id(), entity));
        StringWriter text = new StringWriter();
        try (GeoJsonExport export = new GeoJsonExport(text, GeoJsonExport.Form.SEQUENCE)) {
            for (PhysicalEntity entity : entities.values()) {
                export.write(entity);
            }
        }
        return text.toString();
    }

    private List<String> resolve(String category, String where) throws Exception {
        String descriptor = "{\"stages\":[{\"references\":[\"zone\"],\"categories\":[\"" + category + "\"],\"where\":"
                + where + "}]}";
        return world.resolve(new DescriptorParser(DescriptorLimits.DEFAULT).parse(descriptor)).selected().stream()
                .map(EntityId::value)
                .toList();
    }

    private static String point(double lon) {
        return point(lon, 5);
    }

    private static String point(double lon, double lat) {
        return "{\"type\":\"Point\",\"coordinates\":[" + lon + "," + lat + "]}";
    }

    private static String feature(String id, String category, String geometry) {
        return "{\"type\":\"Feature\",\"id\":\"" + id + "\",\"properties\":{\"categories\":[\"" + category
                + "\"]},\"geometry\":" + geometry + "}";
    }
}
