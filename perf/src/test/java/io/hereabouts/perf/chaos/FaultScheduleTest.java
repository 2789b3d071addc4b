package io.hereabouts.perf.chaos;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.HashSet;
import java.util.List;
import java.util.Set;
import org.junit.jupiter.api.Test;

class FaultScheduleTest {

    private static final List<Fault> ALL = List.of(Fault.values());

    @Test
    void shouldBeTheSameForTheSameSeedAndAnotherForAnother() {
        assertThat(of(17, 1_800)).isEqualTo(of(17, 1_800)).isNotEqualTo(of(18, 1_800));
    }

    @Test
    void shouldLetEachFaultHappenBeforeAnyHappensAgain() {
        List<ScheduledFault> steps = of(17, 3_600);

        assertThat(steps).hasSizeGreaterThan(2 * ALL.size());
        for (int turn = 0; (turn + 1) * ALL.size() <= steps.size(); turn++) {
            assertThat(steps.subList(turn * ALL.size(), (turn + 1) * ALL.size()))
                    .extracting(ScheduledFault::fault)
                    .containsExactlyInAnyOrderElementsOf(ALL);
        }
    }

    @Test
    void shouldStayWithinItsTimeAndNeverBeginOneBeforeTheLastIsOver() {
        int end = 0;
        for (ScheduledFault step : of(3, 900)) {
            assertThat(step.at()).isGreaterThan(end);
            end = step.at() + step.seconds() + step.fault().recoverySeconds();
        }
        assertThat(end).isLessThanOrEqualTo(900);
    }

    @Test
    void shouldHaveOneFaultHoweverShortTheTime() {
        assertThat(FaultSchedule.of(1, List.of(Fault.OUTAGE), 2, 2, 60)).hasSize(1);
    }

    @Test
    void shouldHitEveryEdgeAndRouterInTurn() {
        Set<ScheduledFault.Part> hit = new HashSet<>();
        FaultSchedule.of(5, List.of(Fault.EDGE, Fault.ROUTER, Fault.CUT), 2, 2, 600)
                .forEach(step -> hit.add(step.part()));

        assertThat(hit)
                .containsExactlyInAnyOrder(
                        new ScheduledFault.Part(ScheduledFault.Kind.EDGE, 0),
                        new ScheduledFault.Part(ScheduledFault.Kind.EDGE, 1),
                        new ScheduledFault.Part(ScheduledFault.Kind.ROUTER, 0),
                        new ScheduledFault.Part(ScheduledFault.Kind.ROUTER, 1));
    }

    @Test
    void shouldCountTheMovesOfAKilledEdgeAmongThoseAskedFor() {
        List<ScheduledFault> steps = FaultSchedule.ofMoves(1, 1_000, 2, 20);

        assertThat(steps.stream().mapToInt(ScheduledFault::moves).sum()).isEqualTo(1_000 - 5 * 2 * 20);
        assertThat(steps)
                .filteredOn(step -> step.fault().killsEdge())
                .allMatch(step -> step.moves() > 0)
                .extracting(step -> step.fault() + " " + step.part())
                .containsExactly("disk edge-0", "edge edge-0", "disk edge-1", "edge edge-1", "disk edge-0");
    }

    private static List<ScheduledFault> of(long seed, int seconds) {
        return FaultSchedule.of(seed, ALL, 2, 2, seconds);
    }
}
