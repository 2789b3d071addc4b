package io.hereabouts.console.state;

import org.locationtech.jts.geom.Coordinate;

/**
 * The part of the Earth that a map shows, in degrees. It crosses the antimeridian if west is greater than east
 * (RFC 7946, 5.2).
 */
public record Viewport(double west, double south, double east, double north) {

    /** @throws IllegalArgumentException if a bound is out of range, or south is greater than north */
    public Viewport {
        if (Math.abs(west) > 180 || Math.abs(east) > 180 || south < -90 || south > north || north > 90) {
            throw new IllegalArgumentException(
                    "expected west,south,east,north with lon -180..180, lat -90..90, and south below north");
        }
    }

    /** @throws IllegalArgumentException unless the text is {@code west,south,east,north} */
    public static Viewport parse(String text) {
        double[] degrees = QueryParser.numbers(text, "west,south,east,north");
        return new Viewport(degrees[0], degrees[1], degrees[2], degrees[3]);
    }

    double width() {
        return east - west + (west > east ? 360 : 0);
    }

    boolean contains(Coordinate at) {
        return at.y >= south
                && at.y <= north
                && (west > east ? at.x >= west || at.x <= east : at.x >= west && at.x <= east);
    }
}
