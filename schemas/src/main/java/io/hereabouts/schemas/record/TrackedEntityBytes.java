package io.hereabouts.schemas.record;

import io.hereabouts.schemas.avro.TrackedEntity;
import java.nio.charset.StandardCharsets;

/**
 * Reads the owner of a framed {@link TrackedEntity} without decoding the record. A tracker counts its entities by owner
 * before it processes anything, and decoding a million records would take half of its transaction timeout. Stateless.
 */
public final class TrackedEntityBytes {

    private TrackedEntityBytes() {}

    public static String owner(byte[] framed) throws UndecodableException {
        if (Framing.schemaId(framed) == SchemaIds.TRACKED_ENTITY_WITHOUT_OWNER) {
            return "";
        }
        AvroCursor cursor = new AvroCursor(framed, Framing.HEADER_BYTES);
        var _ = cursor.nextLong();
        return StandardCharsets.UTF_8.decode(cursor.nextBytes()).toString();
    }
}
