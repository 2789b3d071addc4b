package io.hereabouts.history;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.fasterxml.jackson.databind.node.ObjectNode;
import com.google.common.hash.Hashing;
import io.hereabouts.history.MessageSegment.Kind;
import io.hereabouts.model.entity.EntityId;
import io.hereabouts.model.entity.EntityPattern;
import io.hereabouts.model.event.Fix;
import io.hereabouts.model.event.MessageTime;
import io.hereabouts.model.geofence.Location;
import io.hereabouts.model.text.Excerpt;
import io.hereabouts.model.text.Timestamps;
import io.hereabouts.rules.history.HistoryRule;
import io.hereabouts.schemas.avro.LonLat;
import io.hereabouts.schemas.avro.Publication;
import io.hereabouts.schemas.json.JsonMappers;
import io.hereabouts.schemas.json.PayloadSummary;
import io.hereabouts.schemas.kafka.Keys;
import io.hereabouts.schemas.kafka.RerouteHeader;
import io.hereabouts.schemas.kafka.TaskHeader;
import io.hereabouts.schemas.kafka.WillHeader;
import io.hereabouts.schemas.mqtt.CorrectionRequest;
import io.hereabouts.schemas.mqtt.FeedMark;
import io.hereabouts.schemas.mqtt.Fixes;
import io.hereabouts.schemas.mqtt.ItemRemoval;
import io.hereabouts.schemas.mqtt.Reading;
import io.hereabouts.schemas.mqtt.ReplayId;
import io.hereabouts.schemas.mqtt.ReplayPeriod;
import io.hereabouts.schemas.mqtt.ReplayedTimes;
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
import java.util.stream.Stream;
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
     * Returns the effects of a record, of which there are at most two.
     *
     * @param isPending tells whether the record is still to be recorded for a rule
     */
    List<Change> of(ConsumerRecord<byte[], byte[]> record, RecordedTopic source, Predicate<HistoryRule> isPending)
            throws UndecodableException {
        if (record.key().length == 0 || record.value() == null) {
            throw new UndecodableException("the record has no key or no value");
        }
        if (!(Keys.isEntity(record.key()) || Keys.isForgetPrefix(record.key()))
                || RerouteHeader.isIn(record.headers())) {
            return List.of();
        }
        try {
            String topic = PublicationBytes.topic(record.value());
            if (topic.equals(TrackerTopics.ERASE)) {
                return List.of(erasure(record, source));
            }
            if (topic.equals(TrackerTopics.FORGET)) {
                return listOf(removal(record, source.isEvents()));
            }
            if (source.isEvents() && topic.equals(ReplayPeriod.TOPIC)) {
                ReplayPeriod period = ReplayPeriod.parse(payloadOf(Framing.decode(record.value(), Publication.class)));
                return List.of(new Change.Period(entityOf(record), period, Instant.ofEpochMilli(record.timestamp())));
            }
            if (source.isEvents()) {
                // The results of aggregates are recorded from the publications, if a rule selects them.
                return TrackerTopics.isAggregate(topic) ? List.of() : listOf(event(record));
            }
            List<HistoryRule> rules = rulesOf(record, topic, source, isPending);
            return rules.stream().anyMatch(isPending) && !topic.startsWith(TrackerTopics.DOCTOR)
                    ? messages(record, rules)
                    : List.of();
        } catch (IllegalArgumentException | IOException e) {
            throw new UndecodableException(String.valueOf(e.getMessage()));
        }
    }

    private static List<Change> listOf(@Nullable Change change) {
        return change == null ? List.of() : List.of(change);
    }

    /**
     * Returns the rules that select a publication. The rule for {@link Recording#POSITIONS} comes last. It applies if
     * no other rule does, or if the publication is read again for a new rule, in which case {@link StoredFixes} has the
     * last word. Many publications are not recorded, so this method does not decode the record.
     */
    private static List<HistoryRule> rulesOf(
            ConsumerRecord<byte[], byte[]> record, String topic, RecordedTopic source, Predicate<HistoryRule> isPending)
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
        if (positions != null
                && (matching.isEmpty() || !isPending.test(positions))
                && Recording.mayHave(Recording.POSITIONS, topic)) {
            byte[] framed = PublicationBytes.current(record.value());
            if (PublicationBytes.isMeasured(framed, PublicationBytes.topicRange(framed))) {
                matching.add(positions);
            }
        }
        return matching;
    }

    /** Returns the row of a publication, and the row of its fix if that is from another time. */
    private List<Change> messages(ConsumerRecord<byte[], byte[]> record, List<HistoryRule> rules)
            throws UndecodableException {
        Publication publication = Framing.decode(record.value(), Publication.class);
        if (publication.getGeofence() != null) {
            return List.of();
        }
        Reading reading = Reading.of(publication, names, record.timestamp());
        boolean isWill = WillHeader.isIn(record.headers());
        if (reading.onlyClears(isWill)) {
            return List.of();
        }
        // A will's location is from the time of connecting, so it is not in the track.
        if (isWill || !Fixes.hasOtherTime(publication, names)) {
            return listOf(message(record, reading, rules, isWill ? null : locationOf(publication)));
        }
        return Stream.of(fix(record, publication, rules), message(record, reading, rules, /* location= */ null))
                .filter(Objects::nonNull)
                .toList();
    }

    private @Nullable Change fix(
            ConsumerRecord<byte[], byte[]> record, Publication publication, List<HistoryRule> rules)
            throws UndecodableException {
        Fix fix = Fixes.of(entityOf(record), publication, names, record.timestamp(), record.offset());
        if (fix == null || fix.location().isNoFix()) {
            return null;
        }
        Instant arrived = Instant.ofEpochMilli(record.timestamp());
        return new Change.Message(
                MessageSegment.Key.of(rules, arrived, fix.isLive() ? Kind.LIVE : Kind.REPLAYED),
                fix.thing(),
                timeOf(Timestamps.inRange(MessageTime.of(fix.time(), fix.arrival(), fix.isLive(), /* last= */ 0))),
                Hashing.farmHashFingerprint64()
                        .newHasher()
                        .putDouble(fix.location().lon())
                        .putDouble(fix.location().lat())
                        .hash()
                        .asLong(),
                Change.Message.ONLY_FIX,
                record.offset(),
                arrived,
                fix.location(),
                publication.getTopic(),
                /* json= */ null,
                /* rawPayload= */ null,
                /* isRefresh= */ false,
                replayOf(publication, fix.isLive()),
                /* standsFor= */ null);
    }

    private long replayOf(Publication publication, boolean isLive) {
        return isLive ? ReplayTable.NO_ID : ReplayTable.keyOf(ReplayId.of(publication, names));
    }

    private @Nullable Change message(
            ConsumerRecord<byte[], byte[]> record, Reading reading, List<HistoryRule> all, @Nullable Location location)
            throws UndecodableException {
        boolean lacksPosition = (location == null || location.isNoFix())
                && all.getLast().topic().equals(Recording.POSITIONS);
        List<HistoryRule> rules = lacksPosition ? all.subList(0, all.size() - 1) : all;
        if (rules.isEmpty()) {
            return null;
        }
        Publication publication = reading.publication();
        PayloadSummary payload = PayloadSummary.of(publication.getPayload());
        Instant arrived = Instant.ofEpochMilli(record.timestamp());
        FeedMark mark = FeedMark.of(publication);
        Kind kind = !reading.isLive() ? Kind.REPLAYED : mark == null ? Kind.LIVE : Kind.FEED;
        return new Change.Message(
                MessageSegment.Key.of(rules, arrived, kind),
                entityOf(record),
                timeOf(Timestamps.inRange(reading.time())),
                reading.identity(payload),
                shapeOf(publication.getTopic(), payload, location != null),
                record.offset(),
                arrived,
                location,
                publication.getTopic(),
                JsonPayloads.storableTextOf(payload),
                JsonPayloads.textOf(payload) == null ? payload.bytes() : null,
                mark == FeedMark.REFRESH,
                replayOf(publication, reading.isLive()),
                !reading.isLive() && TrackerTopics.isAggregate(publication.getTopic())
                        ? ReplayedTimes.ofResult(publication, reading.time())
                        : null);
    }

    /** The result of an aggregate is complete, so it hides the earlier results whatever their fields. */
    static int shapeOf(String topic, PayloadSummary payload, boolean hasFix) {
        PayloadSummary fields = TrackerTopics.isAggregate(topic) ? PayloadSummary.of(ByteBuffer.allocate(0)) : payload;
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

    private @Nullable Change event(ConsumerRecord<byte[], byte[]> record) throws UndecodableException, IOException {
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
                JsonPayloads.textOf(PayloadSummary.of(publication.getPayload())),
                () -> members.remove(List.of("payload", "properties")).toString());
        // If an entity is forgotten and replayed again, the tracker repeats its events with new publication ids.
        String replay = ReplayId.of(publication, names);
        String identity = event.replayed()
                ? replay + publication.getTopic() + '\0' + event.geofence() + '\0' + members.path("location")
                : event.id();
        return new Change.Event(
                event,
                Hashing.farmHashFingerprint64().hashString(identity, UTF_8).asLong(),
                Instant.ofEpochMilli(record.timestamp()),
                optionalTime(members, "until"),
                locationOf(publication),
                TrackerTopics.isEvent(publication.getTopic()) ? json : null,
                ReplayTable.keyOf(replay));
    }

    private static @Nullable Instant optionalTime(ObjectNode members, String name) throws UndecodableException {
        return members.has(name) ? timeOf(Timestamps.parse(members.path(name).asText())) : null;
    }

    private static Change erasure(ConsumerRecord<byte[], byte[]> record, RecordedTopic source)
            throws UndecodableException {
        Publication request = Framing.decode(record.value(), Publication.class);
        Instant arrived = Instant.ofEpochMilli(record.timestamp());
        Instant requested = source.isEvents() ? Instant.ofEpochMilli(request.getEventTime()) : arrived;
        TaskHeader task = source.isEvents() ? TaskHeader.of(record.headers()) : null;
        CorrectionRequest correction = CorrectionRequest.of(request);
        if (correction != null) {
            TaskHeader partition = task != null ? task : new TaskHeader(record.partition(), source.partitions());
            return new Change.Correction(correction, partition, source.isEvents(), requested, arrived);
        }
        boolean isPrefix = Keys.isForgetPrefix(record.key());
        return new Change.Erasure(
                isPrefix ? new String(payloadOf(request), UTF_8) : entityOf(record),
                isPrefix,
                TimeRange.ALL,
                requested,
                arrived,
                task);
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
