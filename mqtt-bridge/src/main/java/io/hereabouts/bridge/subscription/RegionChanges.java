package io.hereabouts.bridge.subscription;

import io.hereabouts.bridge.runtime.EdgeLoop;
import io.hereabouts.model.geofence.Area;
import io.hereabouts.model.geofence.Region;
import io.hereabouts.schemas.mqtt.ReasonCode;
import io.hereabouts.schemas.subscription.Subscription;
import java.time.Duration;
import java.time.InstantSource;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeoutException;

/**
 * Moves a subscription to another region when its geofence leaves the current region. That can happen to a geofence
 * that follows a client or an entity.
 *
 * <p>The area of the geofence changes at once. Then the interest in the new region is activated, the subscription
 * switches to that interest, and the session is stored. Only then is the old interest released. A publication that is
 * inside both the old and the new area is therefore never missed, even after a crash. Confined to the edge loop.
 */
final class RegionChanges {

    private static final CompletableFuture<Void> DONE = CompletableFuture.completedFuture(null);

    private final Subscriptions subscriptions;
    private final Activations activations;
    private final SubscriptionService.Storage sessions;
    private final Executor loop;
    private final InstantSource monotonic;
    private final long timeoutMillis;
    private final Map<Subscription.Key, CompletableFuture<Void>> underWay = new HashMap<>();
    private final Set<Subscription.Key> failed = new HashSet<>();

    /**
     * @param timeout the time after which a change of region fails; {@link #retry} then tries it again
     */
    RegionChanges(
            Subscriptions subscriptions,
            Activations activations,
            SubscriptionService.Storage sessions,
            Executor loop,
            InstantSource monotonic,
            Duration timeout) {
        this.subscriptions = subscriptions;
        this.activations = activations;
        this.sessions = sessions;
        this.loop = loop;
        this.monotonic = monotonic;
        this.timeoutMillis = timeout.toMillis();
    }

    /**
     * Moves each of the subscriptions to another region if its current region no longer contains its area. The result
     * completes when the interests in all new regions are active, and fails if that times out.
     */
    CompletableFuture<Void> follow(List<Subscription> followers) {
        return followers.isEmpty()
                ? DONE
                : CompletableFuture.allOf(
                        followers.stream().map(each -> follow(each.key())).toArray(CompletableFuture<?>[]::new));
    }

    private CompletableFuture<Void> follow(Subscription.Key key) {
        Subscription served = subscriptions.table().get(key);
        Area area = served == null || !served.changesRegion()
                ? null
                : subscriptions.table().areaOf(served);
        CompletableFuture<Void> change = underWay.get(key);
        if (change == null) {
            if (served == null || area == null || Region.holds(served.neighborhood(), area)) {
                return DONE;
            }
            change = begin(served);
        }
        // The area may move again during the change, so it is checked once more afterwards.
        return change.thenCompose(done -> follow(key));
    }

    private CompletableFuture<Void> begin(Subscription served) {
        CompletableFuture<Void> active = new CompletableFuture<>();
        CompletableFuture<Void> change = new CompletableFuture<>();
        underWay.put(served.key(), change);
        PendingSubscription pending =
                activations.begin(served, monotonic.millis(), timeoutMillis, new PendingSubscription.Outcome() {
                    @Override
                    public void ready() {
                        active.complete(null);
                    }

                    @Override
                    public void refused(ReasonCode reasonCode, String reason) {
                        active.completeExceptionally(new TimeoutException(reason));
                    }
                });
        EdgeLoop.watch(active.handleAsync(
                (done, failure) -> {
                    underWay.remove(served.key());
                    if (failure == null) {
                        switchTo(pending, served);
                        change.complete(null);
                    } else {
                        failed.add(served.key());
                        change.completeExceptionally(failure);
                    }
                    return null;
                },
                loop));
        return change;
    }

    private void switchTo(PendingSubscription pending, Subscription before) {
        if (!before.equals(subscriptions.table().get(before.key()))) {
            activations.abort(pending, "the subscription was replaced or removed");
            return;
        }
        subscriptions.acquire(before, monotonic.millis());
        activations.commit(pending);
        EdgeLoop.watch(sessions.store(before.client()).thenRun(() -> subscriptions.release(before)));
    }

    /**
     * Retries the changes of region that have failed. Also checks restored subscriptions, whose change of region a
     * crash may have interrupted.
     */
    void retry() {
        Set<Subscription.Key> keys = new HashSet<>(failed);
        failed.clear();
        keys.addAll(subscriptions.takeRestoredWithRegion());
        for (Subscription.Key key : keys) {
            var _ = follow(key);
        }
    }
}
