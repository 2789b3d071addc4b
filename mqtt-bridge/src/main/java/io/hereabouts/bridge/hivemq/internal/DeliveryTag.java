package io.hereabouts.bridge.hivemq.internal;

import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.stream.Collectors;

/**
 * What the edge has to know of a message when the broker writes it. It travels with the message through the broker's
 * queue, as a user property that no client ever sees.
 *
 * @param token identifies the message in its client's delivery window
 * @param subscriptionIdentifiers to be set on the PUBLISH
 * @param retain to be set on the PUBLISH
 * @param expiresAt milliseconds since 1970, or {@link Long#MAX_VALUE}
 */
record DeliveryTag(long token, List<Integer> subscriptionIdentifiers, boolean retain, long expiresAt) {

    private static final char RETAIN = 'r';
    private static final String EXPIRES = "@";

    /** The name of the user property; stripped from all that clients send. */
    public static final String PROPERTY = "$hereabouts";

    /** The value of the user property. */
    public String text() {
        return (retain ? RETAIN : "")
                + (token + (expiresAt == Long.MAX_VALUE ? "" : EXPIRES + expiresAt) + ";")
                + subscriptionIdentifiers.stream().map(String::valueOf).collect(Collectors.joining(","));
    }

    static Optional<DeliveryTag> parse(String text) {
        int semicolon = text.indexOf(';');
        if (semicolon < 1) {
            return Optional.empty();
        }
        try {
            boolean retain = text.charAt(0) == RETAIN;
            int expires = text.lastIndexOf(EXPIRES, semicolon);
            long token = Long.parseLong(text, retain ? 1 : 0, expires < 0 ? semicolon : expires, 10);
            long expiresAt = expires < 0 ? Long.MAX_VALUE : Long.parseLong(text, expires + 1, semicolon, 10);
            List<Integer> identifiers = new ArrayList<>(2);
            int at = semicolon + 1;
            while (at < text.length()) {
                int comma = text.indexOf(',', at);
                int end = comma < 0 ? text.length() : comma;
                identifiers.add(Integer.parseInt(text, at, end, 10));
                at = end + 1;
            }
            return Optional.of(new DeliveryTag(token, identifiers, retain, expiresAt));
        } catch (NumberFormatException e) {
            return Optional.empty();
        }
    }
}
