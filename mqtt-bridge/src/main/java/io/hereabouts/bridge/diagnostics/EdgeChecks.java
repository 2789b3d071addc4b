package io.hereabouts.bridge.diagnostics;

import io.hereabouts.bridge.delivery.Conditions;
import io.hereabouts.bridge.delivery.FanOut;
import io.hereabouts.bridge.event.Events;
import io.hereabouts.bridge.subscription.SubscriptionTable;
import io.hereabouts.edgeapi.Disclosure;
import io.hereabouts.edgeapi.Step;
import io.hereabouts.edgeapi.Step.Check;
import io.hereabouts.edgeapi.Step.Result;
import io.hereabouts.model.cost.WorkBudget;
import io.hereabouts.model.entity.EntityId;
import io.hereabouts.model.event.Fix;
import io.hereabouts.model.geofence.Area;
import io.hereabouts.model.geofence.Detection;
import io.hereabouts.model.geofence.Event;
import io.hereabouts.model.geofence.Geofence;
import io.hereabouts.model.geofence.Location;
import io.hereabouts.schemas.subscription.Constraint;
import io.hereabouts.schemas.subscription.Subscription;
import io.hereabouts.security.Permission;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * The checks of an explanation that need the state of the subscriber's edge: geofences, events, content filters, shared
 * subscriptions and the session. Runs the tests of {@link Conditions} and {@link FanOut} on a hypothetical publication,
 * without changing any state. Create one instance for each request.
 */
final class EdgeChecks {

    private final Probe probe;
    private final SubscriptionTable table;
    private final FanOut fanOut;
    private final Events events;
    private final Disclosure disclosure;

    /** The work that all {@link Reasons} of the request may spend on details, which takes about 0.3 s. */
    private final WorkBudget budget = WorkBudget.forOneLocation();

    EdgeChecks(Probe probe, SubscriptionTable table, FanOut fanOut, Disclosure disclosure) {
        this.probe = probe;
        this.table = table;
        this.fanOut = fanOut;
        this.events = fanOut.events();
        this.disclosure = disclosure;
    }

    /**
     * Reads the edge's state for the checks of one subscription. Must be called on the edge loop.
     *
     * @param now milliseconds since 1970
     * @return a task that completes the checks. It tests areas and evaluates the content filter, which can be slow, so
     *     it must not run on the edge loop.
     */
    Supplier<List<Step>> prepare(Subscription subscription, long now) {
        Constraint constraint = subscription.constraint();
        if (constraint.isSuspended()) {
            String text = "the subscription is suspended after a change of the rules; the edge's log says why";
            return () -> List.of(Step.of(Check.SESSION, false, text));
        }
        List<Step> steps = new ArrayList<>();
        Conditions conditions = disclosed(Conditions.of(subscription, table));
        Optional<Permission> missing = disclosure
                .missing(constraint.followsPosition())
                .filter(needed -> !constraint.resolvedAreas().isEmpty());
        boolean decidesByEvents = constraint.detection() != null
                && probe.location() != null
                && (missing.isPresent() || !conditions.lackArea());
        if (decidesByEvents) {
            steps.add(events(subscription, missing, now));
        }
        if (subscription.isShared()) {
            steps.add(chosenMember(subscription));
        }
        steps.add(session(subscription));
        Location subscriber = table.locations().of(subscription.client());
        Optional<Permission> toLocate = Optional.ofNullable(table.locations().last(subscription.client()))
                .filter(last -> last.entity() != null && !disclosure.others())
                .flatMap(last -> disclosure.missing(/* followsPosition= */ true));
        return () -> {
            var reasons = new Reasons(probe, conditions, subscriber, decidesByEvents, disclosure, budget);
            if (probe.geofence() != null) {
                Conditions.isInside(subscription.client(), subscriber, probe.geofence(), reasons);
            }
            conditions.areMet(probe.location(), probe::content, reasons);
            return Stream.concat(steps.stream(), reasons.steps().stream())
                    .map(step -> toLocate.isPresent() && locatesClient(step.check(), constraint)
                            ? Step.withheld(step.check(), "a geofence against the client's entity", toLocate.get())
                            : step)
                    .sorted(Comparator.comparing(Step::check))
                    .toList();
        };
    }

    private static boolean locatesClient(Check check, Constraint constraint) {
        return check == Check.MESSAGE_GEOFENCE
                || (check == Check.GEOFENCE && constraint.geofence() instanceof Geofence.Around);
    }

    /** Removes the areas that come from the world model or from positions, unless the caller may read these. */
    private Conditions disclosed(Conditions conditions) {
        Constraint constraint = conditions.constraint();
        Geofence geofence = constraint.geofence();
        boolean hidesGeofence = geofence instanceof Geofence.Resolved
                && disclosure.missing(geofence instanceof Geofence.AroundEntity).isPresent();
        boolean hidesStage = disclosure.missing(constraint.followsReferences()).isPresent();
        return new Conditions(
                constraint, hidesGeofence ? null : conditions.geofence(), hidesStage ? null : conditions.movingStage());
    }

    private Step events(Subscription subscription, Optional<Permission> missing, long now) {
        if (!disclosure.others()) {
            return Step.withheld(Check.EVENTS, "events against earlier fixes", Permission.ADMINISTER);
        }
        if (missing.isPresent()) {
            return Step.withheld(Check.EVENTS, "events in an area of the world", missing.get());
        }
        Location location = Objects.requireNonNull(probe.location());
        Fix fix = new Fix(Objects.toString(probe.entity(), ""), location, 0, now, now, /* isLive= */ true, 0, now);
        Events.Preview preview = events.preview(subscription, fix);
        if (!preview.events().isEmpty()) {
            String detected = preview.events().stream().map(Event::toString).collect(Collectors.joining(", "));
            String wait = preview.waits()
                    ? ", but only after a wait of up to 90 s, and not if the next fix returns, because its position"
                            + " jumps at more than max-speed"
                    : "";
            return Step.of(Check.EVENTS, true, "the message causes the event " + detected + wait);
        }
        if (subscription.constraint().geofence() instanceof Geofence.AroundEntity around
                && around.entity().equals(probe.entity())) {
            return Step.of(
                    Check.EVENTS, false, "the geofence follows " + around.entity() + ", which causes no events in it");
        }
        Detection detection = Objects.requireNonNull(subscription.constraint().detection());
        String thing = Objects.toString(probe.entity(), "its publisher");
        String because = preview.isLate()
                ? "the last fix of " + thing + " is dated later"
                : thing + (preview.hasEntered() ? " has already entered" : " was not inside before");
        return Step.of(
                Check.EVENTS,
                false,
                "the message causes none of the subscribed events (" + detection.words() + "), because " + because);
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
                    .filter(member -> member.equals(client) || fanOut.isInside(member, audience))
                    .toList();
        }
        EntityId entity = probe.entity();
        String chosen = fanOut.chooseMember(members, Objects.toString(entity, ""));
        boolean isChosenConnected = chosen != null && fanOut.isConnected(chosen);
        List<String> eligible = members.stream()
                .filter(member -> fanOut.isConnected(member) == isChosenConnected)
                .toList();
        if (!eligible.contains(client)) {
            return Step.of(
                    check, false, "the client is offline, so a connected member of " + group + " gets the message");
        }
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
}
