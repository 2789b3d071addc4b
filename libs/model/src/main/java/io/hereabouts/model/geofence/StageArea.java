package io.hereabouts.model.geofence;

import io.hereabouts.model.cost.WorkBudget;
import io.hereabouts.model.geometry.PreparedStage;
import io.hereabouts.model.neighborhood.Condition;
import io.hereabouts.model.neighborhood.Quantifier;
import io.hereabouts.model.neighborhood.Relation;
import java.util.List;
import java.util.Set;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.locationtech.jts.geom.Envelope;
import org.locationtech.jts.geom.Geometry;

/**
 * The area of a moving stage: all locations at which a point would satisfy the stage's condition. Unlike in other
 * areas, the relations of that condition decide whether the border belongs to the area. A test takes time in proportion
 * to the number of references near the location.
 */
public final class StageArea implements Area {

    /** The relations that hold for a line exactly if they hold for some point of it, so the line needs no sampling. */
    private static final Set<Relation> OF_LINES_TOO = Set.of(Relation.INTERSECTS, Relation.DWITHIN);

    private final Condition where;
    private final Quantifier match;
    private final List<Geometry> references;
    private final List<Envelope> boxes;

    // This field and the two below are guarded by this.
    private final PreparedStage prepared;
    /**
     * The location that was tested last, whose result is cached in {@link #coversLast}. All subscriptions to a
     * neighborhood test the same publication one after another.
     */
    private @Nullable Location last;

    private boolean coversLast;

    /**
     * Creates the area in which a point satisfies the condition for any, all or none of the references.
     *
     * @param references valid geometries that are cut at the antimeridian, or EMPTY. The caller must not modify them
     *     afterward.
     */
    public StageArea(Condition where, Quantifier match, List<Geometry> references) {
        this.where = where;
        this.match = match;
        this.references = List.copyOf(references);
        this.prepared = new PreparedStage(where, match, references);
        this.boxes = prepared.reachesEverywhere()
                ? List.of(new Envelope(-180, 180, -90, 90))
                : byHemisphere(prepared.boxes());
    }

    private static List<Envelope> byHemisphere(List<Envelope> boxes) {
        if (boxes.isEmpty()) {
            // The area is empty, so any box contains it.
            return List.of(new Envelope(0, 0, 0, 0));
        }
        Envelope west = new Envelope();
        Envelope east = new Envelope();
        boxes.forEach(box -> (box.getMinX() + box.getMaxX() < 0 ? west : east).expandToInclude(box));
        return Stream.of(west, east).filter(box -> !box.isNull()).toList();
    }

    /** Returns the geometries of the references, which the caller must not modify. */
    public List<Geometry> references() {
        return references;
    }

    @Override
    public synchronized boolean covers(Location location, WorkBudget budget) {
        if (!location.equals(last)) {
            coversLast = prepared.holds(location.point(), budget);
            last = location;
        }
        return coversLast;
    }

    @Override
    public synchronized boolean isNear(Location location, double metres, WorkBudget budget) {
        return covers(location, budget) || (metres > 0 && prepared.mayHoldNear(location.point(), metres, budget));
    }

    @Override
    public synchronized boolean isCrossedBy(Location from, Location to, WorkBudget budget) {
        return (match == Quantifier.ANY
                        && where instanceof Condition.Related related
                        && OF_LINES_TOO.contains(related.relation()))
                ? from.lineTo(to).stream().anyMatch(line -> prepared.holds(line, budget))
                : LineSearch.meets(this, from, to, budget);
    }

    @Override
    public List<Envelope> boxes() {
        return boxes;
    }

    @Override
    public boolean isCheap() {
        return false;
    }

    @Override
    public boolean equals(@Nullable Object other) {
        return this == other
                || (other instanceof StageArea that
                        && where.equals(that.where)
                        && match == that.match
                        && references.equals(that.references));
    }

    @Override
    public int hashCode() {
        return boxes.hashCode();
    }

    @Override
    public String toString() {
        return where + " for " + match.word() + " of " + references.size() + " references";
    }
}
