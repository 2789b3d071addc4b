package io.hereabouts.schemas.mqtt;

import java.util.UUID;
import java.util.regex.Pattern;

/**
 * The random client ids with which a console connects to an edge. All HTTP requests of a login publish through one such
 * connection, so the edge lets no message take the location of an earlier one. Stateless.
 */
public final class ConsoleClientIds {

    private static final String PREFIX = "console-";
    private static final Pattern ID = Pattern.compile(PREFIX + "\\p{XDigit}{8}(-\\p{XDigit}{4}){3}-\\p{XDigit}{12}");

    private ConsoleClientIds() {}

    public static String random() {
        return PREFIX + UUID.randomUUID();
    }

    public static boolean matches(String clientId) {
        return ID.matcher(clientId).matches();
    }
}
