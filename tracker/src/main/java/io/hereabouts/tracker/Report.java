package io.hereabouts.tracker;

import io.hereabouts.model.entity.EntityId;
import io.hereabouts.model.event.Fix;
import io.hereabouts.model.topic.TopicName;
import io.hereabouts.schemas.avro.Publication;
import io.hereabouts.schemas.mqtt.EventTimeProperty;
import io.hereabouts.schemas.mqtt.TrackerTopics;
import io.hereabouts.schemas.mqtt.UserPropertyNames;
import io.hereabouts.schemas.record.Fixes;
import io.hereabouts.schemas.record.Framing;
import io.hereabouts.schemas.record.UndecodableException;
import java.nio.charset.StandardCharsets;
import org.jspecify.annotations.Nullable;

/**
 * A valid publication about an entity, as the tracker reads it. Times are milliseconds since 1970.
 *
 * @param fix null if the publication has no location
 * @param eventTime see {@link EventTimeProperty#timeOf}
 * @param appendedAt when Kafka stored the publication
 */
record Report(String entity, Publication publication, @Nullable Fix fix, long eventTime, long appendedAt) {

    /** @throws UndecodableException if the key is no entity id, or the value is no valid publication */
    static Report decode(byte[] key, byte[] value, long appendedAt, UserPropertyNames names)
            throws UndecodableException {
        try {
            String entity = EntityId.of(new String(key, StandardCharsets.UTF_8)).value();
            Publication publication = Framing.decode(value, Publication.class);
            var unused = TopicName.parse(publication.getTopic());
            Fix fix = Fixes.of(entity, publication, appendedAt, /* offset= */ 0);
            return new Report(entity, publication, fix, EventTimeProperty.timeOf(publication, names), appendedAt);
        } catch (IllegalArgumentException e) {
            throw new UndecodableException(String.valueOf(e.getMessage()));
        }
    }

    String topic() {
        return publication.getTopic();
    }

    /** Whether the publication asks the tracker to delete the state of the entity. */
    boolean isForgetRequest() {
        return topic().equals(TrackerTopics.FORGET);
    }

    /**
     * False for the tracker's own events, for the test messages of {@code doctor}, and for a publication whose message
     * geofence restricts who may see it.
     */
    boolean changesState() {
        return !TrackerTopics.isEvent(topic())
                && !topic().startsWith(TrackerTopics.DOCTOR)
                && publication.getGeofence() == null;
    }

    Report withoutFix() {
        return new Report(entity, publication, null, eventTime, appendedAt);
    }
}
