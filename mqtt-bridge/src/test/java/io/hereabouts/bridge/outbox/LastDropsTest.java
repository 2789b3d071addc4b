package io.hereabouts.bridge.outbox;

import static org.assertj.core.api.Assertions.assertThat;

import io.hereabouts.bridge.outbox.Outboxes.Drop;
import io.hereabouts.schemas.mqtt.DropReason;
import org.junit.jupiter.api.Test;

class LastDropsTest {

    private final LastDrops drops = new LastDrops();

    @Test
    void shouldKeepTheLastOfEachClient() {
        drops.dropped("a", new Drop(DropReason.EXPIRED, 1, 10));
        drops.dropped("b", new Drop(DropReason.OFFLINE, 0, 11));
        drops.dropped("a", new Drop(DropReason.CLIENT_QUEUE_FULL, 2, 12));

        assertThat(drops.of("a")).contains(new Drop(DropReason.CLIENT_QUEUE_FULL, 2, 12));
        assertThat(drops.of("b")).contains(new Drop(DropReason.OFFLINE, 0, 11));
        assertThat(drops.of("c")).isEmpty();
    }
}
