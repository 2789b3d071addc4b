package io.hereabouts.bridge.connection;

import io.hereabouts.bridge.location.LastLocation;
import io.hereabouts.bridge.publish.RefusedException;
import io.hereabouts.bridge.publish.RefusedException.Reason;
import io.hereabouts.bridge.runtime.EdgeLoop;
import io.hereabouts.bridge.security.Acl;
import io.hereabouts.bridge.subscription.SubscriptionService;
import io.hereabouts.model.geofence.Location;
import io.hereabouts.schemas.geometry.GeofenceCodec;
import io.hereabouts.schemas.geometry.ReportedLocation;
import io.hereabouts.schemas.kafka.Keys;
import java.time.Duration;
import java.time.InstantSource;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/**
 * The location of a connected client. The client's next PUBLISH needs the location at once, so it is updated on the
 * connection's event loop, and then passed to the edge loop. If the client moves faster than the edge loop applies the
 * moves, only the last location is applied. Thread-safe.
 */
final class ConnectionLocation {

    /** The topic name on which a client reports its location; nothing is delivered on it. */
    static final String TOPIC = "hereabouts/location";

    private static final CompletableFuture<Void> DONE = CompletableFuture.completedFuture(null);

    private final EdgeLoop loop;
    private final InstantSource clock;
    private final Optional<Duration> maxAge;
    private final SubscriptionService subscriptions;
    private final Client client;

    // The following fields are guarded by this object's monitor.
    private @Nullable LastLocation last;
    private @Nullable CompletableFuture<Void> scheduled;
    private @Nullable String firstEntity;
    private boolean isGateway;

    /** Begins with the location in the CONNECT, or else that of the session. Must be called on the edge loop. */
    ConnectionLocation(
            Client client,
            @Nullable ReportedLocation reported,
            Optional<Duration> maxAge,
            SubscriptionService subscriptions,
            EdgeLoop loop,
            InstantSource clock) {
        Optional<Location> fixed = client.acl().flatMap(Acl::pinned);
        this.loop = loop;
        this.clock = clock;
        this.maxAge = maxAge;
        this.subscriptions = subscriptions;
        this.client = client;
        this.last = fixed.map(LastLocation::pinned)
                .orElse(subscriptions.table().locations().last(client.id()));
        if (reported != null) {
            last = LastLocation.after(last, reported, clock.millis());
        }
        if (last != null) {
            var unused = subscriptions.move(client.id(), client.connection(), last.withGateway(false));
        }
    }

    /**
     * Records that the connection has named an entity, in its will or in a PUBLISH. A connection that names a second
     * entity belongs to a gateway. Does nothing for the key of a message without an entity.
     *
     * @param key the key in the Kafka topic {@code publications}
     */
    synchronized void recordEntity(String key) {
        if (isGateway || !Keys.isEntity(key)) {
            return;
        }
        if (firstEntity == null) {
            firstEntity = key;
        } else if (!firstEntity.equals(key)) {
            isGateway = true;
            if (last != null) {
                // The edge loop decides where the will is published.
                var unused = schedule();
            }
        }
    }

    /**
     * Returns the location for a message without one of its own. The result is null if the client has no location, if
     * that is older than {@code edge.location-max-age}, or if a gateway forwards the message for an entity.
     *
     * @param key a key that was passed to {@link #recordEntity}
     */
    synchronized @Nullable ReportedLocation forMessage(String key) {
        boolean applies = !(isGateway && Keys.isEntity(key));
        return applies && last != null && last.isFresh(maxAge, clock.millis()) ? last.reported() : null;
    }

    /** Takes the payload of a PUBLISH to {@link #TOPIC}; see {@link #move}. */
    CompletableFuture<Void> report(String payload, OptionalLong eventTime) throws RefusedException {
        client.checkMayReportLocation();
        try {
            return GeofenceCodec.readReport(payload)
                    .map(report -> move(
                            report.location() == null ? null : report.location().dated(eventTime)))
                    .orElse(DONE);
        } catch (IllegalArgumentException e) {
            throw new RefusedException(Reason.LOCATION, TOPIC + ": " + e.getMessage());
        }
    }

    /** See {@link SubscriptionService#move}. */
    synchronized CompletableFuture<Void> move(@Nullable ReportedLocation to) {
        last = to == null ? null : LastLocation.after(last, to, clock.millis());
        return schedule();
    }

    private synchronized CompletableFuture<Void> schedule() {
        if (scheduled == null) {
            scheduled = loop.compose(this::apply);
        }
        return scheduled;
    }

    private CompletableFuture<Void> apply() {
        LastLocation next;
        synchronized (this) {
            next = last == null ? null : last.withGateway(isGateway);
            scheduled = null;
        }
        return subscriptions.move(client.id(), client.connection(), next);
    }
}
