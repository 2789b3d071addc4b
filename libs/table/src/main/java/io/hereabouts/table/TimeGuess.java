package io.hereabouts.table;

import io.hereabouts.model.text.TimeFormat;
import java.time.DateTimeException;
import java.time.Instant;
import java.time.LocalDateTime;
import java.time.ZoneId;
import java.time.ZoneOffset;
import java.time.temporal.TemporalAccessor;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.function.Function;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/**
 * A guess of which columns of a table contain the event time, and in which format. Immutable.
 *
 * @param columns one column, or a column of dates and one with the time of day
 * @param format a name or a pattern for {@link TimeFormat#of}
 * @param isLocal true if the times have no offset from UTC, so that the user must supply their time zone
 * @param isAmbiguous true if the dates seen so far are equally valid in another order of day, month and year
 */
public record TimeGuess(List<String> columns, String format, boolean isLocal, boolean isAmbiguous) {

    private static final String DAY_FIRST = "day-first";
    private static final String MONTH_FIRST = "month-first";
    private static final String YEAR_FIRST = "year-first";

    /** The formats of texts. Of those that fit equally well, the first is chosen. */
    private static final List<String> WRITTEN = List.of("iso", DAY_FIRST, MONTH_FIRST, YEAR_FIRST);

    /** The formats of numbers. They are tried only on columns that are named like times. */
    private static final List<String> NUMERIC = List.of(
            "yyyyMMdd", "yyyyMMddHH", "yyyyMMddHHmm", "epoch-seconds", "epoch-millis", "epoch-micros", "epoch-nanos");

    private static final Pattern MAYBE_WRITTEN =
            Pattern.compile("\\d[-./ ]++\\w++[-./, ]++\\d|\\d{8}[T ]?\\d\\d:?\\d\\d|^[A-Za-z]{3}.*\\d, \\d");
    private static final Pattern MAYBE_NUMERIC = Pattern.compile("\\d{8}");
    private static final Pattern DOTTED = Pattern.compile("\\d\\d?\\.");
    private static final Pattern OFFSET =
            Pattern.compile("(?i)(?:utc|gmt) ?([+−-]) ?(0?\\d|1[0-4])(?::?([0-5]\\d))?h?(?![\\p{L}\\d])");
    private static final int MAX_TEXT_LENGTH = 100;

    /** The number of sampled rows on which each format is tried. It is small, because a failed parse is slow. */
    private static final int TRIED_ROWS = 50;

    public TimeGuess {
        columns = List.copyOf(columns);
    }

    /**
     * Returns the most plausible times of a sample. The time of a fix or a measurement is preferred to the time at which
     * a server has received or stored the row. Several guesses are returned only if they are equally plausible and give
     * different times. The caller must then let the user choose.
     */
    public static List<TimeGuess> candidates(TableSample table) {
        return TimeColumns.mostPlausible(table);
    }

    /** Returns the first of the {@link #candidates}. */
    public static Optional<TimeGuess> of(TableSample table) {
        return candidates(table).stream().findFirst();
    }

    /**
     * Guesses the format of a column, or of a date and a time of day in two columns. Returns empty if no format fits
     * more than half of the rows.
     */
    public static Optional<TimeGuess> of(TableSample table, List<String> columns) {
        return of(table, columns, /* mayBeNumber= */ true);
    }

    static Optional<TimeGuess> of(TableSample table, List<String> columns, boolean mayBeNumber) {
        List<String> texts = tried(table).map(row -> text(columns, row)).toList();
        boolean mayBeWritten = texts.stream()
                .anyMatch(text -> text.length() <= MAX_TEXT_LENGTH
                        && MAYBE_WRITTEN.matcher(text).find());
        boolean mayBeNumeric = mayBeNumber
                && texts.stream().anyMatch(text -> MAYBE_NUMERIC.matcher(text).lookingAt());
        String best = null;
        List<TemporalAccessor> most = List.of();
        for (String format : Stream.concat(
                        mayBeWritten ? WRITTEN.stream() : Stream.of(), mayBeNumeric ? NUMERIC.stream() : Stream.of())
                .toList()) {
            List<TemporalAccessor> times = parsed(texts, format)
                    .filter(time -> !NUMERIC.contains(format) || isRecent(time))
                    .toList();
            if (times.size() > most.size()) {
                best = format;
                most = times;
            }
            if (most.size() == texts.size()) {
                break;
            }
        }
        if (best == null || 2 * most.size() <= texts.size()) {
            return Optional.empty();
        }
        boolean isLocal = most.stream().anyMatch(LocalDateTime.class::isInstance);
        if (best.equals("iso")
                && parsed(texts, YEAR_FIRST).count() >= most.size()
                && needsMoreThanIso(table, columns)) {
            return Optional.of(new TimeGuess(columns, YEAR_FIRST, isLocal, false));
        }
        boolean isOpen = best.equals(DAY_FIRST)
                && texts.stream().noneMatch(text -> DOTTED.matcher(text).lookingAt());
        // As day-first, 24-03-01 and 24-03-02 would be a year apart.
        if (isOpen
                && parsed(texts, YEAR_FIRST).count() >= most.size()
                && years(texts, YEAR_FIRST) < years(texts, best)) {
            return Optional.of(new TimeGuess(columns, YEAR_FIRST, isLocal, true));
        }
        TimeGuess guess = new TimeGuess(
                columns, best, isLocal, isOpen && parsed(texts, MONTH_FIRST).count() >= most.size());
        return Optional.of(guess.settledBy(
                table.rows().stream().map(row -> text(columns, row)).iterator()));
    }

    /** Returns the columns whose names suggest a date or a time, with the best match first. */
    public static Stream<String> namedLikeTimes(TableSample table) {
        return Vocabulary.TIME.columnsOf(table);
    }

    /** Returns the zone that the name of a column states, as {@code time (UTC)} and {@code Date, GMT+02:00} do. */
    public Optional<ZoneId> zoneInHeader() {
        return columns.stream()
                .filter(column -> Names.words(column).stream().anyMatch(word -> word.matches("utc|gmt")))
                .findFirst()
                .map(column -> {
                    Matcher offset = OFFSET.matcher(column);
                    return offset.find()
                            ? ZoneOffset.of((offset.group(1).equals("+") ? "+" : "-")
                                    + (offset.group(2).length() == 1 ? "0" : "")
                                    + offset.group(2)
                                    + Objects.toString(offset.group(3), ""))
                            : ZoneId.of("UTC");
                });
    }

    /** Returns the text of a row's time, for {@link TimeFormat#parse}. */
    public String text(Function<String, String> cellOfColumn) {
        return text(columns, cellOfColumn);
    }

    /**
     * Decides whether the day or the month comes first, by more times than the sample has. Reads only up to the first
     * date that is valid in just one of these orders, and nothing if this guess is not ambiguous. Returns this guess if
     * no date decides.
     *
     * @param texts the {@linkplain #text times} of the rows, usually of the whole file
     */
    public TimeGuess settledBy(Iterator<String> texts) {
        TimeFormat dayFirst = TimeFormat.of(DAY_FIRST);
        TimeFormat monthFirst = TimeFormat.of(MONTH_FIRST);
        while (isAmbiguous && format.equals(DAY_FIRST) && texts.hasNext()) {
            String text = texts.next();
            boolean fitsDayFirst = parse(dayFirst, text).isPresent();
            if (fitsDayFirst != parse(monthFirst, text).isPresent()) {
                return new TimeGuess(columns, fitsDayFirst ? DAY_FIRST : MONTH_FIRST, isLocal, false);
            }
        }
        return this;
    }

    /** Returns the rows whose times do not occur twice in a zone, as those do in the hour before clocks are set back. */
    public List<Map<String, String>> withoutRepeatedHour(TableSample table, ZoneId zone) {
        TimeFormat parser = TimeFormat.of(format);
        return table.rows().stream()
                .filter(row -> !(parse(parser, text(columns, row)).orElse(null) instanceof LocalDateTime local
                        && zone.getRules().getValidOffsets(local).size() > 1))
                .toList();
    }

    /** Returns the times of some rows, always of the same ones. A time without an offset is taken as UTC. */
    List<Optional<Instant>> someTimes(TableSample table) {
        TimeFormat parser = TimeFormat.of(format);
        return tried(table)
                .map(row -> parse(parser, text(columns, row)).map(TimeGuess::asUtc))
                .toList();
    }

    /** Looks at all rows, because some programs write only midnight in another way: as 24:00, or as a date alone. */
    private static boolean needsMoreThanIso(TableSample table, List<String> columns) {
        TimeFormat yearFirst = TimeFormat.of(YEAR_FIRST);
        return table.rows().stream()
                .map(row -> text(columns, row))
                .anyMatch(text -> parse(TimeFormat.ISO, text).isEmpty()
                        && parse(yearFirst, text).isPresent());
    }

    /** Returns rows from all parts of the sample. */
    private static Stream<Map<String, String>> tried(TableSample table) {
        int size = table.rows().size();
        int count = Math.min(size, TRIED_ROWS);
        return IntStream.range(0, count).mapToObj(i -> table.rows().get(i * size / count));
    }

    private static String text(List<String> columns, Map<String, String> row) {
        return text(columns, column -> row.getOrDefault(column, ""));
    }

    private static String text(List<String> columns, Function<String, String> cellOfColumn) {
        return columns.stream().map(cellOfColumn).map(String::strip).collect(Collectors.joining(" "));
    }

    /**
     * Returns whether a number is likely to be a time. Numbers since 1970 must be between the years 1973 and 2286, which
     * decides their unit. Dates must be in this century, where they cannot be mistaken for today's seconds since 1970.
     */
    private static boolean isRecent(TemporalAccessor time) {
        long seconds = asUtc(time).getEpochSecond();
        return time instanceof LocalDateTime local
                ? local.getYear() / 100 == 20
                : seconds >= 100_000_000L && seconds < 10_000_000_000L;
    }

    private static long years(List<String> texts, String format) {
        return parsed(texts, format)
                .map(time -> asUtc(time).atOffset(ZoneOffset.UTC).getYear())
                .distinct()
                .count();
    }

    private static Instant asUtc(TemporalAccessor time) {
        return time instanceof LocalDateTime local ? local.toInstant(ZoneOffset.UTC) : (Instant) time;
    }

    private static Stream<TemporalAccessor> parsed(List<String> texts, String format) {
        TimeFormat parser = TimeFormat.of(format);
        return texts.stream().flatMap(text -> parse(parser, text).stream());
    }

    private static Optional<TemporalAccessor> parse(TimeFormat format, String text) {
        try {
            return Optional.of(format.parse(text));
        } catch (DateTimeException e) {
            return Optional.empty();
        }
    }
}
