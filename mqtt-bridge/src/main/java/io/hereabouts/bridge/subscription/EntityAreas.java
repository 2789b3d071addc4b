package io.hereabouts.bridge.subscription;

import static io.hereabouts.runtime.ops.MonotonicClock.MONOTONIC;

import io.hereabouts.bridge.publish.RefusedException;
import io.hereabouts.bridge.publish.RefusedException.Reason;
import io.hereabouts.bridge.runtime.EdgeLoop;
import io.hereabouts.model.geofence.Geofence;
import io.hereabouts.model.geofence.Polygons;
import io.hereabouts.model.interest.Interest;
import io.hereabouts.schemas.mqtt.ReasonCode;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Asks the resolvers for the areas of the entities that messages name as their geofence. The interests in the most
 * recently used areas are kept, so these areas follow the world model, and further messages need no request.
 * Thread-safe; no method blocks.
 */
public final class EntityAreas {

    /** The size of the largest area that fits into one Kafka record together with the largest PUBLISH. */
    private static final int MAX_POSITIONS = 8_000;

    private static final int MAX_KEPT = 32;
    private static final long KEEP_MILLIS = 60_000;

    private final EdgeLoop loop;
    private final Interests interests;
    private final SubscriptionTable table;
    private final Duration timeout;

    /** The time of the last use of each kept interest, oldest first. Confined to the edge loop. */
    private final Map<Interest, Long> kept = new LinkedHashMap<>(16, 0.75f, /* accessOrder= */ true);

    EntityAreas(EdgeLoop loop, Interests interests, SubscriptionTable table, Duration timeout) {
        this.loop = loop;
        this.interests = interests;
        this.table = table;
        this.timeout = timeout;
        loop.every(EdgeLoop.SWEEP, this::releaseUnused);
    }

    /**
     * Looks up the current area of an entity. The caller must have authorized the client to read the world model.
     *
     * @param user the user whose share of the resolver the request takes; null without a security file
     * @return fails with a {@link RefusedException} if the entity is unknown, is not an area or is too large, or if no
     *     resolver answers in time
     */
    public CompletableFuture<Polygons> of(Geofence.OfEntity geofence, String client, @Nullable String user) {
        var lookup = new Lookup(geofence, user);
        loop.execute(() -> lookup.start(client));
        return lookup.area;
    }

    private void releaseUnused() {
        for (Map.Entry<Interest, Long> oldest : List.copyOf(kept.entrySet())) {
            if (kept.size() > MAX_KEPT || MONOTONIC.millis() - oldest.getValue() > KEEP_MILLIS) {
                kept.remove(oldest.getKey());
                interests.release(oldest.getKey());
            }
        }
    }

    private final class Lookup implements Interests.Waiter {
        final CompletableFuture<Polygons> area = new CompletableFuture<>();
        private final CompletableFuture<SubscribeResult> answer = new CompletableFuture<>();
        private final Geofence.OfEntity geofence;
        private final @Nullable String user;

        Lookup(Geofence.OfEntity geofence, @Nullable String user) {
            this.geofence = geofence;
            this.user = user;
        }

        void start(String client) {
            Interest interest = interests.toResolve(geofence.id());
            table.expectArea(geofence.id(), client);
            interests.acquire(interest, geofence.canonicalText(), MONOTONIC.millis(), this);
            var late = new SubscribeResult(
                    ReasonCode.QUOTA_EXCEEDED, "the entity was not resolved in time, try again later");
            EdgeLoop.watch(answer.completeOnTimeout(late, timeout.toMillis(), TimeUnit.MILLISECONDS)
                    .thenAcceptAsync(verdict -> finish(interest, verdict), loop));
        }

        private void finish(Interest interest, SubscribeResult verdict) {
            try {
                area.complete(areaAfter(verdict));
                if (kept.put(interest, MONOTONIC.millis()) == null) {
                    interests.acquire(interest, geofence.canonicalText(), MONOTONIC.millis());
                    releaseUnused();
                }
            } catch (RefusedException e) {
                area.completeExceptionally(e);
            }
            interests.release(interest, this);
        }

        private Polygons areaAfter(SubscribeResult verdict) throws RefusedException {
            if (!verdict.equals(SubscribeResult.GRANTED)) {
                throw new RefusedException(
                        verdict.code() == ReasonCode.QUOTA_EXCEEDED ? Reason.NOT_ACTIVE : Reason.GEOFENCE,
                        verdict.reason().startsWith("geofence: ") ? verdict.reason() : "geofence: " + verdict.reason());
            }
            if (!(table.resolvedArea(geofence.id()) instanceof Polygons polygons)) {
                throw new RefusedException(Reason.GEOFENCE, geofence.refusal());
            }
            int positions = polygons.geometry().getNumPoints();
            if (positions > MAX_POSITIONS) {
                throw new RefusedException(
                        Reason.GEOFENCE,
                        "geofence: entity '" + geofence.entity() + "' has " + positions
                                + " positions, the limit for a message is " + MAX_POSITIONS);
            }
            return polygons;
        }

        @Override
        public @Nullable String user() {
            return user;
        }

        @Override
        public void active() {
            answer.complete(SubscribeResult.GRANTED);
        }

        @Override
        public void refused(ReasonCode reasonCode, String reason) {
            answer.complete(new SubscribeResult(reasonCode, reason));
        }
    }
}
