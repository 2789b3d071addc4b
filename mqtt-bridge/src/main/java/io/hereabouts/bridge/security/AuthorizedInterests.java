package io.hereabouts.bridge.security;

import io.hereabouts.bridge.subscription.Interests;
import io.hereabouts.model.interest.Interest;
import io.hereabouts.model.neighborhood.NeighborhoodDescriptor;
import java.util.HashSet;
import java.util.Set;

/**
 * Keeps the neighborhoods of the security file resolved, by holding an interest in each of them. These interests have
 * the topic filter {@link SystemTopics#ACCESS}, so no publications are delivered for them. Confined to the edge loop.
 */
final class AuthorizedInterests {

    private final Interests interests;
    private Set<Interest> held = Set.of();

    AuthorizedInterests(Interests interests) {
        this.interests = interests;
    }

    /** Replaces the neighborhoods of the previous call. A neighborhood that is in both sets is not requested again. */
    void hold(Set<NeighborhoodDescriptor> neighborhoods, long now) {
        Set<Interest> before = held;
        held = new HashSet<>();
        for (NeighborhoodDescriptor neighborhood : neighborhoods) {
            Interest interest = interests.toResolve(neighborhood.id());
            if (held.add(interest)) {
                interests.acquire(interest, neighborhood.canonicalText(), now);
            }
        }
        before.forEach(interests::release);
    }
}
