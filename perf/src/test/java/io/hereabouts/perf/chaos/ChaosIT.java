package io.hereabouts.perf.chaos;

import static org.assertj.core.api.Assertions.assertThat;

import io.hereabouts.perf.Benchmarks;
import io.hereabouts.perf.chaos.ScheduledFault.Kind;
import io.hereabouts.perf.chaos.ScheduledFault.Part;
import io.hereabouts.perf.harness.Invariant;
import io.hereabouts.perf.harness.Measurement;
import io.hereabouts.perf.harness.Result;
import io.hereabouts.perf.harness.ResultFormat;
import io.hereabouts.perf.harness.Scenario;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Runs the chaos test with each kind of process failing once. {@code -Plong} raises the sizes. */
@Tag("chaos")
@Timeout(value = 60, unit = TimeUnit.MINUTES, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
class ChaosIT {

    private static final long SEED = Long.getLong("hereabouts.chaos.seed", 10);
    private static final int RATE = Integer.getInteger("hereabouts.chaos.rate", 40);
    private static final int DEVICES = Integer.getInteger("hereabouts.chaos.devices", 200);
    private static final int MOVES = Integer.getInteger("hereabouts.chaos.moves", FaultSchedule.MOVES_PER_KILL);

    /** One minute is enough to kill the active controller, and three minutes to kill every broker. */
    private static final int BROKER_MINUTES = Integer.getInteger("hereabouts.chaos.broker-minutes", 1);

    /** The schedule is written by hand, because a generated one reserves far more time than a recovery needs. */
    @Test
    void shouldAccountForEveryCopyWhateverDies() throws Exception {
        List<ScheduledFault> schedule =
                new ArrayList<>(FaultSchedule.ofMoves(SEED, MOVES, ChaosStack.EDGES, ChaosLoad.CLIENTS_PER_EDGE));
        append(schedule, Fault.EDGE, new Part(Kind.EDGE, 1), 0);
        append(schedule, Fault.ROUTER, new Part(Kind.ROUTER, 0), 0);
        append(schedule, Fault.RESOLVER, new Part(Kind.RESOLVER, 0), 0);
        append(schedule, Fault.KAFKA, new Part(Kind.KAFKA, 0), 0);
        // The router stalls for longer than its session timeout.
        append(schedule, Fault.STALL, new Part(Kind.ROUTER, 1), 8);
        append(schedule, Fault.CUT, new Part(Kind.EDGE, 0), 2);

        Result result = run(schedule);

        assertNothingLost(result);
        assertThat(figures(result, ".*longest delay of deliveries"))
                .as("each fault happened")
                .hasSize(8);
        assertThat(result.invariants()).contains(new Invariant("moves with Session Present 1", MOVES, MOVES));
        assertThat(figures(result, "move from a killed edge.*"))
                .singleElement()
                .satisfies(figure -> assertThat(figure.rounds())
                        .hasSize(MOVES / FaultSchedule.MOVES_PER_KILL * ChaosLoad.CLIENTS_PER_EDGE));
        assertThat(result.invariants())
                .filteredOn(invariant -> invariant.of().matches("crowd: .*(delivered|Session Present 1)"))
                .hasSize(3)
                .allSatisfy(invariant -> assertThat(invariant.expected()).isGreaterThan(DEVICES / 5));
    }

    @Test
    void shouldMeasureWhatClientsWaitForWhenProcessesStopAndBrokersMove() throws Exception {
        List<ScheduledFault> schedule = new ArrayList<>();
        append(schedule, Fault.TRACKER, new Part(Kind.TRACKER, 0), 0);
        append(schedule, Fault.STOP_EDGE, new Part(Kind.EDGE, 0), 0);
        append(schedule, Fault.STOP_ROUTER, new Part(Kind.ROUTER, 0), 0);
        append(schedule, Fault.STOP_RESOLVER, new Part(Kind.RESOLVER, 0), 0);
        append(schedule, Fault.STOP_TRACKER, new Part(Kind.TRACKER, 1), 0);
        append(schedule, Fault.ADDRESSES, new Part(Kind.KAFKA, 0), 0);

        Result result = run(schedule);

        assertNothingLost(result);
        assertThat(figures(result, ".*longest delay of (deliveries|SUBACKs|events)"))
                .hasSize(3 * schedule.size())
                .allSatisfy(
                        figure -> assertThat(figure.median()).as(figure.of()).isPositive());
    }

    @Test
    void shouldLoseNothingWhenOneOfThreeBrokersIsKilled() throws Exception {
        Result result =
                Benchmarks.run("chaos --brokers 3 --minutes " + BROKER_MINUTES + " --seed " + SEED + " --rate " + RATE);

        assertNothingLost(result);
        assertThat(result.invariants()).contains(new Invariant("warnings of topics check", 0, 0));
        assertThat(result.notes()).anyMatch(note -> note.matches("killed kafka-., the active controller.*"));
    }

    /** An edge parks the messages two minutes after its start, and changes the queues a minute later. */
    @Test
    void shouldLoseNothingWhenEdgesAreKilledDuringAndAfterParking() throws Exception {
        Result result = run(List.of(
                new ScheduledFault(1, 125, Fault.EDGE, new Part(Kind.EDGE, 0), 0, 0),
                new ScheduledFault(2, 190, Fault.EDGE, new Part(Kind.EDGE, 1), 0, 0)));

        assertNothingLost(result);
        assertThat(figures(result, "parked").get(0).median()).isPositive();
    }

    @Test
    void shouldLoseNothingWhenTheClockSteps() throws Exception {
        List<ScheduledFault> schedule = new ArrayList<>();
        append(schedule, Fault.AHEAD, new Part(Kind.KAFKA, 0), 25);
        append(schedule, Fault.BACK, new Part(Kind.KAFKA, 0), 0);

        assertNothingLost(run(schedule));
    }

    @Test
    void shouldLoseNothingInAnOutageThatOutlastsEveryTimeout() throws Exception {
        assertNothingLost(run(FaultSchedule.of(SEED, List.of(Fault.OUTAGE), ChaosStack.EDGES, ChaosStack.ROUTERS, 0)));
    }

    @Test
    void shouldReportWhatATruncationRemovesAndDeliverEverythingAfterIt() throws Exception {
        List<ScheduledFault> schedule = new ArrayList<>();
        append(schedule, Fault.TRUNCATION, new Part(Kind.KAFKA, 0), 8);
        append(schedule, Fault.EDGE, new Part(Kind.EDGE, 0), 0);

        Result result = run(schedule);

        assertThat(result.invariants()).allMatch(Invariant::holds);
        assertThat(figures(result, "QoS [12], dropped.*"))
                .map(Measurement::of)
                .containsExactly("QoS 1, dropped: messages-lost", "QoS 2, dropped: messages-lost");
    }

    private static Result run(List<ScheduledFault> schedule) throws Exception {
        boolean stepsClock = schedule.stream().anyMatch(step -> step.fault().stepsClock());
        Result.Builder builder = Result.of(new Scenario("chaos", SEED, Map.of()));
        ChaosTest.run(
                schedule,
                SEED,
                RATE,
                DEVICES,
                new ChaosStack.Layout(1, false, stepsClock),
                System.out::println,
                builder);
        Result result = builder.build();
        System.out.println(ResultFormat.text(result));
        return result;
    }

    private static void append(List<ScheduledFault> schedule, Fault fault, Part part, int seconds) {
        schedule.add(new ScheduledFault(schedule.size() + 1, 0, fault, part, seconds, 0));
    }

    /** Asserts that each guarantee was exercised and held. */
    private static void assertNothingLost(Result result) {
        assertThat(result.notes())
                .filteredOn(note -> note.startsWith("VIOLATION"))
                .isEmpty();
        assertThat(result.invariants())
                .allSatisfy(invariant -> assertThat(invariant).matches(Invariant::holds));
        assertThat(result.invariants())
                .filteredOn(invariant -> invariant.of().endsWith("delivered + dropped"))
                .hasSize(3)
                .allSatisfy(invariant -> assertThat(invariant.expected()).isPositive());
        assertThat(figures(result, "QoS [12], dropped.*"))
                .as("nobody was too slow")
                .isEmpty();
        assertThat(figures(result, "QoS ., plain messages delivered|presence, .*"))
                .hasSize(5)
                .allSatisfy(
                        figure -> assertThat(figure.median()).as(figure.of()).isPositive());
    }

    private static List<Measurement> figures(Result result, String nameRegex) {
        return result.figures().stream()
                .filter(figure -> figure.of().matches(nameRegex))
                .toList();
    }
}
