package io.hereabouts.edgeapi;

import io.hereabouts.model.interest.EdgeId;
import io.hereabouts.schemas.subscription.Subscription;
import java.util.List;

/**
 * The results of all checks of a hypothetical publication against one subscription. Immutable.
 *
 * @param subscription a description of the subscription, with its topic filter, its name and its edge. The checks that
 *     an edge has made and the checks that were made in Kafka are joined by this text.
 */
public record SubscriptionChecks(String subscription, List<Step> steps) {

    public SubscriptionChecks {
        steps = List.copyOf(steps);
    }

    public static SubscriptionChecks of(Subscription subscription, EdgeId edge, List<Step> steps) {
        return new SubscriptionChecks(describe(subscription, edge), steps);
    }

    private static String describe(Subscription subscription, EdgeId edge) {
        if (subscription.constraint().isByTopic()) {
            return subscription.subscribed()
                    + (subscription.constraint().isSuspended() ? ", suspended after a change of" : ", as in")
                    + " the rules, on edge " + edge;
        }
        String what = subscription
                .name()
                .map(name -> (subscription.constraint().descriptor().isEmpty() ? "named " : "neighborhood ") + name)
                .orElse("without neighborhood");
        return subscription.filter().text() + ", " + what + ", on edge " + edge;
    }
}
