package io.hereabouts.bridge.retained;

import io.hereabouts.bridge.delivery.Message;
import io.hereabouts.bridge.delivery.RecordRef;
import io.hereabouts.model.geofence.Area;
import io.hereabouts.model.geofence.Geofence;
import io.hereabouts.model.geofence.Location;
import io.hereabouts.schemas.avro.Publication;
import io.hereabouts.schemas.kafka.RetainedKey;
import io.hereabouts.schemas.kafka.SourcePosition;
import io.hereabouts.schemas.kafka.UserHeader;
import io.hereabouts.schemas.record.Framing;
import io.hereabouts.schemas.record.UndecodableException;
import java.util.Objects;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.common.TopicPartition;
import org.jspecify.annotations.Nullable;

/** A retained message of an ordinary edge. It stays encoded, because that takes the least memory. Immutable. */
final class Retained extends RetainedMessage {

    /** About how much memory the objects around a publication take. */
    private static final int OVERHEAD_BYTES = 320;

    private final RetainedKey key;
    private final RetainedVersion version;
    private final byte[] framed;
    private final RecordRef ref;
    private final @Nullable Location location;
    private final @Nullable String user;
    private final int geofenceCharacters;

    private Retained(
            RetainedKey key,
            RetainedVersion version,
            byte[] framed,
            RecordRef ref,
            Message message,
            @Nullable String user) {
        this.user = user;
        this.location = message.location();
        this.geofenceCharacters =
                Objects.toString(message.publication().getGeofence(), "").length();
        this.key = key;
        this.version = version;
        this.framed = framed;
        this.ref = ref;
    }

    /** Validates a record of {@code retained}. The caller must not change its value afterwards. */
    public static Retained of(RetainedKey key, RetainedVersion version, ConsumerRecord<byte[], byte[]> record)
            throws UndecodableException {
        Message message = Message.of(key.entity(), Framing.decode(record.value(), Publication.class), 0);
        Publication publication = message.publication();
        if (!publication.getTopic().equals(key.topic())) {
            throw new UndecodableException("the publication's topic name does not match its key");
        }
        TopicPartition log = new TopicPartition(record.topic(), record.partition());
        String user = UserHeader.read(record.headers());
        return new Retained(key, version, record.value(), RecordRef.of(log, record, publication), message, user);
    }

    /** The publishing user; null without a security file, or if no edge has written the record. */
    @Nullable
    String user() {
        return user;
    }

    @Override
    protected RecordRef ref() {
        return ref;
    }

    /**
     * About how much memory a retained publication takes.
     *
     * @param framed bytes of its record
     */
    public static long bytes(RetainedKey key, int framed) {
        return OVERHEAD_BYTES + 2L * (key.topic().length() + key.entity().length()) + framed;
    }

    @Nullable
    Location location() {
        return location;
    }

    @Override
    int geofenceCharacters() {
        return geofenceCharacters;
    }

    /** False if the geofence cannot cover the publication. Makes no expensive test, because no client is charged. */
    @Override
    boolean mayBeIn(@Nullable Geofence geofence) {
        Location at = location;
        if (at != null && geofence instanceof Area area) {
            return area.isCheap()
                    ? area.covers(at)
                    : area.boxes().stream().anyMatch(box -> box.covers(at.lon(), at.lat()));
        }
        return geofence == null || at != null;
    }

    public RetainedKey key() {
        return key;
    }

    /** The position in the Kafka topic {@code publications}. */
    public SourcePosition position() {
        return version.position();
    }

    RetainedVersion version() {
        return version;
    }

    /** Milliseconds since 1970, or {@link Long#MAX_VALUE}. */
    public long expiresAt() {
        return ref.expiresAt();
    }

    /** The value of the Kafka record. The caller must not change it. */
    public byte[] framed() {
        return framed;
    }

    @Override
    public Message message() {
        try {
            return Message.of(key.entity(), Framing.decode(framed, Publication.class), 0);
        } catch (UndecodableException e) {
            throw new IllegalStateException("Cannot decode a retained message that was valid earlier", e);
        }
    }

    @Override
    public String toString() {
        return key.topic() + " about " + key.entity() + " at " + position();
    }
}
