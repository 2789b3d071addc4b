package io.hereabouts.connectors.replay;

import io.hereabouts.cluster.publish.PublicationSink;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.Map;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * Counts the lines of a replay by outcome, and passes problems on to the progress listener and the reject file. Not
 * thread-safe.
 */
final class ReplayCounters implements RowReader.Listener {

    private final ReplayProgress progress;
    private final @Nullable RejectFile rejects;
    private final Map<String, Long> badLines = new TreeMap<>();
    private final Map<String, Long> warnings = new TreeMap<>();
    private long lines;
    private long outside;
    private long firstOutside = Long.MAX_VALUE;
    private long lastOutside = Long.MIN_VALUE;
    private long sent;
    private long firstEvent = Long.MAX_VALUE;
    private long lastEvent = Long.MIN_VALUE;

    ReplayCounters(ReplayProgress progress, @Nullable RejectFile rejects) {
        this.progress = progress;
        this.rejects = rejects;
    }

    @Override
    public void lines(long count) {
        lines += count;
    }

    @Override
    public void outside(long eventTime) {
        firstOutside = Math.min(firstOutside, eventTime);
        lastOutside = Math.max(lastOutside, eventTime);
        outside++;
    }

    @Override
    public void badLine(Path file, long line, BadLineException why, String text) throws IOException {
        String detail = String.valueOf(why.getMessage());
        reject(file, line, why.kind().tag(), detail, text);
        progress.badLine(file, line, detail);
    }

    @Override
    public void damaged(Path file, long line, String problem) throws IOException {
        reject(file, line, ReplayReport.DAMAGED_FILE, problem, "");
        progress.damagedFile(file, problem);
    }

    private void reject(Path file, long line, String reason, String detail, String text) throws IOException {
        badLines.merge(reason, 1L, Long::sum);
        if (rejects != null) {
            rejects.add(file, line, reason, detail, text);
        }
    }

    @Override
    public void warning(Path file, long line, RowWarning warning) {
        warnings.merge(warning.tag(), 1L, Long::sum);
        progress.warning(file, line, warning);
    }

    /** Returns whether a publication with a later event time has already been sent. */
    boolean isOutOfOrder(long eventTime) {
        return eventTime < lastEvent;
    }

    boolean hasSent() {
        return sent > 0;
    }

    void sent(long eventTime) {
        firstEvent = Math.min(firstEvent, eventTime);
        lastEvent = Math.max(lastEvent, eventTime);
        sent++;
        progress.sent(sent, eventTime);
    }

    ReplayReport report(String id, PublicationSink sink, long pausesCut, Duration took) {
        return new ReplayReport(
                sent == 0 ? null : id,
                lines,
                badLines,
                outside,
                sent,
                sink.acknowledged(),
                sink.refused(),
                warnings,
                pausesCut,
                sent == 0 ? null : Instant.ofEpochMilli(firstEvent),
                sent == 0 ? null : Instant.ofEpochMilli(lastEvent),
                outside == 0 ? null : Instant.ofEpochMilli(firstOutside),
                outside == 0 ? null : Instant.ofEpochMilli(lastOutside),
                took);
    }
}
