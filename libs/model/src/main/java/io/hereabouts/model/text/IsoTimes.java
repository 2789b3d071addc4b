package io.hereabouts.model.text;

import java.time.DateTimeException;
import java.time.LocalDateTime;
import java.time.ZoneOffset;
import java.time.ZonedDateTime;
import java.time.temporal.TemporalAccessor;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Parses the variants of ISO 8601 date and time that programs commonly write. Stateless.
 *
 * <p>Hyphens, colons and the offset are optional. Date and time are separated by {@code T} or a space (RFC 3339 §5.6),
 * and a fraction of a second follows a point or a comma. If the date has 8 digits and the time 6, the {@code T} may be
 * omitted and milliseconds may follow directly, as in {@code 20240301101500250}.
 */
final class IsoTimes {

    /**
     * The accepted syntax. A zone name in brackets after the offset (RFC 9557) is ignored, because the offset already
     * determines the instant.
     */
    private static final Pattern TIME = Pattern.compile(
            "(\\d{4})-?(\\d\\d)-?(\\d\\d)[T ](\\d\\d):?(\\d\\d)(?::?(\\d\\d)(?:[.,](\\d+))?)?"
                    + "(?: ?(?<offset>Z|UTC|[+-][\\d:]{2,8})(?:\\[[^]]+])?)?",
            Pattern.CASE_INSENSITIVE);

    private static final Pattern DIGITS_ONLY = Pattern.compile("(\\d{8})(\\d{6})(\\d{3})?(?!\\d)");

    private IsoTimes() {}

    /**
     * Returns a {@link ZonedDateTime} if the text has an offset, and otherwise a {@link LocalDateTime}.
     *
     * @throws DateTimeException if the text is not a valid date and time
     */
    static TemporalAccessor parse(String text) {
        Matcher time = TIME.matcher(withSeparators(text));
        if (!time.matches()) {
            throw new DateTimeException("not ISO 8601: " + text);
        }
        int nanos = time.group(7) == null ? 0 : Integer.parseInt(time.group(7) + "00000000", 0, 9, 10);
        LocalDateTime local = LocalDateTime.of(
                field(time, 1), field(time, 2), field(time, 3), field(time, 4), field(time, 5), field(time, 6), nanos);
        String offset = time.group("offset");
        if (offset == null) {
            return local;
        }
        return local.atZone(Character.isLetter(offset.charAt(0)) ? ZoneOffset.UTC : ZoneOffset.of(offset));
    }

    private static String withSeparators(String text) {
        Matcher digits = DIGITS_ONLY.matcher(text);
        return digits.lookingAt() ? digits.replaceFirst(digits.group(3) == null ? "$1T$2" : "$1T$2.$3") : text;
    }

    private static int field(Matcher time, int group) {
        return time.group(group) == null ? 0 : Integer.parseInt(time.group(group));
    }
}
