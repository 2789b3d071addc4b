package io.hereabouts.bridge.delivery;

import io.hereabouts.bridge.subscription.SubscriptionTable;
import io.hereabouts.model.geofence.Area;
import io.hereabouts.model.geofence.Location;
import io.hereabouts.model.neighborhood.NeighborhoodId;
import io.hereabouts.schemas.expression.ContentFilter;
import io.hereabouts.schemas.mqtt.UplinkProtocol;
import io.hereabouts.schemas.subscription.Constraint;
import io.hereabouts.schemas.subscription.Subscription;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * The conditions that routers leave to the edge, with the areas of one subscription as they were at one moment.
 * Delivery and {@code hereabouts explain} both run these tests, so they cannot disagree. Immutable, so the tests can
 * run on any thread.
 *
 * @param geofence the area of the constraint's geofence; null if it has none, or if the area is not known
 * @param movingStage the area of the constraint's moving stage; null if it has none, or if the area is not known
 */
public record Conditions(
        Constraint constraint,
        @Nullable Area geofence,
        @Nullable Area movingStage) {

    /** Receives the result of each test. A condition that the message or the subscription lacks has no result. */
    public interface Findings {

        /** Returns whether the remaining conditions are tested even though one has failed. */
        boolean wantsAll();

        void messageGeofence(Containment ofSubscriber);

        void geofence(Containment ofMessage);

        void movingStage(Containment ofMessage);

        void contentFilter(ContentFilter filter, ContentFilter.Verdict verdict);
    }

    /** Returns the current conditions of a subscription. Must be called on the edge loop. */
    public static Conditions of(Subscription subscription, SubscriptionTable table) {
        NeighborhoodId moving = subscription.constraint().moving();
        return new Conditions(
                subscription.constraint(),
                table.geofenceOf(subscription),
                moving == null ? null : table.resolvedArea(moving));
    }

    /**
     * Returns whether a client is inside the geofence of a message. A field edge is not tested, because it tests its
     * own clients.
     *
     * @param location the client's location; null if it has none
     */
    public static boolean isInside(String client, @Nullable Location location, Area geofence, Findings findings) {
        if (UplinkProtocol.isFieldEdge(client)) {
            return true;
        }
        Containment found = Containment.of(location, geofence);
        findings.messageGeofence(found);
        return found == Containment.INSIDE;
    }

    /**
     * Returns whether a message is inside the geofence and the moving stage, and passes the content filter.
     *
     * @param location the message's location; null if it has none
     * @param content is called only if the content filter is evaluated
     */
    public boolean areMet(@Nullable Location location, Supplier<ContentFilter.Input> content, Findings findings) {
        boolean met = true;
        if (constraint.geofence() != null) {
            Containment found = Containment.of(location, geofence);
            findings.geofence(found);
            met = found == Containment.INSIDE;
        }
        if (constraint.moving() != null && (met || findings.wantsAll())) {
            Containment found = Containment.of(location, movingStage);
            findings.movingStage(found);
            met &= found == Containment.INSIDE;
        }
        if (met || findings.wantsAll()) {
            met &= passesContentFilter(content, findings);
        }
        return met;
    }

    /** Returns whether a message at this location is inside the geofence and the moving stage. */
    boolean cover(@Nullable Location location) {
        return (constraint.geofence() == null || Containment.of(location, geofence) == Containment.INSIDE)
                && (constraint.moving() == null || Containment.of(location, movingStage) == Containment.INSIDE);
    }

    boolean passesContentFilter(Supplier<ContentFilter.Input> content, Findings findings) {
        ContentFilter filter = constraint.contentFilter();
        if (filter == null) {
            return true;
        }
        ContentFilter.Verdict verdict = content.get().test(filter);
        findings.contentFilter(filter, verdict);
        return verdict == ContentFilter.Verdict.TRUE;
    }

    /** Returns whether the area of the geofence or of the moving stage is not known, so that no message can pass. */
    public boolean lackArea() {
        return (constraint.geofence() != null && geofence == null)
                || (constraint.moving() != null && movingStage == null);
    }

    /** Returns whether the tests take less time than it would take to measure that time. */
    boolean areCheap() {
        return constraint.contentFilter() == null
                && (geofence == null || geofence.isCheap())
                && (movingStage == null || movingStage.isCheap());
    }
}
