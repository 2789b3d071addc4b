package io.hereabouts.cli.client;

import static org.assertj.core.api.Assertions.assertThat;

import com.hivemq.client.mqtt.datatypes.MqttQos;
import com.hivemq.client.mqtt.mqtt5.message.publish.Mqtt5Publish;
import io.hereabouts.schemas.mqtt.UserPropertyNames;
import io.hereabouts.testkit.mqtt.MqttPackets;
import org.junit.jupiter.api.Test;

class PublishFormatTest {

    @Test
    void shouldShowTheEntityOnlyWhenVerbose() {
        Mqtt5Publish about = MqttPackets.message("a/b", MqttQos.AT_MOST_ONCE, "57", "entity", "detector/1");
        Mqtt5Publish plain = MqttPackets.message("a/b", MqttQos.AT_MOST_ONCE, "57");

        assertThat(PublishFormat.text(about, true, UserPropertyNames.DEFAULT)).isEqualTo("a/b [detector/1] 57");
        assertThat(PublishFormat.text(about, false, UserPropertyNames.DEFAULT)).isEqualTo("57");
        assertThat(PublishFormat.text(plain, true, UserPropertyNames.DEFAULT)).isEqualTo("a/b 57");
    }
}
