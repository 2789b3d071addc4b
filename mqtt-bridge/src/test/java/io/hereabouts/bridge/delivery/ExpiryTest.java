package io.hereabouts.bridge.delivery;

import static org.assertj.core.api.Assertions.assertThat;

import io.hereabouts.bridge.TestPublications;
import io.hereabouts.schemas.avro.Publication;
import io.hereabouts.schemas.avro.RetainFlag;
import io.hereabouts.schemas.mqtt.UserPropertyNames;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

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

    /** The interval is negative if a field edge with a clock that is far ahead has received the publication. */
    @ParameterizedTest
    @CsvSource({"60, 20500, 21", "60, 3660000, 60", "0, 3600000, 0", "-3540, 60000, 60"})
    void shouldForwardNoLongerIntervalThanThePublisherHasSent(long stored, long remainingMillis, long forwarded) {
        var packet = new Outbound.Publish(
                new Recipient("c", 1, List.of(), List.of(), RetainFlag.CLEARED, null),
                new Message("car", publication("edge", stored), 0, null, null),
                1,
                false,
                APPENDED + remainingMillis,
                UserPropertyNames.DEFAULT);

        assertThat(packet.expiryInterval(APPENDED)).hasValue(forwarded);
    }

    private static Publication publication(String edge, @Nullable Long expirySeconds) {
        return TestPublications.publication("t", "id", 1, "")
                .setEdge(edge)
                .setEventTime(TAKEN)
                .setMessageExpiryInterval(expirySeconds)
                .build();
    }
}
