package io.hereabouts.schemas.kafka;

import java.nio.charset.StandardCharsets;
import org.apache.kafka.common.header.Header;
import org.apache.kafka.common.header.Headers;
import org.jspecify.annotations.Nullable;

/**
 * The Kafka header {@code user} in the Kafka topics {@code publications}, {@code retained} and {@code interests}. It
 * names, in UTF-8, the user against whose share of a limit the record counts; the name of anonymous clients is empty.
 * Records from an edge without a security file do not have this header. In the Kafka topic {@code state}, the header
 * names the owner of the entity, as the tracker stores it. In {@code rules}, it names the author of a version.
 * Stateless.
 */
public final class UserHeader {

    private static final String NAME = "user";

    private UserHeader() {}

    /** Adds the header, unless the user is null. */
    public static void write(Headers headers, @Nullable String user) {
        if (user != null) {
            headers.add(NAME, user.getBytes(StandardCharsets.UTF_8));
        }
    }

    /** Returns the user name, or null if the header is absent. The name is interned, because many records share it. */
    public static @Nullable String read(Headers headers) {
        Header header = headers.lastHeader(NAME);
        return header == null || header.value() == null
                ? null
                : new String(header.value(), StandardCharsets.UTF_8).intern();
    }
}
