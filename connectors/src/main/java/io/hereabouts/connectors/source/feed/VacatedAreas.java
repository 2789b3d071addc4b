package io.hereabouts.connectors.source.feed;

import io.hereabouts.model.cost.TooComplexException;
import io.hereabouts.model.cost.WorkBudget;
import io.hereabouts.model.geofence.Area;
import io.hereabouts.model.geofence.AreaCover;
import io.hereabouts.model.geofence.Circle;
import io.hereabouts.model.geofence.Polygons;
import io.hereabouts.rules.device.GeofenceRule;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.locationtech.jts.geom.Envelope;
import org.locationtech.jts.geom.Geometry;
import org.locationtech.jts.geom.TopologyException;
import org.locationtech.jts.operation.overlayng.OverlayNG;

/**
 * Finds the part of a warning's area that the warning has left by shrinking or moving. The subscribers there receive no
 * later version of the warning, so the warning must end for them. A circle counts as a polygon that is larger by the
 * tolerance of a {@link GeofenceRule}.
 */
final class VacatedArea {

    /** The limit for one change of an area, which is some tenths of a second. */
    private static final long MAX_STEPS = 50_000_000;

    private VacatedArea() {}

    /**
     * Returns geofences that together cover what is in the earlier area, but not in the later one. Each is within the
     * limits for a message.
     *
     * @throws TooComplexException if the outlines of the two areas cross too often
     * @throws TopologyException if JTS fails to overlay the outlines
     */
    static List<String> between(Area earlier, Area later) {
        WorkBudget budget = WorkBudget.UNLIMITED.limitedTo(MAX_STEPS, "the areas are too complex to compare");
        List<String> geofences = new ArrayList<>();
        if (!earlier.equals(later)) {
            Geometry vacated =
                    AreaCover.overlay(polygons(earlier, budget), polygons(later, budget), OverlayNG.DIFFERENCE, budget);
            add(vacated, geofences, budget);
        }
        return geofences;
    }

    private static Geometry polygons(Area area, WorkBudget budget) {
        if (area instanceof Circle circle) {
            // A cover needs a distance, but a circle may have none.
            double metres = Math.max(circle.metres(), 1);
            return new AreaCover(circle.center().point(), metres, budget)
                    .within(GeofenceRule.toleranceOf(metres))
                    .orElseThrow();
        }
        return new AreaCover(((Polygons) area).geometry(), 0, budget).interior();
    }

    /** Adds polygons as one geofence, or else halves them until they are within the limits. */
    private static void add(Geometry polygons, List<String> geofences, WorkBudget budget) {
        if (polygons.isEmpty()) {
            return;
        }
        Optional<String> text = GeofenceRule.withinLimits(polygons, budget);
        if (text.isPresent()) {
            geofences.add(text.get());
            return;
        }
        Envelope box = polygons.getEnvelopeInternal();
        boolean isWide = box.getWidth() > box.getHeight();
        Envelope half = new Envelope(
                box.getMinX(),
                isWide ? box.centre().x : box.getMaxX(),
                box.getMinY(),
                isWide ? box.getMaxY() : box.centre().y);
        for (int operation : List.of(OverlayNG.INTERSECTION, OverlayNG.DIFFERENCE)) {
            add(
                    AreaCover.overlay(polygons, polygons.getFactory().toGeometry(half), operation, budget),
                    geofences,
                    budget);
        }
    }
}
