package io.hereabouts.connectors.replay;

import io.hereabouts.connectors.replay.BadLineException.Kind;
import io.hereabouts.model.entity.EntityId;
import io.hereabouts.model.entity.Utf16;
import io.hereabouts.model.geofence.Location;
import io.hereabouts.model.text.Template;
import io.hereabouts.model.topic.TopicName;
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
 * The rules that convert a row of a file, or a Kafka record, into a publication: its entity, topic name, event time,
 * location and payload. Users write a mapping in JSON, as described in {@code docs/guides/replay.md}. Immutable.
 *
 * @param format the format of the files; null to determine it from each file's extension
 * @param fileColumns additional columns that are extracted from the file's name
 * @param entity the template of the entity id
 * @param topic the template of the topic name
 * @param time the rule that computes the event time
 * @param location the columns of the location; null if publications have none
 * @param payload the rule that builds the payload
 * @param contentType the MQTT Content Type; null for none
 * @param qos the QoS of the publications
 * @param csv the dialect of CSV files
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
     * Parses a mapping for files from JSON.
     *
     * @throws InvalidMappingException with all problems that were found
     */
    public static Mapping parse(String json) throws InvalidMappingException {
        return MappingReader.ofFiles(json);
    }

    /**
     * Parses a mapping for a {@link RecordMapper} from JSON. By default, the event time is the Kafka record's
     * timestamp, and the payload is the record's value.
     *
     * @throws InvalidMappingException with all problems that were found
     */
    public static Mapping parseForRecords(String json) throws InvalidMappingException {
        return MappingReader.ofRecords(json);
    }

    /** Returns the default mapping for GPX files, in which each track is an entity. */
    public static Mapping gpx() throws InvalidMappingException {
        return parse("{\"format\": \"gpx\"}");
    }

    /** Reads a mapping from a file of UTF-8 JSON. */
    public static Mapping load(Path file) throws IOException, InvalidMappingException {
        return parse(Files.readString(file));
    }

    EntityId entityOf(Row row) throws BadLineException {
        String id = entity.fill(row::text);
        try {
            EntityId valid = EntityId.of(id);
            requireDeliverable(Kind.ENTITY, "entity id", id);
            return valid;
        } catch (IllegalArgumentException e) {
            throw new BadLineException(Kind.ENTITY, String.valueOf(e.getMessage()));
        }
    }

    TopicName topicOf(Row row) throws BadLineException {
        String text = topic.fill(row::text);
        TopicName name;
        try {
            name = TopicName.parse(text);
        } catch (IllegalArgumentException e) {
            throw new BadLineException(Kind.TOPIC, String.valueOf(e.getMessage()));
        }
        if (name.isReserved()) {
            throw new BadLineException(Kind.TOPIC, "topic name '" + name + "' begins with $");
        }
        if (text.startsWith(TopicName.NAMED)) {
            throw new BadLineException(Kind.TOPIC, "topic name '" + name + "' begins with " + TopicName.NAMED);
        }
        requireDeliverable(Kind.TOPIC, "topic name", text);
        return name;
    }

    /**
     * Rejects control characters and Unicode noncharacters. Clients may treat them as a protocol error (MQTT 5.0
     * §1.5.4), so an edge would not deliver the publication.
     */
    private static void requireDeliverable(Kind kind, String what, String text) throws BadLineException {
        for (int i = 0; i < text.length(); i++) {
            int c = text.codePointAt(i);
            if (Character.isISOControl(c) || Utf16.isNoncharacter(c)) {
                throw new BadLineException(
                        kind, "%s has the control character or noncharacter U+%04X at index %d".formatted(what, c, i));
            }
        }
    }

    @Nullable
    Location locationOf(Row row) throws BadLineException {
        return location == null ? null : location.of(row);
    }

    /** Returns the format that the mapping specifies, or else the format that the file's extension implies. */
    LineFormat formatOf(Path file) {
        return format == null ? LineFormat.of(file) : format;
    }

    /** Returns the encoding of a file's lines: the configured encoding for CSV, and UTF-8 for the other formats. */
    Charset encodingOf(Path file) {
        return formatOf(file) == LineFormat.CSV ? csv.encoding() : StandardCharsets.UTF_8;
    }

    /**
     * Returns the columns that the mapping reads from each line. Columns that come from the file's name are excluded.
     */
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
