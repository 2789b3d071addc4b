package io.hereabouts.rules.device;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import java.nio.ByteBuffer;
import java.util.regex.Pattern;

/**
 * Tells a rule that misses a position from a message that has none, such as a status, or the reading of a sensor
 * without GPS. It needs no parser, and does not ask where the position is. Stateless.
 */
public final class PositionSigns {

    /** The longest payload that is searched, in bytes. */
    private static final int MAX_BYTES = 4_096;

    /** A latitude other than 0, as in {@code "gpsLat": 47} or {@code latitude_i=475}. */
    private static final String LATITUDE =
            "(?:(?<![A-Za-z])lat|Lat|LAT)(?:itude|ITUDE)?(?![a-z])\\w{0,8}\"? ?[:=] ?\"?-?[0.]{0,8}[1-9]";

    /** The beginning of a pair with a name, as in {@code "pos": "47.5,9.5"}. */
    private static final String PAIR =
            "(?i:pos|coord|loc|gps|geo)\\w{0,12}\" ?: ?[\\[\"]\\s{0,16}-?[1-9]\\d{0,2}\\.\\d";

    private static final String BINARY = "[\\x00-\\x08\\x0E-\\x1F]";
    private static final Pattern SIGN = Pattern.compile(LATITUDE + "|" + PAIR + "|" + BINARY);

    /** A number with the precision of a fix, unless it is the seconds of a time. */
    private static final Pattern PRECISE = Pattern.compile("(?<![\\d.])(?<!\\d:)0{0,3}[1-9]\\d{0,4}\\.\\d{4}");

    private PositionSigns() {}

    /** Returns false if a payload is a short text without anything like coordinates. Leaves the buffer as it is. */
    public static boolean areIn(ByteBuffer payload) {
        if (payload.remaining() > MAX_BYTES) {
            return true;
        }
        CharSequence text = ISO_8859_1.decode(payload.duplicate());
        return SIGN.matcher(text).find()
                || PRECISE.matcher(text).results().limit(2).count() == 2;
    }
}
