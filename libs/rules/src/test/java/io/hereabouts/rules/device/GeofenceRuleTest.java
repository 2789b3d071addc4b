package io.hereabouts.rules.device;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.hereabouts.model.geofence.Area;
import io.hereabouts.model.geofence.Location;
import io.hereabouts.model.geofence.Polygons;
import io.hereabouts.runtime.settings.InvalidDocumentException;
import io.hereabouts.runtime.settings.StrictObject;
import io.hereabouts.schemas.geometry.GeofenceCodec;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Tests the special cases of {@code geofence: {geometry: …}}. {@code AreaGeofencesIT} compares it with PostGIS. */
class GeofenceRuleTest {

    private static final String SQUARE = "{'type': 'Polygon', 'coordinates': [[[1,1],[1,2],[2,2],[2,1],[1,1]]]}";

    private static Mapping mapping(String keys) throws InvalidDocumentException {
        return StrictObject.readYaml("to: out\nfields: {}\n" + keys, "", Mapping::readForFeed);
    }

    private static Derivation derive(Mapping mapping, String geometry) {
        String payload = ("{'radius': 7, 'area': " + geometry + "}").replace('\'', '"');
        return mapping.derive(new DeviceMessage("", UTF_8.encode(payload), "", "", 0));
    }

    private static String geofence(Mapping mapping, String geometry) {
        Derivation derivation = derive(mapping, geometry);
        assertThat(derivation.problems()).isEmpty();
        return Objects.requireNonNull(
                derivation.publications().get(0).metadata().geofence());
    }

    private static String geofence(String geometry, Object distance) throws InvalidDocumentException {
        return geofence(mapping("geofence: {geometry: /area, distance: " + distance + "}"), geometry);
    }

    @ParameterizedTest(name = "{0}")
    @CsvSource(delimiter = '|', textBlock = """
            hole      | 0    | Polygon    | [[[1,1],[5,1],[5,5],[1,5],[1,1]],[[2,2],[4,2],[4,4],[2,2]]] | 2 3 | 3 2.5
            bow tie   | 0    | Polygon    | [[[1,1],[3,3],[3,1],[1,3],[1,1]]]           | 2.9 2        | 2 2.9
            collapsed | 1000 | Polygon    | [[[1,1],[2,1],[1,1],[1,1]]]                 | 1.5 1.009    | 1.5 1.0093
            heights   | 1000 | LineString | [[1,1,500],[2,1,900]]                       | 1.5 1.009    | 1.5 1.0093
            no length | 1000 | LineString | [[1,1],[1,1]]                               | 1 1.009      | 1 1.0093
            jump      | 0    | Polygon    | [[[179,1],[-179,1],[-179,2],[179,1]]]       | -179.5 1.1   | 0 1.1
            bad jump  | 0    | Polygon    | [[[179,1],[-178,4],[-178,1],[179,4],[179,1]]] | -178.1 2.5 | -179.5 3.9
            unrolled  | 1000 | LineString | [[179,1],[181,1]]                           | -178.992 1   | -178.99 1
            beside    | 1000 | MultiPoint | [[179.999,1]]                               | -179.993 1   | -179.991 1
            pole      | 5000 | MultiPoint | [[10,89.99]]                                | -170 89.97   | 10 89.9
            band      | 1000 | Polygon    | [[[-180,1],[180,1],[180,2],[-180,2],[-180,1]]] | 0 2.009   | 0 2.01
            far       | 3e7  | MultiPoint | [[10,10]]                                   | -170 -10     |
            """)
    void shouldCoverTheGeometryAndTheDistance(
            String name, String distance, String type, String coordinates, String inside, String outside)
            throws Exception {
        Area area = (Area) GeofenceCodec.readSent(
                geofence("{'type': '" + type + "', 'coordinates': " + coordinates + "}", distance));

        assertThat(area.covers(at(inside))).isTrue();
        assertThat(outside != null && area.covers(at(outside))).isFalse();
    }

    private static Location at(String lonLat) {
        return GeofenceCodec.readLocation("POINT (" + lonLat + ")");
    }

    @Test
    void shouldKeepPolygonsAndCirclesExact() throws Exception {
        String point = "{'type': 'Point', 'coordinates': [8, 9]}";

        assertThat(geofence(point, "/radius")).isEqualTo("CIRCLE (8 9, 7)");
        assertThat(geofence("{'type': 'GeometryCollection', 'geometries': [" + point + "," + SQUARE + "]}", "null"))
                .isEqualTo("POLYGON ((1 1, 1 2, 2 2, 2 1, 1 1))");
    }

    @Test
    void shouldSimplifyAShortTextWithTooManySegmentsAtOneLatitude() throws Exception {
        String comb = IntStream.range(0, 500)
                .mapToObj(i -> "[1.%03d,%s]".formatted(i, i % 2 == 0 ? "1.001" : "1.01"))
                .collect(Collectors.joining(",", "{'type': 'Polygon', 'coordinates': [[[1,1],", ",[1.5,1],[1,1]]]}"));

        Polygons area = (Polygons) GeofenceCodec.readSent(geofence(comb, 0));

        assertThat(area.segmentsAtOneLatitude()).isLessThanOrEqualTo(GeofenceCodec.MAX_SEGMENTS_AT_ONE_LATITUDE);
        assertThat(area.covers(at("1.001 1.01"))).isTrue();
    }

    @Test
    void shouldComputeTheGeofenceOfAnUnchangedAreaOnlyOnceAndAlikeAfterARestart() throws Exception {
        Mapping mapping = mapping("geofence: {geometry: /area, distance: 50}");

        String first = geofence(mapping, SQUARE);

        assertThat(geofence(mapping, SQUARE)).isSameAs(first).isEqualTo(geofence(SQUARE, 50));
        assertThat(geofence(mapping, SQUARE.replace("[2,2]", "[2,3]"))).isNotEqualTo(first);
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', quoteCharacter = '"', textBlock = """
            5          | null                                                   | /area has no value
            5          | {'type': 'GeometryCollection', 'geometries': []}       | geometry is EMPTY
            5          | {'type': 'LineString', 'coordinates': [[1,1],[1,91]]}  | is outside lon -180..180
            0          | {'type': 'LineString', 'coordinates': [[1,1],[1,2]]}   | needs a distance
            0          | {'type': 'Point', 'coordinates': [1,1]}                | needs a distance
            /unknown   | {'type': 'Point', 'coordinates': [1,1]}                | /unknown has no value
            1 - 2      | {'type': 'Point', 'coordinates': [1,1]}                | 1 - 2 is negative
            """)
    void shouldLeaveOutAnItemWithoutAnArea(String distance, String geometry, String reason) throws Exception {
        Derivation derivation = derive(mapping("geofence: {geometry: /area, distance: " + distance + "}"), geometry);

        assertThat(derivation.publications()).isEmpty();
        assertThat(derivation.problems()).singleElement().asString().contains("geofence: ", reason);
    }

    @Test
    void shouldTryABadGeometryOnlyOnce() throws Exception {
        Mapping mapping = mapping("geofence: {geometry: /area}");
        String line = "{'type': 'LineString', 'coordinates': [[1,1],[1,2]]}";

        String reason = derive(mapping, line).problems().get(0).reason();

        assertThat(derive(mapping, line).problems().get(0).reason()).isSameAs(reason);
    }

    @Test
    void shouldTryAGeometryAgainIfOthersHaveUsedUpTheBudget() throws Exception {
        Mapping mapping = withSmallBudget();
        Derivation first = mapping.derive(squares(0, 100));
        Derivation.Problem interrupted = first.problems().get(0);
        int index = first.publications().size();

        assertThat(interrupted.toString()).startsWith("item " + index + ", geofence: ");
        assertThat(mapping.derive(squares(index, index + 1)).publications()).hasSize(1);
    }

    @Test
    void shouldBlameTheAreasIfTheyUseUpTheBudget() throws Exception {
        assertThat(withSmallBudget().derive(squares(0, 100)).problems())
                .hasSize(2)
                .allMatch(problem -> problem.reason().endsWith("send fewer or simpler areas at once"));
    }

    @Test
    void shouldShareOneBudgetAmongAllPages() throws Exception {
        List<DeviceMessage> pages =
                IntStream.range(0, 100).mapToObj(i -> squares(i, i + 1)).toList();

        Derivation derivation = withSmallBudget().derive(pages);

        assertThat(derivation.publications()).hasSizeBetween(2, 99);
        assertThat(derivation.problems()).last().asString().contains("each: ", "too much");
    }

    /** Returns a mapping whose budget suffices for some of the {@link #squares}, but not for a hundred. */
    private static Mapping withSmallBudget() throws InvalidDocumentException {
        MappingLimits limits = new MappingLimits("feed", 1_000, 100_000, 1 << 20, 50_000, 1 << 20);
        return StrictObject.readYaml(
                "{each: payload, to: out, fields: {}, geofence: {geometry: item}}",
                "",
                keys -> new Mapping(keys, Set.of(), List.of(), limits));
    }

    /** Returns a list of polygons that differ in one corner. */
    private static DeviceMessage squares(int from, int to) {
        String list = IntStream.range(from, to)
                .mapToObj(i -> SQUARE.replace("[2,2]", "[" + (2 + i) + ",2]"))
                .collect(Collectors.joining(",", "[", "]"));
        return new DeviceMessage("", UTF_8.encode(list.replace('\'', '"')), "", "", 0);
    }

    @Test
    void shouldRefuseAnInvalidSection() {
        assertThatThrownBy(() -> mapping("geofence: {distance: -5}"))
                .hasMessageContainingAll("geofence.geometry: is missing", "geofence.distance: is negative");
    }

    @Test
    void shouldAcceptANumberAsTheDistanceInJson() throws Exception {
        Mapping mapping = StrictObject.readJson(
                "{\"to\": \"out\", \"geofence\": {\"geometry\": \"/area\", \"distance\": 50}}",
                "",
                Mapping::readForFeed);

        assertThat(geofence(mapping, SQUARE)).isEqualTo(geofence(SQUARE, 50));
    }

    @Test
    void shouldGiveTheGeofenceToAMessageThatDerivesNothing() throws Exception {
        ByteBuffer payload = UTF_8.encode(SQUARE.replace('\'', '"'));
        PublishRule rule = PublishRule.parse("topic: in\ngeofence: {geometry: payload, distance: 50}");

        PublishRule.Match match = Objects.requireNonNull(rule.match(new DeviceMessage("in", payload, "c", "u", 0)));

        assertThat(match.metadata().geofence()).isEqualTo(geofence(SQUARE, 50));
    }

    @Test
    void shouldReportAnAreaThatBecomesOnlyAPoint() throws Exception {
        String location = "location: {geometry: /area}\n";
        String line = "{'type': 'LineString', 'coordinates': [[1,1],[1,2]]}";

        assertThat(derive(mapping(location), SQUARE).areaAsPoint()).isEqualTo("/area");
        assertThat(derive(mapping(location + "geofence: AROUND (5)"), SQUARE).areaAsPoint())
                .isEqualTo("/area");
        assertThat(derive(mapping(location + "geofence: {geometry: /area}"), SQUARE)
                        .areaAsPoint())
                .isNull();
        assertThat(derive(mapping(location), line).areaAsPoint()).isNull();
    }
}
