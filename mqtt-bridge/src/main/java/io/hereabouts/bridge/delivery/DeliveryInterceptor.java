package io.hereabouts.bridge.delivery;

import io.hereabouts.bridge.subscription.Subscription;
import java.util.List;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/** Sees each new delivery before its fan-out. Interceptors are called on the edge loop, in the order of their list. */
public interface DeliveryInterceptor {

    /**
     * Returns the handles that are still to be served at this edge.
     *
     * @param handles of the neighborhoods and groups that the publication is for
     * @param live false if it was rerouted, or was sent before this run of the edge began
     * @param now milliseconds since 1970
     */
    List<Long> intercept(Routed routed, List<Long> handles, boolean live, long now);

    /** Returns a test for the subscriptions that may receive the delivery, or null if all may. */
    default @Nullable Predicate<Subscription> restrict(Routed routed, long now) {
        return null;
    }
}
