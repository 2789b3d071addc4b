package io.hereabouts.field.uplink;

import static io.hereabouts.runtime.ops.MonotonicClock.MONOTONIC;

import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.hereabouts.field.overlay.Entry;
import io.hereabouts.schemas.avro.Publication;
import io.hereabouts.schemas.avro.RelayedPublication;
import io.hereabouts.schemas.kafka.Keys;
import io.hereabouts.schemas.mqtt.UplinkProtocol;
import io.hereabouts.schemas.record.Framing;
import io.hereabouts.schemas.record.UndecodableException;
import java.io.IOException;
import java.io.RandomAccessFile;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.time.Instant;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The file {@code dead-letters.ndjson}, which stores the publications that the uplink has rejected permanently. Each
 * line is a JSON object with the reason and the publication. Confined to the journal thread.
 */
final class DeadLetterFile {
    private static final Logger LOG = LoggerFactory.getLogger(DeadLetterFile.class);
    private static final long LOG_PAUSE_MILLIS = 60_000;

    final Path file;
    private long logAt = Long.MIN_VALUE;

    DeadLetterFile(Path directory) {
        this.file = directory.resolve("dead-letters.ndjson");
    }

    /**
     * Appends a rejected publication to the file and syncs it. Logs a warning at most once a minute.
     *
     * @return false if the file could not be written
     */
    boolean append(Entry entry, String reason) {
        if (MONOTONIC.millis() >= logAt) {
            logAt = MONOTONIC.millis() + LOG_PAUSE_MILLIS;
            LOG.warn("The uplink has rejected publications, which are saved in {}: {}", file, reason);
        }
        try {
            Files.writeString(
                    file,
                    (endsInTornLine() ? "\n" : "") + line(entry, reason) + "\n",
                    StandardOpenOption.CREATE,
                    StandardOpenOption.APPEND,
                    StandardOpenOption.DSYNC);
            return true;
        } catch (IOException e) {
            return false;
        }
    }

    /**
     * Returns whether the file ends without a line break, as it can after a power loss or on a full disk. The caller
     * then adds the line break, so that the next line stays readable.
     */
    private boolean endsInTornLine() throws IOException {
        if (file.toFile().length() == 0) {
            return false;
        }
        try (RandomAccessFile lines = new RandomAccessFile(file.toFile(), "r")) {
            lines.seek(lines.length() - 1);
            return lines.read() != '\n';
        }
    }

    private static ObjectNode line(Entry entry, String reason) {
        ObjectNode line =
                JsonNodeFactory.instance.objectNode().put("reason", reason).put("topic", entry.name());
        try {
            RelayedPublication relayed = Framing.decode(entry.body(), RelayedPublication.class);
            Publication publication = Framing.decode(relayed.getPublication(), Publication.class);
            byte[] payload = new byte[publication.getPayload().remaining()];
            publication.getPayload().duplicate().get(payload);
            line.put("entity", !relayed.getKey().isEmpty() && Keys.isEntity(relayed.getKey()) ? relayed.getKey() : null)
                    .put("publisher", publication.getPublisher())
                    .put("publicationId", UplinkProtocol.publicationId(relayed, publication))
                    .put(
                            "eventTime",
                            Instant.ofEpochMilli(publication.getEventTime()).toString())
                    .put("payload", payload);
        } catch (UndecodableException e) {
            line.put("undecodable", e.getMessage());
        }
        return line.put("record", entry.body());
    }
}
