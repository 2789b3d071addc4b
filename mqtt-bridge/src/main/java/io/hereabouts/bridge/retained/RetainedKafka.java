package io.hereabouts.bridge.retained;

import io.hereabouts.bridge.delivery.Routed;
import io.hereabouts.bridge.neighborhood.Membership;
import io.hereabouts.model.neighborhood.NeighborhoodId;
import java.util.Set;
import java.util.concurrent.CompletableFuture;

/**
 * What the retained messages of an ordinary edge need from Kafka. Called on the edge loop. No method blocks. Each
 * future completes on the edge loop, and never fails, however long Kafka is unavailable.
 */
interface RetainedKafka {
    /** Completes when the edge loop has got the records that the Kafka topic {@code retained} has now. */
    CompletableFuture<Void> whenRetainedIsRead();

    /** Completes when the edge has dispatched its deliveries of everything that has been published so far. */
    CompletableFuture<Void> whenAllDispatched();

    /** Returns whether the edge has dispatched the deliveries that were written before its start. */
    boolean isReplayed();

    /** Returns the members of the neighborhoods that are {@linkplain #follow followed}. */
    Membership members();

    /** Follows the members of these neighborhoods too. Completes when they are as new as {@code filters} is now. */
    CompletableFuture<Void> follow(Set<NeighborhoodId> neighborhoods);

    /** Stops following all other neighborhoods. */
    void followOnly(Set<NeighborhoodId> neighborhoods);

    /** Tries once to write the record of {@code retained} for a delivery. */
    void write(Routed delivery);
}
