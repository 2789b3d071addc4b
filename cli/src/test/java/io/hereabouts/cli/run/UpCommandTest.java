package io.hereabouts.cli.run;

import static org.assertj.core.api.Assertions.assertThat;

import io.hereabouts.bridge.runtime.EdgeMetrics;
import io.hereabouts.model.interest.EdgeId;
import io.hereabouts.schemas.mqtt.DropReason;
import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import org.junit.jupiter.api.Test;

class UpCommandTest {

    @Test
    void shouldSayInWordsWhatWasDropped() {
        MeterRegistry registry = new SimpleMeterRegistry();
        EdgeMetrics edge = new EdgeMetrics(EdgeId.of("e"), registry);
        edge.dropped(DropReason.EXPIRED, 0);
        edge.dropped(DropReason.CLIENT_QUEUE_FULL, 1, 3);

        assertThat(UpCommand.drops(registry))
                .containsExactly(
                        "dropped 1 message at QoS 0: the Message Expiry Interval has passed",
                        "dropped 3 messages at QoS 1: the client's queue at the edge is full");
    }
}
