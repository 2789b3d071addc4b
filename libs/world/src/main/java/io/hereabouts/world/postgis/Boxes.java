package io.hereabouts.world.postgis;

import org.jspecify.annotations.Nullable;
import org.locationtech.jts.geom.Envelope;
import org.postgresql.geometric.PGbox;
import org.postgresql.geometric.PGpoint;

/** The conversion of PostgreSQL boxes to JTS envelopes. Stateless. */
final class Boxes {

    private Boxes() {}

    /**
     * Converts a box to an envelope without loss of precision. Returns an empty envelope for null, which is the box of
     * an entity without a geometry.
     */
    static Envelope envelope(@Nullable PGbox box) {
        PGpoint[] corners = box == null ? null : box.point;
        if (corners == null) {
            return new Envelope();
        }
        return new Envelope(corners[0].x, corners[1].x, corners[0].y, corners[1].y);
    }
}
