package io.hereabouts.schemas.kafka;

import io.hereabouts.model.entity.EntityId;
import io.hereabouts.schemas.record.UndecodableException;
import java.nio.ByteBuffer;
import java.nio.charset.CharacterCodingException;
import java.nio.charset.StandardCharsets;
import java.util.Comparator;
import java.util.Optional;

/**
 * The key of a record in the Kafka topic {@code retained}. There is one retained message for each pair of topic name
 * and entity. The key is encoded as UTF-8, with the two parts separated by U+0000, which neither may contain.
 * Immutable.
 *
 * @param topic the MQTT topic name
 * @param entity the entity id, or the result of {@link Keys#withoutEntity} for a message without an entity
 */
public record RetainedKey(String topic, String entity) {

    /** The order by topic name and entity, in which the key without an entity is the first of its topic name. */
    public static final Comparator<RetainedKey> ORDER =
            Comparator.comparing(RetainedKey::topic).thenComparing(RetainedKey::entity);

    private static final char SEPARATOR = '\0';

    /**
     * Creates a key. For a message without an entity, the publisher's substitute key is replaced by a hash of the topic
     * name, so that a topic name has one such retained message regardless of its publisher.
     */
    public RetainedKey {
        entity = Keys.isEntity(entity) ? entity : Keys.withoutEntity(topic);
    }

    /** Returns a bound for searches, which sorts directly before all keys of the topic name. */
    public static RetainedKey before(String topic) {
        return new RetainedKey(topic, String.valueOf(SEPARATOR));
    }

    public Optional<EntityId> entityId() {
        return Keys.isEntity(entity) ? Optional.of(EntityId.of(entity)) : Optional.empty();
    }

    public byte[] bytes() {
        return (topic + SEPARATOR + entity).getBytes(StandardCharsets.UTF_8);
    }

    /** Decodes the key of a record in the Kafka topic {@code retained}. */
    public static RetainedKey parse(byte[] key) throws UndecodableException {
        String text;
        try {
            text = StandardCharsets.UTF_8
                    .newDecoder()
                    .decode(ByteBuffer.wrap(key))
                    .toString();
        } catch (CharacterCodingException e) {
            throw new UndecodableException("key of " + key.length + " bytes is not UTF-8");
        }
        int separator = text.indexOf(SEPARATOR);
        if (separator < 1) {
            throw new UndecodableException("key is not topic name, U+0000, entity");
        }
        try {
            String topic = text.substring(0, separator);
            String entity = text.substring(separator + 1);
            return new RetainedKey(
                    topic,
                    entity.equals(Keys.withoutEntity(topic))
                            ? entity
                            : EntityId.of(entity).value());
        } catch (IllegalArgumentException e) {
            throw new UndecodableException("key: " + e.getMessage());
        }
    }
}
