package io.hereabouts.edgeapi;

import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * An edge's report on a client and, optionally, on whether the client would receive a hypothetical publication.
 *
 * @param deviceRule the values that a publish rule derives from the publication; null if no rule matches
 * @param location the publication's location as WKT: the given one, that of the publish rule, or the entity's point
 * @param access the authorization checks that did not pass, for the client as a publisher and as a subscriber
 * @param checks the results for each subscription of the client whose topic filter matches
 * @param activeSubscriptions the client's routed subscriptions as Base64 of their stored form, which spares the caller
 *     reading all sessions from Kafka; null if any of them is not active, or if they are too large
 */
public record Diagnosis(
        ClientInfo client,
        @Nullable RuleReport deviceRule,
        @Nullable String location,
        List<Step> access,
        List<SubscriptionChecks> checks,
        @Nullable List<String> activeSubscriptions) {}
