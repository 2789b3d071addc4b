package io.hereabouts.schemas.record;

import io.hereabouts.schemas.avro.TrackedEntity;
import java.nio.charset.StandardCharsets;
import java.util.List;
import org.apache.avro.Schema;

/**
 * Reads the owner of a framed {@link TrackedEntity} without decoding the record. A tracker counts its entities by owner
 * before it processes anything, and decoding a million records would take half of its transaction timeout. Stateless.
 */
public final class TrackedEntityBytes {

    private TrackedEntityBytes() {}

    public static String owner(byte[] framed) throws UndecodableException {
        List<Schema.Field> fields = SchemaIds.schemaOf(Framing.schemaId(framed)).getFields();
        boolean isOwnerSecond = fields.size() > 1
                && fields.getFirst().schema().getType() == Schema.Type.LONG
                && fields.get(1).name().equals("owner");
        if (!isOwnerSecond) {
            return Framing.decode(framed, TrackedEntity.class).getOwner();
        }
        AvroCursor cursor = new AvroCursor(framed, Framing.HEADER_BYTES);
        var _ = cursor.nextLong();
        return StandardCharsets.UTF_8.decode(cursor.nextBytes()).toString();
    }
}
