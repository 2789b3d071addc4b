package io.hereabouts.bridge.security;

import static org.assertj.core.api.Assertions.assertThat;

import io.hereabouts.bridge.CapturedLog;
import io.hereabouts.edgeapi.EdgeSummary.Refusal;
import io.hereabouts.security.Audit;
import java.time.Duration;
import java.time.Instant;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class RefusalLogTest {

    @AutoClose
    private final CapturedLog audit = new CapturedLog(Audit.LOGGER);

    private Duration now = Duration.ZERO;
    private final RefusalLog log = new RefusalLog(
            new Audit(() -> Instant.EPOCH), new Audit(() -> Instant.EPOCH), () -> Instant.EPOCH, () -> now.toNanos());

    private void refuse(String client, String address) {
        log.refused(new RefusalLog.Sender(client, "", address), "connection", "invalid_packet", "by " + client);
    }

    @Test
    void shouldLogARepeatedRefusalOnceAMinuteAndForgetItAfterAnHour() {
        for (int second = 0; second < 100; second++) {
            now = Duration.ofSeconds(second);
            refuse("lamp", "10.0.0.1");
        }

        assertThat(audit.lines()).hasSize(2);
        assertThat(log.recent()).extracting(Refusal::count).containsExactly(100L);
        now = now.plusMinutes(61);
        assertThat(log.recent()).isEmpty();
    }

    @Test
    void shouldHideNeitherOtherAddressesNorDenialsDuringAFlood() {
        refuse("lamp", "10.0.0.1");
        for (int i = 0; i < 1_000; i++) {
            refuse("random-" + i, "10.0.0.2");
        }
        log.denied(new RefusalLog.Sender("thief", "", "10.0.0.2"), "connect", "bad_credentials", "");

        assertThat(log.recent())
                .extracting(Refusal::client)
                .startsWith("thief", "random-999")
                .endsWith("lamp");
        assertThat(audit.lines()).hasSize(51).last().asString().contains("thief");
    }

    @Test
    void shouldKeepOnlyAFewShortAndPrintableEntries() {
        String rightToLeft = Character.toString(0x202E);
        for (int i = 0; i < 200; i++) {
            refuse("\r\n\033[2J" + rightToLeft + "x".repeat(60_000), "10.0.0." + i);
        }

        assertThat(log.recent())
                .hasSize(50)
                .allMatch(refusal -> refusal.toString().matches("[ -~…]{1,500}"));
        assertThat(audit.lines()).isNotEmpty().allMatch(line -> line.matches("[ -~…]{1,500}"));
    }

    @Test
    void shouldNameAClientIdOnlyWhileItIsTakenOverAgainAndAgain() {
        for (int minute = 0; minute < 400; minute += 20) {
            now = Duration.ofMinutes(minute);
            log.refused(new RefusalLog.Sender("roaming", "", "10.0.0.1"), "connection", "taken_over", "");
        }
        for (int i = 0; i < 30; i++) {
            now = now.plusSeconds(1);
            log.refused(new RefusalLog.Sender("twin", "", "10.0.0.2"), "connection", "taken_over", "");
        }

        assertThat(audit.lines()).singleElement().asString().contains("twin", "taken over 10 times");
        assertThat(log.recent()).extracting(Refusal::count).containsExactly(30L);
        assertThat(log.sharedId("twin")).get().asString().contains("30 times");
        assertThat(log.sharedId("roaming")).isEmpty();
        now = now.plusMinutes(16);
        assertThat(log.sharedId("twin")).isEmpty();
    }

    @Test
    void shouldHideNoRefusalWhenAWholeFleetMakesOneMistake() {
        refuse("lamp", "10.0.0.1");
        for (int i = 0; i < 100; i++) {
            log.problem(new RefusalLog.Sender("bus-" + i, "", "10.0.1." + i), "failing_filter", "", 5);
        }

        assertThat(log.recent()).extracting(Refusal::client).hasSize(6).endsWith("lamp");
        assertThat(audit.lines()).hasSize(2);
    }

    @ParameterizedTest
    @ValueSource(strings = {"disk_full", "keep_alive", "taken_over"})
    void shouldReportNeitherOutagesNorRoutineDisconnections(String reason) {
        log.refused(new RefusalLog.Sender("lamp", "", "10.0.0.1"), "connection", reason, "");

        assertThat(audit.lines()).isEmpty();
        assertThat(log.recent()).isEmpty();
    }
}
