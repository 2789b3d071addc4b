package io.hereabouts.bridge.delivery;

import io.hereabouts.schemas.avro.Publication;
import io.hereabouts.schemas.avro.WaitingDelivery;
import io.hereabouts.schemas.record.Framing;
import io.hereabouts.schemas.record.UndecodableException;
import java.nio.ByteBuffer;
import org.apache.kafka.common.TopicPartition;

/** A delivery whose fix has waited, because it could have been a stray fix. Immutable. */
public record Waited(RecordRef ref, Message message) {

    /** Returns the form in which a delivery waits, and is stored with a session. */
    static WaitingDelivery toRecord(Routed routed) {
        // The bytes are copied, because they can be a slice of a whole batch of records.
        ByteBuffer framed = routed.delivery().getPublication().duplicate();
        RecordRef at = routed.ref();
        return new WaitingDelivery(
                at.log().topic(),
                at.log().partition(),
                at.offset(),
                at.appendedAt(),
                at.size(),
                routed.message().key(),
                ByteBuffer.allocate(framed.remaining()).put(framed).flip());
    }

    static Waited of(WaitingDelivery stored) throws UndecodableException {
        Publication publication = Framing.decode(stored.getPublication().duplicate(), Publication.class);
        return new Waited(
                new RecordRef(
                        new TopicPartition(stored.getKafkaTopic(), stored.getPartition()),
                        stored.getOffset(),
                        stored.getAppendedAt(),
                        Expiry.of(publication, stored.getAppendedAt()),
                        stored.getSize()),
                Message.of(stored.getKey(), publication, 0));
    }
}
