package io.hereabouts.world.importing;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatObject;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.hereabouts.model.entity.GeometryRules;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.locationtech.jts.geom.Geometry;
import org.locationtech.jts.io.ParseException;
import org.locationtech.jts.io.WKTReader;

final class ValidatedGeometryTest {

    @ParameterizedTest
    @ValueSource(
            strings = {
                "POINT (-180 90)",
                "LINESTRING (-180 0, 180 0)",
                "LINESTRING (-90 0, 90 0)",
                "POLYGON ((-180 -90, 180 -90, 180 90, -180 90, -180 -90))",
                "POLYGON ((-180 -60, 0 -70, 180 -60, 180 -90, -180 -90, -180 -60))",
                "MULTIPOLYGON (((170 0, 180 0, 180 10, 170 10, 170 0)), ((-180 0, -170 0, -170 10, -180 10, -180 0)))",
                "MULTIPOINT ((-179 0), (179 0))",
                // These span all longitudes on purpose: a band, its outline, a slanted band, a band with notches, a
                // triangle.
                "POLYGON ((-180 0, 180 0, 180 0, 180 10, -180 10, -180 0))",
                "LINESTRING (-180 0, 180 0, 180 10, -180 10, -180 0)",
                "POLYGON ((-180 0, 180 5, 180 20, -180 10, -180 0))",
                "POLYGON ((-180 0, 180 0, 180 4, 170 5, 180 6, 180 9, -180 9, -180 6, -170 5, -180 4, -180 0))",
                "POLYGON ((-180 0, 180 0, 0 50, -180 0))",
                "POLYGON ((-180 80, 180 80, 180 90, -180 90, -180 80), (1 81, 2 81, 2 82, 1 81))"
            })
    void shouldLeaveWhatIsCutOrGoesNowhereNearAsItIs(String wkt) {
        ValidatedGeometry admitted = ValidatedGeometry.of(geometry(wkt), false);
        assertThat(admitted.geometry().equalsExact(geometry(wkt))).isTrue();
        assertThat(admitted.repaired()).isNull();
    }

    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            value = {
                // Longitudes continue beyond 180 or -180.
                "LINESTRING (170 0, 190 10) | MULTILINESTRING ((170 0, 180 5), (-180 5, -170 10))",
                "LINESTRING (-170 0, -190 10) | MULTILINESTRING ((-170 0, -180 5), (180 5, 170 10))",
                "POLYGON ((170 0, 190 0, 190 10, 170 10, 170 0)) | MULTIPOLYGON (((170 0, 180 0, 180 10, 170 10, 170 0)), ((-180 0, -170 0, -170 10, -180 10, -180 0)))",
                "POLYGON ((190 0, 200 0, 200 10, 190 10, 190 0)) | POLYGON ((-170 0, -160 0, -160 10, -170 10, -170 0))",
                // If a longitude is beyond 180, no side is interpreted as a jump across the antimeridian.
                "LINESTRING (-20 0, 175 0, 185 0) | MULTILINESTRING ((-20 0, 175 0, 180 0), (-180 0, -175 0))",
                "POLYGON ((-20 0, 185 0, 185 10, -20 10, -20 0)) | MULTIPOLYGON (((-20 0, 180 0, 180 10, -20 10, -20 0)), ((-180 0, -175 0, -175 10, -180 10, -180 0)))",
                // Longitudes jump between east and west.
                "LINESTRING (170 0, -170 10) | MULTILINESTRING ((170 0, 180 5), (-180 5, -170 10))",
                "LINESTRING (170 0, -170 10, 170 20) | MULTILINESTRING ((170 0, 180 5), (-180 5, -170 10, -180 15), (180 15, 170 20))",
                "POLYGON ((170 0, -170 0, -170 10, 170 10, 170 0)) | MULTIPOLYGON (((170 0, 180 0, 180 10, 170 10, 170 0)), ((-180 0, -170 0, -170 10, -180 10, -180 0)))",
                "POLYGON ((-170 0, -170 10, 170 10, 170 0, -170 0)) | MULTIPOLYGON (((170 0, 180 0, 180 10, 170 10, 170 0)), ((-180 0, -170 0, -170 10, -180 10, -180 0)))",
                // One hole crosses the antimeridian. The other lies on the opposite side from the shell's first vertex.
                "POLYGON ((170 0, -170 0, -170 10, 170 10, 170 0), (179 4, -179 4, -179 6, 179 6, 179 4)) | MULTIPOLYGON (((170 0, 180 0, 180 4, 179 4, 179 6, 180 6, 180 10, 170 10, 170 0)), ((-180 0, -170 0, -170 10, -180 10, -180 6, -179 6, -179 4, -180 4, -180 0)))",
                "POLYGON ((170 0, -170 0, -170 10, 170 10, 170 0), (-176 4, -175 4, -175 6, -176 6, -176 4)) | MULTIPOLYGON (((170 0, 180 0, 180 10, 170 10, 170 0)), ((-180 0, -170 0, -170 10, -180 10, -180 0), (-176 4, -175 4, -175 6, -176 6, -176 4)))",
                // A side from 180 to -180 has no length, or runs along the antimeridian.
                "LINESTRING (179 20, 180 20, -180 20, -179 20) | MULTILINESTRING ((179 20, 180 20), (-180 20, -179 20))",
                "LINESTRING (179 20, 180 20, -180 20) | LINESTRING (179 20, 180 20)",
                "LINESTRING (179 20, 180 20, -180 21, -179 21) | MULTILINESTRING ((179 20, 180 20, 180 21), (-180 21, -179 21))",
                "LINESTRING (180 0, -180 10) | LINESTRING (-180 0, -180 10)",
                "POLYGON ((179 0, 180 0, -180 0, -179 0, -179 1, 179 1, 179 0)) | MULTIPOLYGON (((179 0, 180 0, 180 1, 179 1, 179 0)), ((-180 0, -179 0, -179 1, -180 1, -180 0)))",
                "POLYGON ((170 0, 180 0, -180 0, -170 0, -170 10, -180 10, 180 10, 170 10, 170 0)) | MULTIPOLYGON (((170 0, 180 0, 180 10, 170 10, 170 0)), ((-180 0, -170 0, -170 10, -180 10, -180 0)))",
                "POLYGON ((-180 0, -170 5, -180 10, 180 10, 170 5, 180 0, -180 0)) | MULTIPOLYGON (((170 5, 180 0, 180 10, 170 5)), ((-180 0, -170 5, -180 10, -180 0)))",
                "POLYGON ((170 0, 180 0, -180 10, 170 10, 170 0)) | POLYGON ((170 0, 180 0, 180 10, 170 10, 170 0))",
                // Real data has rounding errors like these.
                "POLYGON ((179 0, 180.00000000000006 0, -179.99999999999994 0, -179 0, -179 1, 179 1, 179 0)) | MULTIPOLYGON (((179 0, 180 0, 180 1, 179 1, 179 0)), ((-180 0, -179 0, -179 1, -180 1, -180 0)))",
                "POINT (180.00000000000006 1) | POINT (180 1)",
                // A line may circle a pole, and a polar cap may have a hole across the antimeridian.
                "LINESTRING (0 60, 120 60, -120 60, 0 60) | MULTILINESTRING ((0 60, 180 60), (-180 60, 0 60))",
                "POLYGON ((-180 70, 180 70, 180 90, -180 90, -180 70), (179 71, -179 71, -179 72, 179 72, 179 71)) | POLYGON ((-180 70, 180 70, 180 71, 179 71, 179 72, 180 72, 180 90, -180 90, -180 72, -179 72, -179 71, -180 71, -180 70))",
                // Each part is cut separately. A corner that only touches the antimeridian leaves nothing on the other
                // side.
                "MULTILINESTRING ((0 0, 1 1), (179 0, -179 0)) | MULTILINESTRING ((0 0, 1 1), (179 0, 180 0), (-180 0, -179 0))",
                "MULTIPOLYGON (((0 0, 1 0, 1 1, 0 0)), ((170 20, 190 20, 190 30, 170 20))) | MULTIPOLYGON (((0 0, 1 0, 1 1, 0 0)), ((170 20, 180 20, 180 25, 170 20)), ((-180 20, -170 20, -170 30, -180 25, -180 20)))",
                "POLYGON ((200 0, 180 5, 200 10, 200 0)) | POLYGON ((-160 0, -180 5, -160 10, -160 0))"
            })
    void shouldCutAtTheAntimeridian(String uncut, String cut) {
        Geometry admitted = ValidatedGeometry.of(geometry(uncut), false).geometry();
        assertThat(admitted.equalsTopo(geometry(cut))).as("%s", admitted).isTrue();
        assertThat(admitted.getGeometryType()).isEqualTo(geometry(cut).getGeometryType());
        assertThat(GeometryRules.problem(admitted)).isEmpty();
        assertThat(ValidatedGeometry.of(geometry(uncut), true)).isEqualTo(new ValidatedGeometry(admitted, null));
        assertThatObject(ValidatedGeometry.of(admitted, false).geometry()).isEqualTo(admitted);
    }

    @Test
    void shouldKeepThePositionsOfWhatItCutsToTheLastDigit() {
        Geometry admitted = ValidatedGeometry.of(geometry("LINESTRING (-179.9 -16, 179.9 -16)"), false)
                .geometry();
        assertThat(admitted.getCoordinates()).extracting(c -> c.x).containsExactly(-179.9, -180.0, 180.0, 179.9);
    }

    @Test
    void shouldCutNothingWhereALineCrossesItself() {
        Geometry admitted = ValidatedGeometry.of(geometry("LINESTRING (170 0, 175 9, 175 0, 170 9, 190 9)"), false)
                .geometry();
        assertThat(admitted.equalsExact(
                        geometry("MULTILINESTRING ((170 0, 175 9, 175 0, 170 9, 180 9), (-180 9, -170 9))")))
                .as("%s", admitted)
                .isTrue();
    }

    @Test
    void shouldStayWithinTheWorldWhateverTheRounding() {
        for (int i = 1; i < 500; i++) {
            String wkt =
                    "LINESTRING (" + (180 - i / 7.0) + " " + i / 11.0 + ", " + (180 + i / 13.0) + " " + i / 17.0 + ")";
            ValidatedGeometry admitted = ValidatedGeometry.of(geometry(wkt), false);
            assertThat(admitted.geometry().getNumGeometries()).as(wkt).isEqualTo(2);
        }
    }

    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            value = {
                "POINT (181 1) | coordinate 181.0 1.0 is outside",
                "POINT EMPTY | geometry is EMPTY",
                "GEOMETRYCOLLECTION EMPTY | geometry is EMPTY",
                "GEOMETRYCOLLECTION (POINT (0 0), LINESTRING (0 0, 1 1)) | geometry is a GEOMETRYCOLLECTION of 2 parts",
                "LINESTRING (390000 5820000, 390001 5820001) | is outside",
                "LINESTRING (170 0, 190 95) | 190.0 95.0 is outside",
                "MULTILINESTRING ((170 0, 190 0), (0 0, 1e300 0)) | 190.0 0.0 is outside",
                "LINESTRING (0 0, 170 0, -20 0, 150 0, -40 0, 130 0, -60 0, 110 0) | round the world more than 3 times",
                "POLYGON ((0 60, 120 60, -120 60, 0 60)) | ring goes around a pole",
                "POLYGON ((0 0, 2 2, 2 0, 0 2, 0 0)) | Self-intersection at 1.0 1.0",
                "POLYGON ((179 0, 181 2, 181 0, 179 2, 179 0)) | Self-intersection at 180.0 1.0",
                "POLYGON ((179 0, -179 2, -179 0, 179 2, 179 0)) | Self-intersection at 180.0 1.0",
            })
    void shouldRefuse(String wkt, String reason) {
        assertThatThrownBy(() -> ValidatedGeometry.of(geometry(wkt), false))
                .isInstanceOf(IllegalArgumentException.class)
                .hasMessageContaining(reason);
    }

    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            value = {
                "POLYGON ((0 0, 2 2, 2 0, 0 2, 0 0)) | MULTIPOLYGON (((0 0, 1 1, 0 2, 0 0)), ((2 0, 2 2, 1 1, 2 0)))",
                "POLYGON ((0 0, 4 0, 4 4, 0 4, 0 0), (5 5, 6 5, 6 6, 5 5)) | MULTIPOLYGON (((0 0, 4 0, 4 4, 0 4, 0 0)), ((5 5, 6 5, 6 6, 5 5)))",
                "POLYGON ((179 0, 181 2, 181 0, 179 2, 179 0)) | MULTIPOLYGON (((179 0, 180 1, 179 2, 179 0)), ((-179 0, -179 2, -180 1, -179 0)))",
                "POLYGON ((178 0, 180 0, -180 0, -179 0, -177 2, -177 0, -179 2, -180 2, 180 2, 178 2, 178 0)) | MULTIPOLYGON (((178 0, 180 0, 180 2, 178 2, 178 0)), ((-180 0, -179 0, -178 1, -179 2, -180 2, -180 0)), ((-178 1, -177 2, -177 0, -178 1)))",
                // Repairing this band leaves a side that spans 260°.
                "POLYGON ((-180 0, 180 0, 180 10, 90 10, 90 -10, 70 10, 0 10, -180 10, -180 0)) | MULTIPOLYGON (((-180 0, 80 0, 70 10, -180 10, -180 0)), ((80 0, 90 0, 90 -10, 80 0)), ((90 0, 180 0, 180 10, 90 10, 90 0)))",
            })
    void shouldRepair(String wkt, String repaired) {
        ValidatedGeometry admitted = ValidatedGeometry.of(geometry(wkt), true);
        assertThat(admitted.geometry().equalsTopo(geometry(repaired)))
                .as("%s", admitted.geometry())
                .isTrue();
        assertThat(admitted.repaired()).contains(" at ");
        assertThatObject(ValidatedGeometry.of(admitted.geometry(), false).geometry())
                .isEqualTo(admitted.geometry());
    }

    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            value = {
                "LINESTRING (5 6, 5 6) | it cannot be repaired: nothing would be left of it",
                "POLYGON ((0 0, 1 1, 2 2, 0 0)) | it cannot be repaired",
                "POLYGON ((0 0, 2 92, 2 0, 0 2, 0 0)) | 2.0 92.0 is outside",
                "POLYGON ((0 70, 120 50, 180 60, -180 60, -120 70, 0 70)) | ring goes around a pole",
                "POINT EMPTY | geometry is EMPTY",
                "MULTIPOINT ((0 0), EMPTY) | geometry has an EMPTY part"
            })
    void shouldRefuseWhatCannotBeRepaired(String wkt, String reason) {
        assertThatThrownBy(() -> ValidatedGeometry.of(geometry(wkt), true))
                .isInstanceOf(IllegalArgumentException.class)
                .hasMessageContaining(reason);
    }

    @ParameterizedTest
    @ValueSource(strings = {"POINT Z (1 2 3)", "POINT M (1 2 3)", "LINESTRING ZM (1 2 3 4, 5 6 7 8)"})
    void shouldIgnoreHeightsAndMeasures(String wkt) {
        Geometry admitted = ValidatedGeometry.of(geometry(wkt), false).geometry();
        assertThat(admitted.getCoordinates()).allMatch(c -> Double.isNaN(c.getZ()) && Double.isNaN(c.getM()));
        assertThat(admitted.getCoordinate().x).isEqualTo(1);
    }

    private static Geometry geometry(String wkt) {
        try {
            return new WKTReader().read(wkt);
        } catch (ParseException e) {
            throw new IllegalArgumentException(wkt, e);
        }
    }
}
