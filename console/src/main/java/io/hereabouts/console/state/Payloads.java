package io.hereabouts.console.state;

import io.hereabouts.schemas.avro.EntityState;
import io.hereabouts.schemas.avro.StatePayload;
import io.hereabouts.schemas.record.Framing;
import io.hereabouts.schemas.record.UndecodableException;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * The last payloads of one entity. They are kept as the encoded Kafka record, which takes far less heap than decoded
 * objects, and are decoded when a query needs them. Thread-safe. Compared by identity.
 */
final class Payloads {

    /** Shared by all entities without payloads. */
    static final Payloads NONE = new Payloads(new byte[0]);

    /** The heap for this object, the header of the array, and the entry in the order of eviction. */
    private static final int OVERHEAD_BYTES = 80;

    private volatile byte @Nullable [] record;

    /** @param record a framed {@link EntityState} that is known to be decodable; not to be changed afterwards */
    Payloads(byte[] record) {
        this.record = record;
    }

    /** Decodes the payloads, the most recently written last. The result is empty if they have been evicted. */
    Optional<List<StatePayload>> read() {
        byte[] bytes = record;
        if (bytes == null) {
            return Optional.empty();
        }
        try {
            return Optional.of(
                    bytes.length == 0
                            ? List.of()
                            : Framing.decode(bytes, EntityState.class).getPayloads());
        } catch (UndecodableException e) {
            throw new IllegalStateException("Failed to decode a state record for the second time", e);
        }
    }

    /** The heap that {@link #evict} would free. */
    int bytes() {
        byte[] bytes = record;
        return bytes == null ? 0 : OVERHEAD_BYTES + bytes.length;
    }

    boolean isEvicted() {
        return record == null;
    }

    void evict() {
        record = null;
    }
}
