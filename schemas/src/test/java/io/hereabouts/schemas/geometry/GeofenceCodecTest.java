package io.hereabouts.schemas.geometry;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.hereabouts.model.entity.EntityId;
import io.hereabouts.model.geofence.Area;
import io.hereabouts.model.geofence.Geofence;
import io.hereabouts.model.geofence.Location;
import io.hereabouts.testkit.fuzz.HostileGeometries;
import java.util.List;
import java.util.OptionalLong;
import java.util.Random;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.MethodSource;
import org.junit.jupiter.params.provider.ValueSource;

class GeofenceCodecTest {

    private static final List<String> SAMPLES = List.of(
            "CIRCLE (13.4 52.5, 500)",
            "ENVELOPE (170, -170, 10, -10)",
            "ENVELOPE (-180, 180, 90, -90)",
            "AROUND (500)",
            "AROUND (bus/7, 500)",
            "ENTITY (zone/1)",
            "POLYGON ((0 0, 4 0, 4 4, 0 4, 0 0), (1 1, 2 1, 2 2, 1 1))",
            "MULTIPOLYGON (((179 0, -179 0, -179 1, 179 0)), ((5 5, 6 5, 6 6, 5 5)))",
            "GEOMETRYCOLLECTION (POLYGON ((0 0, 2 0, 2 2, 0 0)), POLYGON ((1 0, 3 0, 3 2, 1 0)))",
            "{\"type\":\"Polygon\",\"coordinates\":[[[0,0],[1,0],[1,1],[0,0]]]}",
            "POINT (13.4 52.5)",
            "geo:52.5,13.4;u=30",
            "{\"_type\":\"location\",\"lat\":52.5,\"lon\":13.4,\"acc\":12,\"tst\":1700000000}");

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
        circle(13.4 52.5,500)                               | POINT (13.4 52.504) | POINT (13.4 52.505)
        CIRCLE (0 90, 1000)                                 | POINT (-77 89.995)  | POINT (0 89.99)
        ENVELOPE (170, -170, 10, -10)                       | POINT (-180 10)     | POINT (0 0)
        ENVELOPE (-170, 170, 10, -10)                       | POINT (0 0)         | POINT (180 0)
        ENVELOPE (-180, 180, 90, -90)                       | POINT (1 -90)       |
        ENVELOPE (170, 180, 10, 0)                          | POINT (-180 5)      | POINT (-179 5)
        POLYGON ((179 0, -179 0, -179 1, 179 1, 179 0))     | POINT (-179.5 1)    | POINT (0 0.5)
        POLYGON ((0 0,4 0,4 4,0 4,0 0), (1 1,3 1,3 3,1 1))  | POINT (2 1)         | POINT (2.5 1.5)
        {"type":"Feature","geometry":{"type":"Polygon","coordinates":[[[0,0],[9,0],[9,9],[0,0]]]}} | geo:1,8 | geo:8,1
        """)
    void shouldReadAreas(String fence, String inside, @Nullable String outside) {
        Area area = (Area) GeofenceCodec.readSent(fence);

        assertThat(area.covers(GeofenceCodec.readLocation(inside))).isTrue();
        assertThat(outside == null || !area.covers(GeofenceCodec.readLocation(outside)))
                .isTrue();
        assertThat(GeofenceCodec.read(GeofenceCodec.write(area))).isEqualTo(area);
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
        CIRCLE (13.4, 52.5, 500)             | expected CIRCLE (lon lat, meters)
        CIRCLE (52.5 113.4, 500)             | is outside
        AROUND (-1)                          | not negative
        AROUND (bus/7)                       | expected AROUND (meters) or AROUND (id, meters)
        AROUND (bus/7, -1)                   | not negative
        AROUND (bus/7, 1e999)                | finite
        AROUND (, 5)                         | empty
        AROUND (13.4 52.5, 500)              | use CIRCLE
        AROUND (1e999)                       | finite
        ENVELOPE (1, 2, 3, 4)                | north > south
        site/13                              | write ENTITY (site/13)
        ENTITY ()                            | empty
        LINESTRING (0 0, 1 1)                | not an area
        POLYGON ((0 0, 1 1, 1 0, 0 1, 0 0))  | Self-intersection at 0.5 0.5
        POLYGON EMPTY                        | EMPTY
        {"type":                             | malformed JSON
        """)
    void shouldSayWhatIsWrongWithAGeofence(String fence, String expected) {
        assertThatIllegalArgumentException()
                .isThrownBy(() -> GeofenceCodec.readSent(fence))
                .withMessageContaining(expected);
    }

    @ParameterizedTest
    @ValueSource(strings = {"bus/7", "7", "a, b", "stop (north), 5", ")"})
    void shouldTakeEverythingBeforeTheLastCommaAsTheEntityOfAround(String id) {
        var expected = new Geofence.AroundEntity(EntityId.of(id), 500);

        assertThat(GeofenceCodec.readSent("around( " + id + " ,5e2)")).isEqualTo(expected);
        assertThat(GeofenceCodec.read(GeofenceCodec.write(expected))).isEqualTo(expected);
        assertThat(Geofence.Resolved.ofCanonical(expected.canonicalText())).hasValue(expected);
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "POINT(13.4 52.5)",
                "SRID=4326;POINT Z (13.4 52.5 30)",
                "geo:52.5,13.4",
                "GEO:52.5,13.4,30;crs=wgs84;u=5;x=y",
                "{\"type\":\"Point\",\"coordinates\":[13.4,52.5]}"
            })
    void shouldReadLocations(String text) {
        assertThat(GeofenceCodec.readLocation(text)).isEqualTo(new Location(13.4, 52.5));
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "",
                "kitchen",
                "POINT EMPTY",
                "POINT (0 91)",
                "geo:1",
                "geo:1,2;u=far",
                "geo:1,2;crs=moon",
                "MULTIPOINT (1 2)"
            })
    void shouldRefuseWhatIsNoLocation(String text) {
        assertThatIllegalArgumentException().isThrownBy(() -> GeofenceCodec.readLocation(text));
    }

    @Test
    void shouldReadOwnTracks() {
        assertThat(GeofenceCodec.readReport(SAMPLES.getLast()))
                .contains(new GeofenceCodec.Report(
                        new ReportedLocation(new Location(13.4, 52.5), 12, OptionalLong.of(1_700_000_000_000L))));
        assertThat(GeofenceCodec.readReport("{\"_type\":\"lwt\"}")).isEmpty();
        assertThat(GeofenceCodec.readReport("{\"_type\":\"location\",\"lon\":0,\"lat\":0}"))
                .isEmpty();
        assertThat(GeofenceCodec.readReport("")).contains(new GeofenceCodec.Report(null));
        assertThat(GeofenceCodec.readReported("geo:52.5,13.4,30;u=7.5").accuracy())
                .isEqualTo(7.5f);
    }

    /**
     * A stored geofence must be read back as the same geofence. Otherwise a shared subscription would end up in another
     * group.
     */
    @Test
    @Tag("extended")
    void shouldRefuseOrKeepWhateverIsSent() {
        Random random = new Random(1);
        List<String> pieces = List.of(
                "(", ")", ",", " ", "-", "180", "90", "1e308", "1e-320", "0", "9", ".", "NaN", "EMPTY", "[", "{", "\"",
                ";", "\u00e9");
        int kept = 0;
        for (int i = 0; i < 100_000; i++) {
            StringBuilder text = new StringBuilder(SAMPLES.get(random.nextInt(SAMPLES.size())));
            for (int edits = random.nextInt(1, 4); edits > 0; edits--) {
                int at = random.nextInt(text.length());
                text.replace(at, at + random.nextInt(2), pieces.get(random.nextInt(pieces.size())));
            }
            orRefused(() -> GeofenceCodec.readReport(text.toString()));
            Geofence fence = orRefused(() -> GeofenceCodec.readSent(text.toString()));
            if (fence != null) {
                kept++;
                String stored = GeofenceCodec.write(fence);
                assertThat(GeofenceCodec.write(GeofenceCodec.read(stored)))
                        .as("%s", text)
                        .isEqualTo(stored);
            }
        }
        assertThat(kept).isGreaterThan(1_000);
    }

    private static <T> @Nullable T orRefused(Supplier<T> read) {
        try {
            return read.get();
        } catch (IllegalArgumentException e) {
            assertThat(e.getMessage()).isNotBlank();
            return null;
        }
    }

    static Stream<String> tooComplex() {
        return Stream.of(
                HostileGeometries.bandWithCrossingHoles(200),
                HostileGeometries.slantedComb(1_600),
                HostileGeometries.combOverAntimeridian(1_400),
                HostileGeometries.overlappingTriangles(800));
    }

    @ParameterizedTest(name = "{index}")
    @MethodSource("tooComplex")
    void shouldRefuseAGeofenceThatIsTooComplexWhetherSentOrStored(String wkt) {
        assertThatThrownBy(() -> GeofenceCodec.readSent(wkt)).hasMessageStartingWith("geometry is too complex");
        assertThatThrownBy(() -> GeofenceCodec.read(wkt)).hasMessageStartingWith("geometry is too complex");
    }

    @Test
    void shouldRefuseNestingThatACommentHides() {
        String wkt =
                "#" + ")".repeat(1_500) + "\n" + "GEOMETRYCOLLECTION(".repeat(1_500) + "POINT(0 0)" + ")".repeat(1_500);

        assertThatThrownBy(() -> GeofenceCodec.readLocation(wkt)).hasMessage("not WKT: unexpected '#' at column 1");
    }
}
