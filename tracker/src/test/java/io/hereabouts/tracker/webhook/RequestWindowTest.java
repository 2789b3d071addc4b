package io.hereabouts.tracker.webhook;

import static io.hereabouts.tracker.webhook.AttemptOutcome.Kind.DELIVERED;
import static io.hereabouts.tracker.webhook.AttemptOutcome.Kind.FAILED;
import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import org.junit.jupiter.api.Test;

class RequestWindowTest {

    private static final int PARTITIONS = 12;
    private static final int BACKLOG = 1_000;
    private static final Duration REQUEST = Duration.ofMillis(200);

    private final RequestWindow window = new RequestWindow(PARTITIONS);

    @Test
    void shouldGrowToItsShareOfTheLimitAndCloseAfterAFailure() {
        for (int i = 0; i < 100; i++) {
            window.onAttempt(DELIVERED, REQUEST, BACKLOG);
        }
        assertThat(window.size() * PARTITIONS).isEqualTo(RequestWindow.MAX_REQUESTS);

        window.onAttempt(FAILED, REQUEST, BACKLOG);

        assertThat(window.size()).isOne();
    }

    @Test
    void shouldBuildNoLongQueueAtAReceiverThatHandlesOneRequestAtATime() {
        for (int i = 0; i < 100; i++) {
            window.onAttempt(DELIVERED, REQUEST.multipliedBy(window.size()), BACKLOG);

            assertThat(REQUEST.multipliedBy(window.size())).isLessThanOrEqualTo(Duration.ofSeconds(1));
        }
    }

    @Test
    void shouldNotGrowWhileEventsComeOneAtATime() {
        for (int i = 0; i < 100; i++) {
            window.onAttempt(DELIVERED, REQUEST, 1);
        }

        assertThat(window.size()).isOne();
    }

    @Test
    void shouldAllowOneRequestWithAnyNumberOfPartitions() {
        RequestWindow ofMany = new RequestWindow(1_000);

        ofMany.onAttempt(DELIVERED, REQUEST, BACKLOG);

        assertThat(ofMany.size()).isOne();
    }
}
