package io.hereabouts.cli.client;

import static org.assertj.core.api.Assertions.assertThat;

import com.hivemq.client.mqtt.datatypes.MqttQos;
import com.hivemq.client.mqtt.mqtt5.message.publish.Mqtt5Publish;
import io.hereabouts.connectors.sink.Envelopes;
import io.hereabouts.schemas.mqtt.UserPropertyNames;
import io.hereabouts.testkit.mqtt.MqttPackets;
import org.junit.jupiter.api.Test;

class PublishFormatTest {

    @Test
    void shouldShowEventsWithTheirEntityAndTime() {
        Mqtt5Publish exit = MqttPackets.message(
                "a/b",
                MqttQos.AT_MOST_ONCE,
                "",
                "entity",
                "bus/1",
                "detect",
                "exit old depot",
                "detect",
                "cross gate",
                "event-time",
                "2024-05-01T08:00:00Z");

        assertThat(PublishFormat.text(exit, false, UserPropertyNames.DEFAULT))
                .isEqualTo("exit old depot, cross gate at 2024-05-01T08:00:00Z: a/b [bus/1]");
        assertThat(Envelopes.json(Envelopes.of(exit, UserPropertyNames.DEFAULT)))
                .contains(
                        "\"events\":[{\"event\":\"exit\",\"name\":\"old depot\"},{\"event\":\"cross\"",
                        "\"eventTime\":\"2024-05-01T08:00:00Z\"");
    }

    @Test
    void shouldShowTheEntityOnlyWhenVerbose() {
        Mqtt5Publish about = MqttPackets.message("a/b", MqttQos.AT_MOST_ONCE, "57", "entity", "detector/1");
        Mqtt5Publish plain = MqttPackets.message("a/b", MqttQos.AT_MOST_ONCE, "57");

        assertThat(PublishFormat.text(about, true, UserPropertyNames.DEFAULT)).isEqualTo("a/b [detector/1] 57");
        assertThat(PublishFormat.text(about, false, UserPropertyNames.DEFAULT)).isEqualTo("57");
        assertThat(PublishFormat.text(plain, true, UserPropertyNames.DEFAULT)).isEqualTo("a/b 57");
    }
}
