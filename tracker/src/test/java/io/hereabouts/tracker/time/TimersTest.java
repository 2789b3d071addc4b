package io.hereabouts.tracker.time;

import static io.hereabouts.tracker.TrackerDriver.payload;
import static java.time.Duration.ofHours;
import static java.time.Duration.ofSeconds;
import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;

import io.hereabouts.schemas.avro.LonLat;
import io.hereabouts.schemas.avro.Publication;
import io.hereabouts.schemas.kafka.WillHeader;
import io.hereabouts.tracker.TrackerDriver;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class TimersTest {

    private static final String SILENCE = "silence: {vans: {topic: 'fleet/#', after: 300}}";
    private static final String DWELL =
            "collections: {sites: {geofences: {stages: [{categories: [site]}]}, distance: 50,"
                    + " detect: dwell, dwell: 600}}";

    private TrackerDriver tracker;

    @BeforeEach
    void start(@TempDir Path directory) throws Exception {
        tracker = new TrackerDriver(directory);
        tracker.addSite("site/12", "POINT (13.4 52.5)");
        tracker.useRules(SILENCE);
    }

    @AfterEach
    void stop() {
        tracker.close();
    }

    private void publishAtTheSite() {
        tracker.publish("van/7", tracker.fix(13.4, 52.5));
    }

    private Publication.Builder history(long secondsAfterItsStart) {
        return tracker.replayed(
                13.4,
                52.5,
                TrackerDriver.START
                        .minus(ofHours(24))
                        .plusSeconds(secondsAfterItsStart)
                        .toEpochMilli());
    }

    /** Asserts that an event with this topic name is published after exactly this many seconds. */
    private void assertComesAfter(long seconds, String topic) throws Exception {
        tracker.pass(ofSeconds(seconds - 1));
        assertThat(tracker.eventTopics()).isEmpty();
        tracker.pass(ofSeconds(1));
        assertThat(tracker.eventTopics()).containsExactly(topic);
    }

    private void assertNothingComes() throws Exception {
        tracker.pass(ofHours(2));
        assertThat(tracker.eventTopics()).isEmpty();
    }

    @Test
    void shouldReportSilenceOnceAndThenTheNextMessage() throws Exception {
        publishAtTheSite();
        tracker.pass(ofSeconds(200));
        tracker.publish("van/7", tracker.message("fleet/door", "open"));
        tracker.pass(ofSeconds(100));
        tracker.publish("van/7", tracker.message("other", ""));
        tracker.publish("van/7", tracker.message("fleet/status", "offline"), WillHeader.create());
        assertComesAfter(200, "vans/silent");
        assertThat(requireNonNull(tracker.states().get("van/7")).getSilent()).containsExactly("vans");
        assertNothingComes();

        publishAtTheSite();

        assertThat(payload(tracker.events().get(0)).toString().replace('"', '\''))
                .isEqualTo("{'event':'resumed','entity':'van/7','rule':'vans','time':'2026-05-04T12:08:21Z',"
                        + "'since':'2026-05-04T10:03:20Z','location':[13.4,52.5]}");
        assertComesAfter(300, "vans/silent");
    }

    @Test
    void shouldReportSilenceNeitherEarlyNorLateAfterTheClockWasSetBack() throws Exception {
        tracker.publish("van/7", tracker.message("fleet/door", "open"));
        tracker.setClockBack(ofHours(1));
        publishAtTheSite();

        tracker.passWithoutHeartbeat(ofSeconds(9));
        assertThat(tracker.eventTopics()).isEmpty();
        publishAtTheSite();

        assertComesAfter(300, "vans/silent");
    }

    @Test
    void shouldNotTakeMessagesForLateAfterTheClockWasSetBack() throws Exception {
        tracker.useRules("""
                collections: {sites: {geofences: {stages: [{categories: [site]}]}, distance: 50}}
                alarms: {hot: {topic: 'fleet/#', raise: 'payload.celsius > 8'}}
                """);
        publishAtTheSite();
        tracker.publish("van/7", tracker.message("fleet/cargo", "{\"celsius\": 4}"));
        assertThat(tracker.eventTopics()).containsExactly("sites/enter/site/12");

        tracker.setClockBack(ofSeconds(100));
        long now = tracker.now();
        tracker.publish("van/7", tracker.fix(13.5, 52.5));
        tracker.publish("van/7", tracker.message("fleet/cargo", "{\"celsius\": 9}"));

        assertThat(tracker.eventTopics()).containsExactly("sites/exit/site/12", "hot/raised");
        assertThat(tracker.states()).hasEntrySatisfying("van/7", state -> {
            assertThat(state.getFix().getLon()).isEqualTo(13.5);
            assertThat(state.getPayloads()).hasSize(2).allMatch(payload -> payload.getTime() == now);
        });
    }

    @Test
    void shouldPauseATimerDuringAnOutage() throws Exception {
        publishAtTheSite();
        tracker.pass(ofSeconds(100));
        tracker.passWithoutEdges(ofSeconds(1_000));

        assertComesAfter(200, "vans/silent");
    }

    @Test
    void shouldGiveDevicesTwoMinutesToReconnectAfterAnOutage() throws Exception {
        publishAtTheSite();
        tracker.pass(ofSeconds(299));
        tracker.passWithoutEdges(ofSeconds(1_000));

        assertComesAfter(120, "vans/silent");
    }

    @Test
    void shouldFireALongTimerDespiteShortOutages() throws Exception {
        tracker.useRules(SILENCE.replace("300", "86400"));
        publishAtTheSite();
        for (int outage = 0; outage < 2; outage++) {
            tracker.pass(ofHours(10));
            tracker.passWithoutEdges(ofSeconds(16));
            tracker.failOver();
        }

        assertComesAfter(ofHours(4).toSeconds(), "vans/silent");
    }

    @Test
    void shouldTakeAFixThatIsRepeatedForHoursAsASignOfLife() throws Exception {
        Publication.Builder resting = tracker.fix(13.4, 52.5);
        tracker.pass(ofHours(2));
        for (int round = 0; round < 2; round++) {
            tracker.publish("phone/1", resting);
            assertThat(tracker.eventTopics()).isEqualTo(round == 0 ? List.of() : List.of("vans/resumed"));
            assertComesAfter(300, "vans/silent");
        }
    }

    @Test
    void shouldReportADeadDeviceUnderANewOrRenamedRule() throws Exception {
        tracker.useRules("silence: {}");
        publishAtTheSite();
        tracker.publish("van/replayed", history(0));
        tracker.publish("meter/1", tracker.message("meters/1", ""));
        tracker.pass(ofHours(1));
        tracker.publish("van/7", tracker.message("other", ""));
        tracker.publish("meter/1", tracker.message("fleet/status", "offline"), WillHeader.create());

        for (String name : List.of("vans", "renamed")) {
            tracker.useRules(SILENCE.replace("vans", name));
            tracker.pass(ofSeconds(1));

            assertThat(tracker.events())
                    .singleElement()
                    .satisfies(event -> assertThat(payload(event).toString().replace('"', '\''))
                            .isEqualTo("{'event':'silent','entity':'van/7','rule':'" + name
                                    + "','time':'2026-05-04T10:05:00Z',"
                                    + "'since':'2026-05-04T10:00:00Z','location':[13.4,52.5]}"));
        }
    }

    @Test
    void shouldCountTheMessagesThatAWiderTopicFilterNowMatches() throws Exception {
        publishAtTheSite();
        tracker.pass(ofSeconds(200));
        tracker.publish("van/7", tracker.message("other", ""));
        tracker.useRules(SILENCE.replace("fleet/#", "#"));

        assertComesAfter(300, "vans/silent");
    }

    @Test
    void shouldNotRepeatASilenceAfterTheTrackerHasRunWithoutRules() throws Exception {
        publishAtTheSite();
        assertComesAfter(300, "vans/silent");
        tracker.useNoRules();
        tracker.pass(ofSeconds(5));
        tracker.useRules(SILENCE);

        assertNothingComes();
    }

    @Test
    void shouldNotListAPublishingEntityAsSilentWhileTheTrackerHasNoRules() throws Exception {
        publishAtTheSite();
        assertComesAfter(300, "vans/silent");
        tracker.useNoRules();
        publishAtTheSite();

        assertThat(requireNonNull(tracker.states().get("van/7")).getSilent()).isEmpty();
    }

    @Test
    void shouldNotReportDwellAtASiteThatHasMovedAway() throws Exception {
        tracker.useRules(DWELL);
        publishAtTheSite();
        tracker.passWithBacklog(ofSeconds(700));
        tracker.addSite("site/12", "POINT (13.45 52.5)");
        tracker.publish("van/7", tracker.message("fleet/door", "open"));

        assertNothingComes();
    }

    @Test
    void shouldCountTheDwellFromTheCreationOfASiteAroundAParkedVan() throws Exception {
        tracker.useRules(DWELL);
        tracker.publish("van/7", tracker.fix(14, 52.5));
        tracker.pass(ofHours(1));
        tracker.addSite("site/13", "POINT (14 52.5)");
        tracker.pass(ofSeconds(1));
        tracker.pass(ofSeconds(100));
        tracker.publish("van/7", tracker.fix(14, 52.5));

        assertComesAfter(500, "sites/dwell/site/13");
    }

    @Test
    void shouldReportDwellForASleepingVanAroundWhichASiteIsCreated() throws Exception {
        tracker.useRules(DWELL);
        tracker.publish("van/7", tracker.fix(14, 52.5));
        tracker.pass(ofHours(1));
        tracker.addSite("site/13", "POINT (14 52.5)");
        tracker.pass(ofSeconds(1));

        assertComesAfter(600, "sites/dwell/site/13");
    }

    @Test
    void shouldMakeNobodySilentDuringABacklog() throws Exception {
        publishAtTheSite();
        tracker.passWithBacklog(ofSeconds(1_000));
        publishAtTheSite();

        assertComesAfter(300, "vans/silent");
    }

    @Test
    void shouldKeepItsTimersThroughAFailover() throws Exception {
        publishAtTheSite();
        tracker.pass(ofSeconds(100));
        tracker.failOver();

        assertComesAfter(200, "vans/silent");
    }

    @Test
    void shouldApplyAChangedRuleToRunningTimers() throws Exception {
        publishAtTheSite();
        tracker.pass(ofSeconds(10));
        tracker.useRules(SILENCE.replace("300", "60"));
        assertComesAfter(50, "vans/silent");

        tracker.useRules("silence: {}");
        assertThat(requireNonNull(tracker.states().get("van/7")).getSilent()).isEmpty();
    }

    @Test
    void shouldStopTheTimerOfAnEntityThatTheRuleNoLongerMatches() throws Exception {
        publishAtTheSite();
        tracker.useRules(SILENCE.replace("fleet/#", "fleet/trucks/#"));

        assertNothingComes();
    }

    @Test
    void shouldTakeAMessageAtAnOldClientLocationForLive() throws Exception {
        LonLat connectedAt = new LonLat(13.4, 52.5, 0f, false, tracker.now());
        tracker.pass(ofHours(2));
        tracker.publish("van/7", tracker.message("fleet/door", "open").setLocation(connectedAt));

        assertComesAfter(300, "vans/silent");
    }

    @Test
    void shouldReportDwellForADeviceThatRepeatsItsLastFix() throws Exception {
        tracker.useRules(DWELL);
        Publication.Builder parked = tracker.fix(13.4, 52.5);
        tracker.publish("van/7", parked);
        tracker.pass(ofSeconds(400));
        tracker.publish("van/7", parked);

        assertComesAfter(200, "sites/dwell/site/12");
    }

    @Test
    void shouldNotTakeTheSettingOfAClockForADwell() throws Exception {
        tracker.useRules(DWELL);
        tracker.publish("van/7", tracker.fix(0, 0).setLocation(new LonLat(13.4, 52.5, 0f, true, 5_000L)));
        publishAtTheSite();

        assertComesAfter(600, "sites/dwell/site/12");
    }

    @Test
    void shouldStartTheDwellTimerAtTheEnterOfADeviceWhoseClockIsStuck() throws Exception {
        tracker.useRules(DWELL);
        long stuck = tracker.now();
        tracker.publish("van/7", tracker.fix(14, 52.5));
        tracker.pass(ofSeconds(700));
        tracker.publish("van/7", tracker.fix(13.4, 52.5).setEventTime(stuck));

        assertComesAfter(600, "sites/dwell/site/12");
    }

    @Test
    void shouldNeitherStartNorPostponeNorEndASilenceByAReplay() throws Exception {
        tracker.publish("van/7", history(0));
        assertNothingComes();

        publishAtTheSite();
        tracker.pass(ofSeconds(100));
        tracker.publish("van/7", history(1));
        assertComesAfter(200, "vans/silent");
        tracker.publish("van/7", history(2));
        assertNothingComes();
    }

    @Test
    void shouldReportDwellOnceForADeviceThatSleeps() throws Exception {
        tracker.useRules(DWELL);
        publishAtTheSite();
        tracker.pass(ofSeconds(100));
        publishAtTheSite();

        assertComesAfter(500, "sites/dwell/site/12");
        publishAtTheSite();
        assertNothingComes();
    }

    @Test
    void shouldReportTheDwellOfADeviceThatSleptDuringABacklog() throws Exception {
        tracker.useRules(DWELL.replace("detect: dwell", "detect: [dwell, exit]"));
        publishAtTheSite();
        tracker.passWithBacklog(ofSeconds(700));
        tracker.publish("van/7", tracker.fix(14, 52.5));

        var events = tracker.events();
        assertThat(events).hasSize(2);
        assertThat(payload(events.get(0)).toString()).contains("\"dwell\"", "\"time\":\"2026-05-04T10:10:00Z\"");
    }

    @Test
    void shouldDelayADwellByAnOutageButKeepItsTime() throws Exception {
        tracker.useRules(DWELL);
        publishAtTheSite();
        tracker.passWithoutEdges(ofSeconds(1_000));
        tracker.pass(ofSeconds(599));
        assertThat(tracker.events()).isEmpty();
        tracker.pass(ofSeconds(1));

        assertThat(payload(tracker.events().get(0)).get("time").asText()).isEqualTo("2026-05-04T10:10:00Z");
    }

    @Test
    void shouldReportDwellInAReplayOnlyByItsFixes() throws Exception {
        tracker.useRules(DWELL);
        tracker.publish("van/7", history(0));
        assertNothingComes();

        tracker.publish("van/7", history(600));
        assertThat(tracker.eventTopics()).containsExactly("sites/dwell/site/12");
    }
}
