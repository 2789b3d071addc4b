package io.hereabouts.schemas.mqtt;

import com.google.common.base.CharMatcher;
import io.hereabouts.schemas.avro.Publication;
import io.hereabouts.schemas.avro.UserProperty;
import java.util.HexFormat;
import java.util.random.RandomGenerator;

/**
 * The user property {@code replay-id}, which all messages of one replay share, as do the events that they cause. An id
 * has 1 to 64 ASCII letters, digits, dots, hyphens and underscores, and begins with a letter or a digit. Stateless.
 */
public final class ReplayId {

    /** Stands for the replayed messages without a valid id, such as those of version 4.2.0. They replace nothing. */
    public static final String NONE = "";

    private static final CharMatcher FIRST =
            CharMatcher.inRange('a', 'z').or(CharMatcher.inRange('A', 'Z')).or(CharMatcher.inRange('0', '9'));
    private static final CharMatcher ALLOWED =
            FIRST.or(CharMatcher.anyOf("._-")).precomputed();
    private static final int MAX_LENGTH = 64;
    private static final int MAX_NAME_LENGTH = 24;

    private ReplayId() {}

    /** Returns a new id that begins like the name of a file, such as {@code readings-5f3a9c01} for readings.csv. */
    public static String create(String fileName, RandomGenerator random) {
        String name = fileName.replaceFirst("\\..*", "")
                .replaceAll("[^A-Za-z0-9_]+", "-")
                .replaceFirst("^[-_]+", "");
        String start =
                name.substring(0, Math.min(name.length(), MAX_NAME_LENGTH)).replaceFirst("-$", "");
        return (start.isEmpty() ? "replay" : start) + "-" + HexFormat.of().toHexDigits(random.nextInt());
    }

    public static boolean isValid(String id) {
        return !id.isEmpty() && id.length() <= MAX_LENGTH && FIRST.matches(id.charAt(0)) && ALLOWED.matchesAllOf(id);
    }

    /** Returns the id of a replayed publication, or {@link #NONE}. */
    public static String of(Publication publication, UserPropertyNames names) {
        for (UserProperty property : publication.getUserProperties()) {
            if (property.getName().equals(names.replayId())) {
                return isValid(property.getValue()) ? property.getValue() : NONE;
            }
        }
        return NONE;
    }
}
