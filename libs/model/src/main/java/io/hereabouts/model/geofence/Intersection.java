package io.hereabouts.model.geofence;

import io.hereabouts.model.cost.WorkBudget;
import java.util.List;
import org.locationtech.jts.geom.Envelope;

/** The area that two areas have in common, such as a geofence and the area of a moving stage. */
public record Intersection(Area first, Area second) implements Area {

    @Override
    public boolean covers(Location location, WorkBudget budget) {
        return first.covers(location, budget) && second.covers(location, budget);
    }

    @Override
    public boolean isNear(Location location, double metres, WorkBudget budget) {
        return first.isNear(location, metres, budget) && second.isNear(location, metres, budget);
    }

    @Override
    public boolean isCrossedBy(Location from, Location to, WorkBudget budget) {
        return LineSearch.meets(this, from, to, budget);
    }

    /** Returns the boxes of the area whose boxes are smaller, because either area contains the intersection. */
    @Override
    public List<Envelope> boxes() {
        return (size(first) <= size(second) ? first : second).boxes();
    }

    private static double size(Area area) {
        return area.boxes().stream().mapToDouble(Envelope::getArea).sum();
    }

    @Override
    public boolean isCheap() {
        return first.isCheap() && second.isCheap();
    }
}
