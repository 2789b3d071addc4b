package io.hereabouts.rules.device;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.hereabouts.rules.device.Derivation.Derived;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Objects;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Test;

/** All times are in seconds after {@link #START}. */
class FastClocksTest {

    private static final long START = 1_700_000_000;
    private static final String RULE = """
            {topic: in, each: payload, to: out, entity: van, time: item.t, location: {lon: item.x, lat: item.x}}""";

    private final List<PublishRule.Match> withoutRoom = new ArrayList<>();
    private final List<PublishRule.Match> tooFarAhead = new ArrayList<>();
    private final FastClocks clocks = new FastClocks(withoutRoom::add, tooFarAhead::add);
    private boolean isForbidden;
    private boolean isArrivalReliable = true;

    @Test
    void shouldMoveAllItemsBackIfTheNewestIsAhead() throws Exception {
        assertThat(send(0, -60, 20, 60, 120)).containsExactly(-180.0, -100.0, -60.0, 0.0);
    }

    @Test
    void shouldLeaveTheListsOfARightClockAsTheyAre() throws Exception {
        assertThat(send(0, -60, 18)).containsExactly(-60.0, 18.0);
        assertThat(send(10, -900, -800)).containsExactly(-900.0, -800.0);
        assertThat(send(60, 18, 18.5, 40)).containsExactly(18.0, 18.5, 40.0);
    }

    @Test
    void shouldMoveLaterListsEquallyFarDespiteTheirDelays() throws Exception {
        assertThat(send(5, 110, 120)).containsExactly(-5.0, 5.0);
        assertThat(send(20, 120, 130, 140)).containsExactly(5.0, 15.0, 25.0);
        assertThat(send(45, 150)).containsExactly(35.0);
    }

    @Test
    void shouldGiveAListThatIsSentAgainTheSameTimes() throws Exception {
        List<Double> first = send(0, 60, 120);

        assertThat(send(300, 60, 120)).isEqualTo(first);
    }

    @Test
    void shouldKeepTheLeadForDelayedListsAndForSeveralThatAreSentAgain() throws Exception {
        send(0, 60, 120);

        for (long arrival : List.of(600L, 700L)) {
            assertThat(send(arrival, 200, 400)).containsExactly(80.0, 280.0);
            assertThat(send(arrival, 600, 720)).containsExactly(480.0, 600.0);
        }
        assertThat(send(100_000, 99_800, 99_900)).containsExactly(99_800.0, 99_900.0);
    }

    @Test
    void shouldNotMoveGoodItemsForOneFaultyTime() throws Exception {
        assertThat(send(0, -20, -10, 3_600)).containsExactly(-20.0, -10.0, 3_600.0);
        assertThat(send(60, 120, 180)).containsExactly(0.0, 60.0);
        assertThat(send(120, 240, 3_600)).containsExactly(120.0, 3_480.0);
    }

    @Test
    void shouldNotCorrectADeviceByTheClockOfAFieldEdge() throws Exception {
        isArrivalReliable = false;

        assertThat(send(0, 60, 120)).containsExactly(60.0, 120.0);
    }

    @Test
    void shouldKeepTheOrderOfABufferThatComesInSeveralLists() throws Exception {
        assertThat(send(0, -100, -40)).containsExactly(-100.0, -40.0);
        assertThat(send(0, 0, 40, 100, 120)).containsExactly(-39.999, -39.998, -20.0, 0.0);
    }

    @Test
    void shouldBelieveAClockThatHasBeenCorrected() throws Exception {
        assertThat(send(0, 60, 120)).containsExactly(-60.0, 0.0);
        assertThat(send(60, 30, 60)).containsExactly(30.0, 60.0);
    }

    @Test
    void shouldLeaveForecastsAndTheItemsOfAnUnsetClockAsTheyAre() throws Exception {
        assertThat(send(0, 0, 3_600, 86_400)).containsExactly(0.0, 3_600.0, 86_400.0);
        assertThat(send(0, 600)).containsExactly(600.0);
        assertThat(send(0, -1e9, 60, 120)).containsExactly(-1e9, -60.0, 0.0);
    }

    @Test
    void shouldReportAListThatIsTooFarAheadToBeMovedButNoSingleFaultyTime() throws Exception {
        send(0, -20, -10, 86_400);
        send(0, 3_500, 3_600);
        assertThat(tooFarAhead).isEmpty();

        send(0, 10_000, 10_100);
        assertThat(tooFarAhead).hasSize(1);
    }

    @Test
    void shouldLearnNothingFromAForbiddenList() throws Exception {
        isForbidden = true;
        assertThat(send(0, 60, 120)).containsExactly(60.0, 120.0);
        isForbidden = false;

        assertThat(send(10, 60, 120)).containsExactly(-50.0, 10.0);
    }

    @Test
    void shouldReportItsLimitOnlyWhenItForgetsAFastClock() throws Exception {
        sendForManyEntities(0);
        assertThat(withoutRoom).isEmpty();

        send(0, 60, 120);
        sendForManyEntities(0.5);

        assertThat(withoutRoom).hasSize(1);
    }

    /** Sends a list with a right clock for more entities than are remembered. */
    private void sendForManyEntities(double time) throws Exception {
        PublishRule rule = PublishRule.parse("{topic: '{id}', each: payload, to: out, entity: '{id}', time: item}");
        String list = "[%d, %d]".formatted(millis(time - 1), millis(time));
        for (int entity = 0; entity < FastClocks.MAX_ENTITIES * 1.2; entity++) {
            PublishRule.Match match = Objects.requireNonNull(
                    rule.match(new DeviceMessage(time + "-" + entity, UTF_8.encode(list), "c", "", millis(time))));
            clocks.correct(match, match.derive(), item -> false);
        }
    }

    /** Returns the corrected times of a list, which must also be those of its fixes. */
    private List<Double> send(long arrival, double... times) throws Exception {
        String list = Arrays.stream(times)
                .mapToObj(time -> "{\"x\": 1, \"t\": \"%s\"}".formatted(Instant.ofEpochMilli(millis(time))))
                .collect(Collectors.joining(",", "[", "]"));
        PublishRule.Match rule = Objects.requireNonNull(PublishRule.parse(RULE)
                .match(new DeviceMessage(
                        "in", UTF_8.encode(list), "c", "", (START + arrival) * 1_000, isArrivalReliable)));
        List<Metadata> items = clocks.correct(rule, rule.derive(), item -> isForbidden).publications().stream()
                .map(Derived::metadata)
                .toList();
        assertThat(items)
                .allMatch(item -> Objects.requireNonNull(item.location()).time().equals(item.time()));
        return items.stream()
                .map(item -> (item.time().orElseThrow() - millis(0)) / 1_000.0)
                .toList();
    }

    private static long millis(double seconds) {
        return Math.round((START + seconds) * 1_000);
    }
}
