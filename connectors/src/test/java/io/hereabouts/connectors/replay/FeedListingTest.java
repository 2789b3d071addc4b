package io.hereabouts.connectors.replay;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import org.junit.jupiter.api.Test;

class FeedListingTest {

    @Test
    void shouldNeedAZoneForLocalTimes() throws Exception {
        String mapping = "each: payload\nto: a\nentity: a\ntime: item.at\n";
        byte[] answer = "[{\"at\": \"1970-01-01 01:00\"}]".getBytes(UTF_8);

        assertThatThrownBy(() -> FeedListing.of(RowMapping.parseForFeed(mapping), answer, 0))
                .isInstanceOf(FeedListing.UnusableException.class)
                .hasMessageContaining("add time-zone");
        assertThat(FeedListing.of(RowMapping.parseForFeed(mapping + "time-zone: America/Chicago"), answer, 0)
                        .items()
                        .values())
                .map(item -> item.metadata().time().orElseThrow())
                .containsExactly(7 * 3_600_000L);
    }
}
