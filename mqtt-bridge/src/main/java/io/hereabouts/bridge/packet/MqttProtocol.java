package io.hereabouts.bridge.packet;

/**
 * The protocol that a client has chosen in its CONNECT.
 *
 * @param version {@code 3.1}, {@code 3.1.1} or {@code 5.0}
 * @param isBrokerBridge whether the client is another broker that has set the highest bit of the protocol level, as
 *     Mosquitto does. The bit asks for No Local and Retain As Published, which MQTT 3 cannot express otherwise.
 */
public record MqttProtocol(String version, boolean isBrokerBridge) {

    public boolean isMqtt3() {
        return version.startsWith("3");
    }
}
