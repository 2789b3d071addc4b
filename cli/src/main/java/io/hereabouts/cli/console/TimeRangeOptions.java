package io.hereabouts.cli.console;

import io.hereabouts.cli.common.InputException;
import io.hereabouts.runtime.settings.DurationConverter;
import java.time.DateTimeException;
import java.time.Instant;
import java.time.LocalDate;
import java.time.ZoneId;
import java.time.ZonedDateTime;
import java.time.format.DateTimeFormatter;
import java.util.Objects;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Option;

/** The options that choose a range of event times. Without any of them, the range is the last 24 hours. */
final class TimeRangeOptions {

    @Option(
            names = "--from",
            paramLabel = "TIME",
            description = "start of the range, such as 2024-03-04T09:00Z, or 2024-03-04T10:00 or 2024-03-04 in the"
                    + " local time zone; default: 24 hours before the end")
    private @Nullable String from;

    @Option(names = "--to", paramLabel = "TIME", description = "end of the range, exclusive; default: now")
    private @Nullable String to;

    @Option(names = "--since", paramLabel = "DURATION", description = "a range that ends now, such as 30m, 2h or 7d")
    private @Nullable String since;

    @Option(
            names = "--day",
            paramLabel = "DATE",
            description = "one day in the local time zone: today, yesterday, or a date such as 2024-03-04")
    private @Nullable String day;

    record Range(Instant from, Instant to) {}

    /** Returns whether an option says when the range begins. */
    boolean hasStart() {
        return from != null || since != null || day != null;
    }

    /** Returns the chosen range. The time zone of {@code now} applies to dates, and to times without an offset. */
    Range range(ZonedDateTime now) throws InputException {
        if (Stream.of(day, since, from == null ? to : from)
                        .filter(Objects::nonNull)
                        .count()
                > 1) {
            throw new InputException("give either --day, or --since, or --from and --to");
        }
        ZoneId zone = now.getZone();
        if (day != null) {
            LocalDate date = date(day, now.toLocalDate());
            return new Range(
                    date.atStartOfDay(zone).toInstant(),
                    date.plusDays(1).atStartOfDay(zone).toInstant());
        }
        Instant end = to == null ? now.toInstant() : time("--to", to, zone);
        if (from != null) {
            return new Range(time("--from", from, zone), end);
        }
        try {
            return new Range(end.minus(DurationConverter.parse(Objects.requireNonNullElse(since, "24h"))), end);
        } catch (IllegalArgumentException | DateTimeException e) {
            throw new InputException("--since is '" + since + "', expected a duration such as 30m, 2h or 7d");
        }
    }

    private static LocalDate date(String text, LocalDate today) throws InputException {
        try {
            return switch (text) {
                case "today" -> today;
                case "yesterday" -> today.minusDays(1);
                default -> LocalDate.parse(text);
            };
        } catch (DateTimeException e) {
            throw new InputException("--day is '" + text + "', expected today, yesterday, or a date such as " + today);
        }
    }

    static Instant time(String option, String text, ZoneId zone) throws InputException {
        try {
            return text.contains(":")
                    ? DateTimeFormatter.ISO_DATE_TIME.withZone(zone).parse(text.replace(' ', 'T'), Instant::from)
                    : LocalDate.parse(text).atStartOfDay(zone).toInstant();
        } catch (DateTimeException e) {
            throw new InputException(
                    option + " is '" + text + "', expected a time such as 2024-03-04T09:00, or a date");
        }
    }
}
