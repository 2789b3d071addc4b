package io.hereabouts.model.geofence;

import io.hereabouts.model.text.Decimals;
import java.util.List;
import net.sf.geographiclib.Constants;
import net.sf.geographiclib.Geodesic;
import net.sf.geographiclib.GeodesicMask;
import org.jspecify.annotations.Nullable;
import org.locationtech.jts.geom.Coordinate;
import org.locationtech.jts.geom.CoordinateXY;
import org.locationtech.jts.geom.Geometry;
import org.locationtech.jts.geom.GeometryFactory;

/** A point on the WGS 84 ellipsoid. Immutable, with value equality. */
public final class Location {

    private static final double RADIUS = Constants.WGS84_a;
    private static final double ECCENTRICITY_SQUARED = Constants.WGS84_f * (2 - Constants.WGS84_f);

    private static final double MEAN_RADIUS = 6_371_000;
    private static final double MAX_CHORD_METRES = 3_000;

    private static final GeometryFactory FACTORY = new GeometryFactory();

    private final double lon;
    private final double lat;

    // These are Earth-centered Cartesian coordinates in meters. They decide nearly every test against a circle.
    private final double x;
    private final double y;
    private final double z;

    /**
     * Creates a location.
     *
     * @param lon degrees east, -180 to 180
     * @param lat degrees north, -90 to 90
     * @throws IllegalArgumentException if a coordinate is out of range or NaN
     */
    public Location(double lon, double lat) {
        if (!isValid(lon, lat)) {
            throw new IllegalArgumentException(
                    "lon " + lon + ", lat " + lat + " is outside lon -180..180, lat -90..90");
        }
        // Adding 0.0 turns -0.0 into 0.0, so that equal locations have equal hash codes.
        this.lon = lon + 0.0;
        this.lat = lat + 0.0;
        double sin = Math.sin(Math.toRadians(lat));
        double normal = RADIUS / Math.sqrt(1 - ECCENTRICITY_SQUARED * sin * sin);
        double fromAxis = normal * Math.cos(Math.toRadians(lat));
        this.x = fromAxis * Math.cos(Math.toRadians(lon));
        this.y = fromAxis * Math.sin(Math.toRadians(lon));
        this.z = normal * (1 - ECCENTRICITY_SQUARED) * sin;
    }

    /** Returns whether the longitude is within ±180 and the latitude within ±90. Returns false for NaN. */
    public static boolean isValid(double lon, double lat) {
        return Math.abs(lon) <= 180 && Math.abs(lat) <= 90;
    }

    /** Returns whether this is exactly 0° 0°, which many GPS receivers report while they have no fix. */
    public boolean isNoFix() {
        return lon == 0 && lat == 0;
    }

    public double lon() {
        return lon;
    }

    public double lat() {
        return lat;
    }

    /** Returns the location as a new JTS point in lon/lat. */
    public Geometry point() {
        return FACTORY.createPoint(new CoordinateXY(lon, lat));
    }

    /**
     * Returns the line to another location, straight in lon/lat and the short way around the Earth. The list has two
     * parts if the line crosses the antimeridian, and otherwise one.
     */
    List<Geometry> lineTo(Location to) {
        if (Math.abs(to.lon - lon) <= 180) {
            return List.of(lineTo(to.lon, to.lat));
        }
        double before = 180 - Math.abs(lon);
        double cut = before == 0 ? lat : lat + (to.lat - lat) * before / (before + (180 - Math.abs(to.lon)));
        return List.of(lineTo(Math.copySign(180, lon), cut), to.lineTo(Math.copySign(180, to.lon), cut));
    }

    private Geometry lineTo(double toLon, double toLat) {
        return lon == toLon && lat == toLat
                ? point()
                : FACTORY.createLineString(
                        new Coordinate[] {new CoordinateXY(lon, lat), new CoordinateXY(toLon, toLat)});
    }

    /** Returns the squared length of the straight line through the Earth to another location, in square meters. */
    double chordSquared(Location other) {
        double dx = x - other.x;
        double dy = y - other.y;
        double dz = z - other.z;
        return dx * dx + dy * dy + dz * dz;
    }

    /** Returns the geodesic distance to another location, in meters (Karney 2013). */
    public double distance(Location other) {
        return Geodesic.WGS84.Inverse(lat, lon, other.lat, other.lon, GeodesicMask.DISTANCE).s12;
    }

    /**
     * Returns the {@link #distance} to another location, wrong by less than 1 µm. Up to 3 km, it is the arc over the
     * chord on a sphere, which takes a few nanoseconds in place of the microseconds of a geodesic. That arc is at most
     * 28 µm longer than the chord, and the curvature of the ellipsoid changes this excess by about 1 %.
     */
    public double fastDistance(Location other) {
        double squared = chordSquared(other);
        return squared > MAX_CHORD_METRES * MAX_CHORD_METRES
                ? distance(other)
                : Math.sqrt(squared) * (1 + squared / (24 * MEAN_RADIUS * MEAN_RADIUS));
    }

    @Override
    public boolean equals(@Nullable Object other) {
        return other instanceof Location that && lon == that.lon && lat == that.lat;
    }

    @Override
    public int hashCode() {
        return 31 * Double.hashCode(lon) + Double.hashCode(lat);
    }

    /** Returns the location as WKT, such as {@code POINT (13.4 52.5)}. */
    @Override
    public String toString() {
        return "POINT (" + Decimals.format(lon) + " " + Decimals.format(lat) + ")";
    }
}
