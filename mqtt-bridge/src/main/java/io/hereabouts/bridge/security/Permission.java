package io.hereabouts.bridge.security;

import java.util.Arrays;
import java.util.Locale;

/** What a role allows over HTTP. None implies another. */
public enum Permission {
    /** To read entities and resolve neighborhoods; over MQTT, to get the counts and hints of any neighborhood. */
    READ_WORLD,
    /** To put and delete entities. */
    WRITE_WORLD,
    /** To see edges, routers and all clients, to disconnect clients and to end sessions. */
    ADMINISTER;

    static Permission parse(String text) {
        return Arrays.stream(values())
                .filter(each -> each.toString().equals(text))
                .findFirst()
                .orElseThrow(() -> new IllegalArgumentException(
                        "has '" + text + "', expected one of " + Arrays.toString(values())));
    }

    /** As in the security file, such as {@code read-world}. */
    @Override
    public String toString() {
        return name().toLowerCase(Locale.ROOT).replace('_', '-');
    }
}
