package io.hereabouts.system;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import io.hereabouts.model.geofence.Location;
import io.hereabouts.schemas.geometry.GeometryCodec;
import io.hereabouts.testkit.data.PublishedData;
import io.hereabouts.testkit.postgis.TestPostgis;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.StringJoiner;
import java.util.stream.Stream;
import java.util.zip.GZIPInputStream;
import net.sf.geographiclib.Geodesic;
import net.sf.geographiclib.GeodesicData;
import org.locationtech.jts.geom.Coordinate;

/** Feeds of warnings with areas, points around these areas, and PostGIS as the oracle for their distances. */
final class WarningFeed implements AutoCloseable {

    private static final ObjectMapper JSON = new ObjectMapper();

    /** Segments are straight in lon/lat, so they get further positions before PostGIS reads them as geodesics. */
    private static final String DISTANCES = """
            WITH parts AS (SELECT (ST_Dump(ST_Force2D(ST_GeomFromGeoJSON(?)))).geom AS part),
            shape AS MATERIALIZED (
              SELECT ST_UnaryUnion(ST_Collect(ST_MakeValid(part, 'method=structure keepcollapsed=false'))
                         FILTER (WHERE ST_Dimension(part) = 2)) AS interior,
                     ST_Segmentize(ST_Collect(CASE WHEN ST_Dimension(part) = 2 THEN ST_Boundary(part) ELSE part END),
                                   0.005)::geography AS outline
              FROM parts WHERE ? OR ST_Dimension(part) = 2)
            SELECT CASE WHEN ST_Intersects(interior, at::geometry) THEN 0 ELSE ST_Distance(outline, at) END
            FROM shape, unnest(?::geography[]) WITH ORDINALITY AS points (at, number) ORDER BY number
            """;

    final JsonNode json;
    private final Connection postgis;

    private WarningFeed(JsonNode json) throws SQLException {
        TestPostgis.Database database = TestPostgis.shared().newDatabase();
        this.json = json;
        this.postgis = DriverManager.getConnection(database.url(), database.user(), database.password());
    }

    /** Reads a file of the data set {@code feeds}. */
    static WarningFeed published(String name) throws IOException, SQLException {
        try (InputStream in = new GZIPInputStream(
                Files.newInputStream(PublishedData.require("feeds").resolve("feeds/" + name + ".geojson.gz")))) {
            return new WarningFeed(JSON.readTree(in));
        }
    }

    /**
     * Generates fires in the form of New South Wales's feed. They overlap, have holes, cross themselves, exceed the
     * limits of a geofence, reach over the antimeridian, or span many degrees in the far north.
     */
    static WarningFeed generated() throws IOException, SQLException {
        Random random = new Random(5);
        List<String> polygons = List.of(
                "[" + ring(149, -35, 0.3, 3_000, random) + "," + ring(149, -35, 0.12, 50, random) + "]",
                "[" + ring(149.3, -35, 0.05, 200, random) + "]",
                "[[[150,-36],[150.4,-35.6],[150.4,-36],[150,-35.6],[150,-36]]]",
                "[" + ring(179.9, -17, 0.07, 40, random) + "]",
                "[[[10,58],[28,71],[20,71],[10,58]]]");
        StringJoiner features = new StringJoiner(",", "{\"features\": [", "]}");
        for (int i = 0; i < polygons.size(); i++) {
            features.add("""
                    {"id": %d, "properties": {"guid": "fire-%<d", "title": "Fire %<d"},
                     "geometry": {"type": "GeometryCollection", "geometries": [
                       {"type": "Point", "coordinates": %s}, {"type": "Polygon", "coordinates": %s}]}}
                    """.formatted(i, JSON.readTree(polygons.get(i)).at("/0/0"), polygons.get(i)));
        }
        return new WarningFeed(JSON.readTree(features.toString()));
    }

    private static String ring(double lon, double lat, double degrees, int positions, Random random) {
        List<String> ring = new ArrayList<>();
        for (int i = 0; i < positions; i++) {
            double angle = 2 * Math.PI * i / positions;
            double radius = degrees * (1 + 0.2 * Math.sin(7 * angle) + 0.002 * random.nextDouble());
            ring.add("[" + (lon + radius * Math.cos(angle)) + "," + (lat + radius * Math.sin(angle)) + ",310]");
        }
        return "[" + String.join(",", ring) + "," + ring.get(0) + "]";
    }

    JsonNode geometry(int feature) {
        return json.at("/features/" + feature + "/geometry");
    }

    int size() {
        return json.get("features").size();
    }

    /** Returns random points that are at most some meters from a position of a feature. */
    List<Location> pointsAround(int feature, double metres, int count, Random random) {
        Coordinate[] positions = GeometryCodec.readGeoJson(geometry(feature)).getCoordinates();
        return Stream.generate(() -> {
                    Coordinate from = positions[random.nextInt(positions.length)];
                    GeodesicData to =
                            Geodesic.WGS84.Direct(from.y, from.x, random.nextDouble(360), random.nextDouble(metres));
                    return new Location(to.lon2, to.lat2);
                })
                .limit(count)
                .toList();
    }

    /**
     * Returns the meters from a feature to each point.
     *
     * @param withLines whether the feature's points and lines count, and not only its polygons
     */
    List<Double> distances(int feature, boolean withLines, List<Location> points) throws SQLException {
        try (PreparedStatement sql = postgis.prepareStatement(DISTANCES)) {
            sql.setString(1, geometry(feature).toString());
            sql.setBoolean(2, withLines);
            sql.setArray(
                    3,
                    postgis.createArrayOf(
                            "text", points.stream().map(Location::toString).toArray()));
            List<Double> metres = new ArrayList<>();
            try (ResultSet rows = sql.executeQuery()) {
                while (rows.next()) {
                    metres.add(rows.getDouble(1));
                }
            }
            return metres;
        }
    }

    @Override
    public void close() throws SQLException {
        postgis.close();
    }
}
