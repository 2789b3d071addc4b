package io.hereabouts.connectors.replay;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.ObjectNode;
import com.fasterxml.jackson.databind.node.TextNode;
import io.hereabouts.rules.device.Mapping;
import io.hereabouts.runtime.settings.InvalidDocumentException;
import io.hereabouts.table.CsvSample;
import io.hereabouts.table.JsonColumns;
import io.hereabouts.table.Names;
import io.hereabouts.table.TableSample;
import io.hereabouts.table.TimeGuess;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Path;
import java.time.ZoneId;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * A mapping that was guessed from the first rows of a CSV or NDJSON file. Immutable.
 *
 * @param json the mapping in the format of {@link RowMapping#parse}, with one top-level key on each line
 * @param doubts the uncertain guesses that the user should check, as whole sentences
 * @param isAmbiguous whether the rows leave open which entity or which date they are about
 */
public record MappingGuess(RowMapping mapping, String json, List<String> doubts, boolean isAmbiguous) {

    private static final Pattern JSON_ARRAY = Pattern.compile("\\s*+\\[\\s*+\\{");

    /**
     * Guesses a mapping from the first rows of a file, which may be gzipped or zipped.
     *
     * @param zone the time zone to assume for times without an offset
     * @throws InvalidFileException if no column seems to contain times, or the file is GPX, which needs no mapping
     */
    public static MappingGuess of(Path file, ZoneId zone) throws IOException {
        if (LineFormat.of(file) == LineFormat.GPX) {
            throw new InvalidFileException(file, "is GPX, which needs no mapping");
        }
        ObjectNode notation = JsonNodeFactory.instance.objectNode();
        TableSample table = sample(file, notation);
        TimeGuess time = TimeGuess.of(table)
                .orElseThrow(() -> new InvalidFileException(
                        file,
                        "no column with times was recognized among " + table.columns()
                                + "; write the mapping by hand, see docs/guides/replay.md"));
        ObjectNode mapping = JsonNodeFactory.instance.objectNode();
        List<String> doubts = new ArrayList<>();
        Set<String> used = new HashSet<>(time.columns());

        putEntity(mapping, notation, table, file, doubts).ifPresent(used::add);
        if (distinctRows(table, used) < 0.99 * distinctRows(table, table.columns())) {
            doubts.add("Different rows have the same entity and time. Check whether \"entity\" needs a second column.");
        }
        boolean isEntityInDoubt = !doubts.isEmpty();
        // AIS, which identifies ships by their MMSI, is recorded in UTC.
        boolean isUtc = table.named("utc gmt").anyMatch(time.columns()::contains)
                || table.named("mmsi").anyMatch(used::contains);
        putTime(mapping, time, time.isLocal() && !isUtc ? zone : null, doubts);
        table.lonLat().ifPresent(columns -> {
            mapping.putObject("location").put("lon", pointer(columns.lon())).put("lat", pointer(columns.lat()));
            used.addAll(List.of(columns.lon(), columns.lat()));
        });
        // Entities that publish their own location need not be in the world model.
        if (!mapping.has("location")) {
            doubts.add("Check \"entity\": it must produce the imported ids, including any prefix such as sensor/.");
        }
        List<String> others = table.columns().stream()
                .filter(column -> !used.contains(column))
                .toList();
        // A payload needs at least one column, so all columns are used if no other is left.
        putFields(mapping, others.isEmpty() ? table.columns() : others, notation.has("format"));
        if (!notation.isEmpty()) {
            mapping.set("file", notation);
        }

        String json = format(mapping);
        try {
            return new MappingGuess(
                    RowMapping.parse(json), json, List.copyOf(doubts), isEntityInDoubt || time.isAmbiguous());
        } catch (InvalidDocumentException e) {
            throw new InvalidFileException(file, "cannot be replayed as it is: " + e.getMessage());
        }
    }

    private static long distinctRows(TableSample table, Collection<String> columns) {
        return table.rows().stream()
                .map(row -> columns.stream().map(row::get).toList())
                .distinct()
                .count();
    }

    /**
     * Reads the first rows of a file. Adds the keys of {@code file} that describe its syntax, such as
     * {@code separator}, to {@code notation}.
     */
    private static TableSample sample(Path file, ObjectNode notation) throws IOException {
        try (InputStream in = PackedFile.open(file)) {
            String head = new String(in.readNBytes(TableSample.MAX_BYTES), UTF_8).replace("\uFEFF", "");
            if (head.stripLeading().startsWith("{")) {
                notation.put("format", "ndjson");
                return jsonSample(head);
            }
            if (JSON_ARRAY.matcher(head).lookingAt()) {
                throw new InvalidFileException(
                        file, "is a JSON array, expected one object on each line; convert it with: jq -c '.[]'");
            }
        }
        try (InputStream in = PackedFile.open(file)) {
            CsvSample csv = CsvSample.read(in, null, null);
            if (csv.separator() != ',') {
                notation.put("separator", String.valueOf(csv.separator()));
            }
            if (!csv.encoding().equals(UTF_8)) {
                notation.put("encoding", csv.encoding().name());
            }
            // In a comma-separated file, the comma in a quoted "1,234" is more likely a thousands separator.
            if (csv.separator() != ',' && csv.table().hasDecimalComma()) {
                notation.put("decimal", ",");
            }
            return csv.table();
        }
    }

    private static TableSample jsonSample(String text) {
        JsonParser parser = new JsonParser();
        Set<String> columns = new LinkedHashSet<>();
        List<Map<String, String>> rows = new ArrayList<>();
        for (String line : text.lines().limit(TableSample.MAX_ROWS).toList()) {
            Map<String, String> row;
            try {
                row = JsonColumns.row(parser.parse(line));
            } catch (BadLineException e) {
                // The replay will report this line, and the other lines are enough for a guess.
                continue;
            }
            if (!row.isEmpty()) {
                columns.addAll(row.keySet());
                rows.add(row);
            }
        }
        return new TableSample(List.copyOf(columns), rows);
    }

    /**
     * Guesses {@code entity} and {@code to}, and adds them to the mapping. Returns the column of the entity id, or
     * empty if none was found and the file's name is used instead.
     */
    private static Optional<String> putEntity(
            ObjectNode mapping, ObjectNode notation, TableSample table, Path file, List<String> doubts) {
        String noun = Names.nounOfFile(FileColumns.bareName(file));
        Optional<String> column = table.publisherId();
        if (column.isEmpty()) {
            doubts.add("No column with the entity's id was recognized, so each file is one entity.");
            notation.put("name", "(?<file>.+?)(\\.\\w+)?");
            mapping.put("entity", "{/file}").put("to", "readings/{/file}");
            return column;
        }
        if (table.named("name").anyMatch(column.get()::equals)) {
            doubts.add("Check \"entity\": no id was recognized, and entities with the same name become one entity.");
        }
        String id = "{" + pointer(column.get()) + "}";
        String prefix = table.idPrefix(column.get(), noun);
        mapping.put("entity", prefix + id).put("to", (prefix.isEmpty() ? noun + "/" : prefix) + id);
        return column;
    }

    /** Adds the time's keys to the mapping. {@code zone} is null if the times need no assumption about their zone. */
    private static void putTime(ObjectNode json, TimeGuess time, @Nullable ZoneId zone, List<String> doubts) {
        List<String> parts = time.columns().stream().map(MappingGuess::pointer).toList();
        json.put("time", parts.size() == 1 ? parts.get(0) : "{" + String.join("} {", parts) + "}");
        json.put("time-format", time.format());
        if (!time.format().startsWith("epoch")) {
            json.put("time-zone", zone == null ? "UTC" : zone.getId());
        }
        if (zone != null) {
            doubts.add("The times have no offset from UTC. Check \"time-zone\": " + zone
                    + " is only this computer's zone.");
        }
        if (time.isAmbiguous()) {
            doubts.add("The dates could also have the month first. Check \"time-format\".");
        }
    }

    /** Adds {@code fields} to the mapping, unless there are so many columns that the whole row must be the payload. */
    private static void putFields(ObjectNode mapping, List<String> columns, boolean isJson) {
        List<String> names = columns.stream()
                .map(String::strip)
                .filter(name -> !name.isEmpty())
                .toList();
        ObjectNode fields = mapping.objectNode().put("time", "event_time");
        for (String column : isJson ? withDistinctKeys(names) : names) {
            fields.put(key(column), pointer(column));
        }
        if (fields.size() <= Mapping.MAX_FIELDS) {
            mapping.set("fields", fields);
        }
    }

    private static String pointer(String column) {
        return JsonColumns.pointer(column.strip());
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
