package io.hereabouts.model.geofence;

import java.util.Collection;
import java.util.List;
import java.util.function.Consumer;
import java.util.function.Function;
import org.locationtech.jts.geom.Coordinate;
import org.locationtech.jts.geom.Envelope;
import org.locationtech.jts.geom.Geometry;
import org.locationtech.jts.index.hprtree.HPRtree;

/**
 * Finds candidates among a fixed set of areas, by JTS's packed Hilbert R-tree. It takes about 50 bytes for each area,
 * where the changeable {@link FenceIndex} can take a kilobyte. A lookup takes logarithmic time. Immutable and
 * thread-safe.
 *
 * @param <T> what an area stands for
 */
public final class PackedFenceIndex<T> {

    /** A line is looked up in pieces of about 500 m, because the box around a long diagonal holds too many areas. */
    private static final double PIECE_DEGREES = 0.005;

    private static final int MAX_PIECES = 1_024;

    /** Degrees; more than the rounding error of the point at which two pieces meet. */
    private static final double ROUNDING = 1e-9;

    private final HPRtree tree = new HPRtree();

    /** @param boxes gives the {@linkplain Area#boxes boxes} of a value's area */
    public PackedFenceIndex(Collection<T> values, Function<T, List<Envelope>> boxes) {
        values.forEach(value -> boxes.apply(value).forEach(box -> tree.insert(box, value)));
        tree.build();
    }

    /** Visits the values of all areas that cover the location, and of some areas near it; some more than once. */
    public void forEachCandidate(Location location, Consumer<T> each) {
        query(new Envelope(location.lon(), location.lon(), location.lat(), location.lat()), each);
    }

    /**
     * Visits the values of all areas that the straight line between the locations meets, and of some areas near that
     * line; some more than once. The line goes the short way round, as in {@link Area#isCrossedBy}.
     */
    public void forEachCandidate(Location from, Location to, Consumer<T> each) {
        for (Geometry part : from.lineTo(to)) {
            Coordinate[] ends = part.getCoordinates();
            Coordinate start = ends[0];
            double east = ends[ends.length - 1].x - start.x;
            double north = ends[ends.length - 1].y - start.y;
            int pieces = (int) Math.min(MAX_PIECES, 1 + Math.min(Math.abs(east), Math.abs(north)) / PIECE_DEGREES);
            for (int i = 0; i < pieces; i++) {
                Envelope box = new Envelope(
                        start.x + east * i / pieces,
                        start.x + east * (i + 1) / pieces,
                        start.y + north * i / pieces,
                        start.y + north * (i + 1) / pieces);
                box.expandBy(ROUNDING);
                query(box, each);
            }
        }
    }

    @SuppressWarnings("unchecked") // Only the constructor inserts values.
    private void query(Envelope box, Consumer<T> each) {
        tree.query(box, value -> each.accept((T) value));
    }
}
