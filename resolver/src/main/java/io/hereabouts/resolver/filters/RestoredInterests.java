package io.hereabouts.resolver.filters;

import io.hereabouts.model.interest.Interest;
import io.hereabouts.schemas.avro.InterestRequest;
import io.hereabouts.schemas.kafka.Keys;
import io.hereabouts.schemas.record.Framing;
import io.hereabouts.schemas.record.UndecodableException;
import io.hereabouts.schemas.record.UnknownSchemaException;
import java.util.HashMap;
import java.util.Map;
import org.apache.kafka.clients.consumer.ConsumerRecord;

/**
 * The current interests of the edges, restored by reading the assigned partitions of {@code interests} from the
 * beginning.
 *
 * <p>After the restore, the resolver processes the records from the committed offset again. This class stores the last
 * offset of each current interest, so that an old withdrawal does not remove an interest that a later record has
 * requested again. Not thread-safe.
 */
final class RestoredInterests {

    private Map<Interest, String> descriptors = new HashMap<>();
    private final Map<Interest, Long> lastOffsets = new HashMap<>();

    /**
     * Applies the next record of {@code interests}, which must have a key. Ignores direct interests and undecodable
     * records.
     */
    void read(ConsumerRecord<byte[], byte[]> record) {
        try {
            Interest interest = Keys.parseInterest(record.key());
            if (interest.isDirect()) {
                return;
            }
            if (record.value() == null) {
                descriptors.remove(interest);
                lastOffsets.remove(interest);
            } else {
                lastOffsets.put(interest, record.offset());
                descriptors.put(
                        interest,
                        Framing.decode(record.value(), InterestRequest.class).getDescriptor());
            }
        } catch (UnknownSchemaException e) {
            throw e.stop(record);
        } catch (UndecodableException e) {
            // Normal processing has sent this record to the dead letter topic, or will do so.
            return;
        }
    }

    /**
     * Returns the restored interests with their canonical descriptors. The map is large, so this object releases it,
     * and later calls return an empty map.
     */
    Map<Interest, String> takeDescriptors() {
        Map<Interest, String> taken = descriptors;
        descriptors = Map.of();
        return taken;
    }

    /** Returns true if the interest is current, and its restored request has a higher offset. */
    boolean isSuperseded(Interest interest, long offset) {
        return lastOffsets.getOrDefault(interest, -1L) > offset;
    }
}
