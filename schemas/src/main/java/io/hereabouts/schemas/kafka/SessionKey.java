package io.hereabouts.schemas.kafka;

import io.hereabouts.schemas.record.UndecodableException;
import java.nio.charset.StandardCharsets;

/**
 * A key in the Kafka topic {@code sessions}: UTF-8 text whose parts are separated by U+0000, which no client id has.
 * Only the edge that made a claim writes values under it, so compaction cannot let a zombie overwrite its successor.
 *
 * @param client empty for a checkpoint, and for the watermark of an upload
 * @param claim id of the claim, unique among all edges; for a checkpoint, the edge's id
 * @param part one of the constants, or a prefix among them and a name
 */
public record SessionKey(String client, String claim, String part) {

    public static final String CLAIM = "claim";
    public static final String CURSOR = "cursor";
    public static final String ADMISSION = "admission";
    public static final String SUBSCRIPTION_PREFIX = "subscription:";
    public static final String WILL_PREFIX = "will:";
    public static final String PAGE_PREFIX = "page:";
    public static final String TRACKS_PREFIX = "tracks:";
    private static final String UPLOAD_PREFIX = "upload:";

    /** The key of an edge's checkpoint. */
    public static SessionKey checkpoint(String edge) {
        return new SessionKey("", edge, "checkpoint");
    }

    /** The key of the watermark of what a user has uploaded of an epoch of a field edge. */
    public static SessionKey upload(String user, long epoch) {
        return new SessionKey("", Long.toHexString(epoch), UPLOAD_PREFIX + user);
    }

    /** @throws UndecodableException if the key has not three parts */
    public static SessionKey parse(byte[] key) throws UndecodableException {
        String[] parts = new String(key, StandardCharsets.UTF_8).split("\0", 3);
        if (parts.length < 3) {
            throw new UndecodableException("key is not client id, claim and part");
        }
        return new SessionKey(parts[0], parts[1], parts[2]);
    }

    public boolean isCheckpoint() {
        return client.isEmpty() && !isUpload();
    }

    public boolean isUpload() {
        return client.isEmpty() && part.startsWith(UPLOAD_PREFIX);
    }

    public byte[] bytes() {
        return String.join("\0", client, claim, part).getBytes(StandardCharsets.UTF_8);
    }
}
