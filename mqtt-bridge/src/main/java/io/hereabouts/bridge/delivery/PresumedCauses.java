package io.hereabouts.bridge.delivery;

import io.hereabouts.model.geofence.Event;
import io.hereabouts.model.topic.TopicFilter;
import io.hereabouts.schemas.subscription.Subscription;
import io.hereabouts.security.ConstraintFacts;
import java.util.ArrayList;
import java.util.List;

/**
 * Gives causes to the copies that were queued without a security file, and so have only the names of their
 * subscriptions. That must happen before the client connects, because it could then give such a name to another
 * neighborhood. Stateless.
 */
public final class PresumedCauses {

    /** Marks a copy whose subscriptions have ended. No message has this topic name. */
    private static final Cause NONE =
            new Cause(ConstraintFacts.PLAIN, "", 0, "", /* covered= */ true, TopicFilter.parse("$none"));

    private PresumedCauses() {}

    /** Returns whether a copy can be authorized only after {@link #addTo}. */
    public static boolean areNeeded(Recipient queued) {
        return queued.causes().isEmpty() && !queued.form().isOfPlainSubscriptions();
    }

    /** Returns the recipient with a cause for each subscription with a constraint that the recipient names. */
    public static Recipient addTo(Recipient queued, List<Subscription> ofClient) {
        List<Cause> causes = new ArrayList<>();
        for (Subscription each : ofClient) {
            if (each.isConstrained() && !each.constraint().isSuspended()) {
                causesOf(queued, each).forEach(cause -> causes.add(cause.presumedOn(each.topicFilter())));
            }
        }
        return queued.causedBy(causes.isEmpty() ? List.of(NONE) : causes);
    }

    private static List<Cause> causesOf(Recipient queued, Subscription subscription) {
        if (subscription.constraint().detection() != null) {
            return queued.form().events().stream()
                    .filter(event -> event.name().equals(Recipients.nameInEvents(subscription)))
                    .map(event -> Cause.of(subscription)
                            .withEvent(event, event.event() != Event.EXIT && event.event() != Event.CROSS))
                    .toList();
        }
        CopyForm own = Recipients.of(subscription, queued.qos()).form();
        boolean isNamed = own.topicPrefix().equals(queued.form().topicPrefix())
                && queued.names().containsAll(own.names());
        return isNamed ? List.of(Cause.of(subscription)) : List.of();
    }
}
