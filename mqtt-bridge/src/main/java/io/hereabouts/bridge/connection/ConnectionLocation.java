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
            var unused = subscriptions.move(client.id(), client.connection(), last);
        }
    }

    /** Returns the client's location; null if it has none, or if that is older than {@code edge.location-max-age}. */
    synchronized @Nullable ReportedLocation current() {
        return last != null && last.isFresh(maxAge, clock.millis()) ? last.reported() : null;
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
        if (scheduled == null) {
            scheduled = loop.compose(this::apply);
        }
        return scheduled;
    }

    private CompletableFuture<Void> apply() {
        LastLocation next;
        synchronized (this) {
            next = last;
            scheduled = null;
        }
        return subscriptions.move(client.id(), client.connection(), next);
    }
}
