package io.hereabouts.history;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.fasterxml.jackson.databind.node.ObjectNode;
import com.google.common.hash.Hashing;
import io.hereabouts.history.MessageSegment.Kind;
import io.hereabouts.model.entity.EntityId;
import io.hereabouts.model.entity.EntityPattern;
import io.hereabouts.model.geofence.Location;
import io.hereabouts.model.text.Excerpt;
import io.hereabouts.model.text.Timestamps;
import io.hereabouts.rules.history.HistoryRule;
import io.hereabouts.schemas.avro.LonLat;
import io.hereabouts.schemas.avro.Publication;
import io.hereabouts.schemas.json.JsonMappers;
import io.hereabouts.schemas.kafka.Keys;
import io.hereabouts.schemas.kafka.RerouteHeader;
import io.hereabouts.schemas.kafka.TaskHeader;
import io.hereabouts.schemas.kafka.WillHeader;
import io.hereabouts.schemas.mqtt.FeedMark;
import io.hereabouts.schemas.mqtt.Fixes;
import io.hereabouts.schemas.mqtt.ItemRemoval;
import io.hereabouts.schemas.mqtt.Reading;
import io.hereabouts.schemas.mqtt.TrackerTopics;
import io.hereabouts.schemas.mqtt.UserPropertyNames;
import io.hereabouts.schemas.record.Framing;
import io.hereabouts.schemas.record.PublicationBytes;
import io.hereabouts.schemas.record.UndecodableException;
import io.hereabouts.schemas.state.Values;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.OptionalLong;
import java.util.function.Predicate;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.jspecify.annotations.Nullable;

/** Decides how the records of the Kafka topics {@code publications} and {@code events} change the tables. Immutable. */
final class Changes {

    private static final int EXCERPT_LENGTH = 256;

    private final UserPropertyNames names;

    Changes(UserPropertyNames names) {
        this.names = names;
    }

    /**
     * Returns the effect of a record, or null if it has none.
     *
     * @param isPending tells whether the record is still to be recorded for a rule
     */
    @Nullable
    Change of(ConsumerRecord<byte[], byte[]> record, RecordedTopic source, Predicate<HistoryRule> isPending)
            throws UndecodableException {
        if (record.key().length == 0 || record.value() == null) {
            throw new UndecodableException("the record has no key or no value");
        }
        if (!(Keys.isEntity(record.key()) || Keys.isForgetPrefix(record.key()))
                || RerouteHeader.isIn(record.headers())) {
            return null;
        }
        try {
            String topic = PublicationBytes.topic(record.value());
            if (topic.equals(TrackerTopics.ERASE)) {
                return erasure(record, source.isEvents());
            }
            if (topic.equals(TrackerTopics.FORGET)) {
                return removal(record, source.isEvents());
            }
            if (source.isEvents()) {
                // The results of aggregates are recorded from the publications, if a rule selects them.
                return TrackerTopics.isAggregate(topic) ? null : event(record);
            }
            List<HistoryRule> rules = rulesOf(record, topic, source);
            return !rules.isEmpty() && rules.stream().anyMatch(isPending) && !topic.startsWith(TrackerTopics.DOCTOR)
                    ? message(record, rules)
                    : null;
        } catch (IllegalArgumentException | IOException e) {
            throw new UndecodableException(String.valueOf(e.getMessage()));
        }
    }

    /**
     * Returns the rules that select a publication. The rule for {@link Recording#POSITIONS} applies only if no other
     * does. Most publications are not recorded, so this method does not decode the record.
     */
    private static List<HistoryRule> rulesOf(ConsumerRecord<byte[], byte[]> record, String topic, RecordedTopic source)
            throws UndecodableException {
        List<HistoryRule> matching = new ArrayList<>();
        HistoryRule positions = null;
        for (HistoryRule rule : source.rules()) {
            if (rule.topic().equals(Recording.POSITIONS)) {
                positions = rule;
            } else if (rule.topic().matches(topic)) {
                matching.add(rule);
            }
        }
        if (positions != null && matching.isEmpty() && Recording.mayHave(Recording.POSITIONS, topic)) {
            byte[] framed = PublicationBytes.current(record.value());
            if (PublicationBytes.isMeasured(framed, PublicationBytes.topicRange(framed))) {
                matching.add(positions);
            }
        }
        return matching;
    }

    private @Nullable Change message(ConsumerRecord<byte[], byte[]> record, List<HistoryRule> rules)
            throws UndecodableException {
        Publication publication = Framing.decode(record.value(), Publication.class);
        if (publication.getGeofence() != null) {
            return null;
        }
        Reading reading = Reading.of(publication, names, record.timestamp());
        if (reading.onlyClears(WillHeader.isIn(record.headers()))) {
            return null;
        }
        // A will's location and a borrowed location are from another time, so they are not in the track.
        Location location = WillHeader.isIn(record.headers()) || Fixes.isBorrowed(publication, names)
                ? null
                : locationOf(publication);
        if ((location == null || location.isNoFix()) && rules.getFirst().topic().equals(Recording.POSITIONS)) {
            return null;
        }
        byte[] payload = payloadOf(publication);
        String json = JsonPayloads.textOf(payload);
        Instant arrived = Instant.ofEpochMilli(record.timestamp());
        FeedMark mark = FeedMark.of(publication);
        Kind kind = !reading.isLive() ? Kind.REPLAYED : mark == null ? Kind.LIVE : Kind.FEED;
        return new Change.Message(
                MessageSegment.Key.of(rules, arrived, kind),
                entityOf(record),
                timeOf(Timestamps.inRange(reading.time())),
                reading.identity(),
                shapeOf(publication, location != null),
                record.offset(),
                arrived,
                location,
                publication.getTopic(),
                json == null ? JsonPayloads.textWithNullsOf(payload) : json,
                json == null ? payload : null,
                mark == FeedMark.REFRESH);
    }

    /** The result of an aggregate is complete, so it hides the earlier results whatever their fields. */
    private static int shapeOf(Publication publication, boolean hasFix) {
        String topic = publication.getTopic();
        ByteBuffer fields = TrackerTopics.isAggregate(topic) ? ByteBuffer.allocate(0) : publication.getPayload();
        int hash = Values.shapeOf(topic, fields) & Integer.MAX_VALUE;
        return hasFix ? ~hash : hash;
    }

    private static @Nullable Change removal(ConsumerRecord<byte[], byte[]> record, boolean isFromTracker)
            throws UndecodableException {
        Publication request = Framing.decode(record.value(), Publication.class);
        Instant decidedAt = Instant.ofEpochMilli(request.getEventTime());
        if (ItemRemoval.isIn(request)) {
            String item =
                    Removals.keyOfItem(entityOf(record), ItemRemoval.of(request).topic());
            return isFromTracker ? new Change.Removal(new EntityPattern(item, /* prefix= */ false), decidedAt) : null;
        }
        if (isFromTracker) {
            // An expiry is forwarded to the publications, and is recorded from there.
            return null;
        }
        boolean isPrefix = Keys.isForgetPrefix(record.key());
        return new Change.Removal(
                new EntityPattern(isPrefix ? new String(payloadOf(request), UTF_8) : entityOf(record), isPrefix),
                TrackerTopics.isExpiry(request) ? decidedAt : Instant.ofEpochMilli(record.timestamp()));
    }

    private static @Nullable Change event(ConsumerRecord<byte[], byte[]> record)
            throws UndecodableException, IOException {
        Publication publication = Framing.decode(record.value(), Publication.class);
        byte[] payload = payloadOf(publication);
        if (!(JsonMappers.WITH_PAYLOADS.readTree(payload) instanceof ObjectNode members)) {
            throw new UndecodableException("the event is not a JSON object");
        }
        if (members.path(TrackerTopics.ERASED).asBoolean()) {
            return null;
        }
        RecordedEvent event = new RecordedEvent(
                publication.getPublicationId(),
                members.path("event").asText(),
                // Before version 4.2.0, the events of a collection had no rule.
                members.path(members.has("rule") ? "rule" : "collection").asText(),
                entityOf(record),
                members.path("geofence").textValue(),
                timeOf(Timestamps.parse(members.path("time").asText())),
                optionalTime(members, "since"),
                members.path("replayed").asBoolean(),
                members.path("late").asBoolean(),
                members.path("distance").isNumber() ? members.path("distance").doubleValue() : null,
                members.path("reason").textValue(),
                members.has("payload") ? Excerpt.of(members.path("payload").toString(), EXCERPT_LENGTH) : null);
        // A device must not be able to hide an event by a payload that PostgreSQL cannot convert to jsonb.
        String json = Objects.requireNonNullElseGet(
                JsonPayloads.textOf(payload),
                () -> members.remove(List.of("payload", "properties")).toString());
        // If an entity is forgotten and replayed again, the tracker repeats its events with new publication ids.
        String identity = event.replayed()
                ? publication.getTopic() + '\0' + event.geofence() + '\0' + members.path("location")
                : event.id();
        return new Change.Event(
                event,
                Hashing.farmHashFingerprint64().hashString(identity, UTF_8).asLong(),
                Instant.ofEpochMilli(record.timestamp()),
                optionalTime(members, "until"),
                locationOf(publication),
                TrackerTopics.isEvent(publication.getTopic()) ? json : null);
    }

    private static @Nullable Instant optionalTime(ObjectNode members, String name) throws UndecodableException {
        return members.has(name) ? timeOf(Timestamps.parse(members.path(name).asText())) : null;
    }

    private static Change erasure(ConsumerRecord<byte[], byte[]> record, boolean isFromTracker)
            throws UndecodableException {
        Publication request = Framing.decode(record.value(), Publication.class);
        boolean isPrefix = Keys.isForgetPrefix(record.key());
        return new Change.Erasure(
                isPrefix ? new String(payloadOf(request), UTF_8) : entityOf(record),
                isPrefix,
                Instant.ofEpochMilli(isFromTracker ? request.getEventTime() : record.timestamp()),
                Instant.ofEpochMilli(record.timestamp()),
                isFromTracker ? TaskHeader.of(record.headers()) : null);
    }

    private static String entityOf(ConsumerRecord<byte[], byte[]> record) {
        return EntityId.of(new String(record.key(), UTF_8)).value();
    }

    private static Instant timeOf(OptionalLong millis) throws UndecodableException {
        return Instant.ofEpochMilli(
                millis.orElseThrow(() -> new UndecodableException("expected a time in the years 0000 to 9999")));
    }

    private static @Nullable Location locationOf(Publication publication) {
        LonLat at = publication.getLocation();
        return at == null ? null : new Location(at.getLon(), at.getLat());
    }

    private static byte[] payloadOf(Publication publication) {
        byte[] payload = new byte[publication.getPayload().remaining()];
        publication.getPayload().duplicate().get(payload);
        return payload;
    }
}
