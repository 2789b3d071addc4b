package io.hereabouts.perf.chaos;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

class DelaysTest {

    private static final long SECOND = 1_000_000_000;

    private final Delays delays = new Delays(2);

    @Test
    void shouldWaitForASlowStreamWhileAnotherIsAnswered() {
        delays.sent(0, 0);
        delays.sent(1, SECOND);
        delays.answered(1, 2 * SECOND);
        assertThat(delays.isAnsweredUpTo(SECOND)).isFalse();

        delays.answered(0, 4 * SECOND);

        assertThat(delays.isAnsweredUpTo(SECOND)).isTrue();
        assertThat(delays.takeLongest()).isEqualTo(4);
        assertThat(delays.takeLongest()).isZero();
    }

    @Test
    void shouldCountALostRequestUntilTheNextAnswerOfItsStreamAndIgnoreADuplicate() {
        delays.sent(0, 0);
        delays.sent(2, 2 * SECOND);

        delays.answered(2, 3 * SECOND);
        delays.answered(2, 9 * SECOND);

        assertThat(delays.takeLongest()).isEqualTo(3);
    }
}
