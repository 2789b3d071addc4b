package io.hereabouts.bridge.diagnostics;

import io.hereabouts.bridge.delivery.MessageFences;
import io.hereabouts.bridge.filter.ContentFilter;
import io.hereabouts.bridge.subscription.Constraint;
import io.hereabouts.bridge.subscription.Subscription;
import io.hereabouts.bridge.subscription.SubscriptionTable;
import io.hereabouts.model.geofence.Area;
import io.hereabouts.model.geofence.Geofence;
import io.hereabouts.model.geofence.Location;
import io.hereabouts.schemas.geometry.GeofenceCodec;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * A publication that is not sent, but explained: the checks that only the subscriber's edge can make. They say whether
 * a client is inside a geofence, and never where it is. Immutable.
 */
record Probe(@Nullable Location location, @Nullable Area geofence, ContentFilter.Input content) {

    /** @throws IllegalArgumentException naming the parameter that is wrong */
    static Probe of(Map<String, String> parameters) {
        Location location = read(parameters, "location", GeofenceCodec::readLocation);
        Geofence fence = read(parameters, "geofence", MessageFences::read);
        if (fence instanceof Geofence.Around around) {
            if (location == null) {
                throw new IllegalArgumentException("geofence: AROUND needs a location");
            }
            fence = around.at(location);
        }
        return new Probe(
                location,
                (Area) fence,
                new ContentFilter.Input(
                        parameters.getOrDefault("topic", ""),
                        parameters.getOrDefault("entity", ""),
                        List.of(),
                        StandardCharsets.UTF_8.encode(parameters.getOrDefault("payload", ""))));
    }

    private static <T> @Nullable T read(Map<String, String> parameters, String name, Function<String, T> reader) {
        try {
            return Optional.ofNullable(parameters.get(name)).map(reader).orElse(null);
        } catch (IllegalArgumentException e) {
            throw new IllegalArgumentException(name + ": " + e.getMessage(), e);
        }
    }

    /** For the edge's thread. */
    List<Explanation.Step> check(Subscription subscription, SubscriptionTable table) {
        List<Explanation.Step> steps = new ArrayList<>();
        Constraint constraint = subscription.constraint();
        if (constraint.geofence() != null) {
            steps.add(covers(constraint.geofence(), table.areaOf(subscription)));
        }
        if (geofence != null) {
            boolean inside = table.locations().isInside(subscription.client(), geofence);
            steps.add(new Explanation.Step(
                    inside,
                    table.locations().of(subscription.client()) == null
                            ? "the client has no location, and the message has a geofence"
                            : "the client is " + (inside ? "inside" : "outside") + " the message's geofence"));
        }
        if (constraint.contentFilter() != null) {
            ContentFilter.Verdict verdict = content.test(constraint.contentFilter());
            steps.add(new Explanation.Step(
                    verdict == ContentFilter.Verdict.TRUE,
                    "content filter " + constraint.contentFilter()
                            + switch (verdict) {
                                case TRUE -> " is true";
                                case FALSE -> " is false";
                                case FAILED ->
                                    " fails: the payload is not JSON, lacks a field or has another type there";
                            }));
        }
        return steps;
    }

    private Explanation.Step covers(Geofence fence, @Nullable Area area) {
        if (area == null) {
            return new Explanation.Step(
                    false,
                    fence instanceof Geofence.OfEntity of
                            ? of.entity() + " of its geofence is unknown or not an area"
                            : "its geofence is around the client, which has no location");
        }
        if (location == null) {
            return new Explanation.Step(false, "the publication has no location, and the subscription has a geofence");
        }
        boolean covers = area.covers(location);
        return new Explanation.Step(covers, location + " is " + (covers ? "inside" : "outside") + " its geofence");
    }
}
