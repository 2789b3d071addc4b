package io.hereabouts.resolver.filters;

import io.hereabouts.model.interest.Interest;
import io.hereabouts.schemas.avro.InterestRequest;
import io.hereabouts.schemas.kafka.Keys;
import io.hereabouts.schemas.record.Framing;
import io.hereabouts.schemas.record.UndecodableException;
import java.util.HashMap;
import java.util.Map;
import org.apache.kafka.clients.consumer.ConsumerRecord;

/**
 * The interests that edges hold, as restored from the whole of {@code interests}. The records from the committed offset
 * to the end are then processed again; a leave among them must not remove an interest that a later record has put back.
 * For one thread.
 */
final class RestoredInterests {

    private Map<Interest, String> descriptors = new HashMap<>();
    private final Map<Interest, Long> lastOffsets = new HashMap<>();

    /** Applies the next record, which has a key; ignores direct interests and undecodable records. */
    void read(ConsumerRecord<byte[], byte[]> record) {
        try {
            Interest interest = Keys.parseInterest(record.key());
            if (interest.isDirect()) {
                return;
            }
            lastOffsets.put(interest, record.offset());
            if (record.value() == null) {
                descriptors.remove(interest);
            } else {
                descriptors.put(
                        interest,
                        Framing.decode(record.value(), InterestRequest.class).getDescriptor());
            }
        } catch (UndecodableException e) {
            // it was, or will be, an input and goes to the dead letters there
            return;
        }
    }

    /** Interests and canonical descriptors; returned only once, because they are large. */
    Map<Interest, String> takeDescriptors() {
        Map<Interest, String> taken = descriptors;
        descriptors = Map.of();
        return taken;
    }

    /** True if there is a later record about this interest. */
    boolean isSuperseded(Interest interest, long offset) {
        return lastOffsets.getOrDefault(interest, -1L) > offset;
    }
}
