package io.hereabouts.bridge.event;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.hereabouts.bridge.location.ClientLocations;
import io.hereabouts.bridge.runtime.EdgeMetrics;
import io.hereabouts.bridge.subscription.SubscriptionTable;
import io.hereabouts.cluster.publish.PublicationSink;
import io.hereabouts.model.entity.EntityId;
import io.hereabouts.model.event.Fix;
import io.hereabouts.model.geofence.Circle;
import io.hereabouts.model.geofence.Event;
import io.hereabouts.model.geofence.Location;
import io.hereabouts.model.geofence.Region;
import io.hereabouts.model.interest.EdgeId;
import io.hereabouts.model.topic.ShareName;
import io.hereabouts.model.topic.TopicFilter;
import io.hereabouts.schemas.avro.StoredEvents;
import io.hereabouts.schemas.avro.WaitingDelivery;
import io.hereabouts.schemas.descriptor.DescriptorLimits;
import io.hereabouts.schemas.geometry.GeofenceCodec;
import io.hereabouts.schemas.kafka.Partitions;
import io.hereabouts.schemas.mqtt.FeedMark;
import io.hereabouts.schemas.mqtt.FixSources;
import io.hereabouts.schemas.mqtt.ItemRemoval;
import io.hereabouts.schemas.mqtt.UserPropertyNames;
import io.hereabouts.schemas.record.UndecodableException;
import io.hereabouts.schemas.subscription.ConstraintParser;
import io.hereabouts.schemas.subscription.Subscription;
import io.hereabouts.testkit.oracle.EventOracle;
import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Random;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Tests the detection of geofence events. Positions are given in meters east and north of 0° 0°, and times in seconds.
 */
class EventsTest {

    private static final long ARRIVAL = 1_800_000_000;
    private static final long YEAR = 365 * 86_400L;
    private static final ConstraintParser PARSER =
            new ConstraintParser(DescriptorLimits.DEFAULT, UserPropertyNames.DEFAULT);

    private final SimpleMeterRegistry meters = new SimpleMeterRegistry();
    private final SubscriptionTable table = new SubscriptionTable(new ClientLocations(Optional.empty()));
    private Events events = events(Events.MAX_BYTES);
    private long appendedAt = Long.MAX_VALUE / 2;
    private long offset;
    private long source = FixSources.OTHERS;

    /** Most tests move their things in jumps. */
    private boolean allowsJumps = true;

    @Test
    void shouldDiscardAStrayFixOfAParkedBusAndOfAPassingOne() {
        allowsJumps = false;
        fence("depot", 0, 100, "enter,exit");
        assertThat(fix(0, 0)).containsExactly("enter depot");
        assertThat(fix(5_000, 10)).isEmpty();
        assertThat(fix(5_000, 10)).as("a duplicate confirms nothing").isEmpty();
        assertThat(fix(0, 20)).isEmpty();

        assertThat(fix("tram", at(5_000, 0), 0, 0)).isEmpty();
        assertThat(fix("tram", at(0, 0), 0, 10)).isEmpty();
        assertThat(fix("tram", at(5_100, 0), 0, 20)).isEmpty();
        assertThat(release(0)).isEmpty();
        assertThat(release(100)).isEmpty();
    }

    @Test
    void shouldStartNoCrossingAtAStrayFix() {
        allowsJumps = false;
        fence("gate", 0, 35, "cross");
        fix(-150, 0);

        assertThat(fix("bus", at(-150, 9_000), 0, 10)).isEmpty();
        assertThat(fix(150, 20)).containsExactly("cross gate");
    }

    @Test
    void shouldReportAnAircraftOneFixLaterWithTheDeliveryOfTheFixThatHasWaited() {
        allowsJumps = false;
        fence("a", 2_500, 100, "enter,exit");
        fix(0, 0);

        assertThat(fix(2_500, 10)).isEmpty();
        assertThat(fix(5_000, 20)).containsExactly("enter a at offset 1");
        assertThat(fix(7_500, 30)).containsExactly("exit a at offset 2");
    }

    @ParameterizedTest
    @CsvSource({"0, 2", "10, 15", "100, 90"})
    void shouldCountAJumpAfterItsWaitAlsoInARestoredSession(int interval, int wait) throws Exception {
        allowsJumps = false;
        fence("a", 0, 100, "exit");
        fix(0, 0);
        fix(50_000, interval);
        restart(events.encode("c").orElseThrow());

        assertThat(events.needOwnCursor("c")).isTrue();
        assertThat(events.lowestWaitingIn("deliveries")).isEqualTo(1);
        assertThat(release(0)).isEmpty();
        assertThat(release(wait - 1)).isEmpty();
        assertThat(release(wait)).containsExactly("exit a at offset 1");
        assertThat(events.lowestWaitingIn("deliveries")).isEqualTo(Long.MAX_VALUE);
    }

    @Test
    void shouldCountAJumpWhoseWaitHadEndedBeforeTheNextFixOfABacklog() {
        allowsJumps = false;
        fence("a", 0, 100, "exit");
        fix(0, 0);
        fix(5_000, 10);

        assertThat(fix(0, 25)).containsExactly("exit a at offset 1");
    }

    @Test
    void shouldUseTheLowestSpeedOfAllSubscriptionsAndDropTheJumpOfAForgottenEntity() {
        allowsJumps = false;
        Subscription first = fence("a", 0, 100, "exit");
        Subscription second = fence("b", 0, 100, "enter", "max-speed", "50");
        fix(0, 0);

        assertThat(fix(1_000, 60)).isEmpty();
        assertThat(forget(ForgottenEntities.only("bus"))).containsExactly("exit a bus t");
        assertThat(release(0)).isEmpty();
        assertThat(release(100)).isEmpty();
        fix(0, 100);
        fix(1_000, 101);
        Stream.of(first, second).forEach(each -> table.remove(each.key()));
        assertThat(events.bytes()).isZero();
        assertThat(events.lowestWaitingIn("deliveries")).isEqualTo(Long.MAX_VALUE);
    }

    private List<String> release(long second) {
        return describe(events.releaseDue(millis(second), (client, delivery, work) -> work.run()));
    }

    @Test
    void shouldNotEnterAgainByAnOlderFixAfterAnExit() {
        fence("a", 0, 100, "enter,exit");
        assertThat(fix(0, 0)).containsExactly("enter a");
        assertThat(fix(200, 10)).containsExactly("exit a");
        assertThat(fix(90, 8)).isEmpty();
        assertThat(meters.counter("hereabouts.edge.fixes.late").count()).isOne();
    }

    @Test
    void shouldTellADelayedFixFromAClockThatWasSetBack() {
        fence("depot", 0, 100, "enter,exit");
        appendedAt = millis(3_600);
        assertThat(fix(0, 3_600)).containsExactly("enter depot");
        assertThat(fix(200, 1)).as("delayed in a field edge").isEmpty();

        appendedAt = millis(2);
        assertThat(fix(200, 2)).containsExactly("exit depot");
    }

    @Test
    void shouldIgnoreStoredFixesThatArriveAfterTheLiveOne() {
        fence("a", 0, 100, "enter,exit,inside,cross");
        assertThat(fix(50_000, 0)).isEmpty();
        assertThat(fix(0, -3 * 86_400)).isEmpty();
        assertThat(fix(0, -60)).isEmpty();
        assertThat(fix(-500, -30)).isEmpty();
    }

    @ParameterizedTest
    @ValueSource(longs = {301, 8 * 3_600, 5 * YEAR, -2 * YEAR})
    void shouldCountAFixWithAWrongDateAtItsArrival(long error) {
        fence("a", 0, 100, "enter,exit,dwell", "dwell", "60");
        assertThat(fix(0, 0)).containsExactly("enter a");
        assertThat(arriving(10, 0, 10 + error)).isEmpty();
        assertThat(fix(200, 9)).as("late").isEmpty();
        assertThat(fix(0, 60)).containsExactly("dwell a");
        assertThat(fix(200, 70)).containsExactly("exit a");
    }

    @ParameterizedTest
    @ValueSource(longs = {8 * 3_600, 5 * YEAR, -20 * YEAR})
    void shouldFollowAClockThatStaysWrongUntilItIsSet(long error) {
        fence("a", 0, 100, "enter,exit,dwell,cross", "dwell", "60");
        assertThat(fix(-200, 0)).isEmpty();
        assertThat(arriving(10, 200, 10 + error)).containsExactly("cross a");
        assertThat(arriving(20, 0, 20 + error)).containsExactly("enter a");
        assertThat(arriving(79, 0, 79 + error)).isEmpty();
        assertThat(arriving(80, 0, 80 + error)).containsExactly("dwell a");
        assertThat(fix(200, 90)).containsExactly("exit a");
    }

    @Test
    void shouldIgnoreAReplayThatGoesBackByYears() {
        fence("a", 0, 100, "enter,exit");
        assertThat(replayed(0, 0)).containsExactly("enter a");
        assertThat(replayed(200, -2 * YEAR)).isEmpty();
    }

    @ParameterizedTest
    @ValueSource(longs = {-2 * YEAR, -3_600, 5})
    void shouldFollowAReplayedTripApartFromTheLiveVehicle(long start) {
        fence("depot", 0, 100, "enter,exit");
        fence("customer", 3_000, 100, "enter,exit,dwell", "dwell", "60");
        assertThat(fix(0, 0)).containsExactly("enter depot");

        assertThat(replayed(3_000, start)).containsExactly("enter customer");
        assertThat(replayed(3_000, start + 60)).containsExactly("dwell customer");
        assertThat(fix(0, 10)).isEmpty();
        assertThat(replayed(5_000, start + 70)).containsExactly("exit customer");
        assertThat(replayed(3_000, start)).as("the same trip again").isEmpty();

        assertThat(fix(200, 20)).containsExactly("exit depot");
    }

    private List<String> replayed(double east, long second) {
        return detect(
                new Fix("bus", at(east, 0), 0, millis(second), millis(10), /* isLive= */ false, offset++, appendedAt));
    }

    @Test
    void shouldBoundTheWorkOfOneFixOverAllFencesAndReportTheExitLater() {
        // A line along 89.6° N stays a few centimeters outside each circle.
        double radius = new Location(0, 90).distance(new Location(0, 89.6)) - 0.05;
        IntStream.range(0, 100).forEach(i -> fence("pole" + i, new Circle(new Location(0, 90), radius), "cross"));
        fence("camp", new Circle(new Location(0, 89.6), 100), "exit");
        fix("sledge", new Location(0, 89.6), 0, 0);

        assertThatThrownBy(() -> fix("sledge", new Location(179, 89.6), 0, 1)).hasMessageContaining("too much work");
        assertThat(fix("sledge", new Location(179, 89.5), 0, 2)).containsExactly("exit camp");
    }

    @Test
    void shouldCrossAtTheAntimeridian() {
        fence("east", 179.999 * 111_319.5, 35, "cross");
        fence("west", -179.999 * 111_319.5, 35, "cross");
        fence("opposite", 0, 35, "cross");
        fix("ship", new Location(179.99, 0), 0, 0);
        assertThat(fix("ship", new Location(-179.99, 0), 0, 200)).containsExactlyInAnyOrder("cross east", "cross west");
    }

    @Test
    void shouldEnterOnceWhenAParkedDeviceJittersAboutTheBorder() {
        fence("a", 0, 100, "enter,exit,cross");
        assertThat(IntStream.range(0, 100).boxed().flatMap(i -> fix(i % 2 == 0 ? 115 : 85, i).stream()))
                .containsExactly("enter a");
    }

    @Test
    void shouldNotExitByLessThanTheAccuracy() {
        fence("a", 0, 100, "exit");
        fix(0, 0);
        assertThat(fix("bus", at(400, 0), 500, 1)).isEmpty();
        assertThat(fix("bus", at(400, 0), 200, 2)).containsExactly("exit a");
    }

    @Test
    void shouldExitOnlyTheOneOf10000FencesAndOnlyTheOneVehicle() {
        IntStream.range(0, 10_000).forEach(i -> fence("f" + i, i * 1_000, 100, "enter,exit"));
        assertThat(fix(7_000, 0)).containsExactly("enter f7");
        assertThat(fix("other", at(7_000, 0), 0, 0)).containsExactly("enter f7");
        assertThat(fix(7_500, 1)).containsExactly("exit f7");
        assertThat(fix("other", at(7_000, 0), 0, 2)).isEmpty();
    }

    @Test
    void shouldCrossOnlyBetweenFixesThatAreCloseInTime() {
        fence("a", 0, 35, "enter,exit,cross");
        fix(-150, 0);
        assertThat(fix(150, 20)).containsExactly("cross a");
        assertThat(fix(-150, 20 + 6 * 3_600)).isEmpty();
    }

    @Test
    void shouldReportTheExitBeforeTheEnter() {
        fence("a", 0, 100, "enter,exit");
        fence("b", 1_000, 100, "enter,exit");
        fix(0, 0);
        assertThat(fix(1_000, 1)).containsExactly("exit a", "enter b");
        assertThat(fix(0, 2)).containsExactly("exit b", "enter a");
    }

    @Test
    void shouldExitWithTheNextFixWhenTheFenceHasShrunk() {
        fence("a", 0, 500, "enter,exit");
        fix(400, 0);
        fix("other", at(0, 0), 0, 0);
        fence("a", 0, 100, "enter,exit");
        assertThat(fix(400, 1)).containsExactly("exit a");
        assertThat(fix("other", at(0, 0), 0, 1)).isEmpty();
    }

    @Test
    void shouldEnterAgainAfterAnUnsubscribeAlsoIfRestored() throws Exception {
        fence("stays", 5_000, 100, "enter");
        Subscription first = fence("a", 0, 100, "enter");
        IntStream.range(0, 100).forEach(i -> fix("bus" + i, at(0, 0), 0, 0));
        events.encode("c");
        table.remove(first.key());
        table.put(first);
        restart(events.encode("c").orElseThrow());
        assertThat(fix("bus1", at(0, 0), 0, 1)).containsExactly("enter a");
    }

    @Test
    void shouldForgetThingsOutsideFirstAndFreeAllWithTheSubscription() {
        events = events(10_000);
        Subscription only = fence("a", 0, 100, "enter,exit");
        fix(0, 0);
        IntStream.range(0, 1_000).forEach(i -> fix("far" + i, at(900, 0), 0, 1));
        assertThat(events.bytes()).isBetween(8_500L, 10_000L);
        assertThat(meters.counter("hereabouts.edge.tracks.evicted").count()).isGreaterThan(900);
        assertThat(fix(200, 2)).containsExactly("exit a");
        table.remove(only.key());
        assertThat(events.bytes()).isZero();
        assertThat(events.isEmpty()).isTrue();
    }

    @Test
    void shouldPreviewAFixWithoutTakingIt() {
        Subscription only = fence("a", 0, 100, "enter,exit");
        fix(0, 0);
        assertThat(events.preview(only, new Fix("bus", at(200, 0), 0, millis(9), millis(9), true, 0, appendedAt)))
                .isEqualTo(new Events.Preview(true, false, false, List.of(Event.EXIT)));
        assertThat(fix(200, 1)).containsExactly("exit a");
    }

    @Test
    void shouldPreviewTheWaitOfAJumpAndWhatAFixDecidesAboutIt() {
        allowsJumps = false;
        Subscription only = fence("a", 0, 100, "enter,exit");
        fix(0, 0);
        assertThat(preview(only, 5_000, 10)).isEqualTo(new Events.Preview(true, false, true, List.of(Event.EXIT)));

        fix(5_000, 10);
        assertThat(preview(only, 0, 20)).isEqualTo(new Events.Preview(true, false, false, List.of()));
        assertThat(preview(only, 5_010, 20)).isEqualTo(new Events.Preview(false, false, false, List.of()));
        assertThat(preview(only, 0, 600)).isEqualTo(new Events.Preview(false, false, false, List.of(Event.ENTER)));
    }

    private Events.Preview preview(Subscription subscription, double east, long second) {
        return events.preview(
                subscription, new Fix("bus", at(east, 0), 0, millis(second), millis(second), true, 0, appendedAt));
    }

    @Test
    void shouldEndTheVisitsOfAForgottenEntityOnceAndLetItEnterAgainWithAnyTime() throws Exception {
        fence("a", 0, 100, "enter,exit");
        fence("b", 0, 200, "enter");
        fix(0, 10);
        events.encode("c");

        assertThat(forget(ForgottenEntities.only("tram"))).isEmpty();
        assertThat(forget(ForgottenEntities.only("bus"))).containsExactly("exit a bus t");
        assertThat(events.haveChanged("c")).isTrue();
        assertThat(fix(0, 5)).containsExactlyInAnyOrder("enter a", "enter b");
        forget(ForgottenEntities.only("bus"));
        restart(events.encode("c").orElseThrow());
        assertThat(forget(ForgottenEntities.only("bus"))).isEmpty();
    }

    @ParameterizedTest
    @CsvSource({"false, 0", "false, 200", "true, 0", "true, 200"})
    void shouldRepeatTheEventsOfAReplayAfterItsEntityIsForgotten(boolean byPrefix, int end) {
        fence("a", 0, 100, "enter,exit");
        replayed(0, -60);
        replayed(end, -30);

        assertThat(forget(byPrefix ? ForgottenEntities.withPrefix("b", 0, 1) : ForgottenEntities.only("bus")))
                .isEmpty();

        assertThat(replayed(0, -60)).containsExactly("enter a");
    }

    @Test
    void shouldEndAVisitWithTheLastItemThatHasGivenAFix() throws Exception {
        fence("a", 0, 100, "exit");
        listed("route/1", 1);
        listed("route/2", 2);
        assertThat(removeItem("route/1", /* isLast= */ false)).isEmpty();
        listed("other", 3);
        restart(events.encode("c").orElseThrow());

        assertThat(removeItem("other", /* isLast= */ true)).isEmpty();
        assertThat(removeItem("route/2", /* isLast= */ true)).containsExactly("exit a bus t");
    }

    @ParameterizedTest
    @ValueSource(doubles = {0, 400})
    void shouldKeepTheVisitOfARemovedItemWhoseDeviceHasGivenAFix(double east) throws Exception {
        fence("a", 0, 100, "exit");
        fix(east, 0);
        listed("route/1", 30);
        restart(events.encode("c").orElseThrow());

        assertThat(removeItem("route/1", /* isLast= */ true)).isEmpty();
        assertThat(fix(200, 60)).containsExactly("exit a");
    }

    /** Applies the fix of a feed's item. */
    private void listed(String topic, long time) {
        source = FixSources.of(PublicationSink.command("source", topic, "{}")
                .setUserProperties(List.of(FeedMark.CHANGE.toProperty()))
                .build());
        fix(0, time);
        source = FixSources.OTHERS;
    }

    private List<String> removeItem(String topic, boolean isLast) {
        return forget(ForgottenEntities.ofItem("bus", new ItemRemoval(topic, null, 0, isLast)));
    }

    @Test
    void shouldIgnoreAnExpiryFromBeforeTheLastFix() {
        fence("a", 0, 100, "exit");
        fix(0, 10);

        assertThat(forget(ForgottenEntities.expired("bus", millis(9)))).isEmpty();
        assertThat(forget(ForgottenEntities.expired("bus", millis(11)))).containsExactly("exit a bus t");
    }

    @Test
    void shouldForgetAnEntityInEachSessionThatStillKnowsIt() {
        Subscription model = fence("a", 0, 100, "exit");
        List<Subscription> others = Stream.of("t", "+", "t/#", "+/#")
                .map(filter -> new Subscription(
                        "d" + filter, TopicFilter.parse(filter), ShareName.NONE, model.constraint(), model.options()))
                .toList();
        others.forEach(table::put);
        fix(0, 0);
        Stream.of(model, others.get(0), others.get(2)).forEach(events::removed);

        assertThat(forget(ForgottenEntities.only("bus"))).hasSize(2);

        Stream.of(others.get(1), others.get(3)).forEach(events::removed);
        assertThat(forget(ForgottenEntities.only("bus"))).isEmpty();
        assertThat(events.bytes()).isZero();
    }

    @Test
    void shouldForgetByPrefixOnlyTheEntitiesOfOnePartition() {
        fence("a", 0, 100, "exit");
        List<String> buses = IntStream.range(0, 10).mapToObj(i -> "bus/" + i).toList();
        buses.forEach(bus -> fix(bus, at(0, 0), 0, 0));
        List.of("tram", "\0client").forEach(other -> fix(other, at(0, 0), 0, 0));

        for (int partition = 0; partition < 2; partition++) {
            int own = partition;
            assertThat(forget(ForgottenEntities.withPrefix("bus/", own, 2)))
                    .isNotEmpty()
                    .isEqualTo(buses.stream()
                            .filter(bus -> Partitions.partitionOf(EntityId.of(bus), 2) == own)
                            .map(bus -> "exit a " + bus + " t")
                            .toList());
        }
        assertThat(forget(ForgottenEntities.withPrefix("", 0, 1))).containsExactly("exit a tram t");
    }

    @Test
    void shouldGiveAVisitOfAnEarlierVersionAnExitOnATopicNameThatMatches() throws Exception {
        fence("a", 0, 100, "exit");
        // These bytes are a page of 4.1.0, in which "bus" is inside "a" of the topic filter "#".
        byte[] page = HexFormat.of()
                .parseHex("003b9aca18" + "040223026100" + "020006627573" + "00".repeat(18) + "0202000000");
        restart(new Events.Stored(new StoredEvents(0L, 0, ByteBuffer.wrap(page)), Map.of()));

        assertThat(forget(ForgottenEntities.only("bus"))).containsExactly("exit a bus _");
    }

    private List<String> forget(ForgottenEntities entities) {
        return events.forget(entities, offset++, true, client -> true).stream()
                .map(each -> {
                    Gone gone = Objects.requireNonNull(each.gone());
                    return each.event() + " " + each.subscription().name().orElseThrow() + " " + gone.entity() + " "
                            + gone.topic();
                })
                .toList();
    }

    @Test
    void shouldExportTheStateFromBeforeUndeliveredEvents() throws Exception {
        fence("a", 0, 100, "enter,exit");
        events.retain("c", 0, 0);
        fix(0, 0);
        fix(200, 1);
        fix(0, 2);
        events.retain("c", 1, 3);
        restart(new Events.Stored(events.export("c", 1).orElseThrow(), Map.of()));
        assertThat(fix(200, 1)).containsExactly("exit a");
        assertThat(fix(0, 2)).containsExactly("enter a");
    }

    @ParameterizedTest
    @ValueSource(longs = {1, 2, 3})
    void shouldAgreeWithTheOracleThroughRestarts(long seed) throws Exception {
        Random random = new Random(seed);
        Map<String, EventOracle> oracles = new HashMap<>();
        for (int i = 0; i < 30; i++) {
            Subscription each = fence(
                    "f" + i,
                    random.nextInt(3_000),
                    10 + random.nextInt(300),
                    "enter,exit,inside,dwell,cross",
                    "dwell",
                    "100",
                    "hysteresis",
                    String.valueOf(i * 3));
            oracles.put(
                    "f" + i,
                    new EventOracle(
                            Objects.requireNonNull(table.areaOf(each)),
                            Objects.requireNonNull(each.constraint().detection())));
        }
        for (int step = 0; step < 5_000; step++) {
            int number = random.nextInt(200);
            String thing = "bus" + number;
            Location location = at(number * 15 + random.nextDouble(-300, 300), random.nextDouble(-300, 300));
            long time = step - random.nextLong(50);
            List<String> expected = new ArrayList<>();
            oracles.forEach((name, oracle) ->
                    oracle.expect(thing, location, time * 1_000).forEach(event -> expected.add(event + " " + name)));
            assertThat(fix(thing, location, 0, time)).as("step %d", step).containsExactlyInAnyOrderElementsOf(expected);
            if (random.nextInt(20) == 0) {
                Events.Stored stored = events.encode("c").orElseThrow();
                assertThat(stored.pages()).hasSizeLessThan(7);
                if (random.nextInt(20) == 0) {
                    restart(stored);
                }
            }
        }
        assertThat(meters.find("hereabouts.edge.events").counters()).allMatch(counter -> counter.count() > 100);
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            detect=enter                                  | detect: needs geofence
            geofence=AROUND (5);detect=leave              | detect: unknown event 'leave'
            geofence=AROUND (5);detect=dwell              | dwell: is missing
            geofence=AROUND (5);detect=exit;dwell=5       | dwell: given, but
            geofence=AROUND (5);hysteresis=5              | hysteresis: given without detect
            geofence=AROUND (5);detect=exit;hysteresis=-1 | hysteresis: is '-1'
            geofence=AROUND (5);detect=exit;max-speed=0   | max-speed: is '0'
            geofence=AROUND (5);max-speed=off             | max-speed: given without detect
            geofence=AROUND (5);detect=exit;detect=enter  | detect: expected one
            """)
    void shouldRefuse(String properties, String reason) {
        assertThat(((ConstraintParser.Invalid) parse(List.of(properties.split("[;=]", -1)))).text())
                .startsWith(reason);
    }

    @Test
    void shouldForgetTheThingsOfTheUserWhoHasMostEvenIfItsSessionsAreSmall() {
        events = events(200_000);
        Subscription own = fence("a", 0, 100, "enter,exit");
        IntStream.range(0, 100).forEach(i -> fix("bus" + i, at(0, 0), 0, 0));
        for (int i = 0; i < 200; i++) {
            table.put(new Subscription("greedy" + i, own.topicFilter(), own.share(), own.constraint(), own.options()));
        }

        IntStream.range(0, 20).forEach(i -> fix("tram" + i, at(0, 0), 0, 0));

        assertThat(events.bytes()).isBetween(180_000L, 200_000L);
        assertThat(fix("bus0", at(500, 0), 0, 1)).containsExactly("exit a");
    }

    /**
     * Creates the event detection and registers it with the subscription table. A client's user is the first letter of
     * its client id.
     */
    private Events events(long maxBytes) {
        Events next = new Events(
                new EdgeMetrics(EdgeId.of("e"), meters), maxBytes, client -> client.substring(0, 1), client -> false);
        table.addListener(next);
        return next;
    }

    private void restart(Events.Stored stored) throws UndecodableException {
        events = events(Events.MAX_BYTES);
        table.ofClient("c").forEach(table::put);
        events.restore("c", stored);
    }

    private Subscription fence(String name, double east, double radius, String detect, String... more) {
        return fence(name, new Circle(at(east, 0), radius), detect, more);
    }

    private Subscription fence(String name, Circle circle, String detect, String... more) {
        List<String> properties = new ArrayList<>(List.of(more));
        if (allowsJumps) {
            Collections.addAll(properties, "max-speed", "off");
        }
        Collections.addAll(properties, "geofence", GeofenceCodec.write(circle), "geofence-id", name, "detect", detect);
        Subscription subscription = new Subscription(
                "c",
                TopicFilter.parse("#"),
                ShareName.NONE,
                ((ConstraintParser.Valid) parse(properties)).constraint(),
                new Subscription.Options(1, false, false, 0, null));
        table.put(subscription);
        return subscription;
    }

    private static ConstraintParser.Result parse(List<String> pairs) {
        return PARSER.parse(name -> IntStream.range(0, pairs.size() / 2)
                .filter(i -> pairs.get(2 * i).equals(name))
                .mapToObj(i -> pairs.get(2 * i + 1))
                .toList());
    }

    private List<String> fix(double east, long time) {
        return fix("bus", at(east, 0), 0, time);
    }

    private List<String> fix(String thing, Location location, double accuracy, long time) {
        return detect(new Fix(
                thing, location, accuracy, millis(time), millis(Math.max(0, time)), true, offset++, appendedAt));
    }

    private List<String> arriving(long arrival, double east, long time) {
        return detect(new Fix("bus", at(east, 0), 0, millis(time), millis(arrival), true, offset++, appendedAt));
    }

    private static long millis(long seconds) {
        return (ARRIVAL + seconds) * 1_000;
    }

    private List<String> detect(Fix fix) {
        var delivery = new WaitingDelivery("deliveries", 0, fix.offset(), 0L, 0, fix.thing(), ByteBuffer.allocate(0));
        List<Long> handles = List.of(Region.EARTH.id().handle());
        return describe(events.detect("t", handles, fix, source, () -> delivery, true, (client, work) -> work.run()));
    }

    private static List<String> describe(List<Detected> detected) {
        return detected.stream()
                .map(each -> each.event() + " " + each.subscription().name().orElseThrow()
                        + (each.waited() == null
                                ? ""
                                : " at offset " + each.waited().getOffset()))
                .toList();
    }

    private static Location at(double east, double north) {
        return new Location(east / 111_319.5, north / 110_574.3);
    }
}
