package io.hereabouts.schemas.record;

import io.hereabouts.schemas.avro.EntityState;
import io.hereabouts.schemas.avro.StateFix;
import java.util.List;

/**
 * Reads the fix of a framed {@link EntityState} without decoding its payloads and geofences, for the processes that
 * follow the positions of a whole fleet. Stateless.
 */
public final class EntityStateBytes {

    private EntityStateBytes() {}

    /** Returns a state in which only {@code lastHeard}, {@code fix} and {@code replayed} are sure to be filled in. */
    public static EntityState upToFix(byte[] framed) throws UndecodableException {
        if (Framing.schemaId(framed) != SchemaIds.ENTITY_STATE) {
            return Framing.decode(framed, EntityState.class);
        }
        AvroCursor cursor = new AvroCursor(framed, Framing.HEADER_BYTES);
        long lastHeard = cursor.nextLong();
        StateFix fix = cursor.nextIsPresent()
                ? new StateFix(cursor.nextDouble(), cursor.nextDouble(), cursor.nextFloat(), cursor.nextLong())
                : null;
        return new EntityState(lastHeard, fix, cursor.nextBoolean(), List.of(), List.of(), List.of(), List.of());
    }
}
