package io.hereabouts.testkit.oracle;

import java.util.Collections;
import java.util.SortedSet;
import java.util.TreeSet;

/**
 * One copy of a publication that a client should receive.
 *
 * @param publication the {@link Published#id()} of the publication
 * @param client the client id of the subscriber
 * @param neighborhoodIds the ids of the client's matching subscriptions; empty if only plain subscriptions match
 * @param qos the publication's QoS, limited to the highest QoS of the matching subscriptions
 */
public record Expected(String publication, String client, SortedSet<String> neighborhoodIds, int qos) {
    public Expected {
        neighborhoodIds = Collections.unmodifiableSortedSet(new TreeSet<>(neighborhoodIds));
    }
}
