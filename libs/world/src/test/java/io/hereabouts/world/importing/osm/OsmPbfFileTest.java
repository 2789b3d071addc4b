package io.hereabouts.world.importing.osm;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatObject;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.within;

import crosby.binary.file.CompressFlags;
import io.hereabouts.model.entity.Category;
import io.hereabouts.model.entity.PhysicalEntity;
import io.hereabouts.world.importing.CategoryRule;
import io.hereabouts.world.importing.Feature;
import io.hereabouts.world.importing.FeatureReader;
import io.hereabouts.world.importing.IdRule;
import io.hereabouts.world.importing.ImportRules;
import io.hereabouts.world.importing.ImportRules.DuplicateIds;
import io.hereabouts.world.importing.ReadFile;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.Timeout.ThreadMode;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;
import org.locationtech.jts.geom.Geometry;
import org.locationtech.jts.io.ParseException;
import org.locationtech.jts.io.WKTReader;

final class OsmPbfFileTest {

    private static final ImportRules OSM =
            new ImportRules(IdRule.ofFeature(), CategoryRule.osmTags(), DuplicateIds.LAST_WINS);
    private static final String[] SQUARES = {
        // Nodes 1 to 4 form a square of side 10. Inside it, nodes 11 to 14 and 21 to 24 form two adjacent squares of
        // side 2. Nodes 31 to 34 form a square of side 1 inside the square of 11 to 14.
        "1 0 0",
        "2 10 0",
        "3 10 10",
        "4 0 10",
        "11 2 2",
        "12 4 2",
        "13 4 4",
        "14 2 4",
        "15 5 0",
        "22 6 2",
        "23 6 4",
        "31 2.5 2.5",
        "32 3.5 2.5",
        "33 3.5 3.5",
        "34 2.5 3.5",
        "41 20 0",
        "42 30 0",
        "43 30 10",
        "44 20 10"
    };

    @TempDir
    private Path directory;

    private Path file = Path.of("");

    @BeforeEach
    void name() {
        file = directory.resolve("town.osm.pbf");
    }

    @ParameterizedTest
    @EnumSource(CompressFlags.class)
    void shouldReadNodesWaysAndTheirTags(CompressFlags compression) throws Exception {
        try (TestPbf pbf = new TestPbf(file, compression, "OsmSchema-V0.6", "DenseNodes")) {
            pbf.denseNodes("7 13.3905033 52.506708 highway=crossing", "9 13.4 52.5", "-5 -0.0000001 -89.9 created_by=x")
                    .plainNode(8_123_456_789L, 13_448_794_850L, 52_500_000_049L, "public_transport=stop_position")
                    .ways("30 7,9,8123456789 highway=residential name=Straße");
        }
        assertThat(OsmPbfFile.isPbf(file)).isTrue();
        ReadFile read = read();
        assertThat(read.ids()).containsExactly("node/7", "node/8123456789", "way/30");
        assertThat(read.text("node/7")).isEqualTo("[traffic/crossing] POINT (13.3905033 52.506708)");
        assertThat(read.text("node/8123456789")).isEqualTo("[transit/stop_position] POINT (13.4487949 52.5)");
        assertThat(read.text("way/30"))
                .isEqualTo("[road/other/residential] LINESTRING (13.3905033 52.506708, 13.4 52.5, 13.4487949 52.5)");
        assertThat(read.entity("way/30").properties().values())
                .isEqualTo(Map.of("highway", "residential", "name", "Straße"));
        assertThat(read.skipped()).hasSize(1);
        assertThat(read.bad()).isEmpty();
    }

    @ParameterizedTest
    @CsvSource({
        "highway=residential, LineString",
        "highway=residential landuse=grass, LineString",
        "highway=pedestrian area=yes, Polygon",
        "highway=services, Polygon",
        "landuse=grass, Polygon",
        "landuse=grass barrier=fence, Polygon",
        "landuse=grass area=no, LineString",
        "barrier=fence, LineString",
        "leisure=park, Polygon",
        "leisure=track, LineString",
        "natural=water, Polygon",
        "natural=cliff, LineString",
        "railway=rail, LineString",
        "railway=platform, Polygon",
        "amenity=parking, Polygon",
        "building=no amenity=bench, Polygon",
        "building=no aeroway=runway, LineString"
    })
    void shouldDecideWhetherAClosedWayIsALineOrAnAreaByItsTags(String tags, String type) throws Exception {
        try (TestPbf pbf = TestPbf.create(file)) {
            pbf.denseNodes(SQUARES).ways("1 1,2,3,4,1 " + tags, "2 1,2,3 " + tags, "3 1,2,1 " + tags);
        }
        ReadFile read = read();
        assertThat(read.entity("way/1").geometry().getGeometryType()).isEqualTo(type);
        assertThat(read.entity("way/2").geometry().getGeometryType()).isEqualTo("LineString");
        assertThat(read.entity("way/3").geometry().getGeometryType()).isEqualTo("LineString");
    }

    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            value = {
                // Two ways form one ring, regardless of their directions.
                "outer:1,outer:2 | POLYGON ((0 0, 10 0, 10 10, 0 10, 0 0))",
                "outer:1,outer:3 | POLYGON ((0 0, 10 0, 10 10, 0 10, 0 0))",
                // The geometry determines holes and islands in holes. The members' roles do not.
                "outer:1,outer:2,inner:4 | POLYGON ((0 0, 10 0, 10 10, 0 10, 0 0), (2 2, 4 2, 4 4, 2 4, 2 2))",
                "outer:1,inner:2,outer:4 | POLYGON ((0 0, 10 0, 10 10, 0 10, 0 0), (2 2, 4 2, 4 4, 2 4, 2 2))",
                "outer:1,outer:2,inner:4,outer:6 | MULTIPOLYGON (((0 0, 10 0, 10 10, 0 10, 0 0), (2 2, 4 2, 4 4, 2 4, 2 2)), ((2.5 2.5, 3.5 2.5, 3.5 3.5, 2.5 3.5, 2.5 2.5)))",
                // Two holes that share a side become one hole.
                "outer:1,outer:2,inner:4,inner:5 | POLYGON ((0 0, 10 0, 10 10, 0 10, 0 0), (2 2, 4 2, 6 2, 6 4, 4 4, 2 4, 2 2))",
                // A hole touches the shell at a node.
                "outer:1,outer:2,inner:8 | POLYGON ((0 0, 10 0, 10 10, 0 10, 0 0), (0 0, 4 2, 4 4, 0 0))",
                // A hole touches the shell where the shell has no node.
                "outer:1,outer:2,inner:12 | POLYGON ((0 0, 5 0, 10 0, 10 10, 0 10, 0 0), (5 0, 6 2, 4 2, 5 0))",
                // Two shells are apart, or touch at a point.
                "outer:1,outer:2,outer:7 | MULTIPOLYGON (((0 0, 10 0, 10 10, 0 10, 0 0)), ((20 0, 30 0, 30 10, 20 10, 20 0)))",
                "outer:1,outer:2,outer:9 | MULTIPOLYGON (((0 0, 10 0, 10 10, 0 10, 0 0)), ((10 10, 20 10, 30 10, 20 0, 10 10)))",
                // Labels and nodes are not part of the boundary.
                "outer:1,outer:2,label:7,admin_centre:n1 | POLYGON ((0 0, 10 0, 10 10, 0 10, 0 0))",
            })
    void shouldAssembleRelations(String members, String wkt) throws Exception {
        try (TestPbf pbf = town()) {
            pbf.relations("100 " + members + " type=multipolygon landuse=forest");
        }
        ReadFile read = read();
        assertThat(read.bad()).isEmpty();
        PhysicalEntity forest = read.entity("relation/100");
        assertThat(forest.categories()).containsExactly(Category.of("landuse/forest"));
        assertThat(forest.geometry().isValid()).isTrue();
        assertThat(forest.geometry().equalsExact(geometry(wkt).norm()))
                .as("%s", forest.geometry())
                .isTrue();
        assertThat(forest.geometry().getGeometryType()).isEqualTo(geometry(wkt).getGeometryType());
    }

    /** The expected areas are those that {@code osmium export} produces. */
    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            value = {
                // Two squares share a corner. The way runs around them in the same direction, or in opposite
                // directions.
                "1,2,3,51,52,53,3,4,1 | MULTIPOLYGON (((0 0, 10 0, 10 10, 0 10, 0 0)), ((10 10, 20 10, 20 20, 10 20, 10 10)))",
                "1,2,3,53,52,51,3,4,1 | MULTIPOLYGON (((0 0, 10 0, 10 10, 0 10, 0 0)), ((10 10, 20 10, 20 20, 10 20, 10 10)))",
                // One hole touches the shell. The way enters and leaves the other hole along the same side.
                "1,2,3,4,1,13,12,1 | POLYGON ((0 0, 10 0, 10 10, 0 10, 0 0), (0 0, 4 2, 4 4, 0 0))",
                "1,2,3,4,1,11,14,13,12,11,1 | POLYGON ((0 0, 10 0, 10 10, 0 10, 0 0), (2 2, 4 2, 4 4, 2 4, 2 2))",
                // The way has a spike.
                "1,2,3,52,3,4,1 | POLYGON ((0 0, 10 0, 10 10, 0 10, 0 0))",
            })
    void shouldAssembleAWayThatTouchesItself(String nodes, String wkt) throws Exception {
        try (TestPbf pbf = TestPbf.create(file)) {
            pbf.denseNodes(SQUARES)
                    .denseNodes("51 20 10", "52 20 20", "53 10 20")
                    .ways("1 " + nodes + " landuse=grass", "2 " + nodes)
                    .relations("100 outer:2 type=multipolygon landuse=grass");
        }
        ReadFile read = read();
        assertThat(read.problems()).isEmpty();
        assertThatObject(read.entity("relation/100").geometry())
                .isEqualTo(geometry(wkt).norm());
        assertThatObject(read.entity("way/1").geometry())
                .isEqualTo(geometry(wkt).norm());
    }

    @ParameterizedTest
    @CsvSource({
        // The cases are a rectangle, a ring whose sides would cross if they went the long way around the Earth, two
        // rings that share a corner, and a ring with a hole.
        "'1,2,3,4,1', 4",
        "'1,2,3,4,5,1', 3.5",
        "'1,2,3,6,7,8,3,4,1', 5",
        "'1,2,3,4,1,9,10,1', 3.75"
    })
    void shouldAssembleAreasOverTheAntimeridian(String nodes, double area) throws Exception {
        try (TestPbf pbf = TestPbf.create(file)) {
            pbf.denseNodes("1 179 0", "2 -179 0", "3 -179 2", "4 179 2", "5 179.5 1")
                    .denseNodes("6 -178 2", "7 -178 3", "8 -179 3", "9 -179.5 0.5", "10 179.5 0.5")
                    .ways("1 " + nodes + " landuse=grass", "2 " + nodes)
                    .relations("100 outer:2 type=multipolygon landuse=grass");
        }
        ReadFile read = read();
        assertThat(read.problems()).isEmpty();
        assertThat(read.entity("way/1").geometry().getArea()).isCloseTo(area, within(1e-9));
        assertThat(read.entity("relation/100").geometry().getArea()).isCloseTo(area, within(1e-9));
    }

    @ParameterizedTest
    @Timeout(value = 60, threadMode = ThreadMode.SEPARATE_THREAD)
    @CsvSource({
        // A bow tie of area 50 is alone, is beside a square of area 100, or has a hole of area 0.25.
        "outer:20, 50",
        "'outer:20,outer:7', 150",
        "'outer:20,inner:21', 49.75",
        // A shell crosses itself on both sides of a hole.
        "'outer:22,inner:23', 32.5"
    })
    void shouldRefuseOrRepairRingsThatCross(String members, double area) throws Exception {
        try (TestPbf pbf = town()) {
            pbf.denseNodes(
                            "51 1 4",
                            "52 2 4",
                            "53 1 4.5",
                            "61 8 5",
                            "62 2 5",
                            "63 2 -5",
                            "64 8 -5",
                            "65 5 1",
                            "66 5 -1")
                    .ways("20 1,3,2,4,1", "21 51,52,53,51", "22 1,61,62,2,63,64,1", "23 1,65,2,66,1")
                    .relations("100 " + members + " type=multipolygon landuse=forest");
        }
        assertThat(read().problems()).singleElement().asString().startsWith("relation/100: Self-intersection at 5.0 ");

        ImportRules repairing = new ImportRules(OSM.ids(), OSM.categories(), OSM.duplicateIds(), true);
        ReadFile repaired = ReadFile.of(new OsmPbfFile(file, repairing));
        assertThat(repaired.entity("relation/100").geometry().getArea()).isCloseTo(area, within(1e-6));
    }

    @Test
    void shouldReportWhatIsIncompleteOrWrongAndReadTheRest() throws Exception {
        try (TestPbf pbf = town()) {
            pbf.ways("20 1,99,98,97,96 highway=service", "21 1 highway=service", "22 1,3,2,4,1 landuse=grass")
                    .ways("23 1,2,3,2,1 landuse=grass")
                    .relations(
                            "100 outer:1,outer:2 type=boundary boundary=administrative admin_level=9",
                            "101 outer:1,outer:777 type=multipolygon landuse=forest",
                            "102 outer:1,outer:10 type=multipolygon landuse=forest",
                            "103 outer:1 type=multipolygon landuse=forest",
                            "104 outer:1,outer:2,outer:11 type=multipolygon landuse=forest",
                            "105 outer:1 type=route route=bus",
                            "106 outer:1,outer:2 type=multipolygon name=x");
        }
        ReadFile read = read();
        assertThat(read.ids()).containsExactly("relation/100");
        assertThat(read.entity("relation/100").categories()).containsExactly(Category.of("boundary/administrative/9"));
        assertThat(read.problems())
                .hasSize(8)
                .startsWith(
                        "way/20: way misses 4 of 5 nodes: node/99, node/98, node/97, …",
                        "way/21: way has 1 nodes, expected at least two",
                        "way/22: Self-intersection at 5.0 5.0",
                        "way/23: rings enclose nothing: they have no segments, or each segment occurs twice",
                        "relation/101: relation misses 1 of 2 member ways or their nodes: way/777",
                        "relation/102: relation misses 1 of 2 member ways or their nodes: way/10",
                        "relation/103: rings are not closed: 2 open ends, one at 0.0 0.0")
                .last()
                .asString()
                .startsWith("relation/104: Self-intersection at 10.0 ");
        assertThat(read.bad())
                .filteredOn(Feature.Bad::incomplete)
                .extracting(Feature.Bad::id)
                .containsExactly("way/20", "relation/101", "relation/102");
        assertThat(read.skipped()).extracting(Feature.Skipped::id).containsExactly("relation/105", "relation/106");
    }

    @Test
    void shouldReadAFileInAnyOrder() throws Exception {
        try (TestPbf pbf = TestPbf.create(file)) {
            pbf.relations("100 outer:1 type=multipolygon landuse=forest")
                    .ways("1 1,2,3,4,1", "2 1,2 highway=service")
                    .denseNodes(SQUARES);
        }
        assertThat(read().ids()).containsExactly("relation/100", "way/2");
    }

    @Test
    void shouldReportHowFarItIs() throws Exception {
        town().close();
        List<Double> progress = new ArrayList<>();
        try (FeatureReader reader = new OsmPbfFile(file, OSM).open((bytes, of) -> progress.add(bytes / (double) of))) {
            assertThat(reader.next()).isEmpty();
        }
        assertThat(progress).isSorted().endsWith(1.0);
    }

    @Test
    void shouldRefuseWhatItCannotRead() throws Exception {
        new TestPbf(file, CompressFlags.NONE, "OsmSchema-V0.6", "HistoricalInformation").close();
        assertUnreadable(
                "town.osm.pbf, block 0 (byte 0): the file needs the unsupported feature 'HistoricalInformation'");

        town().close();
        byte[] whole = Files.readAllBytes(file);
        Files.write(file, Arrays.copyOf(whole, whole.length - 1));
        assertUnreadable("the file is truncated");
        whole[whole.length - 20] ^= 0x55;
        Files.write(file, whole);
        assertUnreadable("town.osm.pbf, block 2 (byte ");
        Files.writeString(file, "{}");
        assertUnreadable("is truncated");
        Files.writeString(file, "<osm version='0.6'></osm>");
        assertUnreadable("not PBF: a header of");
        assertThat(OsmPbfFile.isPbf(file)).isFalse();
        Files.delete(file);
        assertUnreadable("no such file");
        assertThat(OsmPbfFile.isPbf(file)).isFalse();
    }

    /**
     * Starts a file with ways for the tests of relations. Way 1 forms a square with way 2 or way 3. Ways 4 to 7 are
     * squares. Ways 8 and 12 touch way 1, way 9 touches way 2, way 10 refers to a missing node, and way 11 crosses way
     * 1.
     */
    private TestPbf town() throws IOException {
        return TestPbf.create(file)
                .denseNodes(SQUARES)
                .ways(
                        "1 1,2,3",
                        "2 3,4,1",
                        "3 1,4,3",
                        "4 11,12,13,14,11",
                        "5 12,22,23,13,12",
                        "6 31,32,33,34,31",
                        "7 41,42,43,44,41",
                        "8 1,12,13,1",
                        "9 3,44,43,41,3",
                        "10 3,55,1",
                        "11 13,44,41,13",
                        "12 15,22,12,15");
    }

    private ReadFile read() throws IOException {
        return ReadFile.of(new OsmPbfFile(file, OSM));
    }

    private void assertUnreadable(String problem) {
        assertThatThrownBy(this::read).isInstanceOf(IOException.class).hasMessageContaining(problem);
    }

    private static Geometry geometry(String wkt) throws ParseException {
        return new WKTReader().read(wkt);
    }
}
