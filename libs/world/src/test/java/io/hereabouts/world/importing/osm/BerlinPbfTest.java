package io.hereabouts.world.importing.osm;

import static org.assertj.core.api.Assertions.assertThat;

import io.hereabouts.model.entity.Category;
import io.hereabouts.model.entity.PhysicalEntity;
import io.hereabouts.testkit.data.PublishedData;
import io.hereabouts.world.importing.CategoryRule;
import io.hereabouts.world.importing.GeoJsonFile;
import io.hereabouts.world.importing.IdRule;
import io.hereabouts.world.importing.ImportRules;
import io.hereabouts.world.importing.ImportRules.DuplicateIds;
import io.hereabouts.world.importing.ReadFile;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.locationtech.jts.geom.Geometry;

/** Compares the import of a real OpenStreetMap PBF file with osmium's export of the same file. */
@Tag("extended")
final class BerlinPbfTest {

    /** The tolerance for coordinates, in degrees. */
    private static final double TOLERANCE = 1e-7;

    private static final ImportRules OSM =
            new ImportRules(IdRule.ofFeature(), CategoryRule.osmTags(), DuplicateIds.LAST_WINS);

    @Test
    void shouldReadWhatOsmiumReads() throws Exception {
        Path data = PublishedData.require("world");
        Path directory = data.resolve("world");
        ReadFile ours = ReadFile.of(new OsmPbfFile(directory.resolve("berlin-inner.osm.pbf"), OSM));
        ReadFile osmium = ReadFile.of(new GeoJsonFile(directory.resolve("berlin-inner.geojson.gz"), OSM));

        Map<String, PhysicalEntity> expected = new TreeMap<>();
        // If osmium exports a closed way as both a line and an area, the area is used, because its prefix "a" sorts
        // first.
        osmium.entities().forEach((id, entity) -> expected.putIfAbsent(name(id), entity));
        assertThat(expected).hasSize(6665);
        expected.forEach((id, entity) -> {
            assertThat(ours.entity(id).categories()).as(id).isEqualTo(entity.categories());
            assertThat(ours.entity(id)
                            .geometry()
                            .norm()
                            .equalsExact(single(entity.geometry()).norm(), TOLERANCE))
                    .as("%s %s %s", id, ours.entity(id).geometry(), entity.geometry())
                    .isTrue();
        });
        // Osmium's export is only an excerpt, but it has all entities of these categories.
        for (String whole : List.of("road", "path", "parking")) {
            assertThat(idsOf(whole, ours.entities())).isEqualTo(idsOf(whole, expected));
        }
        assertThat(ours.summary().byCategory())
                .containsEntry("road/other/residential", 328L)
                .containsEntry("road/minor/secondary", 170L)
                .containsEntry("road/major/primary", 76L)
                .containsEntry("road/minor/tertiary", 72L)
                .containsEntry("traffic/traffic_signals", 238L)
                .containsEntry("traffic/crossing", 367L);
        // These relations are incomplete because they extend beyond the areas that the file covers.
        assertThat(ours.bad())
                .hasSize(38)
                .allMatch(bad -> bad.incomplete() && String.valueOf(bad.id()).startsWith("relation/"));
    }

    private static Set<String> idsOf(String category, Map<String, PhysicalEntity> entities) {
        Category wanted = Category.of(category);
        return entities.entrySet().stream()
                .filter(e -> e.getValue().isA(wanted))
                .map(Map.Entry::getKey)
                .collect(Collectors.toCollection(TreeSet::new));
    }

    private static Geometry single(Geometry geometry) {
        return geometry.getNumGeometries() == 1 ? geometry.getGeometryN(0) : geometry;
    }

    /**
     * Converts an id of osmium to an entity id. {@code w1} is way 1, {@code n1} is node 1, {@code a2} is the area of
     * way 1, and {@code a3} is the area of relation 1.
     */
    private static String name(String typeId) {
        long number = Long.parseLong(typeId.substring(1));
        return switch (typeId.charAt(0)) {
            case 'n' -> "node/" + number;
            case 'w' -> "way/" + number;
            default -> (number % 2 == 0 ? "way/" : "relation/") + number / 2;
        };
    }
}
