package io.hereabouts.connectors;

import static org.assertj.core.api.Assertions.assertThat;

import com.hivemq.client.mqtt.mqtt5.message.subscribe.Mqtt5Subscribe;
import com.hivemq.client.mqtt.mqtt5.message.subscribe.Mqtt5Subscription;
import io.hereabouts.schemas.mqtt.UserPropertyNames;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

class SinkSessionTest {

    /** The two topic filters have the same {@link String#hashCode}, so a client id based on that hash would collide. */
    @Test
    void shouldBeginANewSessionForOtherTopicFilters() {
        assertThat(clientId("Aa/#")).isNotEqualTo(clientId("BB/#"));
    }

    @Test
    void shouldKeepTheSessionForTheSameTopicFiltersInAnotherOrder() {
        assertThat(clientId("a", "b")).isEqualTo(clientId("b", "a", "b"));
    }

    private static String clientId(String... filters) {
        Mqtt5Subscribe subscribe = Mqtt5Subscribe.builder()
                .addSubscriptions(Stream.of(filters)
                        .map(filter ->
                                Mqtt5Subscription.builder().topicFilter(filter).build()))
                .build();
        return SinkSession.clientId("s", subscribe, UserPropertyNames.DEFAULT);
    }
}
