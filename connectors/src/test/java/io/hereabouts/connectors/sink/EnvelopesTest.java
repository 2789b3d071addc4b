package io.hereabouts.connectors.sink;

import static org.assertj.core.api.Assertions.assertThat;

import com.hivemq.client.mqtt.mqtt5.message.publish.Mqtt5Publish;
import io.hereabouts.schemas.avro.DetectedEvent;
import io.hereabouts.schemas.avro.Envelope;
import io.hereabouts.schemas.avro.UserProperty;
import io.hereabouts.schemas.mqtt.UserPropertyNames;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class EnvelopesTest {

    private static final UserPropertyNames NAMES = new UserPropertyNames("h-");

    @Test
    void shouldTurnOnlyThePrefixedPropertiesIntoFields() {
        Envelope envelope =
                Envelopes.of(publish("h-entity", "bus/7", "entity", "theirs", "h-detect", "enter my depot"), NAMES);

        assertThat(envelope.getEntity()).isEqualTo("bus/7");
        assertThat(envelope.getEvents()).containsExactly(new DetectedEvent("enter", "my depot"));
        assertThat(envelope.getUserProperties()).containsExactly(new UserProperty("entity", "theirs"));
    }

    @Test
    void shouldWriteABinaryPayloadAsBase64() {
        Mqtt5Publish binary = publish().extend().payload(new byte[] {-1, 0}).build();

        assertThat(Envelopes.json(Envelopes.of(binary, NAMES)))
                .contains("\"payloadBase64\":\"/wA=\"")
                .doesNotContain("\"payload\"");
    }

    @ParameterizedTest
    @CsvSource({
        "h-messages-lost, 5000000000, 5000000000",
        "messages-lost, 5, 0",
        "h-messages-lost, -5, 0",
        "h-messages-lost, many, 0"
    })
    void shouldReadTheNumberOfLostMessages(String name, String value, long expected) {
        assertThat(Envelopes.messagesLost(publish(name, value), NAMES)).isEqualTo(expected);
    }

    /**
     * Returns a message on the topic name {@code a/b}. The arguments are user properties: name, value, name, value, and
     * so on.
     */
    static Mqtt5Publish publish(String... properties) {
        var builder = Mqtt5Publish.builder().topic("a/b").userProperties();
        for (int i = 0; i < properties.length; i += 2) {
            builder = builder.add(properties[i], properties[i + 1]);
        }
        return builder.applyUserProperties().build();
    }
}
