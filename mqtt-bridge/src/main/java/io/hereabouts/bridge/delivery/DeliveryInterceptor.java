package io.hereabouts.bridge.delivery;

import io.hereabouts.schemas.avro.StoredRetainedGap;
import io.hereabouts.schemas.subscription.Subscription;
import java.util.List;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * A hook that inspects each new delivery, and can narrow its recipients, before the delivery is fanned out to the
 * sessions. Interceptors are called on the edge loop, in the order in which the dispatcher lists them.
 */
public interface DeliveryInterceptor {

    /**
     * Inspects a delivery, and returns the handles whose subscriptions on this edge are still to receive it.
     *
     * @param handles the numbers that identify the matched neighborhoods and shared subscription groups
     * @param live false if the publication was rerouted, or if the delivery was written before this edge started
     * @param now milliseconds since 1970
     */
    List<Long> intercept(Routed routed, List<Long> handles, boolean live, long now);

    /**
     * Returns a test for the subscriptions that may receive the delivery, or null if all may. The test is applied once
     * to each subscription that matches the delivery.
     */
    default @Nullable Predicate<Subscription> restrict(Routed routed, long now) {
        return null;
    }

    /** Returns whether a subscription may receive a delivery that its restored session reads while it catches up. */
    default boolean admitsMissed(Routed routed, Subscription subscription) {
        return true;
    }

    /** Returns the retained messages that the client may have missed, to be stored with its session; null for none. */
    default @Nullable StoredRetainedGap retainedGap(String client) {
        return null;
    }

    /** Called when Kafka has lost records, so that stored offsets of deliveries may now refer to other records. */
    default void possibleLoss() {}
}
