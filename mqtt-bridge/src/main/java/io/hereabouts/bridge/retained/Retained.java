package io.hereabouts.bridge.retained;

import io.hereabouts.bridge.delivery.Message;
import io.hereabouts.bridge.delivery.RecordRef;
import io.hereabouts.bridge.publish.Publishing;
import io.hereabouts.model.geofence.Area;
import io.hereabouts.schemas.avro.Publication;
import io.hereabouts.schemas.kafka.RetainedKey;
import io.hereabouts.schemas.kafka.SourcePosition;
import io.hereabouts.schemas.kafka.UserHeader;
import io.hereabouts.schemas.record.Framing;
import io.hereabouts.schemas.record.UndecodableException;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.common.TopicPartition;
import org.jspecify.annotations.Nullable;

/**
 * A retained message that an ordinary edge has read from the Kafka topic {@code retained}. The publication is kept in
 * encoded form, which takes the least memory. Immutable.
 */
final class Retained extends RetainedMessage {

    /** The estimated memory of the Java objects that hold one retained message, without its key and its value. */
    private static final int OVERHEAD_BYTES = 480;

    private static final String NO_LONGER_VALID = "Cannot decode a retained message that was valid earlier";

    private final RetainedVersion version;
    private final byte[] framed;
    private final RecordRef ref;
    private final @Nullable String user;
    private final boolean isFromSource;
    private final boolean isCleared;

    private Retained(
            RetainedKey key,
            RetainedVersion version,
            byte[] framed,
            RecordRef ref,
            Message message,
            @Nullable String user,
            boolean isCleared) {
        super(key, message);
        this.isCleared = isCleared;
        this.user = user;
        this.isFromSource =
                message.publication().getEdge().isEmpty() && !key.topic().startsWith("$");
        this.version = version;
        this.framed = framed;
        this.ref = ref;
    }

    /**
     * Creates a retained message from a record of the Kafka topic {@code retained}. The record's value is not copied,
     * so the caller must not change it afterwards.
     *
     * @throws UndecodableException if the publication is invalid, or its topic name differs from that of the key
     */
    public static Retained of(RetainedKey key, RetainedVersion version, ConsumerRecord<byte[], byte[]> record)
            throws UndecodableException {
        Message message = Message.of(key.entity(), Framing.decode(record.value(), Publication.class), 0);
        Publication publication = message.publication();
        if (!publication.getTopic().equals(key.topic())) {
            throw new UndecodableException("the publication's topic name does not match its key");
        }
        TopicPartition log = new TopicPartition(record.topic(), record.partition());
        String user = UserHeader.read(record.headers());
        return new Retained(
                key,
                version,
                record.value(),
                RecordRef.of(log, record, publication),
                message,
                user,
                /* isCleared= */ false);
    }

    /** Returns the clearing of this message, which has the message's place and content, and the tombstone's version. */
    Retained clearedBy(RetainedVersion tombstone) {
        return new Retained(key(), tombstone, framed, ref, message(), user, /* isCleared= */ true);
    }

    @Override
    boolean isCleared() {
        return isCleared;
    }

    /** Returns the user who published the message; null without a security file, or if no edge wrote the record. */
    @Nullable
    String user() {
        return user;
    }

    /** Returns whether a replay or a source has written the message, so that no edge has checked its memory. */
    boolean isFromSource() {
        return isFromSource;
    }

    @Override
    protected RecordRef ref() {
        return ref;
    }

    /**
     * Returns the estimated memory of a retained message, in bytes.
     *
     * @param weight the message's {@link #weight}
     */
    public static long bytes(RetainedKey key, int weight) {
        return OVERHEAD_BYTES + 2L * (key.topic().length() + key.entity().length()) + weight;
    }

    /** Returns the length of the Kafka record's value, plus the memory for indexing the message by its place. */
    int weight() {
        return framed.length + Publishing.indexBytes(location() != null, hasGeofence());
    }

    @Override
    public SourcePosition position() {
        return version.position();
    }

    RetainedVersion version() {
        return version;
    }

    /** Returns where a version of this message's key was first written to the Kafka topic {@code retained}. */
    SourcePosition recordOf(RetainedVersion ofKey) {
        return RetainedCheckpoint.recordAt(ref.log().partition(), ofKey.firstOffset());
    }

    /** Returns the value of the Kafka record. The caller must not change the array. */
    public byte[] framed() {
        return framed;
    }

    @Override
    public Message message() {
        try {
            // Reusing the parsed geofence cuts a subscriber's jump among 500 large areas from 0.6 ms to 0.2 ms.
            Area parsed = parsedGeofence();
            return parsed == null
                    ? Message.of(key().entity(), publication(), 0)
                    : new Message(key().entity(), publication(), 0, location(), parsed);
        } catch (UndecodableException e) {
            throw new IllegalStateException(NO_LONGER_VALID, e);
        }
    }

    /** Decodes the publication without parsing its geofence, which takes milliseconds for a large polygon. */
    @Override
    public Publication publication() {
        try {
            return Framing.decode(framed, Publication.class);
        } catch (UndecodableException e) {
            throw new IllegalStateException(NO_LONGER_VALID, e);
        }
    }

    @Override
    public String toString() {
        return key().topic() + " about " + key().entity() + " at " + position();
    }
}
