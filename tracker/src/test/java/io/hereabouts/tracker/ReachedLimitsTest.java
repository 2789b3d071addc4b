package io.hereabouts.tracker;

import static io.hereabouts.tracker.TrackerDriver.dated;
import static java.nio.charset.StandardCharsets.UTF_8;
import static java.time.Duration.ofMinutes;
import static java.time.Duration.ofSeconds;
import static org.assertj.core.api.Assertions.assertThat;

import io.hereabouts.schemas.status.TrackerLimit;
import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests that the tracker reports each {@link TrackerLimit} when it is reached, and not before. */
class ReachedLimitsTest {

    private static final String COLLECTION =
            "collections: {sites: {geofences: {stages: [{categories: [site]}]}, distance: 50}}";
    private static final String ALARM = "alarms: {fast: {raise: 'payload.v > 50'}}";

    private TrackerDriver tracker;

    @BeforeEach
    void start(@TempDir Path directory) throws Exception {
        tracker = new TrackerDriver(directory);
    }

    @AfterEach
    void stop() {
        tracker.close();
    }

    private List<String> reached() {
        return tracker.metrics.find("hereabouts.tracker.limits.reached").counters().stream()
                .filter(counter -> counter.count() > 0)
                .map(counter -> String.valueOf(counter.getId().getTag("limit")))
                .toList();
    }

    private void sendField(String name, int characters) {
        String payload = "{\"" + name + "\":\"" + "x".repeat(characters) + "\",\"gone\":null}";
        tracker.publish("van/7", tracker.message("fleet/7", payload));
    }

    @Test
    void shouldReportALimitForAnHour() {
        var limits = new ReachedLimits(new SimpleMeterRegistry(), () -> Instant.ofEpochMilli(tracker.now()));

        limits.note(TrackerLimit.VALUES, "van/7");
        limits.note(TrackerLimit.VALUES, "van/8");
        tracker.pass(ofMinutes(59));
        assertThat(limits.reports()).containsExactly(TrackerLimit.VALUES.reachedBy("van/7"));

        tracker.pass(ofMinutes(1));
        assertThat(limits.reports()).isEmpty();
    }

    @Test
    void shouldReportAFieldThatIsTooLarge() {
        sendField("route", 4_000);
        assertThat(reached()).isEmpty();

        sendField("route", 5_000);
        assertThat(reached()).containsExactly("field_size");
    }

    @Test
    void shouldReportThatValuesAreEvicted() {
        List.of("a", "b", "c", "d").forEach(name -> sendField(name, 4_000));
        assertThat(reached()).isEmpty();

        sendField("e", 4_000);
        assertThat(reached()).containsExactly("values");
    }

    private static long at(int minute) {
        return TrackerDriver.START.plus(ofMinutes(minute)).toEpochMilli();
    }

    /** Publishes a fix with a speed for each minute, at its time unless that time has passed. */
    private void send(int... minutes) {
        for (int minute : minutes) {
            tracker.pass(Duration.ofMillis(Math.max(0, at(minute) - tracker.now())));
            tracker.publish("van/7", dated(tracker.fix(13.4, 52.5).setPayload(UTF_8.encode("{\"v\":1}")), at(minute)));
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {COLLECTION, ALARM})
    void shouldReportALateMessageWhoseGapIsGoneButNoRecentDuplicate(String rules) throws Exception {
        tracker.useRules(rules);
        tracker.addSite("site/1", "POINT (13.4 52.5)");
        send(0, 2, 4, 6, 8, 10);
        send(8, 9);
        assertThat(reached()).isEmpty();

        send(1);
        assertThat(reached()).containsExactly("gaps");
    }

    @Test
    void shouldReportNoLateMessageThatNoRuleWouldHaveTested() {
        send(0, 2, 4, 6, 8, 10, 1);

        assertThat(reached()).isEmpty();
    }

    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            quoteCharacter = '"',
            value = {COLLECTION + "|2", COLLECTION + "|9", ALARM + "|2", ALARM + "|9"})
    void shouldReportABufferThatGoesOnAfterAPause(String rules, int next) throws Exception {
        tracker.useRules(rules);
        tracker.addSite("site/1", "POINT (13.4 52.5)");
        send(0, 20, 5, 7, 6);
        tracker.pass(ofSeconds(15));
        send(40, 30);
        assertThat(reached()).isEmpty();

        send(next);
        assertThat(reached()).containsExactly("late_buffer");
    }

    @ParameterizedTest
    @ValueSource(strings = {"messages", "state"})
    void shouldReportAnAlarmThatAnOrderedBufferEndsBeforeItsTimer(String test) throws Exception {
        tracker.useRules("alarms: {fast: {test: " + test + ", raise: 'payload.v > 50', for: 300}}");
        tracker.pass(ofMinutes(30));
        sendSpeed(0, 60);
        sendSpeed(4, 0);
        assertThat(reached()).isEmpty();

        sendSpeed(10, 60);
        sendSpeed(20, 0);
        assertThat(reached()).containsExactly("for_in_buffer");
    }

    private void sendSpeed(int minute, int speed) {
        tracker.publish("van/7", dated(tracker.message("fleet/7", "{\"v\":" + speed + "}"), at(minute)));
    }

    @Test
    void shouldReportAFixThatIsOlderThanTheLastTwoPositionsOfAMovingGeofence() throws Exception {
        tracker.useRules("collections: {near: {geofences: {moving: 'truck/*'}, distance: 50}}");
        for (int step = 0; step < 4; step++) {
            tracker.publish("truck/1", tracker.fix(10 + 0.002 * step, 0));
            tracker.publish("truck/parked", tracker.fix(11, 0));
            tracker.pass(ofSeconds(10));
        }
        tracker.publish("worker/1", dated(tracker.fix(10, 0), tracker.now() - 21_000));
        assertThat(reached()).isEmpty();

        tracker.publish("worker/2", dated(tracker.fix(10, 0), tracker.now() - 40_000));
        assertThat(reached()).containsExactly("delayed_fix");
    }
}
