package io.hereabouts.connectors.replay;

import io.hereabouts.cluster.publish.PublicationSink;
import io.hereabouts.cluster.publish.PublicationSink.SinkFailedException;
import io.hereabouts.schemas.avro.Publication;
import io.hereabouts.schemas.avro.UserProperty;
import io.hereabouts.schemas.mqtt.ReplayId;
import io.hereabouts.schemas.mqtt.ReplayedProperty;
import java.io.IOException;
import java.nio.file.Path;
import java.security.SecureRandom;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Replays files as publications that are marked with the {@link ReplayedProperty} and a new {@link ReplayId}.
 * It reads the rows, sorts them by
 * event time, and sends them to a sink at the configured pace. An invalid row is reported, counted and skipped, and so
 * is the unreadable rest of a file. A replay runs on the calling thread, and stops if that thread is interrupted.
 */
public final class Replay {

    private static final String PUBLISHER = "hereabouts-replay";
    private static final long SORTING_STEP = 10_000;

    /** A sink retains its publications only when it is flushed. That happens before a pause, and after this many. */
    private static final long RETAINING_STEP = 1_000;

    private final ReplayConfig config;
    private final List<ReplayFile> files;
    private final PublicationSink sink;
    private final PaceClock clock;
    private final ReplayProgress progress;
    private final ReplayCounters counters;
    private final String id;
    private final List<UserProperty> marks;
    private @Nullable Pacer pacer;

    private Replay(
            ReplayConfig config,
            List<ReplayFile> files,
            PublicationSink sink,
            PaceClock clock,
            ReplayProgress progress,
            ReplayCounters counters) {
        this.config = config;
        this.files = files;
        this.sink = sink;
        this.clock = clock;
        this.progress = progress;
        this.counters = counters;
        this.id = ReplayId.create(String.valueOf(config.files().getFirst().getFileName()), new SecureRandom());
        this.marks = ReplayedProperty.marks(id, config.names());
    }

    /**
     * Replays all files, and waits until every publication has been acknowledged or rejected. Does not close the sink.
     *
     * @throws InvalidFileException if a file does not fit the mapping, or no file can be read; nothing has been sent
     * @throws IOException if the reject file cannot be created; nothing has been sent
     * @throws ReplayFailedException if the sink or a temporary file fails, or the thread is interrupted;
     *     the exception contains a report of the work until then
     */
    public static ReplayReport run(ReplayConfig config, PublicationSink sink, PaceClock clock, ReplayProgress progress)
            throws IOException, ReplayFailedException {
        long begun = clock.nanoTime();
        List<ReplayFile> files = checkFiles(config);
        try (RejectFile rejects = config.rejects() == null ? null : RejectFile.open(config.rejects())) {
            ReplayCounters counters = new ReplayCounters(progress, rejects);
            Replay replay = new Replay(config, files, sink, clock, progress, counters);
            String failure;
            Exception cause;
            try {
                replay.send();
                return replay.report(begun);
            } catch (InvalidFileException e) {
                if (!counters.hasSent()) {
                    throw e;
                }
                failure = String.valueOf(e.getMessage());
                cause = e;
            } catch (IOException | SinkFailedException e) {
                failure = String.valueOf(e.getMessage());
                cause = e;
            } catch (InterruptedException e) {
                failure = "interrupted";
                cause = e;
            }
            throw new ReplayFailedException("replay stopped: " + failure, replay.report(begun), cause);
        }
    }

    private static List<ReplayFile> checkFiles(ReplayConfig config) throws IOException {
        List<ReplayFile> files = new ArrayList<>();
        List<DamagedFileException> damaged = new ArrayList<>();
        for (Path path : config.files()) {
            ReplayFile file = ReplayFile.of(path, files.size(), config.mapping());
            files.add(file);
            if (config.sorted()) {
                file.checkNumbers();
            }
            try (RowReader rows = new RowReader(file, config.mapping(), EventWindow.ALL, RowReader.Listener.NONE)) {
                if (config.mapping().zone() == null) {
                    rows.checkZone();
                }
            } catch (DamagedFileException e) {
                damaged.add(e);
            }
        }
        if (damaged.size() == config.files().size()) {
            throw damaged.get(0);
        }
        return files;
    }

    private ReplayReport report(long begun) {
        return counters.report(
                id, sink, pacer == null ? 0 : pacer.pausesCut(), Duration.ofNanos(clock.nanoTime() - begun));
    }

    private void send() throws IOException, SinkFailedException, InterruptedException {
        if (config.sorted()) {
            sendMerged();
        } else {
            sendSorted();
        }
        sink.flush();
    }

    private void sendMerged() throws IOException, SinkFailedException, InterruptedException {
        List<MergedReadings.Opening> openings = new ArrayList<>();
        for (int i = 0; i < config.files().size(); i++) {
            int index = i;
            openings.add(() -> open(index));
        }
        try (Readings merged = MergedReadings.of(openings)) {
            sendAll(merged);
        }
    }

    private void sendSorted() throws IOException, SinkFailedException, InterruptedException {
        try (ReadingSort sort = new ReadingSort(config.sortMemory(), config.temporary())) {
            long count = 0;
            for (int i = 0; i < config.files().size(); i++) {
                try (Readings rows = open(i)) {
                    for (ReplayedReading r = rows.next(); r != null; r = rows.next()) {
                        sort.add(r);
                        if (++count % SORTING_STEP == 0) {
                            progress.sorting(count);
                        }
                    }
                }
            }
            try (Readings sorted = sort.sorted()) {
                sendAll(sorted);
            }
        }
    }

    private Readings open(int index) throws IOException {
        ReplayFile file = files.get(index);
        try {
            return new RowReader(file, config.mapping(), config.window(), counters);
        } catch (DamagedFileException e) {
            counters.damaged(file.path(), 1, e.problem());
            return Readings.NONE;
        }
    }

    private void sendAll(Readings readings) throws IOException, SinkFailedException, InterruptedException {
        long count = 0;
        for (ReplayedReading r = readings.next(); r != null; r = readings.next()) {
            if (r.hasEnded(System.currentTimeMillis())) {
                counters.warning(config.files().get(r.file()), r.line(), RowWarning.ENDED);
                continue;
            }
            if (counters.isOutOfOrder(r.eventTime())) {
                counters.warning(config.files().get(r.file()), r.line(), RowWarning.OUT_OF_ORDER);
            }
            if (pacer == null) {
                pacer = new Pacer(config.pace(), r.eventTime(), clock.nanoTime());
            }
            long wait = pacer.waitNanos(r.eventTime(), clock.nanoTime());
            if (config.mapping().retain() && (wait > 0 || ++count % RETAINING_STEP == 0)) {
                sink.flush();
            }
            if (wait > 0) {
                clock.sleep(wait);
            }
            sink.awaitCapacity(progress::waiting);
            Publication publication =
                    r.publication(config.mapping(), PUBLISHER, marks, config.names(), System.currentTimeMillis());
            if (r.isNoFix()) {
                sink.sendWithoutFix(r.entity(), publication);
            } else {
                sink.send(r.entity(), publication);
            }
            counters.sent(r.eventTime());
        }
    }
}
