package io.hereabouts.runtime.mqtt;

import com.hivemq.client.mqtt.mqtt5.message.auth.Mqtt5SimpleAuth;
import com.hivemq.client.mqtt.mqtt5.message.auth.Mqtt5SimpleAuthBuilder;
import org.jspecify.annotations.Nullable;

/** Builds the User Name and the Password of a CONNECT. MQTT 5 allows either without the other, as for a token. */
public final class MqttCredentials {

    private MqttCredentials() {}

    /**
     * Returns the credentials, or null if neither is given. The builders of the MQTT client accept null.
     *
     * @throws IllegalArgumentException if MQTT does not allow the user name, or a value exceeds 65,535 bytes
     */
    public static @Nullable Mqtt5SimpleAuth of(@Nullable String user, byte @Nullable [] password) {
        Mqtt5SimpleAuthBuilder auth = Mqtt5SimpleAuth.builder();
        if (password == null) {
            return user == null ? null : auth.username(user).build();
        }
        return (user == null ? auth : auth.username(user)).password(password).build();
    }
}
