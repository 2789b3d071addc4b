package io.hereabouts.tracker.entity;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.Objects.requireNonNull;
import static java.util.stream.Collectors.counting;
import static java.util.stream.Collectors.groupingBy;
import static org.assertj.core.api.Assertions.assertThat;

import io.hereabouts.schemas.avro.EntityState;
import io.hereabouts.schemas.avro.LonLat;
import io.hereabouts.schemas.avro.Publication;
import io.hereabouts.schemas.avro.StateFix;
import io.hereabouts.schemas.avro.UserProperty;
import io.hereabouts.schemas.kafka.Keys;
import io.hereabouts.schemas.kafka.RerouteHeader;
import io.hereabouts.schemas.kafka.WillHeader;
import io.hereabouts.schemas.mqtt.TrackerTopics;
import io.hereabouts.tracker.TrackerDriver;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import org.apache.kafka.common.header.Header;
import org.apache.kafka.common.header.internals.RecordHeader;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class LatestStateTest {

    private static final long HOUR = Duration.ofHours(1).toMillis();

    private TrackerDriver tracker;

    @BeforeEach
    void start(@TempDir Path directory) throws Exception {
        tracker = new TrackerDriver(directory);
    }

    @AfterEach
    void stop() {
        tracker.close();
    }

    private EntityState van() throws Exception {
        return requireNonNull(tracker.states().get("van/7"));
    }

    private List<String> payloads() throws Exception {
        return van().getPayloads().stream()
                .map(each ->
                        each.getTopic() + "=" + (each.getPayload() == null ? null : UTF_8.decode(each.getPayload())))
                .toList();
    }

    @Test
    void shouldKeepTheLastFixThroughAnOlderFixAndAMessageWithoutLocation() throws Exception {
        long time = tracker.now();
        tracker.publish("van/7", tracker.fix(0, 0).setLocation(new LonLat(13.4, 52.5, 8f, false, null)));
        tracker.pass(Duration.ofMinutes(1));
        long heard = tracker.now();
        tracker.publish("van/7", tracker.fix(11, 48).setEventTime(time - 1));
        tracker.publish("van/7", tracker.message("fleet/door", "open"));

        EntityState state = van();
        assertThat(state.getFix()).isEqualTo(new StateFix(13.4, 52.5, 8f, time));
        assertThat(state.getLastHeard()).isEqualTo(heard);
    }

    @Test
    void shouldNotTakeTheClearingOfARetainedMessageForASignOfLife() throws Exception {
        long heard = tracker.now();
        tracker.publish("van/7", tracker.message("fleet/door", "open").setRetain(true));
        tracker.pass(Duration.ofMinutes(1));
        tracker.publish("van/7", tracker.message("fleet/door", "").setRetain(true));

        assertThat(van().getLastHeard()).isEqualTo(heard);
    }

    @Test
    void shouldLetLaterMessagesCountAfterOneFromTheFuture() throws Exception {
        tracker.publish(
                "van/7", tracker.fix(0, 0).setLocation(new LonLat(1., 1., 0f, false, tracker.now() + 8 * HOUR)));
        tracker.pass(Duration.ofSeconds(5));
        tracker.publish("van/7", tracker.fix(2, 2).setPayload(UTF_8.encode("later")));

        assertThat(van().getFix().getLon()).isEqualTo(2);
        assertThat(payloads()).containsExactly("fleet/gps=later");
    }

    @Test
    void shouldKeepTheNewestPayloadOfEachTopicNameAndOmitALargeOne() throws Exception {
        tracker.publish("van/7", tracker.message("a", "new"));
        tracker.publish("van/7", tracker.message("a", "old").setEventTime(tracker.now() - 1));
        tracker.publish("van/7", tracker.message("b", "x".repeat(4_096)));
        tracker.publish("van/7", tracker.message("c", "x".repeat(4_097)));

        assertThat(payloads()).containsExactly("a=new", "b=" + "x".repeat(4_096), "c=null");
    }

    @Test
    void shouldOrderPayloadsByTheirTimeAndNeverEvictANewerOneForALateOne() throws Exception {
        String large = "x".repeat(4_000);
        for (int topic = 1; topic <= 4; topic++) {
            tracker.publish("van/7", tracker.message("route/" + topic, large).setEventTime(tracker.now() - topic));
        }
        tracker.publish("van/7", tracker.message("route/9", large).setEventTime(tracker.now() - HOUR));

        assertThat(van().getPayloads())
                .extracting(payload -> payload.getTopic().replace("route/", ""))
                .containsExactly("4", "3", "2", "1");
    }

    @Test
    void shouldChangeOnlyTheFieldsOfAMessage() throws Exception {
        for (String payload : List.of("{\"free\": 400}", "{\"battery\": 80}", "{}")) {
            tracker.publish("van/7", tracker.message("a", payload));
        }
        tracker.failOver();
        assertThat(payloads()).containsExactly("a={\"free\":400,\"battery\":80}");

        tracker.publish("van/7", tracker.message("a", "{\"free\": null}"));
        assertThat(payloads()).containsExactly("a={\"battery\":80}");
    }

    @Test
    void shouldStoreThePayloadOfAWillButNotCountItAsBeingHeard() throws Exception {
        long heard = tracker.now();
        tracker.publish("van/7", tracker.fix(1, 1));
        tracker.pass(Duration.ofMinutes(1));
        tracker.publish(
                "van/7", tracker.fix(2, 2).setTopic("status").setPayload(UTF_8.encode("off")), WillHeader.create());
        tracker.publish("van/8", tracker.message("status", "off"), WillHeader.create());

        assertThat(van().getLastHeard()).isEqualTo(heard);
        assertThat(van().getFix().getLon()).isEqualTo(1);
        assertThat(payloads()).contains("status=off");
        assertThat(tracker.states()).containsOnlyKeys("van/7");
    }

    @Test
    void shouldIgnoreFencedAndReroutedPublicationsItsOwnEventsAndThoseWithoutEntity() throws Exception {
        tracker.publish("van/1", tracker.fix(1, 1).setGeofence("AROUND (100)"));
        tracker.publish("van/2", tracker.fix(1, 1), new RecordHeader(RerouteHeader.HEADER, new byte[] {1}));
        tracker.publish("van/3", tracker.fix(1, 1).setTopic(TrackerTopics.EVENTS + "vans/silent"));
        tracker.publish("van/4", tracker.message(TrackerTopics.DOCTOR + "1", ""));
        tracker.publish(Keys.ofPublisher("phone"), tracker.fix(1, 1));

        assertThat(tracker.states()).isEmpty();
        assertThat(tracker.deadLetterReasons()).isEmpty();
    }

    @Test
    void shouldWriteAnEntityAtMostOnceASecondAndAlwaysItsLastChange() throws Exception {
        for (int i = 1; i <= 25; i++) {
            tracker.publish("van/7", tracker.fix(i, 1));
            tracker.pass(Duration.ofMillis(100));
        }
        assertThat(tracker.readStateRecords()).isEqualTo(3);

        tracker.failOver();

        assertThat(van().getFix().getLon()).isEqualTo(25);
        tracker.pass(Duration.ofMinutes(1));
        assertThat(tracker.readStateRecords()).isZero();
    }

    @ParameterizedTest
    @CsvSource({"true, 400, false, 3", "true, 200, false, 12", "false, 400, false, 10", "true, 400, true, 10"})
    void shouldWriteLessOftenOnlyForAReplayWithABacklogAndStillWriteItsEnd(
            boolean isReplayed, int waited, boolean hasAggregate, int writes) throws Exception {
        if (hasAggregate) {
            tracker.useRules("""
                    collections:
                      districts: {geofences: {stages: [{categories: [district]}]}}
                    aggregates:
                      buses: {collection: districts}
                    """);
        }
        int rows = 12_000 / waited;
        for (int i = 1; i <= rows; i++) {
            tracker.beginBacklog();
            Publication.Builder fix = tracker.fix(i, 1);
            tracker.publish("van/7", isReplayed ? TrackerDriver.replayed(fix, i) : fix);
            tracker.passWithBacklog(Duration.ofMillis(waited));
            tracker.processBacklog(1);
        }
        assertThat(tracker.readStateRecords()).isEqualTo(writes);

        tracker.pass(Duration.ofSeconds(1));

        assertThat(van().getFix().getLon()).isEqualTo(rows);
    }

    @Test
    void shouldWriteEachFixLittleMoreThanASecondAfterItsArrival() throws Exception {
        tracker.pass(Duration.ofMillis(150));
        tracker.publish("van/7", tracker.fix(1, 1));
        tracker.publish("van/7", tracker.fix(2, 1));
        assertThat(tracker.readStateRecords()).isEqualTo(1);

        for (int i = 0; i < 22; i++) {
            tracker.pass(Duration.ofMillis(50));
        }

        assertThat(tracker.readStateRecords()).isEqualTo(1);
    }

    @Test
    void shouldSayWhetherTheFixIsReplayed() throws Exception {
        tracker.publish("van/7", tracker.replayed(1, 1, tracker.now()));
        assertThat(van().getReplayed()).isTrue();

        tracker.publish("van/7", tracker.message("status", "live"));
        assertThat(van().getFix()).as("a replay does not move a live entity").isNull();

        tracker.publish("van/7", tracker.fix(2, 2));
        assertThat(van().getReplayed()).isFalse();
    }

    @Test
    void shouldAcceptOldFixesAgainAfterForgetting() throws Exception {
        tracker.publish("van/7", tracker.fix(2, 2));
        tracker.publish("van/7", tracker.message(TrackerTopics.FORGET, ""));
        assertThat(tracker.states()).isEmpty();

        tracker.publish("van/7", tracker.fix(1, 1).setEventTime(tracker.now() - HOUR));
        assertThat(van().getFix().getLon()).isEqualTo(1);
    }

    @Test
    void shouldExpireAnEntityAfterTheRetentionButNotDuringABacklog() throws Exception {
        tracker.publish("van/7", tracker.fix(1, 1));
        tracker.pass(Duration.ofDays(2));
        tracker.publish("van/8", tracker.fix(1, 1));
        tracker.passWithBacklog(TrackerDriver.RETENTION.minusDays(1));
        assertThat(tracker.readStateRecords()).isEqualTo(2);

        assertThat(tracker.states()).containsOnlyKeys("van/8");
    }

    @Test
    void shouldIgnoreItsOwnExpiriesWhenTheyAreForwarded() throws Exception {
        tracker.publish("van/7", tracker.fix(1, 1));
        tracker.pass(TrackerDriver.RETENTION.plusDays(1));
        Publication expiry = tracker.eventRecords().get(0);

        tracker.publish("van/7", Publication.newBuilder(expiry));
        assertThat(tracker.states()).isEmpty();

        tracker.publish("van/7", tracker.fix(2, 2));
        tracker.publish("van/7", Publication.newBuilder(expiry));
        assertThat(tracker.states()).containsOnlyKeys("van/7");
    }

    @Test
    void shouldIgnoreNewEntitiesBeyondTheLimitUntilOneIsForgotten() throws Exception {
        for (int i = 0; i <= TrackerDriver.MAX_ENTITIES; i++) {
            tracker.publish("van/" + i, tracker.fix(1, 1));
        }
        tracker.publish("van/7", tracker.fix(2, 2));
        assertThat(van().getFix().getLon()).isEqualTo(2);
        assertThat(tracker.states()).hasSize(TrackerDriver.MAX_ENTITIES);
        assertThat(tracker.metrics
                        .counter("hereabouts.tracker.publications", "outcome", "over_limit")
                        .count())
                .isEqualTo(1);

        tracker.publish("van/7", tracker.message(TrackerTopics.FORGET, ""));
        tracker.publish("van/new", tracker.fix(1, 1));
        assertThat(tracker.states()).containsKey("van/new");
    }

    @Test
    void shouldLeaveRoomForOthersAfterOneUserOrOneReplayEvenThroughAFailover() throws Exception {
        Header gw = new RecordHeader("user", "gw".getBytes(UTF_8));
        List<UserProperty> replayed = List.of(new UserProperty("replayed", "true"));
        for (int i = 0; i < TrackerDriver.MAX_ENTITIES; i++) {
            tracker.publish("gw/" + i, tracker.fix(1, 1), gw);
        }
        tracker.readStateRecords();
        tracker.failOver();
        tracker.publish("gw/new", tracker.fix(1, 1), gw);
        for (int i = 0; i < 200; i++) {
            tracker.publish("bus/" + i, tracker.fix(1, 1).setEdge("").setUserProperties(replayed));
        }
        tracker.publish("van/7", tracker.fix(1, 1), new RecordHeader("user", "fleet".getBytes(UTF_8)));

        assertThat(tracker.states().keySet().stream().collect(groupingBy(id -> id.split("/", -1)[0], counting())))
                .isEqualTo(Map.of("gw", 1_800L, "bus", 160L, "van", 1L));
    }

    @Test
    void shouldWriteADeadLetterForEachBadRecordAndGoOn() throws Exception {
        tracker.write(null, new byte[] {1});
        tracker.write("", new byte[] {1});
        tracker.write("van/1", null);
        tracker.write("van/1", new byte[] {0, 1, 2});
        tracker.publish("van/1", tracker.fix(200, 1));
        tracker.publish("van/1", tracker.message("a/#", ""));
        tracker.publish("v".repeat(257), tracker.fix(1, 1));
        tracker.publish("van/7", tracker.fix(1, 1));

        assertThat(tracker.deadLetterReasons()).hasSize(7).containsOnly("undecodable");
        assertThat(tracker.states()).containsOnlyKeys("van/7");
    }

    private void publishOnEightLongTopicNames(String entity) {
        for (int i = 0; i < 8; i++) {
            tracker.publish(entity, tracker.message(i + "x".repeat(1_023), "y".repeat(4_096)));
        }
    }

    @Test
    void shouldKeepThreeOfTheLongestTopicNamesButNoLongerOne() throws Exception {
        publishOnEightLongTopicNames("van/7");
        tracker.publish("van/7", tracker.message("x".repeat(1_025), ""));

        assertThat(tracker.deadLetterReasons()).containsExactly("undecodable");
        assertThat(van().getPayloads())
                .hasSize(3)
                .allMatch(payload -> payload.getTopic().length() == 1_024);
    }

    @Test
    void shouldReadOnlyAFewLargeEntitiesIntoMemoryAtOnce() throws Exception {
        for (int i = 0; i < 300; i++) {
            publishOnEightLongTopicNames("gw/" + i);
        }
        tracker.readStateRecords();

        tracker.publish(new String(Keys.forgetPrefix(), UTF_8), tracker.message(TrackerTopics.FORGET, "gw/"));

        assertThat(tracker.readStateRecords()).as("entities in the first page").isBetween(1, 299);
        tracker.pass(Duration.ofSeconds(1));
        assertThat(tracker.states()).isEmpty();
    }
}
