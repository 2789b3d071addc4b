package io.hereabouts.model.entity;

import org.locationtech.jts.geom.Coordinate;

/** Thrown if a geometry breaks a topological rule of OGC Simple Features at a position, such as a self-intersection. */
public final class InvalidTopologyException extends IllegalArgumentException {

    private static final long serialVersionUID = 1L;

    private final Coordinate position;

    InvalidTopologyException(String message, Coordinate position) {
        super(message);
        this.position = position;
    }

    /** Returns the position in degrees. The longitude can exceed 180 if the geometry crosses the antimeridian. */
    public Coordinate position() {
        return position;
    }
}
