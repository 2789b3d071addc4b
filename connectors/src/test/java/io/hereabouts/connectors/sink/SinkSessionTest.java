package io.hereabouts.connectors.sink;

import static org.assertj.core.api.Assertions.assertThat;

import com.hivemq.client.mqtt.datatypes.MqttQos;
import com.hivemq.client.mqtt.mqtt5.message.subscribe.Mqtt5RetainHandling;
import com.hivemq.client.mqtt.mqtt5.message.subscribe.Mqtt5Subscribe;
import com.hivemq.client.mqtt.mqtt5.message.subscribe.Mqtt5Subscription;
import io.hereabouts.runtime.mqtt.UserPropertyLookup;
import io.hereabouts.schemas.mqtt.UserPropertyNames;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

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

    @Test
    void shouldSubscribeAtQos1AndAskForRetainedMessagesOnlyInANewSession() {
        Mqtt5Subscribe given = Mqtt5Subscribe.builder()
                .topicFilter("a")
                .qos(MqttQos.AT_MOST_ONCE)
                .build();

        Mqtt5Subscribe sent = SinkSession.subscribePacket("s", given, UserPropertyNames.DEFAULT);

        assertThat(sent.getUserProperties().asList()).isEmpty();
        assertThat(sent.getSubscriptions()).singleElement().satisfies(subscription -> {
            assertThat(subscription.getQos()).isEqualTo(MqttQos.AT_LEAST_ONCE);
            assertThat(subscription.getRetainHandling())
                    .isEqualTo(Mqtt5RetainHandling.SEND_IF_SUBSCRIPTION_DOES_NOT_EXIST);
        });
    }

    @ParameterizedTest
    @CsvSource({"neighborhood, neighborhood-id", "geofence, geofence-id"})
    void shouldNameASubscriptionAfterTheSinkSoThatTheNextRunReplacesIt(String property, String name) {
        Mqtt5Subscribe first = packet(property, "old");
        Mqtt5Subscribe next = packet(property, "new");

        assertThat(UserPropertyLookup.values(first.getUserProperties(), name)).containsExactly("s");
        assertThat(SinkSession.clientId("s", next, UserPropertyNames.DEFAULT))
                .isEqualTo(SinkSession.clientId("s", first, UserPropertyNames.DEFAULT))
                .isNotEqualTo(SinkSession.clientId("s", packet(name, "other"), UserPropertyNames.DEFAULT))
                .isNotEqualTo(clientId("a"));
    }

    private static Mqtt5Subscribe packet(String property, String value) {
        Mqtt5Subscribe given = Mqtt5Subscribe.builder()
                .topicFilter("a")
                .userProperties()
                .add(property, value)
                .applyUserProperties()
                .build();
        return SinkSession.subscribePacket("s", given, UserPropertyNames.DEFAULT);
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
