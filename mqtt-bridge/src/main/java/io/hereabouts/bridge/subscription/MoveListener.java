package io.hereabouts.bridge.subscription;

import io.hereabouts.bridge.runtime.SessionListener;
import io.hereabouts.model.geofence.Area;
import io.hereabouts.model.geofence.Location;
import io.hereabouts.schemas.subscription.Subscription;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/** Is notified when a subscriber moves. Called on the edge loop, after the {@link SubscriptionTable} has changed. */
public interface MoveListener extends SessionListener {

    /** Returns false if only the last of several quick moves of a client matters. Thread-safe. */
    boolean wantsEveryMove();

    /**
     * Called when a client has reported a location, which can be its previous location again.
     *
     * @param from the previous location; null if there was none
     * @param routed completes on the edge loop, when routers select publications for the new location
     * @return completes or fails after {@code routed}; true if messages have just been queued for the client
     */
    CompletableFuture<Boolean> clientMoved(String client, @Nullable Location from, CompletableFuture<Void> routed);

    /**
     * Called when the area of a subscription with {@code AROUND (id, meters)} has changed.
     *
     * @param from the previous area; null if there was none
     * @param routed as in {@link #clientMoved}
     */
    void entityMoved(Subscription follower, @Nullable Area from, CompletableFuture<Void> routed);
}
