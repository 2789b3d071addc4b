package io.hereabouts.world;

import static org.assertj.core.api.Assertions.assertThat;

import io.hereabouts.model.entity.Category;
import io.hereabouts.model.entity.EntityId;
import io.hereabouts.model.entity.PhysicalEntity;
import io.hereabouts.model.neighborhood.Condition;
import io.hereabouts.model.neighborhood.NeighborhoodDescriptor;
import io.hereabouts.model.neighborhood.Quantifier;
import io.hereabouts.model.neighborhood.Reference;
import io.hereabouts.model.neighborhood.Relation;
import io.hereabouts.model.neighborhood.Stage;
import java.util.List;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.locationtech.jts.io.ParseException;
import org.locationtech.jts.io.WKTReader;

/** Tests of relations between one candidate and one reference that every {@link WorldModel} must pass. */
public abstract class RelationsContract {

    private static final EntityId FIRST = EntityId.of("first");
    private static final EntityId SECOND = EntityId.of("second");
    private static final String POINT_AND_AREA =
            "GEOMETRYCOLLECTION (POINT (9 9), POLYGON ((0 0, 4 0, 4 4, 0 4, 0 0)))";
    private static final String CUT_AREA =
            "MULTIPOLYGON (((170 0, 180 0, 180 9, 170 9, 170 0)), ((-170 0, -180 0, -180 9, -170 9, -170 0)))";

    private WorldModel world;

    /** Returns a new, empty world model. */
    protected abstract WorldModel newWorld() throws Exception;

    @BeforeEach
    void openWorld() throws Exception {
        world = newWorld();
    }

    @AfterEach
    void closeWorld() {
        world.close();
    }

    /**
     * Each relation must be true for the candidate and the reference, and false if the two are swapped. The reference
     * is given both by id and as an inline geometry.
     */
    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            value = {
                "within    | POINT (1 1)                | POLYGON ((0 0, 4 0, 4 4, 0 4, 0 0))",
                "within    | POINT (1 1)                | LINESTRING (0 0, 2 2)",
                "within    | LINESTRING (1 1, 2 2)      | POLYGON ((0 0, 4 0, 4 4, 0 4, 0 0))",
                "within    | LINESTRING (1 1, 2 2)      | LINESTRING (0 0, 3 3)",
                "within    | POLYGON ((1 1, 2 1, 2 2, 1 1)) | POLYGON ((0 0, 4 0, 4 4, 0 4, 0 0))",
                "contains  | POLYGON ((0 0, 4 0, 4 4, 0 4, 0 0)) | POINT (1 1)",
                "contains  | LINESTRING (0 0, 2 2)      | POINT (1 1)",
                "contains  | POLYGON ((0 0, 4 0, 4 4, 0 4, 0 0)) | LINESTRING (1 1, 2 2)",
                "contains  | LINESTRING (0 0, 3 3)      | LINESTRING (1 1, 2 2)",
                "contains  | POLYGON ((0 0, 4 0, 4 4, 0 4, 0 0)) | POLYGON ((1 1, 2 1, 2 2, 1 1))",
                "coveredBy | POINT (0 2)                | POLYGON ((0 0, 4 0, 4 4, 0 4, 0 0))",
                "coveredBy | LINESTRING (0 1, 0 2)      | POLYGON ((0 0, 4 0, 4 4, 0 4, 0 0))",
                "coveredBy | LINESTRING (1 1, 2 2)      | LINESTRING (0 0, 3 3)",
                "coveredBy | POLYGON ((0 0, 2 0, 2 2, 0 0)) | POLYGON ((0 0, 4 0, 4 4, 0 4, 0 0))",
                "covers    | POLYGON ((0 0, 4 0, 4 4, 0 4, 0 0)) | POINT (0 2)",
                "covers    | POLYGON ((0 0, 4 0, 4 4, 0 4, 0 0)) | LINESTRING (0 1, 0 2)",
                "covers    | LINESTRING (0 0, 3 3)      | LINESTRING (1 1, 2 2)",
                "covers    | POLYGON ((0 0, 4 0, 4 4, 0 4, 0 0)) | POLYGON ((0 0, 2 0, 2 2, 0 0))",
                "0FFFFF212 | POINT (1 1)                | POLYGON ((0 0, 4 0, 4 4, 0 4, 0 0))",
                "T****F*** | LINESTRING (1 1, 2 2)      | LINESTRING (0 0, 3 3)",
                "1FF0FF212 | LINESTRING (1 1, 2 2)      | POLYGON ((0 0, 4 0, 4 4, 0 4, 0 0))",
                "212FF1FF2 | POLYGON ((0 0, 4 0, 4 4, 0 4, 0 0)) | POLYGON ((1 1, 2 1, 2 2, 1 1))",
                "FF2FF1**2 | POLYGON ((0 0, 4 0, 4 4, 0 4, 0 0)) | LINESTRING (5 5, 6 6, 5 6, 5 5)",
                "1*1***T** | LINESTRING (-1 2, 5 2)     | POLYGON ((0 0, 4 0, 4 4, 0 4, 0 0))",
            })
    void shouldReadFromCandidateToReference(String relation, String candidate, String reference) throws Exception {
        put(candidate, reference);
        Condition condition = condition(relation);
        assertThat(holds(condition, FIRST, new Reference.ToEntity(SECOND))).isTrue();
        assertThat(holds(condition, SECOND, new Reference.ToEntity(FIRST))).isFalse();
        assertThat(holds(condition, FIRST, new Reference.ToGeometry(reference))).isTrue();
        assertThat(holds(condition, SECOND, new Reference.ToGeometry(candidate)))
                .isFalse();
    }

    /** OGC Simple Features defines {@code crosses} for a line and an area in either order. */
    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            value = {
                "crosses  | LINESTRING (-1 2, 5 2)  | POLYGON ((0 0, 4 0, 4 4, 0 4, 0 0)) | true",
                "crosses  | LINESTRING (0 2, 4 2)   | POLYGON ((0 0, 4 0, 4 4, 0 4, 0 0)) | false",
                "crosses  | LINESTRING (0 0, 2 2)   | LINESTRING (0 2, 2 0) | true",
                "crosses  | LINESTRING (0 0, 2 2)   | LINESTRING (1 1, 3 3) | false",
                "crosses  | MULTIPOINT ((1 1), (5 5)) | POLYGON ((0 0, 4 0, 4 4, 0 4, 0 0)) | true",
                "crosses  | MULTIPOINT ((1 1), (5 5)) | LINESTRING (0 0, 2 2) | true",
                "crosses  | POLYGON ((0 0, 4 0, 4 4, 0 0)) | POLYGON ((0 0, 4 0, 0 4, 0 0)) | false",
                "overlaps | LINESTRING (0 0, 2 2)   | LINESTRING (1 1, 3 3) | true",
                "overlaps | LINESTRING (-1 2, 5 2)  | POLYGON ((0 0, 4 0, 4 4, 0 4, 0 0)) | false",
                "touches  | LINESTRING (-1 2, 0 2)  | POLYGON ((0 0, 4 0, 4 4, 0 4, 0 0)) | true",
                "touches  | POINT (0 0)             | POINT (0 0) | false",
                "touches  | POINT (0 0)             | LINESTRING (0 0, 1 1) | true",
                "equals   | LINESTRING (0 0, 2 2)   | MULTILINESTRING ((1 1, 2 2), (1 1, 0 0)) | true",
            })
    void shouldBeTheSameInEitherOrder(String relation, String one, String other, boolean expected) throws Exception {
        put(one, other);
        Condition condition = condition(relation);
        assertThat(holds(condition, FIRST, new Reference.ToEntity(SECOND))).isEqualTo(expected);
        assertThat(holds(condition, SECOND, new Reference.ToEntity(FIRST))).isEqualTo(expected);
    }

    /**
     * Geometry libraries often get these cases wrong: a line through the self-intersection of another line, a point
     * that misses a line by the last digit, several disjoint lines, a vertex that misses an edge by the last digit, and
     * a collection with a point outside its polygon.
     */
    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            value = {
                "101F00FF2 | LINESTRING (1 0, 0 2, 0 0, 2 2) | LINESTRING (0 0, 2 2)",
                "contains  | LINESTRING (1 0, 0 2, 0 0, 2 2) | LINESTRING (0 0, 2 2)",
                "1F1000FF2 | MULTILINESTRING ((0 0, 1 1), (0.5 0.5, 1 0.1, -1 0.1)) | LINESTRING (0 0, 1 1)",
                "within    | POLYGON ((1 1, 2 1, 2 2, 1 1)) | " + POINT_AND_AREA,
                "212FF1FF2 | " + POINT_AND_AREA + " | POLYGON ((1 1, 2 1, 2 2, 1 1))",
                "FF0FFF102 | POINT (3.6 4.8) | LINESTRING (2 2, 6 9, 6 2, 0 9)",
                "FF1FF0102 | LINESTRING (10 10, 20 20) | MULTILINESTRING ((0 0, 1 0), (1 0, 2 0), (-1 0, 0 0))",
                "FF1FF0102 | MULTILINESTRING ((0 0, 1 0), (1 0, 2 0), (-1 0, 0 0)) | LINESTRING (10 10, 20 20)",
                "FF2F01212 | POLYGON ((13.402000000000001 52.504, 13.402000000000001 52.505, 13.405000000000001 52.505, "
                        + "13.405000000000001 52.504, 13.402000000000001 52.504)) "
                        + "| POLYGON ((13.403 52.501, 13.407 52.507, 13.407 52.501, 13.403 52.501))",
            })
    void shouldSayTheSameEverywhere(String relation, String candidate, String reference) throws Exception {
        put(candidate, reference);
        assertThat(holds(condition(relation), FIRST, new Reference.ToEntity(SECOND)))
                .isTrue();
        assertThat(holds(new Condition.Not(condition(relation)), FIRST, new Reference.ToEntity(SECOND)))
                .isFalse();
    }

    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            value = {
                "equals    | POINT (180 10) | POINT (-180 10)",
                "touches   | POLYGON ((170 0, 180 0, 180 9, 170 0)) | POLYGON ((-170 0, -180 0, -180 9, -170 0))",
                "within    | MULTIPOINT ((179 1), (-180 1)) | POLYGON ((170 0, 180 0, 180 9, 170 0))",
                // The cut at the antimeridian is not part of the boundary.
                "within    | POINT (180 5) | " + CUT_AREA,
                "within    | LINESTRING (-180 4, -180 6) | " + CUT_AREA,
                "crosses   | MULTILINESTRING ((179 0, 180 1), (-180 1, -179 2)) "
                        + "| MULTILINESTRING ((179 2, 180 1), (-180 1, -179 0))",
                "F01FFF1F2 | MULTILINESTRING ((179 0, 180 1), (-180 1, -179 0), (179 0, 0 0), (0 0, -179 0)) "
                        + "| LINESTRING (1 0, 1 1, 2 1, 2 0)",
                "within    | POINT (-180 85) | POLYGON ((-180 80, 180 80, 180 90, -180 90, -180 80))",
                "2FF1FF212 | POLYGON ((-180 1, 180 1, 180 2, -180 2, -180 1)) "
                        + "| POLYGON ((-180 0, 180 0, 180 9, -180 9, -180 0))",
            })
    void shouldTake180AndMinus180ForOneMeridian(String relation, String candidate, String reference) throws Exception {
        put(candidate, reference);
        assertThat(holds(condition(relation), FIRST, new Reference.ToEntity(SECOND)))
                .isTrue();
        assertThat(holds(condition(relation), FIRST, new Reference.ToGeometry(reference)))
                .isTrue();
        assertThat(holds(condition("disjoint"), FIRST, new Reference.ToEntity(SECOND)))
                .isFalse();
    }

    private void put(String first, String second) throws Exception {
        world.apply(ChangeSet.upsert(List.of(entity(FIRST, first), entity(SECOND, second))));
    }

    private boolean holds(Condition condition, EntityId candidate, Reference reference) throws Exception {
        Stage stage = new Stage(
                List.of(reference), List.of(), List.of(Category.of(candidate.value())), condition, Quantifier.ANY);
        return !world.resolve(NeighborhoodDescriptor.canonical(List.of(stage), List.of()))
                .selected()
                .isEmpty();
    }

    private static Condition condition(String word) {
        @Nullable Relation relation = Relation.byWord(word).orElse(null);
        return relation == null
                ? new Condition.Related(Relation.RELATE, 0, word)
                : new Condition.Related(relation, 0, null);
    }

    private static PhysicalEntity entity(EntityId id, String wkt) throws ParseException {
        return new PhysicalEntity(id, new WKTReader().read(wkt), new TreeSet<>(List.of(Category.of(id.value()))));
    }
}
