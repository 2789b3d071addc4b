package io.hereabouts.model.geofence;

import java.util.List;
import org.locationtech.jts.geom.Envelope;

/** What two areas have in common, such as a geofence and a moving stage. */
public record Intersection(Area first, Area second) implements Area {

    @Override
    public boolean covers(Location location) {
        return first.covers(location) && second.covers(location);
    }

    @Override
    public boolean isNear(Location location, double metres) {
        return first.isNear(location, metres) && second.isNear(location, metres);
    }

    @Override
    public boolean isCrossedBy(Location from, Location to) {
        return LineSearch.meets(this, from, to);
    }

    /** Those of the smaller one. */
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
