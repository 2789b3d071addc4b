package io.hereabouts.bridge.diagnostics;

import io.hereabouts.bridge.delivery.Conditions;
import io.hereabouts.bridge.delivery.Containment;
import io.hereabouts.edgeapi.Disclosure;
import io.hereabouts.edgeapi.Step;
import io.hereabouts.edgeapi.Step.Check;
import io.hereabouts.edgeapi.Step.Result;
import io.hereabouts.model.cost.TooComplexException;
import io.hereabouts.model.cost.WorkBudget;
import io.hereabouts.model.geofence.Area;
import io.hereabouts.model.geofence.Circle;
import io.hereabouts.model.geofence.Geofence;
import io.hereabouts.model.geofence.Location;
import io.hereabouts.model.geofence.Polygons;
import io.hereabouts.model.geometry.Nearest;
import io.hereabouts.model.text.Metres;
import io.hereabouts.schemas.expression.ContentFilter;
import io.hereabouts.security.Permission;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import org.locationtech.jts.geom.Geometry;

/**
 * Puts into words what the tests of one subscription's {@link Conditions} have found. Details such as distances and
 * payload values are omitted once the work budget is spent. Not thread-safe.
 */
final class Reasons implements Conditions.Findings {

    /**
     * The cost that is charged to the work budget for describing the operands of a content filter. That compiles the
     * filter again, which takes about a millisecond.
     */
    private static final long STEPS_PER_COMPILATION = 100_000;

    private final Probe probe;
    private final Conditions conditions;
    private final @Nullable Location subscriber;
    private final boolean decidesByEvents;
    private final Disclosure disclosure;
    private final WorkBudget budget;
    private final List<Step> steps = new ArrayList<>();

    /**
     * Creates an empty list of reasons.
     *
     * @param subscriber the subscriber's location; null if it has none
     * @param decidesByEvents whether the results for the subscription's areas are only notes, because a location
     *     outside an area can still cause an event, such as an exit
     */
    Reasons(
            Probe probe,
            Conditions conditions,
            @Nullable Location subscriber,
            boolean decidesByEvents,
            Disclosure disclosure,
            WorkBudget budget) {
        this.probe = probe;
        this.conditions = conditions;
        this.subscriber = subscriber;
        this.decidesByEvents = decidesByEvents;
        this.disclosure = disclosure;
        this.budget = budget;
    }

    List<Step> steps() {
        return steps;
    }

    @Override
    public boolean wantsAll() {
        return true;
    }

    @Override
    public void messageGeofence(Containment found) {
        String text = found == Containment.NO_LOCATION
                ? "the message has a geofence, but the client has no current location"
                : "the client is " + position(found, subscriber, probe.geofence(), "the message's geofence");
        steps.add(Step.of(Check.MESSAGE_GEOFENCE, found == Containment.INSIDE, text));
    }

    @Override
    public void geofence(Containment found) {
        Geofence fence = conditions.constraint().geofence();
        steps.add(
                switch (found) {
                    case INSIDE, OUTSIDE ->
                        ofMessage(
                                Check.GEOFENCE,
                                found,
                                position(found, probe.location(), conditions.geofence(), name(fence)));
                    case NO_LOCATION -> withoutLocation(Check.GEOFENCE, "geofence");
                    case NO_AREA -> withoutArea(fence);
                });
    }

    private static String name(@Nullable Geofence fence) {
        return switch (fence) {
            case Geofence.Around around ->
                "the geofence, a circle of " + Metres.exact(around.metres()) + " around the client";
            case Geofence.AroundEntity around ->
                "the geofence, " + Metres.exact(around.metres()) + " around " + around.entity();
            case Geofence.OfEntity of -> "the geofence, the area of " + of.entity();
            case Area _ -> "the geofence";
            case null -> "the geofence";
        };
    }

    private Step withoutArea(@Nullable Geofence fence) {
        if (fence instanceof Geofence.OfEntity of) {
            return withoutResolvedArea(
                    Check.GEOFENCE,
                    "the geofence of an entity",
                    /* followsPosition= */ false,
                    "the geofence is the area of " + of.entity()
                            + ", which is not in the world model or is not a polygon");
        }
        if (fence instanceof Geofence.AroundEntity around) {
            return withoutResolvedArea(
                    Check.GEOFENCE, "the geofence around an entity", /* followsPosition= */ true, around.warning());
        }
        return Step.of(
                Check.GEOFENCE,
                false,
                "the geofence is a circle around the client, but the client has no current location");
    }

    @Override
    public void movingStage(Containment found) {
        Check check = Check.MOVING_STAGE;
        steps.add(
                switch (found) {
                    case INSIDE -> ofMessage(check, found, "inside the area of the moving stage");
                    case OUTSIDE -> ofMessage(check, found, "outside the area of the moving stage");
                    case NO_LOCATION -> withoutLocation(check, "moving stage");
                    case NO_AREA ->
                        withoutResolvedArea(
                                check,
                                "the moving stage",
                                conditions.constraint().followsReferences(),
                                "the resolver has not sent the area of the moving stage yet");
                });
    }

    @Override
    public void contentFilter(ContentFilter filter, ContentFilter.Verdict verdict) {
        steps.add(describe(filter, verdict));
    }

    private Step ofMessage(Check check, Containment found, String position) {
        String text = Objects.toString(probe.entity(), "the message's location") + " is " + position;
        return decidesByEvents ? new Step(check, Result.NOTE, text) : Step.of(check, found == Containment.INSIDE, text);
    }

    /**
     * Describes where a location is relative to an area, such as "63 m outside the geofence". The location and the area
     * must both be known.
     */
    private String position(Containment found, @Nullable Location location, @Nullable Area area, String name) {
        if (found == Containment.INSIDE) {
            return "inside " + name;
        }
        Objects.requireNonNull(location);
        Objects.requireNonNull(area);
        return distance(location, area)
                        .map(metres -> Metres.format(metres) + " ")
                        .orElse("") + "outside " + name + swapHint(location, area);
    }

    private Optional<Double> distance(Location outside, Area area) {
        if (area instanceof Circle circle) {
            return Optional.of(circle.center().distance(outside) - circle.metres());
        }
        try {
            List<Geometry> outline = area instanceof Polygons polygons ? List.of(polygons.geometry()) : List.of();
            return Nearest.to(outside.point(), outline, budget).map(Nearest::metres);
        } catch (TooComplexException e) {
            return Optional.empty();
        }
    }

    private static String swapHint(Location outside, Area area) {
        return Location.isValid(outside.lat(), outside.lon()) && area.covers(new Location(outside.lat(), outside.lon()))
                ? "; it would be inside with longitude and latitude swapped, so check that the location and the"
                        + " geofence both have the longitude first"
                : "";
    }

    /** Reports that an area from the resolver is not known, or else that the caller may not see that area. */
    private Step withoutResolvedArea(Check check, String area, boolean followsPosition, String text) {
        return disclosure
                .missing(followsPosition)
                .map(needed -> Step.withheld(check, area, needed))
                .orElse(Step.of(check, false, text));
    }

    private Step withoutLocation(Check check, String area) {
        String text = "the message has no location, but the subscription has a " + area;
        if (probe.entity() == null) {
            return Step.of(check, false, text);
        }
        return disclosure.world()
                ? Step.of(check, false, text + "; " + probe.entity() + " is not a point in the world model")
                : new Step(
                        check,
                        Result.UNKNOWN,
                        text + "; checking whether the world model gives it one needs the permission "
                                + Permission.READ_WORLD);
    }

    private Step describe(ContentFilter filter, ContentFilter.Verdict verdict) {
        String text = "the content filter " + filter;
        if (verdict != ContentFilter.Verdict.TRUE && filter.readsUserProperties()) {
            return new Step(
                    Check.CONTENT_FILTER, Result.UNKNOWN, text + " reads user properties, and the message has none");
        }
        String operands;
        try {
            budget.spend(STEPS_PER_COMPILATION);
            operands = probe.content().describeOperands(filter);
        } catch (TooComplexException e) {
            operands = "";
        }
        text += switch (verdict) {
            case TRUE -> " is true";
            case FALSE -> " is false";
            case FAILED -> " cannot be evaluated";
        };
        return Step.of(
                Check.CONTENT_FILTER,
                verdict == ContentFilter.Verdict.TRUE,
                operands.isEmpty() ? text : text + ", because " + operands);
    }
}
