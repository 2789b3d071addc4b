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
 * The area of a moving stage: the locations at which a point entity would be in that stage. So its relations decide
 * whether the border belongs to it. A test takes time in proportion to the references that are near.
 */
public final class StageArea implements Area {

    /** Relations that some point of a line has if, and only if, the line has them. */
    private static final Set<Relation> OF_LINES_TOO = Set.of(Relation.INTERSECTS, Relation.DWITHIN);

    private final Condition where;
    private final Quantifier match;
    private final List<Geometry> references;
    private final List<Envelope> boxes;

    // guarded by this
    private final PreparedStage prepared;
    /** All subscriptions to a neighborhood ask about a publication in turn. */
    private @Nullable Location last;

    private boolean coversLast;

    /** @param references valid and cut at the antimeridian, or EMPTY; not to be changed afterwards */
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
            // it covers nothing, so any box holds it
            return List.of(new Envelope(0, 0, 0, 0));
        }
        Envelope west = new Envelope();
        Envelope east = new Envelope();
        boxes.forEach(box -> (box.getMinX() + box.getMaxX() < 0 ? west : east).expandToInclude(box));
        return Stream.of(west, east).filter(box -> !box.isNull()).toList();
    }

    /** Not to be changed. */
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
