package io.hereabouts.security;

import java.util.Arrays;
import java.util.Locale;

/** A right that a role grants in the HTTP API. No permission implies another. */
public enum Permission {
    /** Allows reading entities and resolving neighborhoods, and getting counts and hints about them over MQTT. */
    READ_WORLD,
    /** Allows adding, replacing and deleting entities. */
    WRITE_WORLD,
    /**
     * Allows reading the latest state of the role's {@code readable} entities, by default all, whatever the topic ACLs
     * say. Also allows subscriptions that follow these entities.
     */
    READ_STATE,
    /** Allows reading the recorded locations, payloads, visits and events of the role's readable entities. */
    READ_HISTORY,
    /**
     * Allows inspecting edges, routers and clients, disconnecting clients, ending sessions, deleting state, listing
     * and clearing retained messages, and reading and changing the rules.
     */
    ADMINISTER;

    static Permission parse(String text) {
        return Arrays.stream(values())
                .filter(each -> each.toString().equals(text))
                .findFirst()
                .orElseThrow(() -> new IllegalArgumentException(
                        "has '" + text + "', expected one of " + Arrays.toString(values())));
    }

    /** Returns the name that the security file uses, such as {@code read-world}. */
    @Override
    public String toString() {
        return name().toLowerCase(Locale.ROOT).replace('_', '-');
    }
}
