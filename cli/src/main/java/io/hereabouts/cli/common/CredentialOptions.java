package io.hereabouts.cli.common;

import com.hivemq.client.mqtt.mqtt5.Mqtt5ClientBuilder;
import io.hereabouts.runtime.mqtt.MqttCredentials;
import io.hereabouts.security.HttpAuthenticator;
import java.nio.charset.StandardCharsets;
import java.util.Objects;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Option;

/** The options for the user name and password of a user in the security file, named as in mosquitto_pub. */
public final class CredentialOptions {

    @Option(
            names = {"-u", "--username"},
            paramLabel = "NAME",
            defaultValue = "${env:HEREABOUTS_MQTT_USERNAME}",
            description = "user name; default: the environment variable HEREABOUTS_MQTT_USERNAME")
    private @Nullable String username;

    @Option(
            names = {"-P", "--pw"},
            paramLabel = "PASSWORD",
            defaultValue = "${env:HEREABOUTS_MQTT_PASSWORD}",
            showDefaultValue = picocli.CommandLine.Help.Visibility.NEVER,
            description = "password or token; default: the environment variable HEREABOUTS_MQTT_PASSWORD, which other"
                    + " users of this machine cannot see")
    private @Nullable String password;

    /**
     * Returns the value of the HTTP header {@code Authorization}, or null if neither a user name nor a password is
     * given.
     */
    public @Nullable String authorization() {
        return username == null && password == null
                ? null
                : HttpAuthenticator.basic(Objects.toString(username, ""), Objects.toString(password, ""));
    }

    Mqtt5ClientBuilder applyTo(Mqtt5ClientBuilder client) {
        return client.simpleAuth(
                MqttCredentials.of(username, password == null ? null : password.getBytes(StandardCharsets.UTF_8)));
    }
}
