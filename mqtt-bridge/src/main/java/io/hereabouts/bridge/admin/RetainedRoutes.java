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
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.function.Function;
import java.util.function.Predicate;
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

    /** Bounds the time of a request to clear messages, because the test of a message can have to decode it. */
    static final int MAX_EXAMINED = 10_000;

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
        TopicFilter filter = filter(query);
        String entity = entity(query);
        var page = paging.page(
                messages.filter(message -> matches(message.key(), filter, entity)),
                message -> sortKey(message.key()),
                message -> describe(message, box),
                JsonMappers.PLAIN);
        return new RetainedInfo.Listing(page.items(), page.next());
    }

    /**
     * Clears one page of messages. With {@code replay}, these are the messages that have this {@link ReplayId}. With
     * {@code dry-run}, they are only counted.
     */
    RetainedInfo.Cleared clear(Caller caller, Map<String, String> query) {
        caller.require(Permission.ADMINISTER);
        String replay = query.get("replay");
        if (replay != null && !ReplayId.isValid(replay)) {
            throw new HttpStatusException(400, "replay: expected the id of a replay, such as readings-5f3a9c01");
        }
        // The filter # matches no topic name with $, so the retained results and alarms stay with the trackers.
        TopicFilter filter = replay == null || query.containsKey("filter") ? filter(query) : TopicFilter.parse("#");
        try {
            publishing.checkAvailable(1);
        } catch (RefusedException e) {
            throw new HttpStatusException(503, String.valueOf(e.getMessage()));
        }
        String entity = entity(query);
        boolean withoutEntity = query.containsKey("without-entity");
        Predicate<RetainedMessage> isSelected = message -> matches(message.key(), filter, entity)
                && (!withoutEntity || message.key().entityId().isEmpty())
                && (replay == null || replay.equals(ReplayId.of(message.publication(), names)));
        Paging.Page<RetainedKey> page = select(
                first -> retained.from(first).map(RetainedMessage.class::cast),
                RetainedMessage::key,
                isSelected,
                Paging.parse(query).after().key());
        if (query.containsKey("dry-run")) {
            return new RetainedInfo.Cleared(page.items().size(), page.next());
        }
        // A live message may have replaced a message of the replay during the search.
        List<RetainedKey> keys = page.items().stream()
                .filter(key -> replay == null
                        || retained.from(key).limit(1).anyMatch(now -> now.key().equals(key) && isSelected.test(now)))
                .toList();
        if (!keys.isEmpty() || page.next() == null) {
            AUDIT.warn(
                    "clearing retained messages={} filter={} entity={}{} by user={}",
                    keys.size(),
                    Audit.quoted(filter.value()),
                    Audit.quoted(entity),
                    replay == null ? "" : " replay=" + replay,
                    Audit.quoted(caller.user().orElse("")));
        }
        Futures.await(publishing.clearing().clear(keys, clock.millis()), TIMEOUT, "clear retained messages");
        return new RetainedInfo.Cleared(keys.size(), page.next());
    }

    /**
     * Selects the keys that one request clears. It tests about {@link #MAX_EXAMINED} messages at most, so a page can be
     * empty although it is not the last.
     *
     * @param from returns the messages from a key on
     */
    static <M> Paging.Page<RetainedKey> select(
            Function<RetainedKey, Stream<M>> from,
            Function<M, RetainedKey> key,
            Predicate<M> isSelected,
            String after) {
        // The index of a cursor counts earlier messages, which the previous request has cleared.
        var paging = new Paging(new Paging.Cursor(after, 0), Paging.MAX_LIMIT);
        List<M> examined = new ArrayList<>();
        String next = null;
        for (Iterator<M> rest = from.apply(first(paging)).iterator(); next == null && rest.hasNext(); ) {
            M message = rest.next();
            // Very long keys can share a cursor. The next request must begin at another one, or it would not advance.
            var position = examined.size() < MAX_EXAMINED ? null : new Paging.Cursor(sortKey(key.apply(message)), 0);
            if (position == null || position.equals(paging.after())) {
                examined.add(message);
            } else {
                next = position.toString();
            }
        }
        Stream<RetainedKey> selected = examined.stream().filter(isSelected).map(key);
        var page = paging.page(selected, RetainedRoutes::sortKey, each -> each, JsonMappers.PLAIN);
        return new Paging.Page<>(page.items(), page.next() == null ? next : page.next());
    }

    private static String sortKey(RetainedKey key) {
        return key.topic() + "\0" + key.entity();
    }

    /** Returns a key that is not after the first message of a page. A cursor can have only the start of a sort key. */
    private static RetainedKey first(Paging paging) {
        String[] parts = paging.after().key().split("\0", 2);
        return parts.length < 2 || parts[1].isEmpty()
                ? RetainedKey.before(parts[0])
                : new RetainedKey(parts[0], parts[1]);
    }

    private static boolean matches(RetainedKey key, TopicFilter filter, String entity) {
        return filter.matches(key.topic()) && (entity.isEmpty() || key.entity().equals(entity));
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
