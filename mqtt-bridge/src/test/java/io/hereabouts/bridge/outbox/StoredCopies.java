package io.hereabouts.bridge.outbox;

import io.hereabouts.bridge.delivery.Recipient;
import io.hereabouts.bridge.delivery.RecordRef;
import io.hereabouts.schemas.record.UndecodableException;
import java.util.List;
import org.apache.kafka.common.TopicPartition;

/** Reads recipients from the pages in which queues are stored, for the tests of other packages. */
public final class StoredCopies {

    private StoredCopies() {}

    /** Returns the recipient as it is after its copy has been stored and read again. */
    public static Recipient roundTrip(Recipient recipient) {
        var copy = new Copy(new RecordRef(new TopicPartition("d", 0), 0, 0, 0, 0), recipient, 0);
        return CopyPage.of(List.of(copy)).copies(recipient.client()).get(0).recipient;
    }

    public static Recipient firstRecipient(String client, byte[] page) throws UndecodableException {
        return CopyPage.of(client, page).copies(client).get(0).recipient;
    }
}
