package io.hereabouts.connectors.replay;

import io.hereabouts.model.entity.EntityId;
import io.hereabouts.model.text.Sha256;
import io.hereabouts.model.topic.TopicName;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.security.MessageDigest;
import java.util.HexFormat;

/**
 * Computes the {@code publication-id} of replayed rows. An id is the first 16 bytes of the SHA-256 of the origin, the
 * line number, the entity, the topic name and the row's content.
 *
 * <p>Replaying the same row again therefore gives the same id, so that subscribers can deduplicate. An edited row gets
 * a new id, and so does an equal row in another line. Not thread-safe.
 */
final class PublicationIds {

    private static final int BYTES = 16;

    private final MessageDigest sha256 = Sha256.newDigest();
    private final byte[] origin;

    /**
     * Creates the generator for one file or one Kafka partition.
     *
     * @param origin the columns that the mapping takes from the file's name, so that any other renaming keeps the ids;
     *     or the name of a Kafka partition, whose offsets are then used as line numbers
     */
    PublicationIds(String origin) {
        this.origin = origin.getBytes(StandardCharsets.UTF_8);
    }

    /** Computes an id. The suffix distinguishes the publications that can be made of one content. */
    String of(long lineNumber, EntityId entity, TopicName topic, byte[] content, String suffix) {
        part(origin);
        sha256.update(ByteBuffer.allocate(Long.BYTES).putLong(0, lineNumber));
        part(entity.bytes());
        part(topic.value().getBytes(StandardCharsets.UTF_8));
        part(content, suffix.getBytes(StandardCharsets.UTF_8));
        return HexFormat.of().formatHex(sha256.digest(), 0, BYTES);
    }

    /** Hashes one part, preceded by its length, so that the parts "ab", "c" and "a", "bc" give different ids. */
    private void part(byte[]... pieces) {
        int length = 0;
        for (byte[] piece : pieces) {
            length += piece.length;
        }
        sha256.update(ByteBuffer.allocate(Integer.BYTES).putInt(0, length));
        for (byte[] piece : pieces) {
            sha256.update(piece);
        }
    }
}
