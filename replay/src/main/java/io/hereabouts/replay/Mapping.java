package io.hereabouts.replay;

import io.hereabouts.model.text.Template;
import java.io.IOException;
import java.nio.charset.Charset;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.SortedSet;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/**
 * How the rows of files become publications: which entity, which topic name, when, and with what payload. Read from
 * JSON, see {@code docs/guides/replay.md}. Immutable.
 *
 * @param format of the lines, null to go by the extension of each file
 * @param fileColumns columns out of the names of the files
 * @param entity makes the entity id
 * @param topic makes the topic name
 * @param time makes the event time
 * @param location null if publications have none
 * @param payload makes the payload
 * @param contentType MQTT content type, null for none
 * @param qos of the publications
 * @param csv how CSV files are written
 */
public record Mapping(
        @Nullable LineFormat format,
        FileColumns fileColumns,
        Template entity,
        Template topic,
        EventTimes time,
        @Nullable LocationColumns location,
        PayloadForm payload,
        @Nullable String contentType,
        int qos,
        CsvFormat csv) {

    /**
     * Reads a mapping.
     *
     * @throws InvalidMappingException with everything that is wrong
     */
    public static Mapping parse(String json) throws InvalidMappingException {
        return MappingReader.read(json);
    }

    /** The mapping for GPX files that makes each track an entity. */
    public static Mapping gpx() throws InvalidMappingException {
        return parse("{\"format\": \"gpx\"}");
    }

    /** Reads a mapping from a file of UTF-8 JSON. */
    public static Mapping load(Path file) throws IOException, InvalidMappingException {
        return parse(Files.readString(file));
    }

    /** What the lines of a file are. */
    LineFormat formatOf(Path file) {
        return format == null ? LineFormat.of(file) : format;
    }

    /** How the lines of a file are encoded. */
    Charset encodingOf(Path file) {
        return formatOf(file) == LineFormat.CSV ? csv.encoding() : StandardCharsets.UTF_8;
    }

    /** The columns that the lines must have: all that are named, but for those out of the name of the file. */
    SortedSet<String> columns() {
        SortedSet<String> columns = new TreeSet<>(entity.variables());
        columns.addAll(topic.variables());
        columns.addAll(time.columns());
        columns.addAll(payload.columns());
        if (location != null) {
            columns.addAll(List.of(location.lon(), location.lat()));
        }
        columns.removeAll(fileColumns.columns());
        return columns;
    }
}
