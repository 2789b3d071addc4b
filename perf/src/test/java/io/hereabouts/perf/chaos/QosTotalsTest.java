package io.hereabouts.perf.chaos;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.Map;
import java.util.TreeMap;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;

class QosTotalsTest {

    private static final QosTotals.DuplicateCounts NONE = new QosTotals.DuplicateCounts(0, 0, 0);

    @ParameterizedTest
    @EnumSource(Fault.class)
    void shouldLetNothingBeLostUncountedWhateverHappens(Fault fault) {
        assertThat(totals(0, 9, NONE).violations(fault, 0)).hasSize(1);
        assertThat(totals(1, 9, NONE).violations(fault, 0))
                .singleElement()
                .asString()
                .startsWith("QoS 1: 1 copies were neither");
        assertThat(totals(2, 9, NONE).violations(fault, 0)).hasSize(1);
        assertThat(totals(2, 10, NONE).violations(fault, 0)).isEmpty();
    }

    @ParameterizedTest
    @EnumSource(Fault.class)
    void shouldNeverExcuseARedeliveryAtQos0Or2(Fault fault) {
        QosTotals.DuplicateCounts redelivered = new QosTotals.DuplicateCounts(1, 0, 0);

        assertThat(totals(0, 10, redelivered).violations(fault, 7)).hasSize(1);
        assertThat(totals(2, 10, redelivered).violations(fault, 7)).hasSize(1);
    }

    @ParameterizedTest
    @EnumSource(names = {"EDGE", "DISK"})
    void shouldBoundRedeliveriesAtQos1AfterAKill(Fault fault) {
        QosTotals.DuplicateCounts redelivered = new QosTotals.DuplicateCounts(7, 0, 0);

        assertThat(totals(1, 10, redelivered).violations(fault, 7)).isEmpty();
        assertThat(totals(1, 10, redelivered).violations(fault, 6)).hasSize(1);
    }

    @Test
    void shouldNeverExcuseAnotherIdAtQos2() {
        QosTotals.DuplicateCounts acceptedTwice = new QosTotals.DuplicateCounts(0, 7, 0);

        assertThat(totals(2, 10, acceptedTwice).violations(Fault.EDGE, 7)).hasSize(1);
        assertThat(totals(2, 10, acceptedTwice).violations(Fault.CUT, 7)).hasSize(1);
        assertThat(totals(1, 10, acceptedTwice).violations(Fault.EDGE, 6)).isEmpty();
    }

    @ParameterizedTest
    @ValueSource(ints = {0, 1, 2})
    void shouldRejectADuplicateWithAnotherIdThatWasNotResent(int qos) {
        assertThat(totals(qos, 10, new QosTotals.DuplicateCounts(0, 0, 1)).violations(Fault.EDGE, 100))
                .hasSize(1);
    }

    @Test
    void shouldFindDropsBeyondWhatIsMissing() {
        QosTotals totals = new QosTotals(1, 10, 10, 10, new TreeMap<>(), 2, 0, NONE);

        assertThat(totals.violations(Fault.CUT, 0)).hasSize(1);
        assertThat(totals.violations(Fault.EDGE, 0)).isEmpty();
        QosTotals uncertain = new QosTotals(0, 10, 10, 10, new TreeMap<>(), 2, 0, NONE);
        assertThat(uncertain.violations(Fault.CUT, 2)).isEmpty();
        assertThat(uncertain.violations(Fault.CUT, 1)).hasSize(1);
        assertThat(uncertain.violations(Fault.OUTAGE, 2)).hasSize(1);
    }

    @Test
    void shouldAddUp() {
        QosTotals one = new QosTotals(
                0, 10, 8, 5, new TreeMap<>(Map.of("offline", 2L)), 0, 1, new QosTotals.DuplicateCounts(1, 2, 3));

        QosTotals both = one.plus(new QosTotals(0, 1, 1, 0, new TreeMap<>(Map.of("offline", 1L)), 4, 5, NONE));

        assertThat(both)
                .hasToString("QoS 0: 9 expected = 5 delivered + 3 dropped {offline=3} + 1 unexplained; 6 in doubt,"
                        + " 6 duplicates (1 redelivered, 2 accepted twice, 3 otherwise)");
        assertThat(both.overcounted()).isEqualTo(4);
    }

    private static QosTotals totals(int qos, long delivered, QosTotals.DuplicateCounts duplicates) {
        return new QosTotals(qos, 10, 10, delivered, new TreeMap<>(), 0, 0, duplicates);
    }
}
