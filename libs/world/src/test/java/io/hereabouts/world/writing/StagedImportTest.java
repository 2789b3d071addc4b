package io.hereabouts.world.writing;

import static org.assertj.core.api.Assertions.assertThat;

import io.hereabouts.model.entity.Category;
import io.hereabouts.model.entity.EntityId;
import io.hereabouts.model.entity.EntityProperties;
import io.hereabouts.model.entity.PhysicalEntity;
import io.hereabouts.world.EncodedEntity;
import io.hereabouts.world.WorldUnavailableException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.locationtech.jts.geom.Coordinate;
import org.locationtech.jts.geom.Geometry;
import org.locationtech.jts.geom.GeometryFactory;

class StagedImportTest {

    private final List<PhysicalEntity> others = new ArrayList<>();

    @Test
    void shouldCountEachIdOnceByItsLastFeature() throws Exception {
        PhysicalEntity named = entity("named", "park", 3).with(new EntityProperties(Map.of("name", "Süd\nPark")));
        PhysicalEntity untouched = entity("untouched", "park", 9);
        List<PhysicalEntity> stored = List.of(entity("same", "park", 1), entity("moved", "park", 2), named, untouched);

        ImportEffect effect = compare(
                stored,
                List.of(
                        entity("same", "school", 7),
                        entity("same", "park", 1),
                        entity("moved", "park", 2.5),
                        entity("named", "park", 3),
                        entity("new", "park", 4)));

        assertThat(List.of(effect.added(), effect.changed(), effect.unchanged(), effect.ofOtherCategory()))
                .containsExactly(1L, 2L, 1L, 0L);
        assertThat(effect.replacements())
                .extracting(ImportEffect.Replacement::describe)
                .containsExactly("moved", "named \"Süd Park\"");
        assertThat(others).containsExactly(untouched);
    }

    /** The stored entity is at the longitude 1, or moving if the imported one is. */
    @ParameterizedTest
    @CsvSource({
        "park,          school,         2,   school,        1",
        "park,          school,         1,   school,        1",
        "park,          school,         2,   park,          1",
        "zone/park,     zone/school,    2,   zone/school,   1",
        "vehicle/van,   vehicle/bus,    NaN, vehicle/bus,   1",
        "road,          roadwork,       2,   roadwork,      1",
        "road/primary,  road/secondary, 1,   road/secondary, 0",
        "road/primary,  road/secondary, 2,   road/primary,  0",
        "gate,          door,           1,   gate,          0",
        "road,          road/primary,   2,   road/primary,  0",
        "road/primary,  road,           2,   road,          0",
        "cafe hotel,    hotel spa,      2,   spa,           0"
    })
    void shouldTellAnotherCategoryFromAReclassification(
            String before, String after, double lon, String ofNextFeature, long expected) throws Exception {
        ImportEffect effect = compare(
                List.of(entity("0", before, Double.isNaN(lon) ? lon : 1)),
                List.of(entity("0", after, lon), entity("1", ofNextFeature, 5)));

        assertThat(effect.changed()).isOne();
        assertThat(effect.ofOtherCategory()).isEqualTo(expected);
    }

    @Test
    void shouldListOtherCategoriesFirstAndBoundTheList() throws Exception {
        List<PhysicalEntity> stored = IntStream.range(0, 2_000)
                .mapToObj(i -> entity(String.valueOf(i), i == 999 ? "park" : "school", 1))
                .toList();

        ImportEffect effect = compare(
                stored,
                stored.stream()
                        .map(each -> entity(each.id().value(), "school", 2))
                        .toList());

        assertThat(effect.changed()).isEqualTo(2_000);
        assertThat(effect.replacements()).hasSize(200);
        assertThat(effect.replacements().getFirst().describe()).isEqualTo("999 (park, becomes school)");
    }

    @Test
    void shouldKeepAnIdThatWasStoredAsATableSpellsIt() throws Exception {
        try (StagedImport staged = new StagedImport();
                WorldTarget target = WorldTarget.nowhere()) {
            List.of(entity("1", "gate", 1), entity("g-2", "gate", 5), entity("3", "gate", 3), entity("4", "gate", 4))
                    .forEach(staged::add);
            List<PhysicalEntity> stored = List.of(
                    entity("1.0", "gate", 1),
                    entity("g- 2 ", "gate", 2),
                    entity("3.0", "gate", 3),
                    entity("3", "gate", 3),
                    entity("4.0", "park", 4));
            List<String> others = new ArrayList<>();

            ImportEffect effect = staged.compare(
                    stored::forEach,
                    Set.of("gate"),
                    List.of("g-"),
                    other -> others.add(other.id().value()));
            staged.writeTo(target);
            target.finish();

            assertThat(List.of(effect.added(), effect.changed(), effect.unchanged()))
                    .containsExactly(1L, 1L, 2L);
            assertThat(effect.replacements())
                    .extracting(ImportEffect.Replacement::id)
                    .containsExactly("g- 2 ");
            assertThat(others).containsExactly("3.0", "4.0");
            assertThat(target.written()).isEqualTo(2);
        }
    }

    @Test
    void shouldWriteOnlyNewAndChangedEntities() throws Exception {
        try (StagedImport staged = new StagedImport();
                WorldTarget target = WorldTarget.nowhere()) {
            List.of(entity("same", "a", 5), entity("same", "a", 1), entity("moved", "a", 2), entity("new", "a", 3))
                    .forEach(staged::add);
            staged.compare(
                    List.of(entity("same", "a", 1), entity("moved", "a", 1))::forEach, Set.of("a"), List.of(), _ -> {});

            staged.writeTo(target);
            target.finish();

            assertThat(target.written()).isEqualTo(2);
        }
    }

    @Test
    void shouldReadBackWhatItHasEncoded() {
        PhysicalEntity point = entity("Łódź/1", "a/b c", 1).with(new EntityProperties(Map.of("ü", "\"1\"\n2")));
        PhysicalEntity area = new PhysicalEntity(point.id(), point.geometry().buffer(1), point.categories());

        for (PhysicalEntity entity : List.of(point, area, entity("van", "van", Double.NaN))) {
            EncodedEntity read =
                    EncodedEntity.fromBytes(EncodedEntity.of(entity).toBytes());
            assertThat(read.decode()).isEqualTo(entity);
            assertThat(read.toRecord(7)).isEqualTo(EncodedEntity.of(entity).toRecord(7));
        }
    }

    private ImportEffect compare(List<PhysicalEntity> stored, List<PhysicalEntity> imported)
            throws WorldUnavailableException {
        Set<String> categories = imported.stream()
                .flatMap(each -> each.categories().stream())
                .map(Category::path)
                .collect(Collectors.toSet());
        try (StagedImport staged = new StagedImport()) {
            imported.forEach(staged::add);
            return staged.compare(stored::forEach, categories, List.of(), others::add);
        }
    }

    /** Returns a point with categories that are separated by spaces, or a moving entity for the longitude NaN. */
    private static PhysicalEntity entity(String id, String categories, double lon) {
        Geometry geometry = Double.isNaN(lon)
                ? PhysicalEntity.NO_GEOMETRY
                : new GeometryFactory().createPoint(new Coordinate(lon, 50));
        return new PhysicalEntity(
                EntityId.of(id),
                geometry,
                Arrays.stream(categories.split(" ", -1))
                        .map(Category::of)
                        .collect(Collectors.toCollection(TreeSet::new)));
    }
}
