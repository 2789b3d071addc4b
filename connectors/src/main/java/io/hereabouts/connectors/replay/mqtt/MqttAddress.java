package io.hereabouts.connectors.replay.mqtt;

import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * The address of an edge's MQTT listener. Immutable.
 *
 * @param host a host name or an IP address
 * @param port 1 to 65535
 */
public record MqttAddress(String host, int port) {

    private static final Pattern SYNTAX = Pattern.compile("(\\[[^\\[\\]]+]|[^:\\[\\]]+):(\\d{1,5})");
    private static final int MAX_PORT = 65_535;

    public MqttAddress {
        if (port < 1 || port > MAX_PORT) {
            throw new IllegalArgumentException("port is " + port + ", expected 1 to " + MAX_PORT);
        }
    }

    /**
     * Parses {@code host:port}. An IPv6 address must be in brackets, as in {@code [::1]:1883}.
     *
     * @throws IllegalArgumentException if the text has any other form
     */
    public static MqttAddress parse(String text) {
        Matcher matcher = SYNTAX.matcher(text);
        if (!matcher.matches()) {
            throw new IllegalArgumentException("'" + text + "' is not an address such as localhost:1883");
        }
        String host = matcher.group(1);
        return new MqttAddress(
                host.startsWith("[") ? host.substring(1, host.length() - 1) : host, Integer.parseInt(matcher.group(2)));
    }

    @Override
    public String toString() {
        return (host.indexOf(':') < 0 ? host : "[" + host + "]") + ":" + port;
    }
}
