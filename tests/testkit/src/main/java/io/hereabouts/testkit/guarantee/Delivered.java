package io.hereabouts.testkit.guarantee;

import java.util.Collections;
import java.util.List;
import java.util.SortedSet;
import java.util.TreeSet;

/**
 * One message as a client received it. A duplicate is recorded as another instance.
 *
 * @param publication the {@link io.hereabouts.testkit.oracle.Published#id()} of the publication
 * @param client the client id of the subscriber
 * @param neighborhoodIds the message's {@code neighborhood-id} user properties; empty for a plain subscription
 * @param qos the QoS with which the message was delivered
 */
public record Delivered(String publication, String client, SortedSet<String> neighborhoodIds, int qos) {
    public Delivered {
        neighborhoodIds = Collections.unmodifiableSortedSet(new TreeSet<>(neighborhoodIds));
    }

    /** Creates a delivery from neighborhood ids in any order. */
    public static Delivered of(String publication, String client, List<String> neighborhoodIds, int qos) {
        return new Delivered(publication, client, new TreeSet<>(neighborhoodIds), qos);
    }
}
