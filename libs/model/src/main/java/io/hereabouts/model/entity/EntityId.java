package io.hereabouts.model.entity;

import java.nio.charset.StandardCharsets;

/**
 * The unique id of a physical entity: 1 to 256 bytes of UTF-8 without control characters. These bytes are the Kafka key
 * of the entity's publications, so they decide the entity's partition. Immutable.
 *
 * @param value the id as users write it
 */
public record EntityId(String value) implements Comparable<EntityId> {

    /** The maximum length of an id, in bytes of UTF-8. */
    public static final int MAX_BYTES = 256;

    public EntityId {
        if (value.isEmpty()) {
            throw new IllegalArgumentException("entity id is empty");
        }
        // ASCII ids skip the surrogate check and the encoding, because a large neighborhood has many ids and nearly all
        // of them are ASCII.
        boolean ascii = true;
        for (int i = 0; i < value.length(); i++) {
            char c = value.charAt(i);
            if (Character.isISOControl(c)) {
                throw new IllegalArgumentException("entity id has a control character at index " + i);
            }
            ascii &= c < 0x80;
        }
        int unpaired = ascii ? -1 : Utf16.unpairedSurrogate(value);
        if (unpaired >= 0) {
            throw new IllegalArgumentException("entity id has an unpaired surrogate at index " + unpaired);
        }
        int bytes = ascii ? value.length() : value.getBytes(StandardCharsets.UTF_8).length;
        if (bytes > MAX_BYTES) {
            throw new IllegalArgumentException("entity id has " + bytes + " bytes, the limit is " + MAX_BYTES);
        }
    }

    /**
     * Returns the entity id with this text.
     *
     * @throws IllegalArgumentException if the text is not a valid id; the message gives the reason
     */
    public static EntityId of(String value) {
        return new EntityId(value);
    }

    /** Returns the id in UTF-8, as a new array. */
    public byte[] bytes() {
        return value.getBytes(StandardCharsets.UTF_8);
    }

    @Override
    public int compareTo(EntityId other) {
        return value.compareTo(other.value);
    }

    @Override
    public String toString() {
        return value;
    }
}
