package io.hereabouts.rules.device;

import com.google.common.cache.Cache;
import com.google.common.cache.CacheBuilder;
import com.google.common.hash.HashCode;
import com.google.common.hash.Hashing;
import io.hereabouts.model.cost.TooComplexException;
import io.hereabouts.model.cost.WorkBudget;
import io.hereabouts.model.geofence.AreaCover;
import io.hereabouts.model.geofence.Circle;
import io.hereabouts.model.geofence.Location;
import io.hereabouts.model.geofence.Polygons;
import io.hereabouts.runtime.settings.StrictObject;
import io.hereabouts.schemas.geometry.GeofenceCodec;
import io.hereabouts.schemas.geometry.GeometryCodec;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import org.locationtech.jts.geom.Geometry;
import org.locationtech.jts.geom.Point;
import org.locationtech.jts.geom.TopologyException;
import org.locationtech.jts.io.WKBWriter;

/**
 * The section {@code geofence: {geometry: …, distance: …}} of a mapping. It turns a GeoJSON geometry into the text of a
 * geofence that is within the limits for a message, and that covers at least everything within the distance.
 * Thread-safe.
 */
public final class GeofenceRule implements Scope.Text {

    // The geofence may extend beyond the distance by these meters, plus this part of the distance.
    private static final double TOLERANCE_METRES = 5;
    private static final double TOLERANCE_OF_DISTANCE = 0.02;

    /** Half of the Earth's circumference, within which a distance covers everything. */
    private static final double MAX_METRES = 20_004_000;

    /** The limit for one geometry, so that it does not use up the work that is allowed for a whole feed. */
    private static final long MAX_STEPS = 500_000_000;

    private static final int STEPS_PER_CHARACTER = 20;
    private static final int CACHE_ENTRY_CHARACTERS = 200;

    /** The text of a geofence, or else the reason why a geometry has none. */
    private record Computed(String text, boolean isValid) {}

    private final RuleValue geometry;
    private final @Nullable RuleValue distance;

    /** The geofences by a hash of their geometry and distance, because a feed lists the same areas in each answer. */
    private final Cache<HashCode, Computed> cache;

    private GeofenceRule(RuleValue geometry, @Nullable RuleValue distance, MappingLimits limits) {
        this.geometry = geometry;
        this.distance = distance;
        this.cache = CacheBuilder.newBuilder()
                .concurrencyLevel(1)
                .maximumWeight(limits.cachedBytes())
                .weigher((HashCode key, Computed value) -> CACHE_ENTRY_CHARACTERS + value.text.length())
                .build();
    }

    /**
     * Parses the section. Problems are recorded in {@code written}; after a problem, the result is empty or must not be
     * used.
     */
    static Optional<GeofenceRule> read(StrictObject written, Scope scope, MappingLimits limits) {
        Optional<RuleValue> geometry = written.require("geometry").parsed("geometry", scope::value);
        Optional<String> metres = written.textOrNumber("distance");
        RuleValue distance = metres.flatMap(text -> written.attempt("distance", () -> scope.scalar(text)))
                .orElse(null);
        if (metres.filter(text -> text.matches("-[\\d.]+")).isPresent()) {
            written.problem("distance", "is negative, expected meters");
        }
        written.refuseUnknownKeys();
        return geometry.map(value -> new GeofenceRule(value, distance, limits));
    }

    @Override
    public String of(Evaluation evaluation) throws MissingValueException {
        Geometry shape = geometry.geometry(evaluation);
        double metres = distance == null ? 0 : Math.min(distance.number(evaluation), MAX_METRES);
        if (metres < 0) {
            throw new MissingValueException(distance + " is negative");
        }
        HashCode key = Hashing.sha256()
                .newHasher()
                .putDouble(metres)
                .putBytes(new WKBWriter().write(shape))
                .hash();
        Computed computed = cache.getIfPresent(key);
        if (computed == null) {
            try {
                computed = new Computed(geofence(shape, metres, budgetOf(evaluation)), /* isValid= */ true);
            } catch (IllegalArgumentException | TopologyException e) {
                computed = new Computed(geometry + ": " + e.getMessage(), /* isValid= */ false);
            }
            // A geometry that is too complex must not use up the budget of each answer. If the budget has run out,
            // the geometry is not to blame.
            if (computed.isValid || !evaluation.budget.isExhausted()) {
                cache.put(key, computed);
            }
        }
        if (!computed.isValid) {
            throw new MissingValueException(computed.text);
        }
        return computed.text;
    }

    private static WorkBudget budgetOf(Evaluation evaluation) {
        WorkBudget ofInput = steps -> {
            // A step of an expression takes twice as long as a step of a geometric operation.
            evaluation.budget.charge(steps / 2);
            if (evaluation.budget.isExhausted()) {
                evaluation.whyExhausted =
                        "computing the geofences takes too much work; send fewer or simpler areas at once";
                throw new TooComplexException(evaluation.whyExhausted);
            }
        };
        return ofInput.limitedTo(MAX_STEPS, "geometry is too complex: its geofence takes too much work; simplify it");
    }

    private static String geofence(Geometry shape, double metres, WorkBudget budget) {
        if (shape instanceof Point point && metres > 0) {
            return GeofenceCodec.write(new Circle(new Location(point.getX(), point.getY()), metres));
        }
        AreaCover cover = new AreaCover(shape, metres, budget);
        Optional<String> text = metres == 0 ? withinLimits(cover.interior(), budget) : Optional.empty();
        for (double tolerance = toleranceOf(metres); text.isEmpty(); tolerance *= 2) {
            text = cover.within(tolerance).flatMap(polygons -> withinLimits(polygons, budget));
        }
        return text.get();
    }

    /** Returns the meters by which a geofence may extend beyond a distance in meters. */
    private static double toleranceOf(double metres) {
        return TOLERANCE_METRES + TOLERANCE_OF_DISTANCE * metres;
    }

    /** Returns the WKT of valid polygons if an edge accepts it as the geofence of a message. */
    private static Optional<String> withinLimits(Geometry polygons, WorkBudget budget) {
        if (polygons.getNumPoints() > GeofenceCodec.MAX_BYTES / "1 2, ".length()) {
            return Optional.empty();
        }
        String text = GeometryCodec.writeWkt(polygons);
        budget.spend((long) STEPS_PER_CHARACTER * text.length());
        try {
            return text.length() <= GeofenceCodec.MAX_BYTES
                            && ((Polygons) GeofenceCodec.read(text)).segmentsAtOneLatitude()
                                    <= GeofenceCodec.MAX_SEGMENTS_AT_ONE_LATITUDE
                    ? Optional.of(text)
                    : Optional.empty();
        } catch (TooComplexException e) {
            return Optional.empty();
        }
    }
}
