package io.hereabouts.cli.replay;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.hereabouts.cluster.publish.ReplayThrottle;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.time.Duration;
import java.time.Instant;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

class ReplayProgressBarTest {

    private final StringWriter err = new StringWriter();

    @Test
    @Tag("extended")
    void shouldPrintLinesWithoutATerminal() {
        try (ReplayProgressBar bar = new ReplayProgressBar(new PrintWriter(err))) {
            bar.sent(7, Instant.parse("2024-03-01T10:00:00Z").toEpochMilli());
            bar.waiting("the edge");

            await().atMost(Duration.ofSeconds(20))
                    .untilAsserted(() -> assertThat(err.toString().lines())
                            .contains("replay: 7 rows, 2024-03-01T10:00:00Z, waiting for the edge"));
        }
    }

    @Test
    void shouldPrintTheLogOfTheThrottleAsNotesWhileTheReplayRuns() {
        Logger log = LoggerFactory.getLogger(ReplayThrottle.class);
        try (var _ = new ReplayProgressBar(new PrintWriter(err))) {
            log.warn("History waits for {}", "the trackers");
        }
        log.warn("The replay has ended");

        assertThat(err.toString())
                .contains("note: History waits for the trackers")
                .doesNotContain("ended");
    }

    @Test
    void shouldPrintNothingAboutAShortReplay() {
        try (ReplayProgressBar bar = new ReplayProgressBar(new PrintWriter(err))) {
            bar.sent(7, 0);
        }
        assertThat(err.toString()).isEmpty();
    }
}
