package io.hereabouts.bridge.publish;

import com.google.common.cache.Cache;
import com.google.common.cache.CacheBuilder;
import io.hereabouts.model.entity.EntityId;
import io.hereabouts.model.geofence.Geofence;
import io.hereabouts.model.geofence.Location;
import io.hereabouts.model.interest.EdgeId;
import io.hereabouts.model.text.Decimals;
import io.hereabouts.model.text.Sha256;
import io.hereabouts.schemas.avro.LonLat;
import io.hereabouts.schemas.avro.Publication;
import io.hereabouts.schemas.avro.UserProperty;
import io.hereabouts.schemas.geometry.GeofenceCodec;
import io.hereabouts.schemas.geometry.ReportedLocation;
import io.hereabouts.schemas.kafka.Keys;
import io.hereabouts.schemas.kafka.RetainedKey;
import io.hereabouts.schemas.mqtt.ClearedContent;
import io.hereabouts.schemas.mqtt.NewPlace;
import io.hereabouts.schemas.mqtt.UserPropertyNames;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.Comparator;
import java.util.List;
import java.util.NavigableSet;
import java.util.Objects;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentNavigableMap;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Clears the retained messages that a {@link RetainedScope} or an operator selects. Each is cleared by an ordinary
 * empty publication with its topic name and entity, so that all edges and field edges agree. Thread-safe; never blocks.
 */
public final class RetainedClearing {

    /** The publisher of an empty message that only removes a replaced message. No client has this id. */
    private static final String REPLACEMENT = "";

    private static final String OPERATOR = "hereabouts-operator";

    // These limits on one empty message bound its work on an event loop, and its burst in the producer's buffer.
    public static final int MAX_EXAMINED = 10_000;
    private static final int MAX_CLEARED = 1_000;

    /** The limit for a will is lower, because wills are published on the edge loop, and many can be due at once. */
    public static final int MAX_EXAMINED_BY_WILL = 100;

    /** The number of keys that one device can have on a topic name: without an entity, an old one and a new one. */
    private static final int FEW = 3;

    /** The time until the edge has read its own write back from Kafka, which normally takes milliseconds. */
    private static final Duration READ_BACK = Duration.ofSeconds(5);

    private static final Executor AFTER_READ_BACK =
            CompletableFuture.delayedExecutor(READ_BACK.toMillis(), TimeUnit.MILLISECONDS, Runnable::run);

    private static final long MAX_RECENT_CONTENT_BYTES = 4 << 20;
    private static final int CACHE_ENTRY_BYTES = 300;

    /**
     * A write that adds a key, clears it, or gives it a place. Its future tells it from a later write of the same key.
     *
     * @param place the place of the added message; null if the write clears the key
     */
    private record Change(@Nullable Place place, CompletableFuture<Void> stored) {}

    /** @param isShown whether subscribers see the location, which they do not if the publication has borrowed it */
    private record Place(
            @Nullable LonLat location,
            boolean isShown,
            @Nullable String geofence) {}

    /** @param time the event time of the message, by which the newer of two messages is found */
    private record Content(ClearedContent content, long time) {
        static Content of(Publication message) {
            return new Content(
                    ClearedContent.of(message.getUserProperties(), message.getPayload()), message.getEventTime());
        }
    }

    /** Writes a publication as {@link Publishing#write} does. */
    interface Writer {
        CompletableFuture<Void> write(@Nullable String user, int qos, String key, Publication publication);
    }

    private final EdgeId edge;
    private final UserPropertyNames names;
    private final Publishing.RetainedSink sink;
    private final Writer writer;

    /** The changes that the sink may not show yet. A client can clear a message right after it has published it. */
    private final ConcurrentNavigableMap<RetainedKey, Change> recent = new ConcurrentSkipListMap<>(RetainedKey.ORDER);

    /** The content of the messages that the sink may not show yet. */
    private final Cache<RetainedKey, Content> recentContent = CacheBuilder.newBuilder()
            .expireAfterWrite(READ_BACK)
            .maximumWeight(MAX_RECENT_CONTENT_BYTES)
            .weigher((RetainedKey key, Content value) -> CACHE_ENTRY_BYTES
                    + 2 * key.topic().length()
                    + value.content().bytes())
            .build();

    /** The old places for which field edges have uploaded an empty publication. A lost entry causes a duplicate. */
    private final Cache<RetainedKey, NewPlace> toldByFieldEdges = CacheBuilder.newBuilder()
            .expireAfterWrite(Duration.ofMinutes(1))
            .maximumWeight(MAX_RECENT_CONTENT_BYTES)
            .weigher((RetainedKey key, NewPlace place) -> CACHE_ENTRY_BYTES
                    + 2 * key.topic().length()
                    + Objects.toString(place.geofence(), "").length())
            .build();

    RetainedClearing(EdgeId edge, UserPropertyNames names, Publishing.RetainedSink sink, Writer writer) {
        this.edge = edge;
        this.names = names;
        this.sink = sink;
        this.writer = writer;
    }

    /**
     * Returns whether the publication only removes a retained message that a newer message has replaced. Clients must
     * not receive it, because they would take it for the clearing of the newer message.
     */
    public static boolean isReplacement(Publication publication) {
        return publication.getRetain()
                && !publication.getPayload().hasRemaining()
                && publication.getPublisher().equals(REPLACEMENT);
    }

    /** Records that a publication with RETAIN is being written. */
    void writing(RetainedKey key, Publication publication, CompletableFuture<Void> stored) {
        boolean clears = !publication.getPayload().hasRemaining();
        boolean hasPlace = publication.getLocation() != null || publication.getGeofence() != null;
        if (!clears) {
            Content content = Content.of(publication);
            recentContent.put(key, content);
            var _ = stored.exceptionally(failure -> {
                recentContent.asMap().remove(key, content);
                return null;
            });
        }
        if (clears
                || hasPlace
                || recent.containsKey(key)
                || !sink.retainedKeys().contains(key)) {
            var change = new Change(clears ? null : placeOf(publication), stored);
            recent.put(key, change);
            var _ = stored.whenComplete((done, failure) -> {
                Executor when = clears || failure != null ? Runnable::run : AFTER_READ_BACK;
                when.execute(() -> recent.remove(key, change));
            });
        }
    }

    /**
     * Gives an empty publication the {@link ClearedContent} of the retained message that it clears, and also that
     * message's location and geofence unless it has its own. The empty message then reaches the subscribers that the
     * cleared message has reached. Any other publication is returned unchanged.
     */
    Publication addressedLikeCleared(String entity, Publication publication) {
        if (publication.getPayload().hasRemaining()) {
            return publication;
        }
        var key = new RetainedKey(publication.getTopic(), entity);
        Optional<Publication> stored = sink.retainedMessage(key);
        Optional<Place> place =
                Optional.ofNullable(recent.get(key)).map(Change::place).or(() -> stored.map(this::placeOf));
        Publication placed =
                place.map(cleared -> withPlace(publication, cleared)).orElse(publication);
        boolean isSecret = place.filter(cleared -> isAddressedElsewhere(publication, cleared))
                .isPresent();
        return newer(recentContent.asMap().remove(key), stored)
                .map(newest -> isSecret ? ClearedContent.UNKNOWN : newest)
                .map(content -> Publication.newBuilder(placed)
                        .setUserProperties(content.addTo(placed.getUserProperties()))
                        .build())
                .orElse(placed);
    }

    /**
     * Returns the empty publication for the subscribers at the old place of a retained message with a geofence, if the
     * next version has a {@link NewPlace}. Must be called before that version is written.
     */
    Optional<Publication> forOldPlace(String entity, Publication next) {
        if (!next.getRetain()) {
            if (NewPlace.in(next) != null) {
                toldByFieldEdges.put(new RetainedKey(next.getTopic(), entity), NewPlace.of(next));
            }
            return Optional.empty();
        }
        var key = new RetainedKey(next.getTopic(), entity);
        Change change = recent.get(key);
        Place old = change != null
                ? change.place()
                : sink.retainedWithGeofence(key).map(this::placeOf).orElse(null);
        if (old == null || old.geofence() == null) {
            return Optional.empty();
        }
        boolean clears = !next.getPayload().hasRemaining();
        if (isAt(next, old)
                || (clears && next.getGeofence() == null && !placeOf(next).isShown())) {
            return Optional.empty();
        }
        List<UserProperty> properties = newer(recentContent.getIfPresent(key), sink.retainedMessage(key))
                .orElse(ClearedContent.UNKNOWN)
                .addTo(NewPlace.of(clears ? withPlace(next, old) : next).toProperties());
        Publication empty = withPlace(
                empty(next.getPublisher(), next.getEventTime())
                        .setTopic(next.getTopic())
                        .setPublicationId(Sha256.shortHex(next.getPublicationId() + " old place"))
                        .setQos(next.getQos())
                        .setRetain(false)
                        .setUserProperties(properties)
                        .build(),
                old);
        // A field edge uploads its own empty publication first, but only for a version that it has downloaded.
        return NewPlace.of(empty).equals(toldByFieldEdges.asMap().remove(key)) ? Optional.empty() : Optional.of(empty);
    }

    private static boolean isAt(Publication publication, Place place) {
        LonLat at = publication.getLocation();
        return Objects.equals(publication.getGeofence(), place.geofence())
                && (at == null ? place.location() == null : isSamePoint(at, place.location()));
    }

    /** Returns the content of the newer of the stored message and the one that this edge has just written. */
    private static Optional<ClearedContent> newer(@Nullable Content written, Optional<Publication> stored) {
        return Stream.concat(Stream.ofNullable(written), stored.map(Content::of).stream())
                .max(Comparator.comparingLong(Content::time))
                .map(Content::content);
    }

    /**
     * Returns whether an empty message has another geofence or location than the message that it clears. The filters
     * of subscribers who could not receive the cleared message must not be able to test its content.
     */
    private boolean isAddressedElsewhere(Publication empty, Place cleared) {
        Place own = placeOf(empty);
        boolean hasOtherGeofence = own.geofence() != null
                && cleared.geofence() != null
                && !own.geofence().equals(cleared.geofence());
        return hasOtherGeofence || (own.isShown() && !isSamePoint(own.location(), cleared.location()));
    }

    private static boolean isSamePoint(@Nullable LonLat one, @Nullable LonLat other) {
        return one != null && other != null && one.getLon() == other.getLon() && one.getLat() == other.getLat();
    }

    private Publication withPlace(Publication publication, Place cleared) {
        Publication placed = Publication.newBuilder(publication).build();
        LonLat at = cleared.location();
        if (at != null && !placeOf(publication).isShown()) {
            // The location is no fix, because it says nothing about where the entity is now.
            placed.put(
                    "location",
                    new LonLat(
                            at.getLon(),
                            at.getLat(),
                            at.getAccuracy(),
                            /* shown= */ false,
                            ReportedLocation.NOT_MEASURED));
            // With a geofence of its own, the empty message could show the location outside the cleared message's area.
            if (cleared.isShown() && (cleared.geofence() == null || publication.getGeofence() == null)) {
                placed.getUserProperties()
                        .add(new UserProperty(names.location(), new Location(at.getLon(), at.getLat()).toString()));
            }
        }
        String geofence = cleared.geofence();
        if (geofence != null && publication.getGeofence() == null) {
            placed.put("geofence", at == null ? geofence : centeredOn(at, geofence));
        }
        return placed;
    }

    /** Replaces {@code AROUND} with a circle, which stays in place if the empty message has another location. */
    private static String centeredOn(LonLat center, String geofence) {
        boolean isAround = geofence.strip().regionMatches(/* ignoreCase= */ true, 0, "AROUND", 0, "AROUND".length());
        return isAround && GeofenceCodec.readSent(geofence) instanceof Geofence.Around around
                ? "CIRCLE (%s %s, %s)"
                        .formatted(
                                Decimals.format(center.getLon()),
                                Decimals.format(center.getLat()),
                                Decimals.format(around.metres()))
                : geofence;
    }

    private Place placeOf(Publication publication) {
        LonLat at = publication.getLocation();
        boolean isSent = publication.getUserProperties().stream()
                .anyMatch(property -> property.getName().equals(names.location()));
        return new Place(at, at != null && (at.getShown() || isSent), publication.getGeofence());
    }

    /**
     * Returns the other retained messages that a message with RETAIN replaces or clears. Must be called before that
     * message is written.
     *
     * @param message the message, of which only the topic name, the publisher and the payload's length matter
     * @param key the message's key in the Kafka topic {@code publications}
     * @param examined the number of retained messages that an empty message examines at most
     * @param permitted tests whether the client may publish to the topic name about an entity, or without an entity
     */
    public List<RetainedKey> replacedBy(
            Publication message,
            String key,
            RetainedScope scope,
            int examined,
            Predicate<Optional<EntityId>> permitted) {
        if (!message.getRetain() || scope == RetainedScope.OWN_ENTITY) {
            return List.of();
        }
        var own = new RetainedKey(message.getTopic(), key);
        boolean isWhole = scope == RetainedScope.TOPIC_NAME;
        boolean clearsAll = isWhole && !message.getPayload().hasRemaining();
        // The key without an entity sorts first.
        List<RetainedKey> found = keysOf(own.topic(), clearsAll ? examined : FEW);
        // An interrupted replacement can have left two messages of one device, under its old and its new entity.
        Predicate<RetainedKey> isLeftOver = other -> Keys.isEntity(key)
                && sink.retainedMessage(other)
                        .filter(earlier -> earlier.getPublisher().equals(message.getPublisher()))
                        .isPresent();
        return found.stream()
                .filter(other -> !other.equals(own))
                .filter(other -> clearsAll
                        || !Keys.isEntity(other.entity())
                        || (isWhole && (found.size() == 1 || isLeftOver.test(other))))
                .filter(other -> permitted.test(other.entityId()))
                .limit(MAX_CLEARED)
                .toList();
    }

    private List<RetainedKey> keysOf(String topic, int limit) {
        return Stream.concat(keysOf(topic, recent.keySet(), limit), keysOf(topic, sink.retainedKeys(), limit))
                .distinct()
                .sorted(RetainedKey.ORDER)
                .limit(limit)
                .toList();
    }

    private Stream<RetainedKey> keysOf(String topic, NavigableSet<RetainedKey> all, int limit) {
        return all.tailSet(RetainedKey.before(topic)).stream()
                .takeWhile(key -> key.topic().equals(topic))
                .limit((long) MAX_EXAMINED + limit)
                .filter(key -> !isBeingCleared(key))
                .limit(limit);
    }

    /** Returns whether a message is retained under the key, or is being written, as far as this edge knows. */
    public boolean isRetained(RetainedKey key) {
        return !isBeingCleared(key)
                && (recent.containsKey(key) || sink.retainedKeys().contains(key));
    }

    private boolean isBeingCleared(RetainedKey key) {
        Change change = recent.get(key);
        return change != null && change.place() == null;
    }

    /**
     * Clears the messages that {@link #replacedBy} has returned for a publication.
     *
     * @param stored the write of that publication, which has just begun. If it has failed, nothing is cleared.
     * @return completes when the publication and all empty messages are stored
     */
    public CompletableFuture<Void> clear(
            @Nullable String user, List<RetainedKey> replaced, Publication by, CompletableFuture<Void> stored) {
        if (replaced.isEmpty() || stored.isCompletedExceptionally()) {
            return stored;
        }
        Publication empty = empty(by.getPayload().hasRemaining() ? REPLACEMENT : by.getPublisher(), by.getEventTime())
                .setQos(by.getQos())
                .build();
        var cleared = write(user, by.getPublisher(), replaced, empty);
        return stored.thenCompose(done -> cleared);
    }

    /** Clears messages for an operator. The time is in milliseconds since 1970. */
    public CompletableFuture<Void> clear(List<RetainedKey> keys, long now) {
        return write(/* user= */ null, OPERATOR, keys, empty(OPERATOR, now).build());
    }

    private Publication.Builder empty(String publisher, long time) {
        return Publication.newBuilder()
                .setTopic("")
                .setPublicationId(UUID.randomUUID().toString())
                .setPublisher(publisher)
                .setEdge(edge.value())
                .setQos(1)
                .setRetain(true)
                .setEventTime(time)
                .setUserProperties(List.of())
                .setPayload(ByteBuffer.allocate(0));
    }

    /** @param client the client whose earlier messages without an entity must not be overtaken */
    private CompletableFuture<Void> write(
            @Nullable String user, String client, List<RetainedKey> keys, Publication empty) {
        return CompletableFuture.allOf(keys.stream()
                .map(key -> writer.write(
                        user,
                        empty.getQos(),
                        Keys.isEntity(key.entity()) ? key.entity() : Keys.ofPublisher(client),
                        Publication.newBuilder(empty)
                                .setTopic(key.topic())
                                .setPublicationId(Sha256.shortHex(empty.getPublicationId() + key))
                                .build()))
                .toArray(CompletableFuture<?>[]::new));
    }
}
