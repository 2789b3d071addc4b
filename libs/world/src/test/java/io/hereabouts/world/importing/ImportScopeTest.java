package io.hereabouts.world.importing;

import static org.assertj.core.api.Assertions.assertThat;

import io.hereabouts.model.entity.Category;
import io.hereabouts.model.entity.EntityId;
import io.hereabouts.model.entity.PhysicalEntity;
import io.hereabouts.schemas.geometry.GeometryCodec;
import io.hereabouts.world.importing.ImportRules.DuplicateIds;
import io.hereabouts.world.importing.osm.OsmPbfFile;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.TreeSet;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Test;

final class ImportScopeTest {

    private final ImportScope scope = new ImportScope();

    @Test
    void shouldOwnWhatHasThePrefix() {
        WorldFile file = new GeoJsonFile(Path.of("a"), rules(IdRule.ofFeature().withPrefix("district/")));
        scope.add(file, read("district/1", "zone"));
        scope.add(file);

        assertThat(scope.isMissing(entity("district/1", "zone"))).isFalse();
        assertThat(scope.isMissing(entity("district/2", "other"))).isTrue();
        assertThat(scope.isMissing(entity("districts/2", "zone"))).isFalse();
    }

    @Test
    void shouldOwnOpenStreetMapIds() {
        WorldFile file = new OsmPbfFile(Path.of("a"), rules(IdRule.ofFeature().withPrefix("osm/")));
        scope.add(file);

        assertThat(scope.isMissing(entity("osm/way/1", "k"))).isTrue();
        assertThat(scope.isMissing(entity("osm/node/1", "k"))).isTrue();
        assertThat(scope.isMissing(entity("osm/relation/1", "k"))).isTrue();
        assertThat(scope.isMissing(entity("osm/street/1", "k"))).isFalse();
        assertThat(scope.isMissing(entity("way/1", "k"))).isFalse();
        assertThat(new OsmPbfFile(Path.of("a"), rules(IdRule.ofProperty("ref"))).idPrefixes())
                .isEmpty();
    }

    @Test
    void shouldOwnTheCategoriesItGaveWhereThereIsNoPrefix() {
        WorldFile file = new GeoJsonFile(Path.of("a"), rules(IdRule.ofFeature()));
        scope.add(file, read("d1", "detector"));
        scope.add(file, read("d2", "detector", "camera"));
        scope.add(file);

        assertThat(scope.isMissing(entity("d2", "camera"))).isFalse();
        assertThat(scope.isMissing(entity("d3", "camera"))).isTrue();
        assertThat(scope.isMissing(entity("d4", "camera", "detector"))).isTrue();
        assertThat(scope.isMissing(entity("d5", "camera", "pole"))).isFalse();
        assertThat(scope.isMissing(entity("d6", "detector/loop"))).isFalse();
    }

    @Test
    void shouldOwnNothingOfAFileThatWasNotReadToItsEnd() {
        WorldFile file = new GeoJsonFile(Path.of("a"), rules(IdRule.ofFeature().withPrefix("p/")));
        scope.add(file, read("p/1", "zone"));
        assertThat(scope.isMissing(entity("p/2", "zone"))).isFalse();
    }

    @Test
    void shouldKeepWhatIsBadNow() {
        WorldFile file = new GeoJsonFile(Path.of("a"), rules(IdRule.ofFeature().withPrefix("p/")));
        scope.add(file, new Feature.Bad("line 1", "p/1", false, "geometry is EMPTY"));
        scope.add(file, new Feature.Skipped("line 2", "p/2", "no category"));
        scope.add(file);

        assertThat(scope.isMissing(entity("p/1", "zone"))).isFalse();
        assertThat(scope.isMissing(entity("p/2", "zone"))).isTrue();
        assertThat(scope.withoutId()).isZero();
        scope.add(file, new Feature.Bad("line 3", null, false, "no id"));
        assertThat(scope.withoutId()).isEqualTo(1);
    }

    private static ImportRules rules(IdRule ids) {
        return new ImportRules(ids, CategoryRule.constant(Category.of("k")), DuplicateIds.LAST_WINS);
    }

    private static Feature read(String id, String... categories) {
        return new Feature.Entity("line 1", entity(id, categories), null, false);
    }

    private static PhysicalEntity entity(String id, String... categories) {
        return new PhysicalEntity(
                EntityId.of(id),
                GeometryCodec.readWkt("POINT (1 2)"),
                Arrays.stream(categories).map(Category::of).collect(Collectors.toCollection(TreeSet::new)));
    }
}
