package io.hereabouts.bridge.diagnostics;

import io.hereabouts.bridge.delivery.MessageFences;
import io.hereabouts.bridge.event.Events;
import io.hereabouts.bridge.security.Permission;
import io.hereabouts.bridge.subscription.Constraint;
import io.hereabouts.bridge.subscription.Subscription;
import io.hereabouts.bridge.subscription.SubscriptionTable;
import io.hereabouts.model.event.Fix;
import io.hereabouts.model.geofence.Area;
import io.hereabouts.model.geofence.Detection;
import io.hereabouts.model.geofence.Event;
import io.hereabouts.model.geofence.Geofence;
import io.hereabouts.model.geofence.Location;
import io.hereabouts.schemas.expression.ContentFilter;
import io.hereabouts.schemas.geometry.GeofenceCodec;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Function;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/** A hypothetical publication, with the checks that only the subscriber's edge can make on it. Not thread-safe. */
record Probe(
        String entity, long time, @Nullable Location location, @Nullable Area geofence, ContentFilter.Input content) {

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
                parameters.getOrDefault("entity", ""),
                System.currentTimeMillis(),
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

    /** Checks everything except the content filter. Must be called on the edge loop. */
    List<Explanation.Step> check(
            Subscription subscription, SubscriptionTable table, Events events, Disclosure disclosure) {
        List<Explanation.Step> steps = new ArrayList<>();
        Constraint constraint = subscription.constraint();
        if (constraint.isSuspended()) {
            return List.of(new Explanation.Step(false, "it is suspended; the edge's log says why"));
        }
        if (constraint.geofence() instanceof Geofence.OfEntity && disclosure == Disclosure.OWN) {
            steps.add(Explanation.Step.unchecked("its geofence", Permission.READ_WORLD));
        } else if (constraint.geofence() != null) {
            steps.add(covers(constraint.geofence(), table.geofenceOf(subscription), disclosure));
        }
        if (constraint.moving() != null && disclosure == Disclosure.OWN) {
            steps.add(Explanation.Step.unchecked("its moving stage", Permission.READ_WORLD));
        } else if (constraint.moving() != null) {
            Area area = table.resolvedArea(constraint.moving());
            steps.add(
                    area == null
                            ? new Explanation.Step(false, "the resolver has not sent the area of its moving stage")
                            : isIn(area, "moving stage", disclosure));
        }
        if (constraint.detection() != null && disclosure != Disclosure.ALL) {
            steps.add(Explanation.Step.unchecked("its events against earlier fixes", Permission.ADMINISTER));
        } else if (constraint.detection() != null && location != null && table.areaOf(subscription) != null) {
            // A location outside the area can still cause an event, such as an exit, so only the events decide.
            steps.replaceAll(step -> new Explanation.Step(true, step.text()));
            steps.add(causes(
                    events.preview(subscription, new Fix(entity, location, 0, time, time, /* isLive= */ true, 0)),
                    constraint.detection()));
        }
        if (geofence != null) {
            boolean inside = table.locations().isInside(subscription.client(), geofence);
            steps.add(new Explanation.Step(
                    inside,
                    table.locations().of(subscription.client()) == null
                            ? "the client has no location, and the message has a geofence"
                            : "the client is " + (inside ? "inside" : "outside") + " the message's geofence"));
        }
        return steps;
    }

    /** Checks the content filter. The caller chooses filter and payload, so this must not run on the edge loop. */
    List<Explanation.Step> checkContent(Constraint constraint) {
        List<Explanation.Step> steps = new ArrayList<>();
        if (constraint.contentFilter() != null && !constraint.isSuspended()) {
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

    private static Explanation.Step causes(Events.Preview preview, Detection detection) {
        if (!preview.events().isEmpty()) {
            return new Explanation.Step(
                    true,
                    "it causes the event "
                            + preview.events().stream().map(Event::toString).collect(Collectors.joining(", ")));
        }
        return new Explanation.Step(
                false,
                "it causes none of the events " + detection.words() + ": "
                        + (preview.isLate()
                                ? "the last fix is dated later"
                                : preview.hasEntered() ? "it has already entered" : "it was not inside before"));
    }

    private Explanation.Step covers(Geofence fence, @Nullable Area area, Disclosure disclosure) {
        if (area == null) {
            return new Explanation.Step(
                    false,
                    fence instanceof Geofence.OfEntity of
                            ? of.entity() + " of its geofence is unknown or not an area"
                            : "its geofence is around the client, which has no location");
        }
        return isIn(area, "geofence", disclosure);
    }

    private Explanation.Step isIn(Area area, String what, Disclosure disclosure) {
        if (location == null) {
            return new Explanation.Step(
                    false,
                    "the publication has no location, and the subscription has a " + what
                            + adviceOnLocation(disclosure));
        }
        boolean covers = area.covers(location);
        return new Explanation.Step(covers, location + " is " + (covers ? "inside" : "outside") + " its " + what);
    }

    private String adviceOnLocation(Disclosure disclosure) {
        if (entity.isEmpty()) {
            return "";
        }
        return "; if " + entity + " is a fixed point in the world model, set edge.locate-entities to its category or *"
                + (disclosure == Disclosure.OWN
                        ? " (checking that needs the permission " + Permission.READ_WORLD + ")"
                        : "");
    }
}
