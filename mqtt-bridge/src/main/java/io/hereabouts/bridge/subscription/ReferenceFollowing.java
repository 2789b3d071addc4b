package io.hereabouts.bridge.subscription;

import io.hereabouts.bridge.runtime.ClientTable;
import io.hereabouts.bridge.runtime.Grants;
import io.hereabouts.model.neighborhood.NeighborhoodId;
import io.hereabouts.schemas.descriptor.MovingReferences;
import io.hereabouts.schemas.mqtt.ReasonCode;
import io.hereabouts.schemas.mqtt.UplinkProtocol;
import io.hereabouts.schemas.subscription.Constraint;
import io.hereabouts.schemas.subscription.Subscription;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * Decides which subscriptions follow the {@link MovingReferences} of their neighborhood. A subscription changes to the
 * marked descriptor when a resolver has reported such a reference, and only if its client may learn positions. Every
 * other subscription stays with a neighborhood that no position affects, so there is nothing to hide from its client.
 * Confined to the edge loop.
 */
final class ReferenceFollowing {

    private static final long FIRST_PAUSE_MILLIS = 1_000;
    private static final long LONGEST_PAUSE_MILLIS = 30_000;

    /** When the subscriptions to a neighborhood are examined next, and the pause after that, in milliseconds. */
    private static final class Backoff {
        long dueAt;
        long pause = FIRST_PAUSE_MILLIS;
    }

    private final Interests interests;
    private final SubscriptionTable table;
    private final ClientTable sessions;

    /** The neighborhoods for which the resolver's latest answer or status has reported a moving reference. */
    private final Map<NeighborhoodId, Backoff> reported = new HashMap<>();

    ReferenceFollowing(Interests interests, SubscriptionTable table, ClientTable sessions) {
        this.interests = interests;
        this.table = table;
        this.sessions = sessions;
    }

    /** Records the refusal or warning that a resolver has sent for a neighborhood, which may be empty. */
    void heard(NeighborhoodId neighborhood, String text) {
        if (MovingReferences.areReportedIn(text)) {
            reported.computeIfAbsent(neighborhood, first -> new Backoff()).dueAt = Long.MIN_VALUE;
        } else {
            reported.remove(neighborhood);
        }
    }

    /** Returns the subscription, changed to follow its references if it is known to need that and is allowed to. */
    Subscription adjust(Subscription wanted) {
        return shouldFollow(wanted) ? wanted.with(wanted.constraint().followingReferences()) : wanted;
    }

    /**
     * Returns the active subscriptions that {@link #adjust} would change. They exist if a reference has lost its
     * geometry since they began. A neighborhood is examined after each report, and then with exponential backoff,
     * because a resolver may keep refusing the marked descriptor, and a client may get the permission later.
     */
    List<Subscription> outdated(long now) {
        List<Subscription> found = new ArrayList<>();
        reported.keySet().removeIf(neighborhood -> !interests.hasAnyIn(neighborhood));
        reported.forEach((neighborhood, backoff) -> {
            if (backoff.dueAt <= now) {
                backoff.dueAt = now + backoff.pause;
                backoff.pause = Math.min(2 * backoff.pause, LONGEST_PAUSE_MILLIS);
                table.forEachOf(neighborhood, found::add);
            }
        });
        found.removeIf(each -> !shouldFollow(each));
        return found;
    }

    private boolean shouldFollow(Subscription subscription) {
        Constraint constraint = subscription.constraint();
        return !constraint.descriptor().isEmpty()
                && !constraint.followsReferences()
                && reported.containsKey(constraint.described())
                && obstacle(subscription).isEmpty();
    }

    /** Returns why a subscription with a descriptor may not follow moving references; empty if it may. */
    Optional<SubscribeResult> obstacle(Subscription subscription) {
        Grants grants = sessions.of(subscription.client()).grants();
        if (!grants.mayFollowReferences(subscription.constraint().granted())) {
            return Optional.of(new SubscribeResult(
                    ReasonCode.NOT_AUTHORIZED,
                    "that needs read-state for all entities, or a grant that names the neighborhood"));
        }
        // The members of a group must all have the same neighborhood, whenever they join and whatever their
        // permissions.
        if (subscription.isShared()) {
            return Optional.of(new SubscribeResult(
                    ReasonCode.IMPLEMENTATION_SPECIFIC_ERROR,
                    "a shared subscription can follow an entity only with the geofence AROUND (id, meters)"));
        }
        return UplinkProtocol.isFieldEdge(subscription.client())
                ? Optional.of(new SubscribeResult(
                        ReasonCode.IMPLEMENTATION_SPECIFIC_ERROR, "a field edge cannot follow a moving entity"))
                : Optional.empty();
    }
}
