package io.hereabouts.connectors.replay;

import io.hereabouts.model.text.Template;
import io.hereabouts.model.text.TimeFormat;
import io.hereabouts.runtime.settings.InvalidDocumentException;
import io.hereabouts.runtime.settings.StrictObject;
import java.nio.charset.Charset;
import java.nio.charset.IllegalCharsetNameException;
import java.nio.charset.StandardCharsets;
import java.nio.charset.UnsupportedCharsetException;
import java.time.ZoneId;
import java.time.ZoneOffset;
import java.util.Arrays;
import java.util.HashSet;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Function;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** Reads a {@link Mapping} from JSON, and reports all of its problems together. Stateless. */
final class MappingReader {

    private static final List<String> CSV_KEYS = List.of("decimal", "encoding", "header", "quote", "separator");

    private static final String GPX_DEFAULTS =
            """
            {"entity": "{file}/{track}",
             "topic": "tracks/{file}/{track}",
             "time": {"columns": ["time"], "format": "iso", "zone": "UTC"},
             "location": {"lon": "lon", "lat": "lat"},
             "payload": {"columns": ["lat", "lon", "ele"], "time": "time"}}""";

    private static final String RECORD_TIME =
            """
            {"time": {"columns": ["kafka.timestamp"], "format": "epoch-millis"}}""";

    private static final String RECORD_PAYLOAD =
            """
            {"payload": {"template": "{kafka.value}"}, "contentType": "application/json"}""";

    private MappingReader() {}

    static Mapping ofFiles(String text) throws InvalidMappingException {
        return read(text, root -> {
            if (root.is("format", "gpx")) {
                root.addDefaults(GPX_DEFAULTS);
            }
            return mapping(root);
        });
    }

    static Mapping ofRecords(String text) throws InvalidMappingException {
        return read(text, root -> {
            if (root.has("fileName")) {
                root.problem("fileName", "is allowed only for files");
            }
            if (root.has("format") && !root.is("format", "ndjson")) {
                root.problem("format", "expected none, since Kafka records are JSON or Avro");
            }
            root.addDefaults(RECORD_TIME);
            if (!root.has("payload")) {
                root.addDefaults(RECORD_PAYLOAD);
            }
            return mapping(root);
        });
    }

    private static Mapping read(String text, Function<StrictObject, @Nullable Mapping> reader)
            throws InvalidMappingException {
        try {
            return StrictObject.readJson(text, "'entity' and 'topic'", reader);
        } catch (InvalidDocumentException e) {
            throw new InvalidMappingException(e.problems());
        }
    }

    private static @Nullable Mapping mapping(StrictObject root) {
        root.require("entity", "topic", "time", "payload");
        LineFormat format = root.has("format") ? format(root) : null;
        FileColumns fileColumns = root.parsed("fileName", FileColumns::parse).orElse(FileColumns.NONE);
        Template entity = root.parsed("entity", Template::parse).orElse(null);
        Template topic = root.parsed("topic", Template::parse).orElse(null);
        if (topic != null && topic.toString().matches(".*[+#].*")) {
            root.problem("topic", "'" + topic + "' has a wildcard, expected a topic name");
        }
        EventTimes time = root.object("time").flatMap(MappingReader::time).orElse(null);
        LocationColumns location =
                root.object("location").map(MappingReader::location).orElse(null);
        PayloadForm payload =
                root.object("payload").flatMap(MappingReader::payload).orElse(null);
        String contentType =
                root.text("contentType").orElse(payload instanceof PayloadForm.Json ? "application/json" : null);
        int qos = Integer.parseInt(root.oneOf("qos", "1", "0", "2"));
        CsvFormat csv = csv(root);
        root.refuseUnknownKeys();
        if (entity == null || topic == null || time == null || payload == null) {
            return null;
        }
        var mapping = new Mapping(format, fileColumns, entity, topic, time, location, payload, contentType, qos, csv);
        if (!csv.header().isEmpty() && !csv.header().containsAll(mapping.columns())) {
            Set<String> missing = mapping.columns();
            csv.header().forEach(missing::remove);
            root.problem("header", "lacks " + String.join(", ", missing));
        }
        return mapping;
    }

    private static LineFormat format(StrictObject root) {
        String name = root.oneOf("format", "csv", "gpx", "ndjson");
        if (!name.equals("csv")) {
            CSV_KEYS.stream().filter(root::has).forEach(key -> root.problem(key, "is allowed only with format csv"));
        }
        return LineFormat.valueOf(name.toUpperCase(Locale.ROOT));
    }

    private static CsvFormat csv(StrictObject root) {
        char separator = root.parsed("separator", MappingReader::character).orElse(',');
        char quote = root.parsed("quote", MappingReader::character).orElse('"');
        if (separator == quote) {
            root.problem("quote", "must differ from the separator");
        }
        boolean comma = root.oneOf("decimal", ".", ",").equals(",");
        Charset encoding = root.parsed("encoding", MappingReader::encoding).orElse(StandardCharsets.UTF_8);
        return new CsvFormat(separator, quote, encoding, comma, columnNames(root, "header"));
    }

    private static Optional<EventTimes> time(StrictObject time) {
        List<String> columns = columnNames(time.require("columns", "format"), "columns");
        ZoneId zone = time.parsed("zone", TimeFormat::zone).orElse(ZoneOffset.UTC);
        boolean shiftGaps = time.oneOf("gap", "refuse", "shift").equals("shift");
        Overlap overlap = Overlap.valueOf(
                time.oneOf("overlap", "order", "earlier", "later").toUpperCase(Locale.ROOT));
        time.refuseUnknownKeys();
        return time.parsed("format", TimeFormat::of).map(format -> {
            if (format.hasLocalTimes()) {
                time.require("zone");
            } else if (time.has("zone")) {
                time.problem("zone", format + " needs none");
            }
            return new EventTimes(columns, format, zone, shiftGaps, overlap);
        });
    }

    private static LocationColumns location(StrictObject location) {
        var columns = new LocationColumns(location.needed("lon"), location.needed("lat"));
        location.refuseUnknownKeys();
        return columns;
    }

    private static Optional<PayloadForm> payload(StrictObject payload) {
        Optional<Template> template = payload.parsed("template", Template::parse);
        List<String> columns = columnNames(payload, "columns");
        Set<String> numbers = new TreeSet<>(columnNames(payload, "numbers"));
        String timeKey = payload.text("time").orElse("");
        payload.refuseUnknownKeys();
        if (payload.has("template") == payload.has("columns")) {
            payload.problem("", "expected either 'columns' or 'template'");
            return Optional.empty();
        }
        if (payload.has("template")) {
            Stream.of("time", "numbers")
                    .filter(payload::has)
                    .forEach(key -> payload.problem(key, "is allowed only with 'columns'"));
            return template.map(PayloadForm.Text::new);
        }
        numbers.stream()
                .filter(column -> !columns.contains(column))
                .forEach(column -> payload.problem("numbers", "'" + column + "' is not one of the columns"));
        List<String> keys = columns.stream().map(PayloadForm.Json::key).toList();
        if (keys.contains(timeKey)) {
            payload.problem("time", "'" + timeKey + "' is already the name of a column");
        }
        if (new HashSet<>(keys).size() < new HashSet<>(columns).size()) {
            payload.problem("columns", "two pointers end in the same name");
        }
        return Optional.of(new PayloadForm.Json(columns, numbers, timeKey));
    }

    private static List<String> columnNames(StrictObject parent, String key) {
        List<String> names = parent.texts(key);
        if (new HashSet<>(names).size() < names.size()) {
            parent.problem(key, "names a column twice");
        }
        return names;
    }

    private static Charset encoding(String name) {
        try {
            Charset charset = Charset.forName(name);
            if (charset.canEncode() && Arrays.equals("\r\n;,\"".getBytes(charset), new byte[] {13, 10, 59, 44, 34})) {
                return charset;
            }
            throw new IllegalArgumentException(name + " is not a superset of ASCII");
        } catch (IllegalCharsetNameException | UnsupportedCharsetException e) {
            throw new IllegalArgumentException(
                    "'" + name + "' is not known, expected one such as UTF-8 or ISO-8859-1", e);
        }
    }

    private static char character(String text) {
        if (!text.matches("[\\p{ASCII}&&[^\r\n]]")) {
            throw new IllegalArgumentException("expected one ASCII character, found '" + text + "'");
        }
        return text.charAt(0);
    }
}
