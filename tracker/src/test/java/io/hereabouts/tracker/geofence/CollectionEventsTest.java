package io.hereabouts.tracker.geofence;

import static io.hereabouts.tracker.TrackerDriver.payload;
import static io.hereabouts.tracker.TrackerDriver.site;
import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import io.hereabouts.model.entity.EntityId;
import io.hereabouts.schemas.avro.Publication;
import io.hereabouts.schemas.avro.StateGeofence;
import io.hereabouts.schemas.kafka.Keys;
import io.hereabouts.schemas.mqtt.TrackerTopics;
import io.hereabouts.tracker.TrackerDriver;
import io.hereabouts.world.ChangeSet;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class CollectionEventsTest {

    private static final String RULES = """
            collections:
              customers:
                geofences: {stages: [{categories: [site]}]}
                distance: 50
                topic: 'fleet/#'
                detect: enter,exit,cross
                properties: [tier]
            """;

    private TrackerDriver tracker;

    @BeforeEach
    void start(@TempDir Path directory) throws Exception {
        tracker = new TrackerDriver(directory);
        tracker.useRules(RULES);
        tracker.addSite("site/12", "POINT (13.4 52.5)");
    }

    @AfterEach
    void stop() {
        tracker.close();
    }

    private List<String> geofences() throws Exception {
        return requireNonNull(tracker.states().get("van/7")).getGeofences().stream()
                .map(StateGeofence::getGeofence)
                .toList();
    }

    private void drive(double lon, double lat) {
        tracker.pass(Duration.ofMinutes(1));
        tracker.publish("van/7", tracker.fix(lon, lat));
    }

    @Test
    void shouldPublishEventsThatNameTheSiteAndNeverExpire() throws Exception {
        drive(13.41, 52.5);
        drive(13.4, 52.5);
        assertThat(requireNonNull(tracker.states().get("van/7")).getGeofences())
                .containsExactly(new StateGeofence("customers", "site/12", tracker.now() - 1_000, false));
        tracker.publish("van/7", tracker.fix(13.41, 52.5).setMessageExpiryInterval(1L));

        List<Publication> events = tracker.events();
        assertThat(events)
                .extracting(Publication::getTopic)
                .containsExactly(
                        "$hereabouts/events/customers/enter/site/12", "$hereabouts/events/customers/exit/site/12");
        Publication exit = events.get(1);
        assertThat(payload(exit).toString().replace('"', '\''))
                .isEqualTo("{'event':'exit','entity':'van/7','geofence':'site/12','collection':'customers',"
                        + "'rule':'customers',"
                        + "'time':'2026-05-04T10:02:01Z','since':'2026-05-04T10:02:00Z','location':[13.41,52.5],"
                        + "'properties':{'tier':'gold'}}");
        assertThat(exit.getQos()).isEqualTo(1);
        assertThat(exit.getMessageExpiryInterval()).isNull();
        assertThat(exit.getLocation().getLon()).isEqualTo(13.41);
        assertThat(exit.getPublicationId())
                .hasSize(32)
                .isNotEqualTo(events.get(0).getPublicationId());
        assertThat(payload(events.get(0)).has("initial")).isFalse();
    }

    @Test
    void shouldGiveUndetectedEntersAndExitsOnlyToTheRecorder() throws Exception {
        tracker.useRules(RULES.replace("enter,exit,cross", "cross"));
        drive(13.4, 52.5);
        drive(13.41, 52.5);
        tracker.addSite("site/13", "POINT (13.41 52.5)");
        tracker.pass(Duration.ofSeconds(1));
        tracker.useRules(RULES.replace("fleet/#", "other/#"));
        tracker.pass(Duration.ofSeconds(1));

        assertThat(tracker.eventRecords())
                .extracting(Publication::getTopic)
                .containsExactly(
                        "$hereabouts/visits/customers/enter/site/12", "$hereabouts/visits/customers/exit/site/12",
                        "$hereabouts/visits/customers/enter/site/13", "$hereabouts/visits/customers/exit/site/13");
        assertThat(tracker.metrics.find("hereabouts.tracker.events").counters()).allMatch(each -> each.count() == 0);
    }

    @ParameterizedTest
    @ValueSource(strings = {"by id", "by prefix", "expired"})
    void shouldEndTheVisitOfAForgottenEntityWhenItIsDeleted(String how) throws Exception {
        drive(13.4, 52.5);
        drive(13.4, 52.5);
        tracker.events();

        Instant due = Instant.ofEpochMilli(tracker.now())
                .plus(how.equals("expired") ? TrackerDriver.RETENTION : Duration.ofHours(1));
        if (how.equals("expired")) {
            tracker.pass(TrackerDriver.RETENTION.plusDays(1));
        } else {
            forget(TrackerTopics.FORGET, how);
        }

        List<Publication> records = tracker.eventRecords();
        Publication exit = records.get(0);
        assertThat(exit.getTopic()).isEqualTo("$hereabouts/events/customers/exit/site/12");
        assertThat(payload(exit).path("reason").asText()).isEqualTo("removed");
        assertThat(payload(exit).has("erased")).isFalse();
        assertThat(payload(exit).path("since").asText()).isEqualTo("2026-05-04T10:01:00Z");
        assertThat(Instant.parse(payload(exit).path("time").asText()))
                .isBetween(due, Instant.ofEpochMilli(tracker.now()));
        assertThat(records.stream().skip(1).map(Publication::getTopic))
                .as("the recorder reads a request to forget by itself, but must be told of an expiry")
                .isEqualTo(how.equals("expired") ? List.of(TrackerTopics.FORGET) : List.of());
    }

    @ParameterizedTest
    @ValueSource(strings = {"by id", "by prefix"})
    void shouldMarkTheExitAndPassTheRequestToTheRecorderWhenErasing(String how) throws Exception {
        drive(13.4, 52.5);
        tracker.events();

        forget(TrackerTopics.ERASE, how);

        List<Publication> records = tracker.eventRecords();
        assertThat(records)
                .extracting(Publication::getTopic)
                .containsExactly("$hereabouts/events/customers/exit/site/12", TrackerTopics.ERASE);
        assertThat(payload(records.get(0)).path("erased").asBoolean()).isTrue();
        assertThat(records.get(1)).satisfies(request -> {
            assertThat(request.getEventTime()).isEqualTo(tracker.now());
            assertThat(request.getPayload()).isEqualTo(UTF_8.encode("van/"));
        });
        assertThat(tracker.states()).isEmpty();
    }

    private void forget(String topic, String how) {
        tracker.pass(Duration.ofHours(1));
        String key = how.equals("by id") ? "van/7" : new String(Keys.forgetPrefix(), UTF_8);
        tracker.publish(key, tracker.message(topic, "van/").setEventTime(1));
    }

    @Test
    void shouldMarkAnEnterWithoutAnEarlierFixOutsideAsInitial() throws Exception {
        drive(13.4, 52.5);
        tracker.addSite("site/13", "POINT (13.4 52.5001)");
        drive(13.4, 52.5);

        List<Publication> events = tracker.events();
        assertThat(events).hasSize(2);
        for (Publication enter : events) {
            assertThat(payload(enter).path("initial").asBoolean()).isTrue();
        }
    }

    @Test
    void shouldReportExitsFirstThenCrossingsThenEnters() throws Exception {
        tracker.addSite("site/line", "LINESTRING (13.41 52.4, 13.41 52.6)");
        tracker.addSite("site/1 + #2 %", "POLYGON ((13.42 52.4, 13.43 52.4, 13.43 52.6, 13.42 52.6, 13.42 52.4))");
        drive(13.4, 52.5);
        tracker.events();

        drive(13.4195, 52.5);

        assertThat(tracker.eventTopics())
                .containsExactly(
                        "customers/exit/site/12", "customers/cross/site/line", "customers/enter/site/1 %2B %232 %25");
    }

    @Test
    void shouldCountOnlyFixesOnTheTopicFilter() throws Exception {
        drive(13.41, 52.5);
        tracker.publish("van/7", tracker.fix(13.4, 52.5).setTopic("private/gps"));

        assertThat(tracker.events()).isEmpty();
    }

    @Test
    void shouldNotEnterASiteByAnOldFixWhileANewerOneOnAnotherTopicIsElsewhere() throws Exception {
        tracker.publish("van/7", tracker.fix(13.45, 52.5).setTopic("other/7"));
        tracker.publish("van/7", tracker.fix(13.4, 52.5).setEventTime(tracker.now() - 86_400_000));

        assertThat(geofences()).isEmpty();
        assertThat(tracker.events()).isEmpty();
    }

    @Test
    void shouldEnterASiteByADelayedFixIfTheNewerOneOnAnotherTopicIsInsideToo() throws Exception {
        tracker.publish("van/7", tracker.fix(13.4001, 52.5).setTopic("other/7"));
        tracker.publish("van/7", tracker.fix(13.4, 52.5).setEventTime(tracker.now() - 2_000));

        assertThat(tracker.eventTopics()).containsExactly("customers/enter/site/12");
    }

    @Test
    void shouldExitByAFixOnAnotherTopic() throws Exception {
        drive(13.4, 52.5);
        tracker.pass(Duration.ofMinutes(1));
        tracker.publish("van/7", tracker.fix(13.45, 52.5).setTopic("other/7"));

        assertThat(geofences()).isEmpty();
        assertThat(tracker.eventTopics()).containsExactly("customers/enter/site/12", "customers/exit/site/12");
    }

    @Test
    void shouldReportTheExitsOfAllCollectionsBeforeTheirEnters() throws Exception {
        tracker.addSite("depot/1", "POINT (13.45 52.5)");
        tracker.useRules(RULES + "  depots: {geofences: {stages: [{categories: [depot]}]}, distance: 50}");
        drive(13.45, 52.5);
        drive(13.4, 52.5);
        drive(13.45, 52.5);

        assertThat(tracker.eventTopics())
                .containsExactly(
                        "depots/enter/depot/1",
                        "depots/exit/depot/1",
                        "customers/enter/site/12",
                        "customers/exit/site/12",
                        "depots/enter/depot/1");
    }

    @Test
    void shouldExitASleepingVanFromASiteThatMovesAway() throws Exception {
        drive(13.4, 52.5);
        tracker.pass(Duration.ofMinutes(1));
        tracker.events();

        tracker.addSite("site/12", "POINT (13.4009 52.5)");
        assertThat(geofences()).as("within the hysteresis").containsExactly("site/12");
        tracker.addSite("site/12", "POINT (13.45 52.5)");

        assertThat(geofences()).isEmpty();
        assertThat(tracker.events())
                .singleElement()
                .satisfies(exit -> assertThat(payload(exit).toString().replace('"', '\''))
                        .isEqualTo("{'event':'exit','entity':'van/7','geofence':'site/12','collection':'customers',"
                                + "'rule':'customers',"
                                + "'time':'2026-05-04T10:02:02Z','since':'2026-05-04T10:01:00Z','location':[13.4,52.5],"
                                + "'properties':{'tier':'gold'},'reason':'changed'}"));
    }

    @Test
    void shouldFollowTheDistanceOfACollectionWhileAVanSleeps() throws Exception {
        drive(13.4006, 52.5);
        tracker.useRules(RULES.replace("50", "10"));
        assertThat(geofences()).isEmpty();
        tracker.useRules(RULES);
        assertThat(geofences()).containsExactly("site/12");

        assertThat(tracker.eventTopics())
                .containsExactly("customers/enter/site/12", "customers/exit/site/12", "customers/enter/site/12");
    }

    @Test
    void shouldEnterASleepingVanIntoASiteThatIsCreatedAroundIt() throws Exception {
        drive(13.45, 52.5);
        tracker.publish("car/1", tracker.fix(13.45, 52.5).setTopic("private/gps"));
        tracker.pass(Duration.ofMinutes(1));

        tracker.addSite("site/13", "POINT (13.45 52.5)");

        assertThat(geofences()).containsExactly("site/13");
        assertThat(tracker.events())
                .singleElement()
                .satisfies(enter -> assertThat(payload(enter).toString())
                        .contains("\"time\":\"2026-05-04T10:02:01Z\"", "\"initial\":true", "\"reason\":\"changed\""));
    }

    @Test
    void shouldMoveASleepingVanToARenamedCollection() throws Exception {
        drive(13.4, 52.5);
        tracker.useRules(RULES.replace("customers", "clients"));
        tracker.pass(Duration.ofSeconds(1));

        assertThat(tracker.eventTopics())
                .containsExactly("customers/enter/site/12", "customers/exit/site/12", "clients/enter/site/12");
    }

    @Test
    void shouldNotDateAnExitBeforeTheCreationOfItsSite() throws Exception {
        drive(13.45, 52.5);
        long measured = tracker.now() + 1_000;
        tracker.pass(Duration.ofMinutes(1));
        tracker.addSite("site/13", "POINT (13.45 52.5)");
        tracker.pass(Duration.ofSeconds(1));
        tracker.publish("van/7", tracker.fix(14, 52.5).setEventTime(measured));

        assertThat(tracker.events())
                .extracting(Publication::getEventTime)
                .containsExactly(tracker.now(), tracker.now());
    }

    @Test
    void shouldOmitPointsWithoutADistance() throws Exception {
        tracker.addSite("site/area", "POLYGON ((13 52, 14 52, 14 53, 13 53, 13 52))");
        tracker.useRules("collections: {areas: {geofences: {stages: [{categories: [site]}]}}}");

        drive(13.4, 52.5);

        assertThat(tracker.eventTopics()).containsExactly("areas/enter/site/area");
    }

    @Test
    void shouldExitSleepingVehiclesFromASiteThatIsDeleted() throws Exception {
        int vans = 1_200;
        IntStream.range(0, vans).forEach(van -> tracker.publish("van/" + van, tracker.fix(13.4, 52.5)));
        tracker.pass(Duration.ofMinutes(1));
        tracker.events();

        tracker.change(ChangeSet.delete(List.of(EntityId.of("site/12"))));
        IntStream.range(0, 3).forEach(page -> tracker.pass(Duration.ofSeconds(1)));

        List<Publication> events = tracker.events();
        assertThat(events).hasSize(vans);
        assertThat(payload(events.get(0)).toString())
                .contains("\"event\":\"exit\"", "\"reason\":\"removed\"", "\"tier\":\"gold\"");
        assertThat(tracker.states().values()).allMatch(van -> van.getGeofences().isEmpty());
    }

    @Test
    void shouldExitWhenTheCollectionIsRemovedFromTheRules() throws Exception {
        drive(13.4, 52.5);
        tracker.useRules("collections: {}");
        drive(13.4, 52.5);

        assertThat(tracker.eventTopics()).containsExactly("customers/enter/site/12", "customers/exit/site/12");
    }

    @Test
    void shouldExitWhenTheTopicFilterNoLongerMatchesTheVehicle() throws Exception {
        drive(13.4, 52.5);
        tracker.useRules(RULES.replace("fleet/#", "fleet/trucks/#"));
        drive(13.4, 52.5);

        assertThat(tracker.eventTopics()).containsExactly("customers/enter/site/12", "customers/exit/site/12");
    }

    @Test
    void shouldKeepVisitsWhileTheTrackerRunsWithoutRules() throws Exception {
        drive(13.4, 52.5);
        tracker.useNoRules();
        drive(13.4, 52.5);
        tracker.useRules(RULES);
        drive(13.4, 52.5);

        assertThat(tracker.eventTopics()).containsExactly("customers/enter/site/12");
    }

    @Test
    void shouldNameAPropertyThatNoGeofenceHas() throws Exception {
        tracker.useRules(RULES.replace("[tier]", "[name, teir]"));

        assertThat(tracker.resolver.problems())
                .map(Object::toString)
                .containsExactly("collections.customers copies the property 'teir', which none of its geofences has");
    }

    @Test
    void shouldCopyTheNamedFieldsOfTheMessageThatCausesAnEvent() throws Exception {
        tracker.useRules(RULES + "    payload: [speed, engine.rpm, a.b, driver]");
        String json = "{'speed':31,'secret':1,'engine':{'rpm':900,'oil':2},'a.b':12345678901234567890}";
        tracker.publish("van/7", tracker.fix(13.4, 52.5).setPayload(UTF_8.encode(json.replace('\'', '"'))));
        tracker.publish("van/7", tracker.fix(13.41, 52.5).setPayload(UTF_8.encode("no JSON")));

        List<Publication> events = tracker.events();
        assertThat(payload(events.get(0)).path("payload").toString().replace('"', '\''))
                .isEqualTo("{'speed':31,'engine':{'rpm':900},'a.b':12345678901234567890}");
        assertThat(payload(events.get(1)).path("payload")).hasToString("{}");
    }

    @Test
    void shouldCopyNoFieldsOfAMessageOnAnotherTopic() throws Exception {
        tracker.useRules(RULES + "    payload: [driver]");
        drive(13.4, 52.5);
        tracker.publish(
                "van/7", tracker.fix(13.41, 52.5).setTopic("private").setPayload(UTF_8.encode("{\"driver\":7}")));

        JsonNode exit = payload(tracker.events().get(1));
        assertThat(exit.path("event").asText()).isEqualTo("exit");
        assertThat(exit.has("payload")).isFalse();
    }

    @Test
    void shouldGiveEachSiteItsOwnDistanceAndNameASiteWithoutOne() throws Exception {
        tracker.useRules(RULES.replace("50", "double(properties.radius)"));
        tracker.change(ChangeSet.upsert(List.of(
                site("site/far", "POINT (13.4 52.5)", Map.of("radius", "1000")),
                site("site/line", "LINESTRING (13.4 52.4, 13.4 52.6)", Map.of("radius", "700")),
                site("site/near", "POINT (13.4 52.5)", Map.of("radius", "600")),
                site("site/12", "POINT (13.4 52.5)", Map.of("radius", "-1")))));
        drive(13.41, 52.5);

        assertThat(geofences()).containsExactlyInAnyOrder("site/far", "site/line");
        assertThat(tracker.resolver.problems())
                .singleElement()
                .asString()
                .endsWith("omits 1 of its entities, such as site/12, because 'distance' has no valid value for it:"
                        + " properties.radius is \"-1\"");
    }

    @Test
    void shouldFollowThePropertiesOfItsMembers() throws Exception {
        tracker.useRules(RULES.replace("[site]", "[site], filter: \"properties.tier == 'gold'\""));
        drive(13.4, 52.5);
        tracker.change(ChangeSet.upsert(List.of(site("site/12", "POINT (13.4 52.5)", Map.of("tier", "tin")))));
        drive(13.4, 52.5);

        assertThat(tracker.eventTopics()).containsExactly("customers/enter/site/12", "customers/exit/site/12");
    }

    @Test
    void shouldKeepItsLastMembersWhileItCannotBeResolved() throws Exception {
        String zone = "POLYGON ((13 52, 14 52, 14 53, 13 53, 13 52))";
        tracker.addSite("zone/1", zone);
        tracker.useRules(RULES.replace("[site]", "[site], references: [zone/1]"));
        drive(13.4, 52.5);

        tracker.change(ChangeSet.delete(List.of(EntityId.of("zone/1"))));
        assertThat(tracker.resolver.isStale("customers")).isTrue();
        drive(13.4, 52.5);
        assertThat(tracker.eventTopics()).containsExactly("customers/enter/site/12");
        drive(13.41, 52.5);
        assertThat(tracker.eventTopics()).containsExactly("customers/exit/site/12");

        tracker.addSite("zone/1", zone);
        assertThat(tracker.resolver.isStale("customers")).isFalse();
    }

    @Test
    void shouldRefuseAFixWhoseStateWouldBeTooLargeForKafka() throws Exception {
        Map<String, String> large = Map.of("tier", "x".repeat(16_000));
        tracker.change(ChangeSet.upsert(IntStream.range(0, 60)
                .mapToObj(i -> site("site/x" + i, "POINT (1 1)", large))
                .toList()));

        drive(1, 1);
        assertThat(requireNonNull(tracker.states().get("van/7")).getFix()).isNull();
        drive(13.4, 52.5);

        assertThat(tracker.deadLetterReasons()).containsExactly("too_complex");
        assertThat(tracker.eventTopics()).containsExactly("customers/enter/site/12");
    }

    @Test
    void shouldStillExitASleepingVanFromADeletedSiteIfItsNewVisitsWouldBeTooLargeForKafka() throws Exception {
        drive(13.4, 52.5);
        Map<String, String> large = Map.of("tier", "x".repeat(16_000));
        tracker.change(ChangeSet.upsert(IntStream.range(0, 60)
                .mapToObj(i -> site("site/x" + i, "POINT (13.4 52.5)", large))
                .toList()));
        tracker.change(ChangeSet.delete(List.of(EntityId.of("site/12"))));

        assertThat(geofences()).isEmpty();
        assertThat(tracker.eventTopics()).containsExactly("customers/enter/site/12", "customers/exit/site/12");
    }

    @Test
    void shouldRefuseAReplayedFixWhoseLatestStateWouldBeTooLargeForKafka() throws Exception {
        tracker.change(ChangeSet.upsert(IntStream.range(0, 3_000)
                .mapToObj(i -> site("site/x" + i, "POINT (1 1)", Map.of()))
                .toList()));
        // The latest state repeats these 384 bytes for each visit.
        tracker.useRules(RULES.replace("customers", "€".repeat(128)));

        tracker.publish("van/7", tracker.replayed(1, 1, 1_000));

        assertThat(tracker.deadLetterReasons()).containsExactly("too_complex");
        assertThat(geofences()).isEmpty();
    }
}
