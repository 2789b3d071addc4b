package io.hereabouts.connectors.replay;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import com.fasterxml.jackson.databind.node.TextNode;
import io.hereabouts.rules.device.Mapping;
import io.hereabouts.runtime.settings.InvalidDocumentException;
import io.hereabouts.table.JsonColumns;
import io.hereabouts.table.TimeGuess;
import java.io.IOException;
import java.nio.file.Path;
import java.time.ZoneId;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * A mapping that was guessed from the first rows of a table or an NDJSON file. Immutable.
 *
 * @param json the mapping in the format of {@link RowMapping#parse}, with one top-level key on each line
 * @param doubts the assumptions that the user should check, as whole sentences
 * @param questions what the rows leave open, and the options that answer it, as whole sentences. A mapping with
 *     questions must not be used without the user's consent.
 */
public record MappingGuess(RowMapping mapping, String json, List<String> doubts, List<String> questions) {

    /**
     * Guesses a mapping from the first rows of the first file, which may be gzipped or zipped. The files are read
     * further only until a date shows whether the day or the month comes first.
     *
     * @param localZone the time zone to assume for times without an offset
     * @param known gives the ids that the world model and the state have, which the guess prefers; called at most once.
     *     Null if they cannot be read, in which case the ids of rows without a position need consent.
     * @throws InvalidFileException if no column seems to contain times, or the file is GPX, which needs no mapping
     */
    public static MappingGuess of(
            List<Path> files, GuessChoices chosen, ZoneId localZone, @Nullable Supplier<Set<String>> known)
            throws IOException {
        Path file = files.getFirst();
        if (LineFormat.of(file) == LineFormat.GPX) {
            throw new InvalidFileException(file, "is GPX, which needs no mapping");
        }
        FileSample sample = FileSample.of(file, chosen.dialect());
        MappingDraft draft = new MappingDraft(sample, chosen);
        draft.putSyntax();
        TimeGuess time = draft.time(files.subList(1, files.size()));
        ObjectNode location = draft.location();
        draft.putEntity(time, localZone, !location.isEmpty(), known);
        draft.putTime(time, localZone);
        if (!location.isEmpty()) {
            draft.mapping.set("location", location);
        }
        List<String> columns = sample.rows().columns();
        List<String> others =
                columns.stream().filter(column -> !draft.used.contains(column)).toList();
        // A payload needs at least one column, so all columns are used if no other is left.
        putFields(draft.mapping, others.isEmpty() ? columns : others, sample.isJson());
        if (!draft.file.isEmpty()) {
            draft.mapping.set("file", draft.file);
        }

        String json = format(draft.mapping);
        try {
            return new MappingGuess(
                    RowMapping.parse(json), json, List.copyOf(draft.doubts), List.copyOf(draft.questions));
        } catch (InvalidDocumentException e) {
            throw new InvalidFileException(file, "cannot be replayed as it is: " + e.getMessage());
        }
    }

    /** Adds {@code fields} to the mapping, unless there are so many columns that the whole row must be the payload. */
    private static void putFields(ObjectNode mapping, List<String> columns, boolean isJson) {
        List<String> names = columns.stream().filter(name -> !name.isBlank()).toList();
        ObjectNode fields = mapping.objectNode().put("time", "event_time");
        for (String column : isJson ? withDistinctKeys(names) : names) {
            fields.put(key(column), JsonColumns.pointer(column));
        }
        if (fields.size() <= Mapping.MAX_FIELDS) {
            mapping.set("fields", fields);
        }
    }

    /** Returns the field name for a column: the column's name, or the last segment if it is a JSON Pointer. */
    private static String key(String column) {
        return column.startsWith("/") ? column.substring(column.lastIndexOf('/') + 1) : column;
    }

    /**
     * Replaces a nested field by the object that contains it, if the field's name alone would be ambiguous or
     * meaningless as a key of the payload. For example, {@code /free/value} and {@code /total/value} become
     * {@code free} and {@code total}.
     */
    private static List<String> withDistinctKeys(List<String> columns) {
        Map<String, Long> uses =
                columns.stream().collect(Collectors.groupingBy(MappingGuess::key, Collectors.counting()));
        Set<String> lifted = new LinkedHashSet<>();
        for (String column : columns) {
            String key = key(column);
            boolean isUnclear = uses.getOrDefault(key, 0L) > 1 || key.matches("value|\\d");
            lifted.add(isUnclear ? parent(column).orElse(column) : column);
        }
        List<String> outermost = lifted.stream()
                .filter(column -> Stream.iterate(
                                parent(column), Optional::isPresent, each -> parent(each.orElseThrow()))
                        .flatMap(Optional::stream)
                        .noneMatch(lifted::contains))
                .toList();
        return outermost.equals(columns) ? columns : withDistinctKeys(outermost);
    }

    /** Returns the column of the object or array that contains a nested field, or empty for a top-level field. */
    private static Optional<String> parent(String column) {
        int last = column.lastIndexOf('/');
        if (!column.startsWith("/") || last == 0) {
            return Optional.empty();
        }
        String pointer = column.substring(0, last);
        return Optional.of(pointer.matches("/[^/~]+") ? pointer.substring(1) : pointer);
    }

    private static String format(ObjectNode mapping) {
        return members(mapping, "{\n  ", ",\n  ", "\n}");
    }

    private static String inline(JsonNode value) {
        return value.isObject() ? members(value, "{", ", ", "}") : value.toString();
    }

    private static String members(JsonNode object, String before, String between, String after) {
        return object.propertyStream()
                .map(member -> TextNode.valueOf(member.getKey()) + ": " + inline(member.getValue()))
                .collect(Collectors.joining(between, before, after));
    }
}
