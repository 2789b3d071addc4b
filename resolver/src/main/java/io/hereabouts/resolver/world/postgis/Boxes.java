package io.hereabouts.resolver.world.postgis;

import org.jspecify.annotations.Nullable;
import org.locationtech.jts.geom.Envelope;
import org.postgresql.geometric.PGbox;
import org.postgresql.geometric.PGpoint;

/** Reads bounding boxes from the database. No state. */
final class Boxes {

    private Boxes() {}

    /** The same box, to the last bit; an empty one for NULL, which an entity without geometry has. */
    static Envelope envelope(@Nullable PGbox box) {
        PGpoint[] corners = box == null ? null : box.point;
        if (corners == null) {
            return new Envelope();
        }
        return new Envelope(corners[0].x, corners[1].x, corners[0].y, corners[1].y);
    }
}
