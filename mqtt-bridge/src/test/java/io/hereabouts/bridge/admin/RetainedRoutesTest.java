package io.hereabouts.bridge.admin;

import static org.assertj.core.api.Assertions.assertThat;

import io.hereabouts.model.geofence.Area;
import io.hereabouts.schemas.geometry.GeofenceCodec;
import io.hereabouts.schemas.geometry.GeometryCodec;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.locationtech.jts.geom.Geometry;

class RetainedRoutesTest {

    /** A square with a small bump and a small hole, and a small island. */
    private static final Area AREA = (Area) GeofenceCodec.read("""
            MULTIPOLYGON (((0 0, 1 0, 1 1, 0.5 1.001, 0 1, 0 0), (0.5 0.5, 0.501 0.5, 0.501 0.501, 0.5 0.5)),
              ((2 0, 2.001 0, 2.001 0.001, 2 0)))""");

    @ParameterizedTest
    @CsvSource({"0.00001, 14", "0.01, 5", "10, 5"})
    void shouldLeaveOutSmallDetailsButNeverTheWholeArea(double tolerance, int vertices) {
        Geometry outline = GeometryCodec.readWkt(RetainedRoutes.outline(AREA, tolerance));

        assertThat(outline.getGeometryType()).endsWith("Polygon");
        assertThat(outline.getNumPoints()).isEqualTo(vertices);
        assertThat(outline.getArea()).isGreaterThanOrEqualTo(1);
    }
}
