package io.hereabouts.world.importing;

import org.locationtech.jts.geom.Geometry;

/** The kind of a feature's geometry. A rule for OpenStreetMap tags can be restricted to some of these kinds. */
public enum Shape {
    POINT,
    LINE,
    AREA;

    /** Returns the shape that corresponds to the highest dimension in the geometry. */
    static Shape of(Geometry geometry) {
        return switch (geometry.getDimension()) {
            case 2 -> AREA;
            case 1 -> LINE;
            default -> POINT;
        };
    }
}
