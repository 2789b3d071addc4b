package io.hereabouts.tracker.message;

import io.hereabouts.model.entity.EntityId;
import io.hereabouts.model.event.Fix;
import io.hereabouts.model.event.MessageTime;
import io.hereabouts.model.geofence.Location;
import io.hereabouts.model.topic.TopicName;
import io.hereabouts.schemas.avro.Publication;
import io.hereabouts.schemas.avro.StateFix;
import io.hereabouts.schemas.kafka.UserHeader;
import io.hereabouts.schemas.kafka.WillHeader;
import io.hereabouts.schemas.mqtt.Fixes;
import io.hereabouts.schemas.mqtt.Reading;
import io.hereabouts.schemas.mqtt.ReplayId;
import io.hereabouts.schemas.mqtt.TrackerTopics;
import io.hereabouts.schemas.mqtt.UserPropertyNames;
import io.hereabouts.schemas.record.Framing;
import io.hereabouts.schemas.record.UndecodableException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import org.apache.kafka.common.header.Headers;
import org.jspecify.annotations.Nullable;

/**
 * A decoded and validated publication about an entity, which is the input of the tracker's rules. Times are epoch
 * milliseconds.
 *
 * @param sender who has sent the publication: {@link #USER} and a user name, {@link #TOOL} and the name of a tool that
 *     writes directly to Kafka, or {@link #NO_USER}
 * @param replay the {@link ReplayId} of a replayed publication
 * @param fix the location and time that the publication reports; null if it has no location
 * @param isOwnFix whether the publication has reported a fix {@linkplain Fixes#isOwn of its own}
 * @param appendedAt the time at which Kafka stored the publication
 * @param isWill whether the publication is the will of the entity's client
 * @param isForAlarms false if alarms must ignore the publication
 */
public record Report(
        String entity,
        String sender,
        Reading reading,
        String replay,
        @Nullable Fix fix,
        boolean isOwnFix,
        long appendedAt,
        boolean isWill,
        boolean isForAlarms) {

    /** The sender for all clients of edges without a security file. */
    public static final String NO_USER = "";

    public static final String USER = "user:";
    public static final String TOOL = "tool:";

    /** Topic names are limited because the state keeps them, and each later message writes them again. */
    private static final int MAX_TOPIC_CHARS = 1_024;

    /**
     * Decodes a record of the Kafka topic {@code publications}.
     *
     * @throws UndecodableException if the key is not an entity id, if the value is not a valid publication, or if
     *     the topic name is too long for the state
     */
    public static Report decode(byte[] key, byte[] value, Headers headers, long appendedAt, UserPropertyNames names)
            throws UndecodableException {
        try {
            String entity = EntityId.of(new String(key, StandardCharsets.UTF_8)).value();
            Publication publication = Framing.decode(value, Publication.class);
            var _ = TopicName.parse(publication.getTopic());
            Fix fix = Fixes.of(entity, publication, names, appendedAt, /* offset= */ 0);
            Reading reading = Reading.of(publication, names, appendedAt);
            Report report = new Report(
                    entity,
                    senderOf(publication, headers),
                    reading,
                    reading.isLive() ? ReplayId.NONE : ReplayId.of(publication, names),
                    fix,
                    fix != null && Fixes.isOwn(publication, names),
                    appendedAt,
                    WillHeader.isIn(headers),
                    /* isForAlarms= */ true);
            if (report.topic().length() > MAX_TOPIC_CHARS && report.changesState()) {
                throw new UndecodableException("the topic name has more than " + MAX_TOPIC_CHARS + " characters");
            }
            return report;
        } catch (IllegalArgumentException e) {
            throw new UndecodableException(String.valueOf(e.getMessage()));
        }
    }

    private static String senderOf(Publication publication, Headers headers) {
        String user = UserHeader.read(headers);
        if (user != null) {
            return USER + user;
        }
        return publication.getEdge().isEmpty() ? TOOL + publication.getPublisher() : NO_USER;
    }

    /** Converts a stored fix back, so that it can be tested later. */
    public static Fix fixOf(String entity, StateFix stored, boolean isLive, long appendedAt) {
        Location location = new Location(stored.getLon(), stored.getLat());
        long time = stored.getTime();
        return new Fix(entity, location, stored.getAccuracy(), time, time, isLive, /* offset= */ 0, appendedAt);
    }

    public Publication publication() {
        return reading.publication();
    }

    public String topic() {
        return publication().getTopic();
    }

    public boolean isLive() {
        return reading.isLive();
    }

    /**
     * Returns the {@link MessageTime} of the publication.
     *
     * @param last the time of the message with which it is compared; 0 if there is none
     */
    public long timeAfter(long last) {
        return MessageTime.of(reading.time(), appendedAt, isLive(), last);
    }

    /** Returns whether the publication asks the tracker to delete the state of the entity. */
    public boolean isForgetRequest() {
        return TrackerTopics.forgets(topic()) && !TrackerTopics.isExpiry(publication());
    }

    /** Returns whether the publication is the result of an aggregate, or clears such a result. */
    public boolean isResult() {
        return TrackerTopics.isAggregate(topic());
    }

    public boolean clearsResult() {
        return isResult() && !publication().getPayload().hasRemaining();
    }

    public boolean erasesHistory() {
        return topic().equals(TrackerTopics.ERASE);
    }

    /**
     * Returns whether the tracker applies this publication to the state of its entity. It ignores its own events and
     * expiries, the test messages of {@code hereabouts doctor}, and publications with a geofence, which restricts who
     * may see them. It also ignores a message that only clears a retained message.
     */
    public boolean changesState() {
        return !TrackerTopics.isEvent(topic())
                && !TrackerTopics.isExpiry(publication())
                && !topic().startsWith(TrackerTopics.DOCTOR)
                && publication().getGeofence() == null
                && !reading.onlyClears(isWill);
    }

    /** Returns another message at the arrival of this one. As a will, it is never late, and has no location. */
    public Report asWill(String topic, ByteBuffer payload) {
        Publication will = Publication.newBuilder(publication())
                .setTopic(topic)
                .setPayload(payload)
                .build();
        return new Report(
                entity,
                sender,
                new Reading(will, appendedAt, /* hasDeviceTime= */ false, /* isLive= */ true),
                ReplayId.NONE,
                null,
                /* isOwnFix= */ false,
                appendedAt,
                /* isWill= */ true,
                /* isForAlarms= */ true);
    }

    /** Returns this report without the parts that can make an entity's state too large. */
    public Report withoutFixAndAlarms() {
        return new Report(
                entity, sender, reading, replay, null, isOwnFix, appendedAt, isWill, /* isForAlarms= */ false);
    }
}
