package io.hereabouts.console.tiles;

import io.hereabouts.console.http.Request;
import io.javalin.http.Context;
import java.util.Arrays;
import org.locationtech.jts.geom.Coordinate;
import org.locationtech.jts.geom.Envelope;
import org.locationtech.jts.geom.Geometry;
import org.locationtech.jts.geom.GeometryFactory;
import org.locationtech.jts.geom.util.GeometryEditor;

/**
 * A map tile of Web Mercator in the XYZ scheme. The methods convert between degrees and the tile's pixel coordinates,
 * whose origin is the tile's southwest corner.
 */
record Tile(int z, int x, int y) {

    static final int PIXELS = 512;

    private static final int MAX_ZOOM = 22;

    /** The latitude to which coordinates are clamped, because Web Mercator projects the poles to infinity. */
    private static final double MAX_LATITUDE = 89.9;

    /**
     * Parses the path parameters {@code z}, {@code x} and {@code y}.
     *
     * @throws HttpStatusException 400 if they do not identify a tile
     */
    static Tile of(Context http) {
        int z = Request.number("z", http.pathParam("z"), MAX_ZOOM);
        int last = (1 << z) - 1;
        return new Tile(
                z, Request.number("x", http.pathParam("x"), last), Request.number("y", http.pathParam("y"), last));
    }

    Envelope toDegrees(Envelope pixels) {
        return new Envelope(lon(pixels.getMinX()), lon(pixels.getMaxX()), lat(pixels.getMinY()), lat(pixels.getMaxY()));
    }

    Envelope toPixels(Envelope degrees) {
        return new Envelope(
                east(degrees.getMinX()), east(degrees.getMaxX()), north(degrees.getMinY()), north(degrees.getMaxY()));
    }

    Geometry toPixels(Geometry degrees) {
        return new GeometryEditor(new GeometryFactory()).edit(degrees, new GeometryEditor.CoordinateOperation() {
            @Override
            public Coordinate[] edit(Coordinate[] positions, Geometry unused) {
                return Arrays.stream(positions)
                        .map(at -> new Coordinate(east(at.x), north(at.y)))
                        .toArray(Coordinate[]::new);
            }
        });
    }

    private double east(double lon) {
        return ((lon + 180) / 360 * (1 << z) - x) * PIXELS;
    }

    private double north(double lat) {
        double radians = Math.toRadians(Math.clamp(lat, -MAX_LATITUDE, MAX_LATITUDE));
        double fromTop = (1 - Math.log(Math.tan(Math.PI / 4 + radians / 2)) / Math.PI) / 2;
        return (y + 1 - fromTop * (1 << z)) * PIXELS;
    }

    private double lon(double east) {
        return (x + east / PIXELS) / (1 << z) * 360 - 180;
    }

    private double lat(double north) {
        return Math.toDegrees(Math.atan(Math.sinh(Math.PI * (1 - 2 * (y + 1 - north / PIXELS) / (1 << z)))));
    }
}
