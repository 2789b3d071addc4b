package io.hereabouts.tracker.geofence;

import static io.hereabouts.tracker.TrackerDriver.payload;
import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import io.hereabouts.schemas.avro.EntityState;
import io.hereabouts.schemas.avro.Publication;
import io.hereabouts.schemas.avro.StateGeofence;
import io.hereabouts.schemas.avro.UserProperty;
import io.hereabouts.schemas.mqtt.TrackerTopics;
import io.hereabouts.tracker.TrackerDriver;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class ReplayedTripsTest {

    private static final double DEPOT = 13.4;
    private static final double ROAD = 13.42;
    private static final double CUSTOMER = 13.44;

    private TrackerDriver tracker;

    @BeforeEach
    void start(@TempDir Path directory) throws Exception {
        tracker = new TrackerDriver(directory);
        tracker.useRules("collections: {sites: {geofences: {stages: [{categories: [site]}]}, distance: 50}}");
        tracker.addSite("site/depot", "POINT (13.4 52.5)");
        tracker.addSite("site/customer", "POINT (13.44 52.5)");
    }

    @AfterEach
    void stop() {
        tracker.close();
    }

    /** Replays one fix a minute, beginning at 8:00 on the given day. */
    private void replay(String edge, String day, double... longitudes) {
        long time = Instant.parse(day + "T08:00:00Z").toEpochMilli();
        for (double longitude : longitudes) {
            tracker.publish(
                    "van/7",
                    tracker.replayed(longitude, 52.5, time).setEdge(edge).setPayload(UTF_8.encode(day)));
            time += 60_000;
        }
    }

    private void replayVisitToTheCustomer(String day) {
        replay("", day, ROAD, CUSTOMER, ROAD);
    }

    private List<String> events() throws Exception {
        List<String> events = new ArrayList<>();
        for (Publication event : tracker.events()) {
            JsonNode json = payload(event);
            boolean isReplayed = json.path("replayed").asBoolean();
            assertThat(event.getUserProperties())
                    .isEqualTo(isReplayed ? List.of(new UserProperty("replayed", "true")) : List.of());
            events.add((isReplayed ? "replayed " : "live ") + json.get("event").asText() + " "
                    + json.get("geofence").asText() + " " + json.get("time").asText());
        }
        return events;
    }

    private EntityState van() throws Exception {
        return requireNonNull(tracker.states().get("van/7"));
    }

    @ParameterizedTest(name = "edge = \"{0}\"")
    @ValueSource(strings = {"", "east"})
    void shouldReportAnOldTripAndLeaveTheLiveVanWhereItIs(String edge) throws Exception {
        tracker.publish("van/7", tracker.fix(DEPOT, 52.5));
        EntityState parked = van();
        tracker.events();

        replay(edge, "2024-05-01", DEPOT, ROAD, CUSTOMER);

        assertThat(events())
                .containsExactly(
                        "replayed enter site/depot 2024-05-01T08:00:00Z",
                        "replayed exit site/depot 2024-05-01T08:01:00Z",
                        "replayed enter site/customer 2024-05-01T08:02:00Z");
        assertThat(van()).isEqualTo(parked);
    }

    @Test
    void shouldTellTheHistoryThatAnOpenVisitLastsUntilTheLastFix() throws Exception {
        replay("", "2024-05-01", ROAD, DEPOT, DEPOT, DEPOT);

        van();

        List<Publication> records = tracker.eventRecords();
        Publication last = records.getLast();
        assertThat(last.getTopic()).isEqualTo(TrackerTopics.VISITS + "sites/exit/site/depot");
        assertThat(payload(last).path("time").asText()).isEqualTo("2024-05-01T08:03:00Z");
        assertThat(payload(last).path("reason").asText()).isEqualTo("open");
        assertThat(van().getGeofences()).hasSize(1);
    }

    @Test
    void shouldNotShortenAVisitThatTheNextDayHasEnded() throws Exception {
        replay("", "2024-05-01", ROAD, DEPOT);
        replay("", "2024-05-02", DEPOT, ROAD);

        van();

        assertThat(tracker.eventRecords())
                .map(Publication::getTopic)
                .noneMatch(topic -> topic.startsWith(TrackerTopics.VISITS));
    }

    @Test
    void shouldLeaveTheLiveVanWhereItIsAlsoIfTheReplayIsNewer() throws Exception {
        tracker.publish("van/7", tracker.fix(DEPOT, 52.5));
        EntityState parked = van();

        tracker.publish("van/7", tracker.replayed(CUSTOMER, 52.5, tracker.now()));

        assertThat(van()).isEqualTo(parked);
    }

    @Test
    void shouldShowTheNewestReplayedFixUntilTheFirstLiveFix() throws Exception {
        replay("", "2024-05-02", ROAD, CUSTOMER);
        replay("", "2024-05-01", ROAD, DEPOT);
        assertThat(van().getFix().getLon()).isEqualTo(CUSTOMER);
        assertThat(van().getGeofences()).extracting(StateGeofence::getGeofence).containsExactly("site/customer");
        assertThat(van().getPayloads().get(0).getPayload()).isEqualTo(UTF_8.encode("2024-05-02"));
        tracker.events();

        tracker.publish("van/7", tracker.fix(DEPOT, 52.5));

        assertThat(events()).singleElement().asString().startsWith("live enter site/depot");
        assertThat(van().getGeofences()).extracting(StateGeofence::getGeofence).containsExactly("site/depot");
    }

    @Test
    void shouldNotLetAReplayedPayloadFromTheNearFutureHideALiveOne() throws Exception {
        tracker.publish("van/7", tracker.replayed(ROAD, 52.5, tracker.now() + 120_000));
        tracker.pass(Duration.ofSeconds(1));
        tracker.publish("van/7", tracker.fix(DEPOT, 52.5).setPayload(UTF_8.encode("live")));

        assertThat(van().getFix().getLon()).isEqualTo(DEPOT);
        assertThat(van().getPayloads().get(0).getPayload()).isEqualTo(UTF_8.encode("live"));
    }

    @Test
    void shouldReportEachDayOnceInWhicheverOrderAndHoweverOftenItIsReplayed() throws Exception {
        for (String day : List.of("2024-05-02", "2024-05-04", "2024-05-03", "2024-05-01")) {
            replayVisitToTheCustomer(day);
            assertThat(events())
                    .containsExactly(
                            "replayed enter site/customer " + day + "T08:01:00Z",
                            "replayed exit site/customer " + day + "T08:02:00Z");
        }
        tracker.failOver();

        List.of("2024-05-01", "2024-05-04", "2024-05-03", "2024-05-02").forEach(this::replayVisitToTheCustomer);

        assertThat(events()).isEmpty();
    }

    @Test
    void shouldContinueAVisitThroughTheNight() throws Exception {
        replay("", "2024-05-01", ROAD, DEPOT);
        replay("", "2024-05-02", DEPOT, ROAD);

        assertThat(events())
                .containsExactly(
                        "replayed enter site/depot 2024-05-01T08:01:00Z",
                        "replayed exit site/depot 2024-05-02T08:01:00Z");
    }

    @Test
    void shouldReportEachDayOnceIfThereAreMoreDaysThanItKeepsTrips() throws Exception {
        for (int run = 0; run < 2; run++) {
            for (int day = 10; day < 30; day++) {
                replayVisitToTheCustomer("2024-05-" + day);
                replayVisitToTheCustomer("2024-04-" + (39 - day));
            }
        }

        assertThat(events()).hasSize(80).doesNotHaveDuplicates();
    }

    @Test
    void shouldTestTheLastReplayedFixAgainOnlyIfTheStateShowsIt() throws Exception {
        replay("", "2024-05-01", ROAD);
        tracker.addSite("site/new", "POINT (13.42 52.5)");
        tracker.pass(Duration.ofSeconds(1));
        assertThat(events()).containsExactly("replayed enter site/new 2024-05-01T08:00:00Z");

        tracker.publish("van/7", tracker.fix(14, 52.5));
        tracker.addSite("site/newer", "POINT (13.42 52.5)");
        tracker.pass(Duration.ofSeconds(1));
        assertThat(events()).isEmpty();
    }
}
