package io.hereabouts.system;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.hereabouts.bridge.delivery.MessageFences;
import io.hereabouts.model.geofence.Area;
import io.hereabouts.model.geofence.Location;
import io.hereabouts.model.geofence.Polygons;
import io.hereabouts.rules.device.Derivation.Derived;
import io.hereabouts.rules.device.DeviceMessage;
import io.hereabouts.rules.device.PublishRule;
import io.hereabouts.schemas.geometry.GeometryCodec;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Random;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.locationtech.jts.geom.Coordinate;
import org.locationtech.jts.geom.Geometry;
import org.locationtech.jts.geom.LineSegment;
import org.locationtech.jts.geom.util.LinearComponentExtracter;

/**
 * Compares the geofences of {@code geofence: {geometry: …}} with the distances that PostGIS computes, at random points
 * and all along the border of each geofence. The tolerances are those of docs/reference/rules.md.
 */
class AreaGeofencesIT {

    @ParameterizedTest
    @CsvSource({"0, true", "300, true", "5000, false", "200000, false"})
    void shouldCoverGeneratedFires(int metres, boolean exceedsLimits) throws Exception {
        try (WarningFeed feed = WarningFeed.generated()) {
            compare(feed, metres, exceedsLimits, 5);
        }
    }

    @ParameterizedTest
    @CsvSource({"0, true, 23", "5000, false, 30"})
    @Tag("real-data")
    void shouldCoverTheFiresOfNewSouthWales(int metres, boolean exceedsLimits, int areas) throws Exception {
        try (WarningFeed feed = WarningFeed.published("nsw-fires-2020-02-14")) {
            compare(feed, metres, exceedsLimits, areas);
        }
    }

    /** One of the roadworks has an empty geometry. */
    @Test
    @Tag("real-data")
    void shouldCoverTheRoadworksOfBerlin() throws Exception {
        try (WarningFeed feed = WarningFeed.published("berlin-roadworks-2023-02-06")) {
            compare(feed, 50, /* exceedsLimits= */ false, 227);
        }
    }

    /** @param exceedsLimits whether some areas need more than the usual tolerance, but at most 1 % of their width */
    private static void compare(WarningFeed feed, int metres, boolean exceedsLimits, int areas) throws Exception {
        PublishRule rule = PublishRule.parse(
                "{topic: in, each: /features, to: out, geofence: {geometry: item.geometry, distance: " + metres + "}}");
        DeviceMessage message = new DeviceMessage("in", UTF_8.encode(feed.json.toString()), "", "", 0);
        List<Derived> warnings =
                Objects.requireNonNull(rule.match(message)).derive().publications();
        assertThat(warnings).hasSize(areas);
        Random random = new Random(3);
        for (Derived warning : warnings) {
            int feature = Objects.requireNonNull(warning.index());
            Area geofence = (Area)
                    MessageFences.read(Objects.requireNonNull(warning.metadata().geofence()));
            double width = 100_000
                    * GeometryCodec.readGeoJson(feed.geometry(feature))
                            .getEnvelopeInternal()
                            .getWidth();
            double farthest = metres + Math.max(5 + 0.02 * metres, exceedsLimits ? 0.01 * width : 0);

            List<Location> points = feed.pointsAround(feature, 2 * farthest, 200, random);
            List<Double> distances = feed.distances(feature, metres > 0, points);
            for (int i = 0; i < points.size(); i++) {
                assertThat(geofence.covers(points.get(i)) ? distances.get(i) <= farthest : distances.get(i) > metres)
                        .as("%s is %s m from feature %s", points.get(i), distances.get(i), feature)
                        .isTrue();
            }
            assertThat(feed.distances(feature, metres > 0, border(geofence)))
                    .as("the border of feature %s", feature)
                    .allSatisfy(distance -> assertThat(distance).isBetween((double) metres, farthest));
        }
    }

    /** Returns the corners of a geofence and the middles of its sides, except where it is cut at the antimeridian. */
    private static List<Location> border(Area geofence) {
        List<Location> border = new ArrayList<>();
        if (geofence instanceof Polygons polygons) {
            for (Object ring : LinearComponentExtracter.getLines(polygons.geometry())) {
                Coordinate[] corners = ((Geometry) ring).getCoordinates();
                for (int i = 1; i < corners.length; i++) {
                    Stream.of(corners[i], LineSegment.midPoint(corners[i - 1], corners[i]))
                            .filter(at -> Math.abs(at.x) < 180)
                            .forEach(at -> border.add(new Location(at.x, at.y)));
                }
            }
        }
        return border;
    }
}
