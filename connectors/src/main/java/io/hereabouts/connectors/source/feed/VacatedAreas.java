package io.hereabouts.connectors.source.feed;

import static java.util.Objects.requireNonNull;

import io.hereabouts.model.cost.WorkBudget;
import io.hereabouts.model.geofence.Area;
import io.hereabouts.model.geofence.AreaCover;
import io.hereabouts.model.geofence.Circle;
import io.hereabouts.model.geofence.Geofence;
import io.hereabouts.model.geofence.Location;
import io.hereabouts.model.geofence.Polygons;
import io.hereabouts.rules.device.GeofenceRule;
import io.hereabouts.rules.device.Mapping;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import org.locationtech.jts.geom.Envelope;
import org.locationtech.jts.geom.Geometry;
import org.locationtech.jts.geom.GeometryFactory;
import org.locationtech.jts.geom.TopologyException;
import org.locationtech.jts.operation.overlayng.OverlayNG;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Finds the parts of their areas that the warnings of one poll have left by shrinking or moving. The subscribers there
 * receive no later version of the warning, so the warning must end for them.
 *
 * <p>The result is never too small. It is too large near the border of a circle, and if the work exceeds a limit. A
 * subscriber who is wrongly included gets the new version right after the end. Not thread-safe.
 */
final class VacatedAreas {

    private static final Logger LOG = LoggerFactory.getLogger(VacatedAreas.class);

    // The limits are some tenths of a second for one warning, and some seconds for a poll.
    private static final long MAX_STEPS_PER_WARNING = 50_000_000;
    static final long MAX_STEPS_PER_POLL = 1_000_000_000;

    private final WorkBudget ofPoll;
    private boolean hasWarned;

    VacatedAreas(long maxSteps) {
        this.ofPoll = WorkBudget.UNLIMITED.limitedTo(maxSteps, "too many areas have changed in one poll");
    }

    /**
     * Returns geofences that together cover what is in the earlier geofence, but not in the later one. Each is within
     * the limits for a message.
     *
     * @param earlierAt the location of the earlier version, which {@code AROUND} needs
     * @param laterAt the location of the later version
     */
    List<String> between(String earlier, @Nullable Location earlierAt, String later, @Nullable Location laterAt) {
        try {
            WorkBudget budget = ofPoll.limitedTo(MAX_STEPS_PER_WARNING, "its outlines cross too often");
            return between(area(earlier, earlierAt), area(later, laterAt), budget);
        } catch (IllegalArgumentException | TopologyException e) {
            if (!hasWarned) {
                hasWarned = true;
                LOG.warn(
                        "Failed to compare the new area of a warning with the old one: {}. Subscribers who are still"
                                + " inside get an empty message before the new version",
                        e.getMessage());
            }
            return List.of(earlier);
        }
    }

    private static Area area(String geofence, @Nullable Location location) {
        Geofence parsed = Mapping.parseGeofence(geofence);
        return parsed instanceof Geofence.Around around ? around.at(requireNonNull(location)) : (Area) parsed;
    }

    private static List<String> between(Area earlier, Area later, WorkBudget budget) {
        boolean isInside = earlier instanceof Circle inner
                && later instanceof Circle outer
                && inner.center().distance(outer.center()) + inner.metres() <= outer.metres();
        List<String> geofences = new ArrayList<>();
        if (!isInside && !earlier.equals(later)) {
            Geometry vacated =
                    AreaCover.overlay(cover(earlier, budget), core(later, budget), OverlayNG.DIFFERENCE, budget);
            add(vacated, geofences, budget);
        }
        return geofences;
    }

    /** Returns polygons that contain the area. */
    private static Geometry cover(Area area, WorkBudget budget) {
        if (area instanceof Circle circle) {
            // A cover needs a distance, but a circle may have none.
            double metres = Math.max(circle.metres(), 1);
            return new AreaCover(circle.center().point(), metres, budget)
                    .within(GeofenceRule.toleranceOf(metres))
                    .orElseThrow();
        }
        return new AreaCover(((Polygons) area).geometry(), 0, budget).interior();
    }

    /** Returns polygons that the area contains. */
    private static Geometry core(Area area, WorkBudget budget) {
        if (area instanceof Circle circle) {
            double metres = circle.metres() - GeofenceRule.toleranceOf(circle.metres());
            return metres < 1
                    ? new GeometryFactory().createPolygon()
                    : cover(new Circle(circle.center(), metres), budget);
        }
        return cover(area, budget);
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
