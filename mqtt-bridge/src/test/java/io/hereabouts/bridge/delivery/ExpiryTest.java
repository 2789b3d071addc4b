package io.hereabouts.bridge.delivery;

import static org.assertj.core.api.Assertions.assertThat;

import io.hereabouts.bridge.TestPublications;
import io.hereabouts.schemas.avro.Publication;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

class ExpiryTest {

    private static final long TAKEN = 1_000;
    private static final long APPENDED = 61_000;

    @Test
    void shouldCountTheTimeThatAPublicationWaitedForItsRouter() {
        assertThat(Expiry.of(publication("edge", 5L), APPENDED)).isEqualTo(TAKEN + 5_000);
    }

    @Test
    void shouldNotCountTheTimeSinceWhatIsReplayedHappened() {
        assertThat(Expiry.of(publication("", 5L), APPENDED)).isEqualTo(APPENDED + 5_000);
    }

    @Test
    void shouldNotExpireUnlessThePublisherSaysSo() {
        assertThat(Expiry.of(publication("edge", null), APPENDED)).isEqualTo(Long.MAX_VALUE);
    }

    private static Publication publication(String edge, @Nullable Long expirySeconds) {
        return TestPublications.publication("t", "id", 1, "")
                .setEdge(edge)
                .setEventTime(TAKEN)
                .setMessageExpiryInterval(expirySeconds)
                .build();
    }
}
