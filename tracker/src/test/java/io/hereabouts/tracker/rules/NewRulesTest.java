package io.hereabouts.tracker.rules;

import static io.hereabouts.tracker.TrackerDriver.payload;
import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;

import io.hereabouts.schemas.avro.EntityState;
import io.hereabouts.schemas.avro.LonLat;
import io.hereabouts.schemas.avro.Publication;
import io.hereabouts.schemas.avro.StateAlarm;
import io.hereabouts.schemas.avro.StateGeofence;
import io.hereabouts.tracker.TrackerDriver;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** A rule applies to the publications that Kafka has stored after it, however late a tracker reads them. */
class NewRulesTest {

    private static final double AT_SITE = 13.4;
    private static final double AWAY = 13.41;

    private static final String RULES = """
            collections: {sites: {geofences: {stages: [{categories: [site]}]}, distance: 50, detect: 'enter,exit'}}
            silence: {vans: {topic: 'fleet/#', after: 3600}}
            alarms:
              sos: {topic: 'fleet/#', raise: 'payload.sos'}
              open: {topic: 'fleet/#', test: state, raise: 'payload.open'}
            """;

    private TrackerDriver tracker;

    @BeforeEach
    void start(@TempDir Path directory) throws Exception {
        tracker = new TrackerDriver(directory);
        tracker.addSite("site/1", "POINT (13.4 52.5)");
    }

    @AfterEach
    void stop() {
        tracker.close();
    }

    private void addRules() throws Exception {
        tracker.addRules(RULES, tracker.now(), "collections.sites", "silence.vans", "alarms.sos", "alarms.open");
    }

    private void report(String van, double lon, String payload) {
        tracker.publish(van, tracker.message("fleet/gps", payload).setLocation(new LonLat(lon, 52.5, 0f, true, null)));
    }

    private void passMinute() {
        tracker.passWithBacklog(Duration.ofMinutes(1));
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void shouldGiveTheSameEventsAndStateWithAndWithoutABacklog(boolean lags) throws Exception {
        if (lags) {
            tracker.beginBacklog();
        }
        for (double lon : List.of(AT_SITE, AWAY, AT_SITE)) {
            report("van/leaving", lon, "{\"sos\": true}");
            report("van/parked", lon, "{\"open\": true}");
            passMinute();
        }
        addRules();
        passMinute();
        long leftAt = tracker.now();
        report("van/leaving", AWAY, "{\"sos\": false}");
        passMinute();
        if (lags) {
            tracker.processBacklog(1);
        }
        tracker.pass(Duration.ofSeconds(1));

        List<Publication> events = tracker.events();
        assertThat(events)
                .map(event -> payload(event).path("entity").asText() + " "
                        + payload(event).path("event").asText())
                .containsExactlyInAnyOrder(
                        "van/leaving enter", "van/leaving exit", "van/parked enter", "van/parked raised");
        assertThat(events)
                .filteredOn(event -> event.getTopic().contains("/exit/"))
                .map(event -> Instant.parse(payload(event).path("time").asText()))
                .containsExactly(Instant.ofEpochMilli(leftAt));
        EntityState parked = requireNonNull(tracker.states().get("van/parked"));
        assertThat(parked.getGeofences()).map(StateGeofence::getGeofence).containsExactly("site/1");
        assertThat(parked.getAlarms()).map(StateAlarm::getRule).containsExactly("open");
    }

    @Test
    void shouldStartNoRuleInASweepOrATimerDuringTheBacklog() throws Exception {
        tracker.beginBacklog();
        report("van/7", AT_SITE, "{\"open\": true}");
        tracker.passWithBacklog(Duration.ofHours(2));
        report("van/7", AWAY, "{\"open\": false}");
        passMinute();
        addRules();

        tracker.processNext();
        tracker.passWithBacklog(Duration.ofSeconds(20));
        tracker.processBacklog(1);
        tracker.pass(Duration.ofSeconds(10));
        assertThat(tracker.eventTopics()).isEmpty();

        tracker.pass(Duration.ofHours(1));
        assertThat(tracker.eventTopics()).containsExactly("vans/silent");
    }

    /** The partition's broker has a slower clock than that of the rules, or all clocks were set back. */
    @ParameterizedTest
    @ValueSource(ints = {4, 3_600})
    void shouldLoseNoEventIfAMessageSeemsOlderThanItsRule(int seconds) throws Exception {
        tracker.beginBacklog();
        tracker.addRules(RULES, tracker.now() + 1_000L * seconds, "alarms.sos");
        report("van/7", AWAY, "{\"sos\": true}");
        passMinute();
        tracker.processBacklog(1);

        assertThat(tracker.eventTopics()).containsExactly("sos/raised");
    }

    @Test
    void shouldGoOnWithVisitsAndAlarmsIfTheRulesAreStoredAgain() throws Exception {
        tracker.useRules(RULES);
        report("van/7", AT_SITE, "{\"sos\": true}");
        passMinute();
        assertThat(tracker.eventTopics()).hasSize(2);
        tracker.beginBacklog();
        report("van/7", AWAY, "{\"sos\": false}");
        passMinute();

        addRules();
        tracker.processBacklog(1);

        assertThat(tracker.eventTopics()).containsExactlyInAnyOrder("sites/exit/site/1", "sos/cleared");
    }
}
