package io.hereabouts.bridge.listener;

import static io.hereabouts.bridge.listener.InvalidPacketException.malformed;
import static io.hereabouts.bridge.listener.InvalidPacketException.protocolError;
import static io.netty.handler.codec.mqtt.MqttProperties.REASON_STRING;
import static io.netty.handler.codec.mqtt.MqttProperties.SERVER_REFERENCE;
import static io.netty.handler.codec.mqtt.MqttProperties.USER_PROPERTY;

import io.hereabouts.bridge.packet.UserProperties;
import io.hereabouts.schemas.avro.UserProperty;
import io.hereabouts.schemas.mqtt.MqttStrings;
import io.netty.handler.codec.mqtt.MqttProperties;
import io.netty.handler.codec.mqtt.MqttProperties.MqttProperty;
import io.netty.handler.codec.mqtt.MqttProperties.StringPair;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * The decoded properties of a packet or a will. Each method checks the value that it returns, and throws
 * {@link InvalidPacketException} if MQTT does not allow that value. An absent property is null. Not thread-safe.
 */
record PacketProperties(MqttProperties decoded) {

    private static final UserProperties NONE = new UserProperties(List.of());

    /** Returns an integer of any size, without a sign. */
    @Nullable
    Long number(int id) {
        MqttProperty<?> property = decoded.getProperty(id);
        return property == null ? null : Integer.toUnsignedLong((Integer) property.value());
    }

    long number(int id, long absent) {
        return Objects.requireNonNullElse(number(id), absent);
    }

    /** Returns an integer that must not be 0. */
    long positive(int id, String name, long absent) {
        Long value = number(id);
        if (value != null && value == 0) {
            throw protocolError("the " + name + " is 0");
        }
        return Objects.requireNonNullElse(value, absent);
    }

    /** Returns a byte that must be 0 or 1. */
    @Nullable
    Integer flag(int id, String name) {
        Long value = number(id);
        if (value != null && value > 1) {
            throw protocolError("the " + name + " is " + value + ", expected 0 or 1");
        }
        return value == null ? null : value.intValue();
    }

    @Nullable
    String text(int id, String name) {
        MqttProperty<?> property = decoded.getProperty(id);
        return property == null ? null : requireValid((String) property.value(), name);
    }

    @Nullable
    ByteBuffer binary(int id) {
        MqttProperty<?> property = decoded.getProperty(id);
        return property == null ? null : ByteBuffer.wrap((byte[]) property.value());
    }

    UserProperties user() {
        return user(Function.identity());
    }

    /** Returns the user properties, with a function applied to each value before that value is checked. */
    UserProperties user(Function<String, String> convertValue) {
        var properties = decoded.getProperties(USER_PROPERTY);
        if (properties.isEmpty()) {
            return NONE;
        }
        List<UserProperty> all = new ArrayList<>(properties.size());
        for (MqttProperty<?> property : properties) {
            var pair = (StringPair) property.value();
            all.add(new UserProperty(
                    requireValid(pair.key, "name of a user property"),
                    requireValid(convertValue.apply(pair.value), "value of a user property")));
        }
        return new UserProperties(all);
    }

    /** Checks the properties that explain a reason code. The edge has no use for their values. */
    void checkExplanation() {
        text(REASON_STRING, "Reason String");
        text(SERVER_REFERENCE, "Server Reference");
        user();
    }

    /** Returns a string of a packet, unless it has a character that MQTT 5.0 §1.5.4 allows a receiver to refuse. */
    static String requireValid(String text, String name) {
        try {
            MqttStrings.requireValid(text);
            return text;
        } catch (IllegalArgumentException e) {
            throw malformed("the " + name + " " + e.getMessage());
        }
    }
}
