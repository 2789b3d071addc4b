package io.hereabouts.schemas.kafka;

import com.google.common.primitives.Bytes;
import io.hereabouts.schemas.record.UndecodableException;
import java.nio.charset.StandardCharsets;

/**
 * The key of a record in the Kafka topic {@code sessions}. It is encoded as UTF-8, with the three parts separated by
 * U+0000, which no client id contains.
 *
 * <p>The key includes the id of the session claim, and only the edge that made a claim writes values under it.
 * Compaction therefore cannot replace a new owner's record with a record from a zombie.
 *
 * @param client the client id; empty for an edge's checkpoint and for an upload watermark
 * @param claim the id of the session claim, unique among all edges. For a checkpoint it is the edge id, and for an
 *     upload watermark it is the field edge's epoch.
 * @param part the kind of record: a constant of this class, such as {@link #CURSOR}, or a prefix constant followed by a
 *     name
 */
public record SessionKey(String client, String claim, String part) {

    public static final String CLAIM = "claim";
    public static final String CURSOR = "cursor";
    public static final String ADMISSION = "admission";
    public static final String SUBSCRIPTION_PREFIX = "subscription:";
    public static final String WILL_PREFIX = "will:";
    public static final String PAGE_PREFIX = "page:";
    public static final String TRACKS_PREFIX = "tracks:";

    /** Followed by an edge id, this part is the checkpoint from which the session continues in place of the newest. */
    public static final String CHECKPOINT_PREFIX = "checkpoint:";

    private static final String UPLOAD_PREFIX = "upload:";

    public static SessionKey checkpoint(String edge) {
        return new SessionKey("", edge, "checkpoint");
    }

    /**
     * Returns the key of an upload watermark, which records how far a field edge's publications have reached Kafka.
     *
     * @param user the user who has uploaded the publications
     * @param epoch identifies one start of the field edge at which the publications originated
     */
    public static SessionKey upload(String user, long epoch) {
        return new SessionKey("", Long.toHexString(epoch), UPLOAD_PREFIX + user);
    }

    /**
     * Decodes the key of a record in the Kafka topic {@code sessions}.
     *
     * @throws UndecodableException if the key does not have three parts
     */
    public static SessionKey parse(byte[] key) throws UndecodableException {
        String text = new String(key, StandardCharsets.UTF_8);
        int first = text.indexOf('\0');
        int second = text.indexOf('\0', first + 1);
        if (second < 0) {
            throw new UndecodableException("key is not client id, claim and part");
        }
        return new SessionKey(text.substring(0, first), text.substring(first + 1, second), text.substring(second + 1));
    }

    /** Decodes only the client id of a key. */
    public static String clientOf(byte[] key) {
        return new String(key, 0, Math.max(0, Bytes.indexOf(key, (byte) 0)), StandardCharsets.UTF_8);
    }

    public boolean isCheckpoint() {
        return client.isEmpty() && !isUpload();
    }

    public boolean isUpload() {
        return client.isEmpty() && part.startsWith(UPLOAD_PREFIX);
    }

    public byte[] bytes() {
        return (client + '\0' + claim + '\0' + part).getBytes(StandardCharsets.UTF_8);
    }
}
