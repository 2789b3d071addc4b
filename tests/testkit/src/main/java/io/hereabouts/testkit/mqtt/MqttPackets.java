package io.hereabouts.testkit.mqtt;

import com.hivemq.client.mqtt.datatypes.MqttQos;
import com.hivemq.client.mqtt.mqtt5.datatypes.Mqtt5UserProperties;
import com.hivemq.client.mqtt.mqtt5.datatypes.Mqtt5UserProperty;
import com.hivemq.client.mqtt.mqtt5.message.publish.Mqtt5Publish;
import com.hivemq.client.mqtt.mqtt5.message.subscribe.Mqtt5Subscribe;
import io.hereabouts.testkit.docs.AsyncApi;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * Builds and reads MQTT 5 packets for tests. Payloads are UTF-8 text. User properties are passed as alternating names
 * and values, such as {@code "entity", "bus/7"}.
 */
public final class MqttPackets {

    private MqttPackets() {}

    /** Returns a PUBLISH. To set further fields, call {@code extend()} on the result. */
    public static Mqtt5Publish message(String topic, MqttQos qos, String payload, String... userProperties) {
        return Mqtt5Publish.builder()
                .topic(topic)
                .qos(qos)
                .payload(payload.getBytes(StandardCharsets.UTF_8))
                .userProperties(userProperties(userProperties))
                .build();
    }

    public static Mqtt5Subscribe subscription(String topicFilter, MqttQos qos, String... userProperties) {
        return Mqtt5Subscribe.builder()
                .topicFilter(topicFilter)
                .qos(qos)
                .userProperties(userProperties(userProperties))
                .build();
    }

    public static Mqtt5UserProperties userProperties(String... namesAndValues) {
        List<Mqtt5UserProperty> all = new ArrayList<>();
        for (int i = 0; i < namesAndValues.length; i += 2) {
            all.add(Mqtt5UserProperty.of(namesAndValues[i], namesAndValues[i + 1]));
        }
        return Mqtt5UserProperties.of(all);
    }

    public static MqttQos qos(int code) {
        return Objects.requireNonNull(MqttQos.fromCode(code), () -> "QoS is " + code + ", expected 0, 1 or 2");
    }

    public static String payload(Mqtt5Publish publish) {
        return new String(publish.getPayloadAsBytes(), StandardCharsets.UTF_8);
    }

    /** Returns the values of all user properties with this name, in the order of the packet. */
    public static List<String> propertyValues(Mqtt5Publish publish, String name) {
        return publish.getUserProperties().asList().stream()
                .filter(property -> property.getName().toString().equals(name))
                .map(property -> property.getValue().toString())
                .toList();
    }

    /** Returns the value of the first user property with this name, or null if there is none. */
    public static @Nullable String propertyValue(Mqtt5Publish publish, String name) {
        return propertyValues(publish, name).stream().findFirst().orElse(null);
    }

    /** Fails unless the {@link AsyncApi} document describes a received message, and all of its user properties. */
    public static void assertDocumented(Mqtt5Publish publish) {
        Map<String, List<String>> properties = publish.getUserProperties().asList().stream()
                .map(property -> property.getName().toString())
                .distinct()
                .collect(Collectors.toMap(name -> name, name -> propertyValues(publish, name)));
        AsyncApi.verify(publish.getTopic().toString(), properties, payload(publish));
    }
}
