package io.hereabouts.bridge.diagnostics;

import io.hereabouts.bridge.delivery.FanOut;
import io.hereabouts.bridge.event.Events;
import io.hereabouts.bridge.subscription.SubscriptionTable;
import io.hereabouts.edgeapi.admin.Disclosure;
import io.hereabouts.edgeapi.admin.Step;
import io.hereabouts.edgeapi.admin.Step.Check;
import io.hereabouts.edgeapi.admin.Step.Result;
import io.hereabouts.edgeapi.security.Permission;
import io.hereabouts.edgeapi.subscription.Constraint;
import io.hereabouts.edgeapi.subscription.Subscription;
import io.hereabouts.model.cost.TooComplexException;
import io.hereabouts.model.cost.WorkBudget;
import io.hereabouts.model.entity.EntityId;
import io.hereabouts.model.event.Fix;
import io.hereabouts.model.geofence.Area;
import io.hereabouts.model.geofence.Circle;
import io.hereabouts.model.geofence.Detection;
import io.hereabouts.model.geofence.Event;
import io.hereabouts.model.geofence.Geofence;
import io.hereabouts.model.geofence.Location;
import io.hereabouts.model.geofence.Polygons;
import io.hereabouts.model.geometry.Nearest;
import io.hereabouts.model.share.Rendezvous;
import io.hereabouts.model.text.Metres;
import io.hereabouts.schemas.expression.ContentFilter;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import org.locationtech.jts.geom.Geometry;

/**
 * The checks of an explanation that need the state of the subscriber's edge: geofences, events, content filters, shared
 * subscriptions and the session. They mirror the tests that {@link FanOut} applies to real publications.
 *
 * <p>Details such as distances and payload values share one work budget of about 0.3 s, and are omitted once it is
 * spent. Create one instance for each request.
 */
final class EdgeChecks {

    /**
     * The cost that is charged to the work budget for describing the operands of a content filter. That compiles the
     * filter again, which takes about a millisecond.
     */
    private static final long STEPS_PER_COMPILATION = 100_000;

    private final Probe probe;
    private final SubscriptionTable table;
    private final FanOut fanOut;
    private final Disclosure disclosure;
    private final WorkBudget budget = WorkBudget.forOneLocation();

    EdgeChecks(Probe probe, SubscriptionTable table, FanOut fanOut, Disclosure disclosure) {
        this.probe = probe;
        this.table = table;
        this.fanOut = fanOut;
        this.disclosure = disclosure;
    }

    /**
     * Reads the edge's state for the checks of one subscription. Must be called on the edge loop.
     *
     * @param now milliseconds since 1970
     * @return one supplier for each check. The suppliers measure distances and evaluate the content filter, which can
     *     be slow, so they must not be called on the edge loop.
     */
    List<Supplier<Step>> prepare(Subscription subscription, long now) {
        List<Supplier<Step>> steps = new ArrayList<>();
        Constraint constraint = subscription.constraint();
        if (constraint.isSuspended()) {
            String text = "the subscription is suspended after a change of devices.file; the edge's log says why";
            return List.of(ready(Step.of(Check.SESSION, false, text)));
        }
        Detection detection = constraint.detection();
        Location location = probe.location();
        boolean isAreaWithheld =
                !disclosure.world() && !constraint.resolvedAreas().isEmpty();
        // A location outside the area can still cause an event, such as an exit. For a subscription to events, the
        // results of the area checks are therefore reported as NOTE, and only the check of the events can fail.
        boolean decidesByEvents =
                detection != null && location != null && (isAreaWithheld || table.areaOf(subscription) != null);
        if (constraint.moving() != null) {
            steps.add(ready(movingStage(table.resolvedArea(constraint.moving()), decidesByEvents)));
        }
        if (constraint.geofence() != null) {
            steps.add(geofence(constraint.geofence(), table.geofenceOf(subscription), decidesByEvents));
        }
        if (decidesByEvents && !disclosure.others()) {
            steps.add(ready(Step.withheld(Check.EVENTS, "events against earlier fixes", Permission.ADMINISTER)));
        } else if (decidesByEvents && isAreaWithheld) {
            steps.add(ready(Step.withheld(Check.EVENTS, "events in an area of the world", Permission.READ_WORLD)));
        } else if (decidesByEvents) {
            String entity = Objects.toString(probe.entity(), "");
            Fix fix = new Fix(entity, Objects.requireNonNull(location), 0, now, now, /* isLive= */ true, 0);
            steps.add(ready(events(fanOut.events().preview(subscription, fix), Objects.requireNonNull(detection))));
        }
        if (probe.geofence() != null) {
            steps.add(messageGeofence(probe.geofence(), table.locations().of(subscription.client())));
        }
        ContentFilter filter = constraint.contentFilter();
        if (filter != null) {
            steps.add(() -> contentFilter(filter));
        }
        if (subscription.isShared()) {
            steps.add(ready(chosenMember(subscription)));
        }
        steps.add(ready(session(subscription)));
        return steps;
    }

    private static Supplier<Step> ready(Step step) {
        return () -> step;
    }

    private Step movingStage(@Nullable Area area, boolean isNote) {
        Location location = probe.location();
        if (location == null) {
            return withoutLocation(Check.MOVING_STAGE, "moving stage");
        }
        if (!disclosure.world()) {
            return Step.withheld(Check.MOVING_STAGE, "the moving stage", Permission.READ_WORLD);
        }
        if (area == null) {
            return Step.of(Check.MOVING_STAGE, false, "the resolver has not sent the area of the moving stage yet");
        }
        boolean isInside = area.covers(location);
        return new Step(
                Check.MOVING_STAGE,
                result(isInside, isNote),
                subject() + " is " + (isInside ? "inside" : "outside") + " the area of the moving stage");
    }

    private Supplier<Step> geofence(Geofence fence, @Nullable Area area, boolean isNote) {
        Location location = probe.location();
        if (location == null) {
            return ready(withoutLocation(Check.GEOFENCE, "geofence"));
        }
        if (fence instanceof Geofence.OfEntity && !disclosure.world()) {
            return ready(Step.withheld(Check.GEOFENCE, "the geofence of an entity", Permission.READ_WORLD));
        }
        if (area == null) {
            return ready(Step.of(
                    Check.GEOFENCE,
                    false,
                    fence instanceof Geofence.OfEntity of
                            ? "the geofence is the area of " + of.entity()
                                    + ", which is not in the world model or is not a polygon"
                            : "the geofence is a circle around the client, but the client has no current location"));
        }
        String which = fence instanceof Geofence.Around around
                ? ", a circle of " + Metres.exact(around.metres()) + " around the client"
                : fence instanceof Geofence.OfEntity of ? ", the area of " + of.entity() : "";
        return () -> new Step(
                Check.GEOFENCE,
                result(area.covers(location), isNote),
                subject() + " is " + position(location, area) + " the geofence" + which + swapHint(location, area));
    }

    private Supplier<Step> messageGeofence(Area area, @Nullable Location client) {
        return () -> client == null
                ? Step.of(
                        Check.MESSAGE_GEOFENCE,
                        false,
                        "the message has a geofence, but the client has no current location")
                : Step.of(
                        Check.MESSAGE_GEOFENCE,
                        area.covers(client),
                        "the client is " + position(client, area) + " the message's geofence" + swapHint(client, area));
    }

    /**
     * Returns a hint if the location is outside the area, but would be inside with longitude and latitude swapped.
     * Otherwise returns an empty string.
     */
    static String swapHint(Location location, Area area) {
        boolean isSwapped = !area.covers(location)
                && Location.isValid(location.lat(), location.lon())
                && area.covers(new Location(location.lat(), location.lon()));
        return isSwapped
                ? "; it would be inside with longitude and latitude swapped, so check that the location and the"
                        + " geofence both have the longitude first"
                : "";
    }

    /**
     * Describes where the location is relative to the area: "inside", "outside", or a distance such as "63 m outside".
     */
    private String position(Location location, Area area) {
        if (area.covers(location)) {
            return "inside";
        }
        if (area instanceof Circle circle) {
            return Metres.format(circle.center().distance(location) - circle.metres()) + " outside";
        }
        try {
            List<Geometry> outline = area instanceof Polygons polygons ? List.of(polygons.geometry()) : List.of();
            return Nearest.to(location.point(), outline, budget)
                    .map(nearest -> Metres.format(nearest.metres()) + " outside")
                    .orElse("outside");
        } catch (TooComplexException e) {
            return "outside";
        }
    }

    private Step withoutLocation(Check check, String area) {
        String text = "the message has no location, but the subscription has a " + area;
        if (probe.entity() == null) {
            return Step.of(check, false, text);
        }
        // With edge.locate-entities, the message may get its location from the world model.
        return disclosure.world()
                ? Step.of(
                        check,
                        false,
                        text + "; if " + probe.entity()
                                + " is a fixed point in the world model, set edge.locate-entities to its category")
                : new Step(
                        check,
                        Result.UNKNOWN,
                        text + "; checking whether edge.locate-entities gives it one needs the permission "
                                + Permission.READ_WORLD);
    }

    private Step events(Events.Preview preview, Detection detection) {
        if (!preview.events().isEmpty()) {
            String events = preview.events().stream().map(Event::toString).collect(Collectors.joining(", "));
            return Step.of(Check.EVENTS, true, "the message causes the event " + events);
        }
        String thing = Objects.toString(probe.entity(), "its publisher");
        String because = preview.isLate()
                ? "the last fix of " + thing + " is dated later"
                : thing + (preview.hasEntered() ? " has already entered" : " was not inside before");
        return Step.of(
                Check.EVENTS,
                false,
                "the message causes none of the subscribed events (" + detection.words() + "), because " + because);
    }

    private Step contentFilter(ContentFilter filter) {
        ContentFilter.Verdict verdict = probe.content().test(filter);
        String text = "the content filter " + filter;
        if (verdict != ContentFilter.Verdict.TRUE && filter.readsProperties()) {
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

    /** Checks whether this edge would choose the client among its local members of the shared subscription group. */
    private Step chosenMember(Subscription subscription) {
        Check check = Check.SHARED_SUBSCRIPTION;
        String client = subscription.client();
        String group = "the group " + subscription.share();
        List<String> members = table.clientsOf(subscription.handle());
        Area audience = probe.geofence();
        if (audience != null && members.size() > 1) {
            if (!disclosure.others()) {
                return Step.withheld(
                        check, "which members of " + group + " are in the geofence", Permission.ADMINISTER);
            }
            members = members.stream()
                    .filter(member -> member.equals(client) || table.locations().isInside(member, audience))
                    .toList();
        }
        List<String> connected = members.stream().filter(fanOut::isConnected).toList();
        List<String> eligible = connected.isEmpty() ? members : connected;
        if (!eligible.contains(client)) {
            return Step.of(
                    check, false, "the client is offline, so a connected member of " + group + " gets the message");
        }
        EntityId entity = probe.entity();
        if (eligible.size() == 1) {
            return Step.of(check, true, "no other member of " + group + " at its edge competes for the message");
        }
        if (entity == null) {
            return new Step(
                    check,
                    Result.UNKNOWN,
                    "each message without an entity goes to one member of " + group
                            + ", but not always to the same one");
        }
        String chosen = Rendezvous.choose(eligible, Rendezvous.hash(entity.value()), Rendezvous::hash, any -> true);
        String who =
                client.equals(chosen) ? "this client" : disclosure.others() ? "client " + chosen : "another member";
        return Step.of(
                check, client.equals(chosen), "in " + group + ", the messages about " + entity + " go to " + who);
    }

    private Step session(Subscription subscription) {
        if (fanOut.isConnected(subscription.client())) {
            return Step.of(Check.SESSION, true, "the client is connected");
        }
        if (subscription.options().qos() == 0) {
            return Step.of(
                    Check.SESSION,
                    false,
                    "the client is offline, and its session queues nothing for a subscription with QoS 0");
        }
        return new Step(
                Check.SESSION,
                Result.NOTE,
                "the client is offline; with QoS 1 or 2, the message waits in its session until it connects again"
                        + (subscription.isShared()
                                ? ", unless a member of its group is connected to another edge"
                                : ""));
    }

    private String subject() {
        return Objects.toString(probe.entity(), "the message's location");
    }

    private static Result result(boolean isMet, boolean isNote) {
        return isNote ? Result.NOTE : isMet ? Result.PASSED : Result.FAILED;
    }
}
