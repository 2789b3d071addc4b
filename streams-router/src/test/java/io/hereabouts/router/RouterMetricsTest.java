package io.hereabouts.router;

import static org.assertj.core.api.Assertions.assertThat;

import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import org.junit.jupiter.api.Test;

class RouterMetricsTest {

    private final SimpleMeterRegistry registry = new SimpleMeterRegistry();
    private final RouterMetrics metrics = new RouterMetrics(registry);

    @Test
    void shouldKnowTheLagWhileAnotherRouterOfTheProcessPausesPublications() {
        metrics.registerLag(() -> Double.NaN);
        assertThat(lag()).as("before the first fetch").isNaN();
        metrics.registerLag(() -> 7.0);
        assertThat(lag()).isEqualTo(7);
        metrics.registerLag(() -> 5.0);
        assertThat(lag()).isEqualTo(12);
    }

    @Test
    void shouldCountARejectedDeliveryOnlyAsDroppedWithoutDecreasingACounter() {
        metrics.delivery();
        metrics.deliveryRejected();
        assertThat(deliveries()).isZero();

        metrics.delivery();
        assertThat(deliveries()).isOne();
        metrics.deliveryRejected();
        assertThat(deliveries()).as("was read before the rejection").isOne();

        metrics.delivery();
        assertThat(deliveries()).isOne();
        assertThat(registry.counter("hereabouts.router.dropped", "reason", "delivery_too_large")
                        .count())
                .isEqualTo(2);
    }

    private double deliveries() {
        return registry.get("hereabouts.router.deliveries").functionCounter().count();
    }

    private double lag() {
        return registry.get("hereabouts.router.lag").gauge().value();
    }
}
