package io.hereabouts.bridge.hivemq;

import io.hereabouts.bridge.location.LastLocation;
import io.hereabouts.bridge.publish.PublishRules;
import io.hereabouts.bridge.runtime.EdgeRuntime;
import io.hereabouts.bridge.security.Acl;
import io.hereabouts.bridge.subscription.SubscriptionService;
import io.hereabouts.model.geofence.Location;
import io.hereabouts.schemas.geometry.GeofenceCodec;
import io.hereabouts.schemas.geometry.ReportedLocation;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/**
 * The location of a connected client. Its PUBLISH packets need it at once, so it is decided here, on the connection's
 * event loop, and passed to the edge's thread. Moves that come faster than that takes them become one.
 */
final class ConnectionLocation {

    /** The topic name on which a client reports its location; nothing is delivered on it. */
    static final String TOPIC = "hereabouts/location";

    private static final CompletableFuture<Void> DONE = CompletableFuture.completedFuture(null);

    private final EdgeRuntime runtime;
    private final SubscriptionService subscriptions;
    private final Connection connection;
    private final boolean pinned;

    // guarded by this
    private @Nullable LastLocation last;
    private @Nullable CompletableFuture<Void> scheduled;
    private boolean durable;

    /** Begins with the location of the session, or that of the CONNECT. For the edge's thread. */
    ConnectionLocation(EdgeRuntime runtime, SubscriptionService subscriptions, Connection connection) {
        Optional<Location> fixed = connection.acl().flatMap(Acl::pinned);
        ReportedLocation reported = connection.connect.location();
        this.runtime = runtime;
        this.subscriptions = subscriptions;
        this.connection = connection;
        this.pinned = fixed.isPresent();
        this.last = fixed.map(LastLocation::pinned)
                .orElse(subscriptions.table().locations().last(connection.client));
        if (reported != null) {
            last = LastLocation.after(last, reported, runtime.now());
        }
        if (last != null) {
            var unused = subscriptions.move(connection.client, connection.number, last, false);
        }
    }

    /** Null if it has none, or only one that is too old. */
    synchronized @Nullable ReportedLocation current() {
        return last != null
                        && last.isFresh(runtime.config().publish().locations().maxAge(), runtime.now())
                ? last.reported()
                : null;
    }

    void checkNotPinned() throws RefusedException {
        if (pinned) {
            throw RefusedException.pinned();
        }
    }

    /** Takes the payload of a PUBLISH to {@link #TOPIC}; see {@link #move}. */
    CompletableFuture<Void> report(ByteBuffer payload, OptionalLong eventTime, boolean acknowledged)
            throws RefusedException {
        checkNotPinned();
        try {
            return GeofenceCodec.readReport(
                            StandardCharsets.UTF_8.decode(payload.duplicate()).toString())
                    .map(report -> move(
                            report.location() == null ? null : report.location().dated(eventTime), acknowledged))
                    .orElse(DONE);
        } catch (IllegalArgumentException e) {
            throw RefusedException.invalid(PublishRules.Reason.LOCATION, TOPIC + ": " + e.getMessage());
        }
    }

    /** See {@link SubscriptionService#move}. */
    synchronized CompletableFuture<Void> move(@Nullable ReportedLocation to, boolean stores) {
        last = to == null ? null : LastLocation.after(last, to, runtime.now());
        durable |= stores;
        if (scheduled == null) {
            scheduled = runtime.loop().compose(this::apply);
        }
        return scheduled;
    }

    private CompletableFuture<Void> apply() {
        LastLocation next;
        boolean stores;
        synchronized (this) {
            next = last;
            stores = durable;
            durable = false;
            scheduled = null;
        }
        return subscriptions.move(connection.client, connection.number, next, stores);
    }
}
