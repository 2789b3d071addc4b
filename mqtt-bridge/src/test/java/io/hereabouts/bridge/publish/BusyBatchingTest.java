package io.hereabouts.bridge.publish;

import static io.hereabouts.bridge.publish.BusyBatching.MIN_HELD;
import static io.hereabouts.bridge.publish.BusyBatching.WRITES_PER_READING;
import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

class BusyBatchingTest {

    private double cpuLoad = 1;
    private int submitted;
    private final Deque<Runnable> timers = new ArrayDeque<>();
    private final List<Integer> written = new ArrayList<>();
    private final BusyBatching batching = new BusyBatching(() -> cpuLoad, timers::add);

    private void submit(int qos, int count) {
        for (int i = 0; i < count; i++) {
            int number = submitted++;
            batching.submit(qos, () -> written.add(number));
        }
    }

    private void startHolding(int held) {
        submit(0, WRITES_PER_READING - 1 + held);
        assertThat(written).hasSize(submitted - held);
    }

    private void assertAllWrittenInOrder() {
        assertThat(written).isEqualTo(IntStream.range(0, submitted).boxed().toList());
    }

    @Test
    void shouldHoldNothingBackWhileCoresAreFree() {
        cpuLoad = 0.5;
        submit(0, 3 * WRITES_PER_READING);

        assertAllWrittenInOrder();
        assertThat(timers).isEmpty();
    }

    @Test
    void shouldWriteInBatchesWhileTheMachineIsBusy() {
        startHolding(MIN_HELD);
        timers.remove().run();
        assertAllWrittenInOrder();

        submit(0, 2);
        assertThat(written).hasSize(submitted - 2);
        assertThat(timers).hasSize(1);
    }

    @Test
    void shouldStopHoldingBackWhenCoresBecomeFree() {
        startHolding(1);
        cpuLoad = 0.5;
        submit(0, WRITES_PER_READING);

        assertAllWrittenInOrder();
    }

    @Test
    void shouldStopHoldingBackWhenFewWritesArrive() {
        startHolding(MIN_HELD - 1);
        timers.remove().run();
        submit(0, 1);

        assertAllWrittenInOrder();
    }

    @Test
    void shouldWriteAtOnceAndInOrderWhenAPublisherWaitsForAnAcknowledgement() {
        startHolding(MIN_HELD);
        submit(1, 1);

        assertAllWrittenInOrder();
    }

    @Test
    void shouldLoseNothingWhenTheEdgeStops() {
        startHolding(MIN_HELD);
        batching.close();
        assertAllWrittenInOrder();

        submit(0, 1);
        assertAllWrittenInOrder();
    }
}
