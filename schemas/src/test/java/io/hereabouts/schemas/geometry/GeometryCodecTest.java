package io.hereabouts.schemas.geometry;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;

import com.fasterxml.jackson.core.JsonGenerator;
import com.fasterxml.jackson.databind.ObjectMapper;
import java.io.StringWriter;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class GeometryCodecTest {

    private static final ObjectMapper JSON = new ObjectMapper();

    @ParameterizedTest
    @ValueSource(
            strings = {
                "POINT (0.000000000012345678901234567 52.123456789012344)",
                "LINESTRING (0 0, 1 1)",
                "POLYGON ((0 0, 9 0, 9 9, 0 0), (5 1, 8 1, 8 4, 5 1))",
                "MULTIPOINT ((0 0), (1 1))",
                "MULTILINESTRING ((0 0, 1 1), (2 2, 3 3))",
                "MULTIPOLYGON (((0 0, 1 0, 1 1, 0 0)), ((5 5, 6 5, 6 6, 5 5)))",
                "GEOMETRYCOLLECTION (POINT (1 2), GEOMETRYCOLLECTION (MULTIPOINT ((3 4))))"
            })
    void shouldKeepEveryDigitFromWktToGeoJsonAndBack(String wkt) throws Exception {
        StringWriter geoJson = new StringWriter();
        try (JsonGenerator json = JSON.createGenerator(geoJson)) {
            GeometryCodec.writeGeoJson(GeometryCodec.readWkt(wkt), json);
        }

        assertThat(GeometryCodec.writeWkt(GeometryCodec.readGeoJson(JSON.readTree(geoJson.toString()))))
                .isEqualTo(wkt);
    }

    @Test
    void shouldAcceptAnSridOnlyInExtendedWkt() {
        String ewkt = "SRID=4326;POINT (1 2)";

        assertThat(GeometryCodec.readEwkt(ewkt).toText()).isEqualTo("POINT (1 2)");
        assertThatIllegalArgumentException()
                .isThrownBy(() -> GeometryCodec.readWkt(ewkt))
                .withMessageStartingWith("not WKT: ");
    }

    @ParameterizedTest
    @ValueSource(strings = {"13d", "-13.5F", "0x1p3", "1e1d"})
    void shouldRefuseNumbersThatOnlyJavaReads(String number) {
        assertThatIllegalArgumentException()
                .isThrownBy(() -> GeometryCodec.readWkt("LINESTRING(+1. -.5E+1," + number + " 52)"))
                .withMessage("not WKT: '" + number + "' is not a number");
    }

    @Test
    void shouldRefuseGeoJsonThatIsNestedTooDeep() {
        String json = "{\"type\":\"GeometryCollection\",\"geometries\":[".repeat(33) + "]}".repeat(33);

        assertThatIllegalArgumentException()
                .isThrownBy(() -> GeometryCodec.readGeoJson(JSON.readTree(json)))
                .withMessage("nested deeper than 32");
    }
}
