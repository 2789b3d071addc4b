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

    private static final GeometryFactory FACTORY = new GeometryFactory();

    private final double lon;
    private final double lat;

    // earth-centred, in metres: nearly every test against a circle needs nothing else
    private final double x;
    private final double y;
    private final double z;

    /**
     * @param lon degrees east, -180 to 180
     * @param lat degrees north, -90 to 90
     * @throws IllegalArgumentException if one is out of range or not a number
     */
    public Location(double lon, double lat) {
        if (!isValid(lon, lat)) {
            throw new IllegalArgumentException(
                    "lon " + lon + ", lat " + lat + " is outside lon -180..180, lat -90..90");
        }
        // without -0
        this.lon = lon + 0.0;
        this.lat = lat + 0.0;
        double sin = Math.sin(Math.toRadians(lat));
        double normal = RADIUS / Math.sqrt(1 - ECCENTRICITY_SQUARED * sin * sin);
        double fromAxis = normal * Math.cos(Math.toRadians(lat));
        this.x = fromAxis * Math.cos(Math.toRadians(lon));
        this.y = fromAxis * Math.sin(Math.toRadians(lon));
        this.z = normal * (1 - ECCENTRICITY_SQUARED) * sin;
    }

    /** Whether the constructor takes these degrees. */
    public static boolean isValid(double lon, double lat) {
        return Math.abs(lon) <= 180 && Math.abs(lat) <= 90;
    }

    /** Whether this is exactly 0° 0°, which many GPS receivers report while they have no fix. */
    public boolean isNoFix() {
        return lon == 0 && lat == 0;
    }

    public double lon() {
        return lon;
    }

    public double lat() {
        return lat;
    }

    /** The location as a new JTS point in lon/lat. */
    public Geometry point() {
        return FACTORY.createPoint(new CoordinateXY(lon, lat));
    }

    /** The straight line in lon/lat, the short way round: one part, or one on each side of the antimeridian. */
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

    /** The square of the straight distance through the Earth, in metres. */
    double chordSquared(Location other) {
        double dx = x - other.x;
        double dy = y - other.y;
        double dz = z - other.z;
        return dx * dx + dy * dy + dz * dz;
    }

    /** The geodesic distance in metres (Karney 2013). */
    public double distance(Location other) {
        return Geodesic.WGS84.Inverse(lat, lon, other.lat, other.lon, GeodesicMask.DISTANCE).s12;
    }

    @Override
    public boolean equals(@Nullable Object other) {
        return other instanceof Location that && lon == that.lon && lat == that.lat;
    }

    @Override
    public int hashCode() {
        return 31 * Double.hashCode(lon) + Double.hashCode(lat);
    }

    /** As WKT. */
    @Override
    public String toString() {
        return "POINT (" + Decimals.format(lon) + " " + Decimals.format(lat) + ")";
    }
}
