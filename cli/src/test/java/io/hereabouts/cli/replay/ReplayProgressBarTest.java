package io.hereabouts.cli.replay;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import java.io.PrintWriter;
import java.io.StringWriter;
import java.time.Duration;
import java.time.Instant;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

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
    void shouldPrintNothingAboutAShortReplay() {
        try (ReplayProgressBar bar = new ReplayProgressBar(new PrintWriter(err))) {
            bar.sent(7, 0);
        }
        assertThat(err.toString()).isEmpty();
    }
}
