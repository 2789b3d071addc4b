package io.hereabouts.bridge.subscription;

import io.hereabouts.bridge.runtime.EdgeLoop;
import io.hereabouts.model.geofence.Area;
import io.hereabouts.model.geofence.Region;
import io.hereabouts.schemas.mqtt.ReasonCode;
import java.time.Duration;
import java.time.InstantSource;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeoutException;

/**
 * Keeps the subscriptions whose geofence follows a client or an entity in a region that holds its area. The area
 * changes at once. If it has left the region, the new interest is made active, the subscription switches to it, the
 * session is stored, and only then the old one is released: so nothing is missed that is inside both the old and the
 * new area, also after a crash. Has no I/O; time is an argument in milliseconds. Owned by the edge's thread.
 */
final class RegionChanges {

    private static final CompletableFuture<Void> DONE = CompletableFuture.completedFuture(null);

    private final Subscriptions subscriptions;
    private final SubscriptionService.Storage sessions;
    private final Executor loop;
    private final InstantSource clock;
    private final long timeoutMillis;
    private final Map<Subscription.Key, CompletableFuture<Void>> underWay = new HashMap<>();

    /** @param timeout after which a change fails, and waits for {@link #retry} */
    RegionChanges(
            Subscriptions subscriptions,
            SubscriptionService.Storage sessions,
            Executor loop,
            InstantSource clock,
            Duration timeout) {
        this.subscriptions = subscriptions;
        this.sessions = sessions;
        this.loop = loop;
        this.clock = clock;
        this.timeoutMillis = timeout.toMillis();
    }

    /** Completes when routers send all that is in the present areas of these subscriptions; fails if not in time. */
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
        // it may have moved on meanwhile
        return change.thenCompose(done -> follow(key));
    }

    private CompletableFuture<Void> begin(Subscription served) {
        CompletableFuture<Void> active = new CompletableFuture<>();
        CompletableFuture<Void> change = new CompletableFuture<>();
        underWay.put(served.key(), change);
        PendingSubscription pending =
                subscriptions.begin(served, clock.millis(), timeoutMillis, new PendingSubscription.Outcome() {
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
                        subscriptions.misrouted.add(served.key());
                        change.completeExceptionally(failure);
                    }
                    return null;
                },
                loop));
        return change;
    }

    private void switchTo(PendingSubscription pending, Subscription before) {
        if (!before.equals(subscriptions.table().get(before.key()))) {
            subscriptions.abort(pending, "it was replaced or removed");
            return;
        }
        subscriptions.acquire(before, clock.millis());
        subscriptions.commit(pending);
        EdgeLoop.watch(sessions.store(before.client()).thenRun(() -> subscriptions.release(before)));
    }

    /** Tries again the changes that have failed, or that a crash may have left undone. */
    void retry() {
        List<Subscription.Key> keys = List.copyOf(subscriptions.misrouted);
        subscriptions.misrouted.clear();
        for (Subscription.Key key : keys) {
            var unused = follow(key);
        }
    }
}
