package io.hereabouts.table;

import io.hereabouts.model.text.TimeFormat;
import java.time.DateTimeException;
import java.time.Instant;
import java.time.LocalDateTime;
import java.time.temporal.TemporalAccessor;
import java.util.List;
import java.util.Optional;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * A guess of which columns of a table contain the event time, and in which format. Immutable.
 *
 * @param format a name or a pattern for {@link TimeFormat#of}
 * @param isLocal true if the times have no offset from UTC, so that the user must supply their time zone
 * @param isAmbiguous true if the sampled dates are equally valid with day and month exchanged
 */
public record TimeGuess(List<String> columns, String format, boolean isLocal, boolean isAmbiguous) {

    private static final String TIME_NAMES = "timestamp datetime time ts tst zeit date datum tag day";
    private static final String DAY_FIRST = "d/M/yyyy";
    private static final String MONTH_FIRST = "M/d/yyyy";
    private static final List<String> DATES = List.of("yyyy-MM-dd", "d.M.yyyy", "yyyy/M/d", DAY_FIRST, MONTH_FIRST);
    private static final List<String> TIMES_OF_DAY = List.of("H:mm[:ss]", "h:mm[:ss] a", "H");

    /**
     * The approximate number of sampled values on which each format is tried. It is small, because a failed parse is
     * slow.
     */
    private static final int TRIED_VALUES = 50;

    /**
     * Guesses the time columns of a sample. Prefers a date and time in one column, then a date and a time of day in two
     * columns, then a date alone. Returns empty if no format fits more than half of the values.
     */
    public static Optional<TimeGuess> of(TableSample table) {
        List<String> named = namedLikeTimes(table).toList();
        List<String> candidates = Stream.concat(named.stream(), table.columns().stream())
                .distinct()
                .filter(table::isFilled)
                .toList();
        List<String> patterns = DATES.stream()
                .flatMap(date -> TIMES_OF_DAY.stream().map(time -> date + " " + time))
                .toList();
        List<String> whole = Stream.concat(Stream.of("iso"), patterns.stream()).toList();
        List<String> clocks = table.named("time zeit uhrzeit hour stunde").toList();
        return candidates.stream()
                .flatMap(column -> best(table, List.of(column), whole)
                        .or(() -> named.contains(column) ? sinceEpoch(table, column) : Optional.empty())
                        .stream())
                .findFirst()
                .or(() -> named.stream()
                        .flatMap(date ->
                                clocks.stream().flatMap(clock -> best(table, List.of(date, clock), patterns).stream()))
                        .findFirst())
                .or(() -> named.stream()
                        .flatMap(date -> best(table, List.of(date), DATES).stream())
                        .findFirst());
    }

    /** Returns the columns whose names suggest a date or a time, with the best match first. */
    public static Stream<String> namedLikeTimes(TableSample table) {
        return table.named(TIME_NAMES);
    }

    /**
     * Tries to read a column as a Unix time. Chooses the unit, from seconds to nanoseconds, that puts most values
     * between the years 1973 and 2286.
     */
    private static Optional<TimeGuess> sinceEpoch(TableSample table, String column) {
        return Stream.of("epoch-seconds", "epoch-millis", "epoch-micros", "epoch-nanos")
                .filter(format -> share(texts(table, List.of(column)), format, TimeGuess::isRecent) > 0.5)
                .findFirst()
                .map(format -> new TimeGuess(List.of(column), format, false, false));
    }

    private static boolean isRecent(TemporalAccessor time) {
        return time instanceof Instant instant
                && instant.getEpochSecond() >= 100_000_000L
                && instant.getEpochSecond() < 10_000_000_000L;
    }

    private static Optional<TimeGuess> best(TableSample table, List<String> columns, List<String> formats) {
        List<String> texts = texts(table, columns);
        String best = null;
        double bestShare = 0.5;
        for (String format : formats) {
            double share = share(texts, format, time -> true);
            if (share > bestShare) {
                best = format;
                bestShare = share;
            }
        }
        if (best == null) {
            return Optional.empty();
        }
        boolean isLocal = share(texts, best, LocalDateTime.class::isInstance) > 0;
        boolean isAmbiguous = best.startsWith(DAY_FIRST)
                && share(texts, best.replace(DAY_FIRST, MONTH_FIRST), time -> true) >= bestShare;
        return Optional.of(new TimeGuess(columns, best, isLocal, isAmbiguous));
    }

    private static List<String> texts(TableSample table, List<String> columns) {
        int step = Math.max(1, table.rows().size() / TRIED_VALUES);
        return Stream.iterate(0, i -> i < table.rows().size(), i -> i + step)
                .map(table.rows()::get)
                .map(row -> columns.stream()
                        .map(column -> row.getOrDefault(column, "").strip())
                        .collect(Collectors.joining(" ")))
                .toList();
    }

    /** Returns the fraction of the texts that can be parsed in this format, and whose time passes the test. */
    private static double share(List<String> texts, String format, Predicate<TemporalAccessor> test) {
        TimeFormat parser = TimeFormat.of(format);
        long passed = texts.stream()
                .filter(text -> {
                    try {
                        return test.test(parser.parse(text));
                    } catch (DateTimeException e) {
                        return false;
                    }
                })
                .count();
        return (double) passed / Math.max(1, texts.size());
    }
}
