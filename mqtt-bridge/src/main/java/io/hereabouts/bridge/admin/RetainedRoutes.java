package io.hereabouts.bridge.admin;

import io.hereabouts.bridge.publish.Publishing;
import io.hereabouts.bridge.publish.RefusedException;
import io.hereabouts.bridge.retained.RetainedCatalog;
import io.hereabouts.bridge.retained.RetainedMessage;
import io.hereabouts.bridge.runtime.Futures;
import io.hereabouts.edgeapi.RetainedInfo;
import io.hereabouts.model.entity.EntityId;
import io.hereabouts.model.geofence.Area;
import io.hereabouts.model.geofence.Polygons;
import io.hereabouts.model.text.Timestamps;
import io.hereabouts.model.topic.TopicFilter;
import io.hereabouts.runtime.http.BoundingBox;
import io.hereabouts.runtime.http.HttpStatusException;
import io.hereabouts.runtime.http.Paging;
import io.hereabouts.schemas.avro.Publication;
import io.hereabouts.schemas.geometry.GeofenceCodec;
import io.hereabouts.schemas.geometry.GeometryCodec;
import io.hereabouts.schemas.json.JsonMappers;
import io.hereabouts.schemas.kafka.RetainedKey;
import io.hereabouts.schemas.mqtt.ReplayId;
import io.hereabouts.schemas.mqtt.UserPropertyNames;
import io.hereabouts.security.Audit;
import io.hereabouts.security.HttpAuthenticator.Caller;
import io.hereabouts.security.Permission;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.function.Function;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.locationtech.jts.geom.Geometry;
import org.locationtech.jts.geom.Polygon;
import org.locationtech.jts.geom.util.PolygonExtracter;
import org.locationtech.jts.simplify.DouglasPeuckerSimplifier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Answers the HTTP requests that list and clear the retained messages of a topic filter or an entity. Thread-safe. */
public final class RetainedRoutes {

    private static final Logger AUDIT = LoggerFactory.getLogger(Audit.LOGGER);
    private static final Duration TIMEOUT = Duration.ofSeconds(5);

    /** The number of pixels across a map for which a geofence keeps its detail. */
    private static final int MAP_PIXELS = 4_000;

    private final RetainedCatalog retained;
    private final Publishing publishing;
    private final UserPropertyNames names;
    private final InstantSource clock;

    public RetainedRoutes(
            RetainedCatalog retained, Publishing publishing, UserPropertyNames names, InstantSource clock) {
        this.names = names;
        this.retained = retained;
        this.publishing = publishing;
        this.clock = clock;
    }

    /** Lists one page of messages. With {@code bbox}, these are the standing messages that a map of that box draws. */
    RetainedInfo.Listing list(Caller caller, Map<String, String> query) {
        caller.require(Permission.ADMINISTER);
        BoundingBox box = box(query);
        Paging paging = Paging.parse(query);
        var messages =
                box == null ? retained.from(first(paging)) : retained.standingIn(box, first(paging), clock.millis());
        var page = page(messages, filter(query), entity(query), paging, message -> describe(message, box));
        return new RetainedInfo.Listing(page.items(), page.next());
    }

    /** Clears one page of messages. With {@code replay}, these are the messages that have this {@link ReplayId}. */
    RetainedInfo.Cleared clear(Caller caller, Map<String, String> query) {
        caller.require(Permission.ADMINISTER);
        String replay = query.get("replay");
        if (replay != null && !ReplayId.isValid(replay)) {
            throw new HttpStatusException(400, "replay: expected the id of a replay, such as readings-5f3a9c01");
        }
        TopicFilter filter = replay == null || query.containsKey("filter") ? filter(query) : TopicFilter.parse("#");
        try {
            publishing.checkAvailable(1);
        } catch (RefusedException e) {
            throw new HttpStatusException(503, String.valueOf(e.getMessage()));
        }
        // The index of a cursor counts earlier messages, which the previous request has cleared.
        var paging = new Paging(new Paging.Cursor(Paging.parse(query).after().key(), 0), Paging.MAX_LIMIT);
        boolean withoutEntity = query.containsKey("without-entity");
        var candidates = retained.from(first(paging))
                .filter(message -> !withoutEntity || message.key().entityId().isEmpty())
                .filter(message -> replay == null || replay.equals(ReplayId.of(message.publication(), names)));
        Paging.Page<RetainedKey> page = page(candidates, filter, entity(query), paging, RetainedMessage::key);
        AUDIT.warn(
                "clearing retained messages={} filter={} entity={}{} by user={}",
                page.items().size(),
                Audit.quoted(filter.value()),
                Audit.quoted(entity(query)),
                replay == null ? "" : " replay=" + replay,
                Audit.quoted(caller.user().orElse("")));
        Futures.await(publishing.clearing().clear(page.items(), clock.millis()), TIMEOUT, "clear retained messages");
        return new RetainedInfo.Cleared(page.items().size(), page.next());
    }

    private static RetainedKey first(Paging paging) {
        return RetainedKey.before(paging.after().key().split("\0", -1)[0]);
    }

    private static <M extends RetainedMessage, T> Paging.Page<T> page(
            Stream<M> sorted, TopicFilter filter, String entity, Paging paging, Function<M, T> describe) {
        return paging.page(
                sorted.filter(message -> filter.matches(message.key().topic())
                        && (entity.isEmpty() || message.key().entity().equals(entity))),
                message -> message.key().topic() + "\0" + message.key().entity(),
                describe,
                JsonMappers.PLAIN);
    }

    private static RetainedInfo describe(RetainedMessage message, @Nullable BoundingBox box) {
        Publication publication = message.publication();
        ByteBuffer payload = publication.getPayload();
        int shown = Math.min(
                payload.remaining(), box == null ? RetainedInfo.PREVIEW_BYTES : RetainedInfo.MAP_PREVIEW_BYTES);
        return new RetainedInfo(
                message.key().topic(),
                message.key().entityId().map(EntityId::value).orElse(null),
                publication.getPublisher(),
                Timestamps.format(publication.getEventTime()),
                message.expiresAt() == Long.MAX_VALUE ? null : Timestamps.format(message.expiresAt()),
                payload.remaining(),
                StandardCharsets.UTF_8
                        .decode(payload.slice(payload.position(), shown))
                        .toString(),
                box == null ? null : outline(message.geofence().orElseThrow(), box.width() / MAP_PIXELS));
    }

    /** Returns a geofence as text, without the details that are smaller than a tolerance in degrees. */
    static String outline(Area geofence, double tolerance) {
        if (!(geofence instanceof Polygons polygons)) {
            return GeofenceCodec.write(geofence);
        }
        // A map can draw an invalid polygon, and a repair would take far longer than the simplification.
        var simplifier = new DouglasPeuckerSimplifier(polygons.geometry());
        simplifier.setDistanceTolerance(tolerance);
        simplifier.setEnsureValid(false);
        List<Polygon> parts = new ArrayList<>();
        PolygonExtracter.getPolygons(simplifier.getResultGeometry(), parts);
        parts.removeIf(Polygon::isEmpty);
        Geometry whole = polygons.geometry();
        return GeometryCodec.writeWkt(
                parts.isEmpty() ? whole.getEnvelope() : whole.getFactory().buildGeometry(parts));
    }

    private static String entity(Map<String, String> query) {
        return query.getOrDefault("entity", "");
    }

    private static @Nullable BoundingBox box(Map<String, String> query) {
        try {
            return query.containsKey("bbox") ? BoundingBox.parse(query.get("bbox")) : null;
        } catch (IllegalArgumentException e) {
            throw new HttpStatusException(400, "bbox: " + e.getMessage());
        }
    }

    private static TopicFilter filter(Map<String, String> query) {
        try {
            return TopicFilter.parse(query.getOrDefault("filter", ""));
        } catch (IllegalArgumentException e) {
            throw new HttpStatusException(400, "filter: " + e.getMessage());
        }
    }
}
