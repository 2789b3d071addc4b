package io.hereabouts.world.importing;

import static org.assertj.core.api.Assertions.assertThat;

import io.hereabouts.model.cost.WorkBudget;
import io.hereabouts.model.entity.Category;
import io.hereabouts.model.entity.GeometryRules;
import io.hereabouts.model.geometry.PreparedReference;
import io.hereabouts.model.neighborhood.Condition;
import io.hereabouts.model.neighborhood.Relation;
import io.hereabouts.testkit.data.PublishedData;
import io.hereabouts.world.importing.ImportRules.DuplicateIds;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.zip.GZIPInputStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.locationtech.jts.geom.Geometry;
import org.locationtech.jts.geom.Polygon;

/** Tests the import of large polygons from real, published data. */
@Tag("extended")
final class RealGeometriesTest {

    @TempDir
    private Path directory;

    @Test
    void shouldReadAnAreaWithAThousandHoles() throws Exception {
        ReadFile read = read("neukoelln-lane_area-1000holes.geojson.gz", false);
        assertThat(read.summary().entities()).isEqualTo(1);
        assertThat(holes(read.entity("area").geometry())).isEqualTo(1000);
        assertThat(read.summary().repaired()).isZero();
    }

    @Test
    void shouldRefuseOrRepairAnAreaThatIsInvalid() throws Exception {
        ReadFile refused = read("neukoelln-traffic_area-INVALID.geojson.gz", false);
        assertThat(refused.problems())
                .singleElement()
                .asString()
                .startsWith("area: Self-intersection at 13.42936841")
                .contains(" 52.48622592");
        assertThat(refused.bad().get(0).position()).startsWith("feature 1 (line 6");

        ReadFile repaired = read("neukoelln-traffic_area-INVALID.geojson.gz", true);
        assertThat(repaired.bad()).isEmpty();
        assertThat(repaired.summary().repaired()).isEqualTo(1);
        Geometry area = repaired.entity("area").geometry();
        assertThat(GeometryRules.problem(area)).isEmpty();
        assertThat(holes(area)).isBetween(240, 250);
    }

    private static int holes(Geometry geometry) {
        int holes = 0;
        for (int i = 0; i < geometry.getNumGeometries(); i++) {
            holes += ((Polygon) geometry.getGeometryN(i)).getNumInteriorRing();
        }
        return holes;
    }

    /** Reads a file of the published data. Its feature has no id, so this method gives it the id {@code area}. */
    private ReadFile read(String name, boolean repair) throws Exception {
        Path data = PublishedData.require("world");
        Path file = directory.resolve("area.geojson");
        try (InputStream in = new GZIPInputStream(
                Files.newInputStream(data.resolve("geometries").resolve(name)))) {
            String text = new String(in.readAllBytes(), StandardCharsets.UTF_8);
            Files.writeString(file, text.replace("\"properties\": { }", "\"id\": \"area\""));
        }
        ImportRules rules = new ImportRules(
                IdRule.ofFeature(), CategoryRule.constant(Category.of("k")), DuplicateIds.LAST_WINS, repair);
        return ReadFile.of(new GeoJsonFile(file, rules));
    }

    @Test
    void shouldNotFindAnAreaWithAThousandHolesTooComplex() throws Exception {
        Geometry area = read("neukoelln-lane_area-1000holes.geojson.gz", false)
                .entity("area")
                .geometry();

        assertThat(new PreparedReference(GeometryRules.canonical(area.copy()))
                        .satisfies(area, new Condition.Related(Relation.EQUALS, 0, null), WorkBudget.UNLIMITED))
                .isTrue();
    }
}
