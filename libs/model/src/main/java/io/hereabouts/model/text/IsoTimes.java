package io.hereabouts.model.text;

import java.time.DateTimeException;
import java.time.LocalDateTime;
import java.time.ZoneOffset;
import java.time.ZonedDateTime;
import java.time.temporal.TemporalAccessor;
import java.util.function.IntUnaryOperator;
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
                    + "(?: ?(Z|UTC|[+-][\\d:]{2,8})(?:\\[[^]]+])?)?",
            Pattern.CASE_INSENSITIVE);

    private static final Pattern DIGITS_ONLY = Pattern.compile("(\\d{8})(\\d{6})(\\d{3})?(?!\\d)");

    private IsoTimes() {}

    /**
     * Returns a {@link ZonedDateTime} if the text has an offset, and otherwise a {@link LocalDateTime}.
     *
     * @throws DateTimeException if the text is not a valid date and time
     */
    static TemporalAccessor parse(String text) {
        Matcher time = TIME.matcher(text);
        if (time.matches()) {
            return timeOf(text, time);
        }
        String separated = withSeparators(text);
        if (time.reset(separated).matches()) {
            return timeOf(separated, time);
        }
        throw new DateTimeException("not ISO 8601: " + text);
    }

    private static TemporalAccessor timeOf(String text, Matcher time) {
        IntUnaryOperator field =
                group -> time.start(group) < 0 ? 0 : Integer.parseInt(text, time.start(group), time.end(group), 10);
        String fraction = time.group(7);
        LocalDateTime local = LocalDateTime.of(
                field.applyAsInt(1),
                field.applyAsInt(2),
                field.applyAsInt(3),
                field.applyAsInt(4),
                field.applyAsInt(5),
                field.applyAsInt(6),
                fraction == null ? 0 : Integer.parseInt(fraction + "00000000", 0, 9, 10));
        String offset = time.group(8);
        if (offset == null) {
            return local;
        }
        return local.atZone(Character.isLetter(offset.charAt(0)) ? ZoneOffset.UTC : ZoneOffset.of(offset));
    }

    private static String withSeparators(String text) {
        Matcher digits = DIGITS_ONLY.matcher(text);
        return digits.lookingAt() ? digits.replaceFirst(digits.group(3) == null ? "$1T$2" : "$1T$2.$3") : text;
    }
}
