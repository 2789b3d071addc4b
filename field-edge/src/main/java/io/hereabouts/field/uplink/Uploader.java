package io.hereabouts.field.uplink;

import io.hereabouts.field.journal.FieldJournal;
import io.hereabouts.field.journal.JournalStore;
import io.hereabouts.field.overlay.Entry;
import io.hereabouts.field.overlay.VersionVector;
import java.util.Comparator;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * The sending side of one connection to the uplink. It uploads the backlog, each run in order, with a limited number of
 * unacknowledged entries. An entry leaves the backlog when the uplink has acknowledged it, or when the uplink has
 * rejected it and it is in the dead-letter file. Confined to the journal thread.
 */
final class Uploader {
    /**
     * The limit on unacknowledged bytes. It is small, so that even on a slow link a PUBACK arrives before the
     * connection times out.
     */
    private static final long WINDOW_BYTES = 512L << 10;

    private final UplinkConnection connection;
    private final FieldJournal journal;
    private final JournalStore store;
    private final Gateways gateways;
    private final DeadLetterFile deadLetters;
    private final UplinkMetrics metrics;
    private final VersionVector sent = new VersionVector();
    private final VersionVector acknowledged = new VersionVector();
    private int inFlight;
    private long inFlightBytes;
    private boolean stopped;

    Uploader(
            UplinkConnection connection,
            FieldJournal journal,
            JournalStore store,
            Gateways gateways,
            DeadLetterFile deadLetters,
            UplinkMetrics metrics) {
        this.connection = connection;
        this.journal = journal;
        this.store = store;
        this.gateways = gateways;
        this.deadLetters = deadLetters;
        this.metrics = metrics;
    }

    /**
     * Records the acknowledged entries in the journal, and sends the oldest entries of the backlog until the window is
     * full.
     */
    void advance() {
        // Uploading resumes only when half of the window is free. The entries then arrive in bursts, which the uplink
        // writes to Kafka in larger batches.
        if (inFlight >= UplinkConnection.WINDOW / 2) {
            return;
        }
        recordAcknowledged();
        sent.merge(store.uploaded());
        while (!stopped && inFlight < UplinkConnection.WINDOW / 2 && inFlightBytes < WINDOW_BYTES) {
            Optional<Entry> oldest = store.versions().runs().stream()
                    .filter(Entry::mustBeUploaded)
                    .flatMap(run -> Stream.ofNullable(store.next(run, sent.get(run))))
                    .filter(this::isToBeUploadedHere)
                    .min(Comparator.comparingLong(JournalStore.Row::offset))
                    .map(JournalStore.Row::entry);
            if (oldest.isEmpty()) {
                return;
            }
            store.after(
                            oldest.get().run(),
                            oldest.get().counter() - 1,
                            UplinkConnection.WINDOW - inFlight,
                            WINDOW_BYTES - inFlightBytes)
                    .forEach(row -> send(journal.outgoing(row)));
        }
    }

    /**
     * Returns whether this edge should upload the row. Rows that were recovered from a damaged journal are always
     * uploaded. They may be this edge's own publications from before the recovery, which must reach Kafka ahead of its
     * newer publications.
     */
    private boolean isToBeUploadedHere(JournalStore.Row row) {
        return row.offset() < store.recoveredBefore()
                || gateways.uploads(row.entry().run());
    }

    void recordAcknowledged() {
        acknowledged.runs().forEach(run -> store.uploaded(run, acknowledged.get(run)));
    }

    /** Returns whether any uploaded entry is still waiting for its PUBACK. */
    boolean hasUnacknowledged() {
        return inFlight > 0;
    }

    /**
     * Returns whether a rejected entry could not be written to the dead-letter file. The upload must then restart on a
     * new connection.
     */
    boolean isStopped() {
        return stopped;
    }

    private void send(Entry entry) {
        sent.advance(entry.run(), entry.counter());
        inFlight++;
        inFlightBytes += entry.body().length;
        connection.send(entry.body(), refusal -> {
            inFlight--;
            inFlightBytes -= entry.body().length;
            stopped = stopped || (refusal.isPresent() && !deadLetters.append(entry, refusal.get()));
            if (!stopped) {
                acknowledged.advance(entry.run(), entry.counter());
                (refusal.isPresent() ? metrics.deadLetters : metrics.uploaded).increment();
            }
        });
    }
}
