package io.hereabouts.cli.replay;

import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.Appender;
import ch.qos.logback.core.AppenderBase;
import io.hereabouts.cli.common.Terminal;
import io.hereabouts.cluster.publish.ReplayThrottle;
import io.hereabouts.connectors.replay.ReplayProgress;
import io.hereabouts.connectors.replay.RowWarning;
import io.hereabouts.model.text.Printable;
import java.io.PrintWriter;
import java.nio.file.Path;
import java.time.Instant;
import java.util.HashMap;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import me.tongfei.progressbar.ProgressBar;
import me.tongfei.progressbar.ProgressBarStyle;
import org.slf4j.LoggerFactory;

/**
 * The progress display of a replay: a bar with the rate, and a line for each of the first invalid rows and warnings.
 */
final class ReplayProgressBar implements ReplayProgress, AutoCloseable {

    private static final int BAD_SHOWN = 20;
    private static final int WARNINGS_SHOWN = 3;

    /** How long the cause of a wait stays on display. A slowed replay alternates between waiting and sending. */
    private static final long WAIT_SHOWN_NANOS = TimeUnit.SECONDS.toNanos(1);

    private final Logger throttleLog = (Logger) LoggerFactory.getLogger(ReplayThrottle.class);
    private final Appender<ILoggingEvent> throttleNotes = new AppenderBase<>() {
        @Override
        protected void append(ILoggingEvent event) {
            err.println("note: " + event.getFormattedMessage());
            err.flush();
        }
    };

    private final PrintWriter err;
    private final ProgressBar bar;
    private final Map<String, Integer> printed = new HashMap<>();
    private long waitShownUntil = System.nanoTime();
    private String time = "";

    ReplayProgressBar(PrintWriter err) {
        this.err = err;
        this.bar = Terminal.progressBar(err, "rows", 1)
                .setTaskName("replay")
                .setInitialMax(-1)
                .showSpeed()
                .setStyle(ProgressBarStyle.ASCII)
                .build();
        // The throttle writes to the log, which suits an edge. A replay prints its messages like its other notes.
        throttleNotes.start();
        throttleLog.addAppender(throttleNotes);
        throttleLog.setAdditive(false);
    }

    @Override
    public void badLine(Path file, long line, String reason) {
        print("bad", BAD_SHOWN, file, line, reason);
    }

    @Override
    public void damagedFile(Path file, String problem) {
        err.println("warning: " + file + ": " + problem);
        err.flush();
    }

    @Override
    public void warning(Path file, long line, RowWarning warning) {
        print(warning.tag(), WARNINGS_SHOWN, file, line, warning.text());
    }

    private void print(String kind, int shown, Path file, long line, String text) {
        int count = printed.merge(kind, 1, Integer::sum);
        if (count <= shown) {
            err.println(file + ":" + line + ": " + Printable.of(text)
                    + (count == shown ? "; further ones are only counted" : ""));
            err.flush();
        }
    }

    @Override
    public void sorting(long rows) {
        bar.setExtraMessage("sorting " + rows);
    }

    @Override
    public void waiting(String cause) {
        waitShownUntil = System.nanoTime() + WAIT_SHOWN_NANOS;
        bar.setExtraMessage((time.isEmpty() ? "" : time + ", ") + "waiting for " + cause);
    }

    @Override
    public void sent(long sent, long eventTime) {
        bar.stepTo(sent);
        // After the first 1,000 rows, only every 1,000th row updates the time, because formatting is slow.
        if (sent < 1_000 || sent % 1_000 == 0) {
            time = Instant.ofEpochMilli(eventTime).toString();
            if (System.nanoTime() - waitShownUntil >= 0) {
                bar.setExtraMessage(time);
            }
        }
    }

    @Override
    public void close() {
        throttleLog.setAdditive(true);
        throttleLog.detachAppender(throttleNotes);
        bar.close();
    }
}
