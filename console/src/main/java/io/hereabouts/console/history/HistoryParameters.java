package io.hereabouts.console.history;

import io.hereabouts.console.http.Request;
import io.hereabouts.console.state.QueryParser;
import io.hereabouts.history.Measure;
import io.hereabouts.history.SeriesKind;
import io.hereabouts.history.Steps;
import io.hereabouts.history.TimeRange;
import io.hereabouts.model.entity.EntityId;
import io.hereabouts.model.text.Decimals;
import io.hereabouts.model.text.TimeFormat;
import io.hereabouts.model.topic.TopicFilter;
import io.hereabouts.runtime.http.HttpStatusException;
import io.hereabouts.runtime.http.QueryParameters;
import io.hereabouts.schemas.expression.ContentFilter;
import java.time.Duration;
import java.time.Instant;
import java.time.ZoneId;
import java.time.ZoneOffset;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Function;
import java.util.stream.LongStream;
import org.jspecify.annotations.Nullable;

/**
 * Parses the query parameters of one request for history. An empty parameter counts as absent. An invalid parameter
 * causes an {@link HttpStatusException} with status 400, whose message begins with the parameter's name.
 *
 * @param values the decoded query parameters
 * @param now the default end of the time range
 */
record HistoryParameters(Map<String, String> values, Instant now) {

    static final int MAX_LIMIT = 10_000;
    static final int MAX_STEPS = 10_000;

    private static final int MAX_FIELDS = 100;
    private static final int DEFAULT_STEPS = 300;
    private static final int MAX_TOLERANCE_METRES = 100_000;
    private static final long DAY_SECONDS = 86_400;
    private static final int MAX_AGE_SECONDS = 366 * 86_400;

    boolean has(String name) {
        return !values.getOrDefault(name, "").isEmpty();
    }

    <T> Optional<T> read(String name, Function<String, T> parser) {
        return has(name)
                ? Optional.of(Request.parsed(name, () -> parser.apply(values.getOrDefault(name, ""))))
                : Optional.empty();
    }

    @Nullable
    EntityId id(String name) {
        return read(name, EntityId::of).orElse(null);
    }

    /** Returns a text without characters that a database could refuse, such as U+0000. */
    @Nullable
    String text(String name) {
        return read(name, text -> Request.mqttString(name, text)).orElse(null);
    }

    Optional<Integer> number(String name, int min, int max) {
        return read(name, text -> QueryParser.integer(text, min, max));
    }

    Optional<Instant> time(String name) {
        return read(name, QueryParser::time);
    }

    /** Returns the range of {@code from} and {@code to}, which by default ends now and lasts 24 hours. */
    TimeRange range() {
        Instant to = time("to").orElse(now);
        Instant dayBefore = Collections.max(List.of(TimeRange.ALL.from(), to.minusSeconds(DAY_SECONDS)));
        return range(time("from").orElse(dayBefore), to);
    }

    /** Returns the range of {@code from} and {@code to}, which by default has no bounds. */
    TimeRange openRange() {
        return range(time("from").orElse(TimeRange.ALL.from()), time("to").orElse(TimeRange.ALL.to()));
    }

    /** Returns the same parameters with another range. */
    HistoryParameters during(TimeRange range) {
        Map<String, String> changed = new HashMap<>(values);
        changed.put("from", range.from().toString());
        changed.put("to", range.to().toString());
        return new HistoryParameters(changed, now);
    }

    /**
     * Returns the parameters for finding the gaps of a table, which only its first page lists. For a limited login, that
     * search reads all replayed rows, so repeating it for each page would take quadratic time.
     */
    HistoryParameters ofCoverage() {
        return has("after") ? during(new TimeRange(now, now)) : this;
    }

    private static TimeRange range(Instant from, Instant to) {
        if (from.isAfter(to)) {
            throw new HttpStatusException(400, "from: is " + from + ", but the range ends earlier, at " + to);
        }
        return new TimeRange(from, to);
    }

    /**
     * Returns the parameters that say which values a series summarizes, and how, for each of its fields.
     *
     * @param fields the values of the parameter {@code field}
     */
    List<Measure> measures(List<String> fields) {
        SeriesKind kind = read("kind", SeriesKind::parse).orElse(has("weight") ? SeriesKind.SAMPLE : null);
        if (has(kind == SeriesKind.SAMPLE ? "maxAge" : "weight")) {
            throw new HttpStatusException(
                    400,
                    kind == SeriesKind.SAMPLE
                            ? "maxAge: is only for the kinds level, counter and distance"
                            : "weight: is only for the kind sample");
        }
        if (kind == SeriesKind.DISTANCE && !fields.isEmpty()) {
            throw new HttpStatusException(
                    400, "field: is not for the kind distance, which is measured along the track");
        }
        if (kind != SeriesKind.DISTANCE && fields.isEmpty()) {
            var _ = Request.required("field", null);
        }
        Duration maxAge =
                number("maxAge", 1, MAX_AGE_SECONDS).map(Duration::ofSeconds).orElse(null);
        ContentFilter filter = filter();
        String weight = text("weight");
        // Beside the speeds that they weight, the counts of vehicles must keep their zeros and their plain mean.
        return (fields.isEmpty() ? List.of("") : fields)
                .stream()
                        .map(field -> new Measure(
                                field, kind, maxAge, filter, fields.size() > 1 && field.equals(weight) ? null : weight))
                        .toList();
    }

    /** Returns all values of the parameter {@code field}, which can be repeated. */
    static List<String> fields(Request request) {
        List<String> fields =
                QueryParameters.split(request.http().queryString()).getOrDefault("field", List.of()).stream()
                        .filter(field -> !field.isEmpty())
                        .map(field -> Request.mqttString("field", field))
                        .distinct()
                        .toList();
        if (fields.size() > MAX_FIELDS) {
            throw new HttpStatusException(
                    400, "field: is given " + fields.size() + " times, the limit is " + MAX_FIELDS);
        }
        return fields;
    }

    @Nullable
    ContentFilter filter() {
        return read("filter", HistoryParameters::compile).orElse(null);
    }

    @Nullable
    TopicFilter topic() {
        return read("topic", TopicFilter::parse).orElse(null);
    }

    ZoneId zone() {
        return read("timeZone", TimeFormat::zone).orElse(ZoneOffset.UTC);
    }

    private static ContentFilter compile(String expression) {
        ContentFilter filter = ContentFilter.compile(expression);
        if (filter.readsUserProperties()) {
            throw new IllegalArgumentException("user properties are not recorded; use topic, entity or payload");
        }
        return filter;
    }

    /** Returns the steps of a series. The default is the shortest round duration that gives at most 300 steps. */
    Steps steps(int maxSteps) {
        TimeRange range = range();
        double seconds = Duration.between(range.from(), range.to()).toMillis() / 1_000.0;
        long step = number("step", 1, Integer.MAX_VALUE)
                .map(Long::valueOf)
                .orElseGet(() -> roundUp(seconds / DEFAULT_STEPS));
        long shortest = (long) Math.ceil(seconds / maxSteps);
        if (step < shortest) {
            throw new HttpStatusException(
                    400,
                    "step: gives more than " + maxSteps + " steps; choose at least " + shortest
                            + " seconds, or a shorter range");
        }
        return new Steps(Duration.ofSeconds(step), zone());
    }

    private static long roundUp(double seconds) {
        return LongStream.of(1, 5, 15, 60, 300, 900, 3_600, 21_600)
                .filter(round -> round >= seconds)
                .findFirst()
                .orElseGet(() -> (long) Math.ceil(seconds / DAY_SECONDS) * DAY_SECONDS);
    }

    /** Returns the parameter {@code simplify} in meters; 0 if the track is not to be simplified. */
    double tolerance() {
        return read("simplify", HistoryParameters::metres).orElse(0.0);
    }

    private static double metres(String text) {
        double metres = Decimals.isDecimal(text) ? Decimals.parse(text) : -1;
        if (metres < 0 || metres > MAX_TOLERANCE_METRES) {
            throw new IllegalArgumentException("is '" + text + "', expected 0 to " + MAX_TOLERANCE_METRES + " meters");
        }
        return metres;
    }

    /** Returns {@code json}, {@code csv} or {@code gpx}. */
    String format(Listing listing) {
        List<String> formats = listing == Listing.TRACK
                ? List.of("json", "csv", "gpx", "excel-csv")
                : List.of("json", "csv", "excel-csv");
        String format = read("format", text -> text).orElse("json");
        if (!formats.contains(format)) {
            throw new HttpStatusException(
                    400, "format: is '" + format + "', expected one of " + String.join(", ", formats));
        }
        return format;
    }
}
