package io.hereabouts.field;

import io.hereabouts.overlay.Entry;
import io.hereabouts.overlay.VersionVector;
import java.util.Comparator;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * Sends the backlog over one connection, each run in order, with a window. An entry leaves the backlog when the uplink
 * has acknowledged it, or has refused it for good and it is in the dead-letter file. Owned by the journal's thread.
 */
final class Uploader {
    /** Small enough that a slow link answers before it counts as silent. */
    private static final long WINDOW_BYTES = 512L << 10;

    private final UplinkConnection connection;
    private final FieldJournal journal;
    private final JournalStore store;
    private final Gateways gateways;
    private final DeadLetterFile deadLetters;
    private final FieldMetrics metrics;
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
            FieldMetrics metrics) {
        this.connection = connection;
        this.journal = journal;
        this.store = store;
        this.gateways = gateways;
        this.deadLetters = deadLetters;
        this.metrics = metrics;
    }

    /** Records what was acknowledged, and sends as much as the window takes, oldest first. */
    void advance() {
        // in bursts, which the uplink writes to Kafka in larger batches
        if (inFlight >= UplinkConnection.WINDOW / 2) {
            return;
        }
        record();
        sent.merge(store.uploaded());
        while (!stopped && inFlight < UplinkConnection.WINDOW / 2 && inFlightBytes < WINDOW_BYTES) {
            Optional<Entry> oldest = store.versions().runs().stream()
                    .filter(Entry::isUploaded)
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

    /** Recovered entries may be from this edge's former run, and its new run must not overtake them. */
    private boolean isToBeUploadedHere(JournalStore.Row row) {
        return row.offset() < store.recoveredBefore()
                || gateways.uploads(row.entry().run());
    }

    void record() {
        acknowledged.runs().forEach(run -> store.uploaded(run, acknowledged.get(run)));
    }

    /** Whether entries were sent and not answered. */
    boolean isWaiting() {
        return inFlight > 0;
    }

    /** Whether an entry could not be put aside, so that the upload has to begin again. */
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
