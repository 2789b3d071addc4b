package io.hereabouts.field.journal;

import io.hereabouts.bridge.delivery.Message;
import io.hereabouts.schemas.avro.Publication;
import io.hereabouts.schemas.avro.RelayedPublication;
import io.hereabouts.schemas.mqtt.UplinkProtocol;
import io.hereabouts.schemas.mqtt.UserPropertyNames;
import io.hereabouts.schemas.record.Framing;
import io.hereabouts.schemas.record.UndecodableException;
import java.util.Optional;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** A journal row with its decoded publication, ready for delivery. */
public record ParsedRow(JournalStore.Row row, RelayedPublication relayed, Message message) {
    /** The generation of all deliveries. A field edge has no partition expansion, so the generation never changes. */
    public static final int GENERATION = 1;

    private static final Logger LOG = LoggerFactory.getLogger(ParsedRow.class);

    /**
     * Parses a row for delivery. Returns empty for state, for a duplicate, and for a publication that an earlier
     * version has stored under wider limits. Thread-safe.
     */
    public static Optional<ParsedRow> of(JournalStore.Row row, UserPropertyNames names) {
        try {
            if (row.id().isEmpty()) {
                return Optional.empty();
            }
            RelayedPublication relayed = Framing.decode(row.entry().body(), RelayedPublication.class);
            Publication publication = UplinkProtocol.unwrap(relayed, row.receivedAt(), names);
            return Optional.of(new ParsedRow(row, relayed, Message.of(relayed.getKey(), publication, 0)));
        } catch (UndecodableException e) {
            LOG.warn("Not delivering the journal entry at offset {}: {}", row.offset(), e.getMessage());
            return Optional.empty();
        }
    }

    public Publication publication() {
        return message.publication();
    }
}
