package io.hereabouts.console.explain;

import io.hereabouts.edgeapi.ClientInfo;
import io.hereabouts.edgeapi.RuleReport;
import io.hereabouts.edgeapi.SubscriptionChecks;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The result of explaining whether a client would receive a publication: the verdict and the checks behind it.
 * Immutable.
 *
 * @param subscriptions the checks for each subscription; the subscription that the verdict is about comes first
 * @param client the client as its edge reports it, or null if no edge has reported on the client
 * @param deviceRule the values that a publish rule derives from the publication; null if no rule matches
 */
public record Answer(
        Verdict verdict,
        List<SubscriptionChecks> subscriptions,
        @Nullable ClientInfo client,
        @Nullable RuleReport deviceRule) {}
