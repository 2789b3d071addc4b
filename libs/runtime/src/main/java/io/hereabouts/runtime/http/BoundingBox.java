package io.hereabouts.runtime.http;

import io.hereabouts.model.geofence.Location;
import io.hereabouts.model.text.Decimals;
import java.util.List;
import java.util.stream.Stream;
import org.locationtech.jts.geom.Coordinate;
import org.locationtech.jts.geom.Envelope;

/**
 * The value of the query parameter {@code bbox}, in degrees. The box crosses the antimeridian if west is greater than
 * east (RFC 7946, 5.2).
 */
public record BoundingBox(double west, double south, double east, double north) {

    /**
     * Validates the bounds.
     *
     * @throws IllegalArgumentException if a bound is out of range, or south is greater than north
     */
    public BoundingBox {
        if (!Location.isValid(west, south) || !Location.isValid(east, north) || south > north) {
            throw new IllegalArgumentException(
                    "expected longitudes from -180 to 180, latitudes from -90 to 90, and south below north");
        }
    }

    /**
     * Parses {@code west,south,east,north}, or {@code west,south,bottom,east,north,top}. The heights are validated and
     * then ignored, because geometries have no height.
     *
     * @throws IllegalArgumentException if the text is invalid; the message describes the expected format
     */
    public static BoundingBox parse(String text) {
        List<String> parts = Stream.of(text.split(",", -1)).map(String::strip).toList();
        if ((parts.size() != 4 && parts.size() != 6) || !parts.stream().allMatch(Decimals::isDecimal)) {
            throw new IllegalArgumentException("expected west,south,east,north in degrees");
        }
        double[] numbers = parts.stream().mapToDouble(Decimals::parse).toArray();
        if (numbers.length == 6 && numbers[2] > numbers[5]) {
            throw new IllegalArgumentException("expected west,south,bottom,east,north,top with bottom below top");
        }
        return new BoundingBox(numbers[0], numbers[1], numbers[numbers.length / 2], numbers[numbers.length / 2 + 1]);
    }

    /** Returns the width of the box in degrees of longitude, from 0 to 360. */
    public double width() {
        return east - west + (west > east ? 360 : 0);
    }

    /** Returns whether a position (x is the longitude, y the latitude) is inside the box or on its boundary. */
    public boolean contains(Coordinate at) {
        return intersects(new Envelope(at));
    }

    public boolean intersects(Envelope box) {
        boolean reachesWest = box.getMaxX() >= west;
        boolean reachesEast = box.getMinX() <= east;
        return box.getMaxY() >= south
                && box.getMinY() <= north
                && (west > east ? reachesWest || reachesEast : reachesWest && reachesEast);
    }

    /** Returns the box as one envelope, or as two envelopes if it crosses the antimeridian. */
    public List<Envelope> envelopes() {
        return west <= east
                ? List.of(new Envelope(west, east, south, north))
                : List.of(new Envelope(west, 180, south, north), new Envelope(-180, east, south, north));
    }
}
