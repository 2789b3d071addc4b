package io.hereabouts.console.history;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.hereabouts.console.http.Request;
import io.hereabouts.history.HistoryException;
import io.hereabouts.history.HistoryQueries;
import io.hereabouts.history.Measure;
import io.hereabouts.history.MessageSelection;
import io.hereabouts.history.Series;
import io.hereabouts.history.SeriesKind;
import io.hereabouts.history.Steps;
import java.time.Instant;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.Supplier;
import java.util.stream.Stream;

/**
 * Joins the series of some fields into rows, one for each step. Each field is computed as if it were asked for alone,
 * so a table agrees with the single series. Not thread-safe.
 */
final class SeriesTable {

    private final HistoryQueries history;
    private final List<Measure> measures;
    private final Steps steps;
    private final boolean isByEntity;
    private final Instant now;

    /** The kind of the first values of each field, if it has had any. */
    private final Map<String, SeriesKind> kinds = new HashMap<>();

    private final Map<String, String> reasonsForNoValue = new HashMap<>();
    private final Set<String> warnings = new LinkedHashSet<>();

    SeriesTable(HistoryQueries history, List<Measure> measures, Steps steps, boolean isByEntity, Instant now) {
        this.history = history;
        this.measures = measures;
        this.steps = steps;
        this.isByEntity = isByEntity;
        this.now = now;
    }

    /** Returns the steps in which any field has a value, the oldest first. */
    List<ObjectNode> rows(MessageSelection messages, Supplier<ObjectNode> newRow) throws HistoryException {
        SortedMap<Instant, ObjectNode> rows = new TreeMap<>();
        for (Measure measure : measures) {
            Series series = history.series(messages, measure, steps, now);
            if (series.steps().isEmpty()) {
                series.warning().ifPresent(reason -> reasonsForNoValue.putIfAbsent(measure.field(), reason));
                continue;
            }
            kinds.putIfAbsent(measure.field(), series.kind());
            series.warning().ifPresent(warnings::add);
            for (Series.Step step : series.steps()) {
                JsonNode values = Request.JSON.valueToTree(step);
                ObjectNode row =
                        rows.computeIfAbsent(step.time(), _ -> newRow.get().set("time", values.get("time")));
                valuesOf(series.kind()).forEach(name -> row.set(column(measure, name), values.get(name)));
                if (isByEntity) {
                    series.warning().ifPresent(text -> row.put("warning", text));
                }
            }
        }
        return List.copyOf(rows.values());
    }

    /**
     * Adds the kind, the step, the columns and the warnings of the rows so far to an answer.
     *
     * @param mayMixKinds whether a field can be a level in some rows and a sample in others, also in later pages
     */
    void describe(HistoryAnswer answer, boolean mayMixKinds) {
        warnings.forEach(answer::warn);
        ArrayNode columns = answer.json()
                .put("kind", kindOf(measures.getFirst()).toString())
                .put("step", steps.length().toSeconds())
                .putArray("columns");
        (isByEntity ? List.of("entity", "entityName", "time") : List.of("time")).forEach(columns::add);
        for (Measure measure : measures) {
            Stream<SeriesKind> possible =
                    mayMixKinds ? Stream.of(SeriesKind.SAMPLE, SeriesKind.LEVEL) : Stream.of(kindOf(measure));
            possible.flatMap(kind -> valuesOf(kind).stream())
                    .distinct()
                    .forEach(name -> columns.add(column(measure, name)));
        }
        // The headers of a file are sent before most of its entities are read, so they cannot warn of mixed counters.
        if (isByEntity && measures.getFirst().kind() == SeriesKind.COUNTER) {
            columns.add("warning");
        }
    }

    /** Returns the measures that have had no value so far. */
    List<Measure> withoutValues() {
        return measures.stream()
                .filter(each -> !kinds.containsKey(each.field()))
                .toList();
    }

    /** Returns why a measure has had no value, if the payloads show a reason. */
    Optional<String> whyEmpty(Measure measure) {
        return Optional.ofNullable(reasonsForNoValue.get(measure.field()));
    }

    private SeriesKind kindOf(Measure measure) {
        return kinds.getOrDefault(measure.field(), Objects.requireNonNullElse(measure.kind(), SeriesKind.SAMPLE));
    }

    private String column(Measure measure, String value) {
        return measures.size() == 1 ? value : measure.field() + "." + value;
    }

    private static List<String> valuesOf(SeriesKind kind) {
        return switch (kind) {
            case SAMPLE -> List.of("count", "mean", "min", "max", "sum", "weight");
            case LEVEL -> List.of("mean", "min", "max", "seconds");
            case COUNTER -> List.of("increase");
            case DISTANCE -> List.of("distance");
        };
    }
}
