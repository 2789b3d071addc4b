package io.hereabouts.cli.console;

import com.fasterxml.jackson.core.JsonGenerator;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.SerializationFeature;
import io.hereabouts.cli.common.Findings;
import io.hereabouts.cli.common.InputException;
import io.hereabouts.console.export.CsvTable;
import io.hereabouts.console.export.Export;
import io.hereabouts.console.history.Listing;
import io.hereabouts.schemas.json.JsonMappers;
import java.io.IOException;
import java.io.Writer;
import java.time.ZoneId;
import java.time.ZonedDateTime;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.Callable;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** What the subcommands of {@code history} share: their common options, and reading and printing all pages. */
abstract class HistoryQuery implements Callable<Integer> {

    private static final int PAGE_SIZE = 10_000;

    @Mixin
    private ConsoleClient console;

    @Mixin
    private Findings findings;

    @Mixin
    private TimeRangeOptions times;

    @Mixin
    private SelectionOptions selection;

    @Mixin
    private OutputOption output;

    @Option(
            names = "--format",
            paramLabel = "FORMAT",
            description = "table (default), json, csv for programs, excel-csv for spreadsheets, or gpx for a track")
    private @Nullable String format;

    private final Map<String, String> parameters = new LinkedHashMap<>();
    private final Set<String> warned = new HashSet<>();
    private List<String> fields = List.of();

    /** Adds a query parameter, unless its value is null. */
    final void parameter(String name, @Nullable Object value) {
        if (value != null) {
            parameters.put(name, value.toString());
        }
    }

    /** Adds the parameter {@code field} for each name. */
    final void fields(List<String> names) {
        fields = names;
    }

    /** Returns whether an option selects entities. */
    final boolean selects() {
        return selection.selects();
    }

    /** Starts the output for {@code --format gpx}, which only a track overrides. */
    Export gpx(Writer out) throws InputException, IOException {
        throw new InputException("--format gpx is only for 'history track' with the id of one entity");
    }

    /** Prints all pages of a list, and returns the exit code. */
    final int print(Listing listing, String path) throws Exception {
        String chosen = format != null ? format : findings.isJson() ? "json" : output.defaultFormat();
        if (findings.isJson() && !chosen.equals("json")) {
            throw new InputException("give either --json or --format");
        }
        if (!List.of("table", "json", "csv", "excel-csv", "gpx").contains(chosen)) {
            throw new InputException("--format is '" + chosen + "', expected table, json, csv, excel-csv or gpx");
        }
        ZonedDateTime now = ZonedDateTime.now(ZoneId.systemDefault());
        TimeRangeOptions.Range range = times.range(now);
        parameters.putAll(selection.parameters());
        parameter("from", range.from());
        parameter("to", range.to());
        parameter("limit", PAGE_SIZE);
        String descriptor = selection.descriptor();

        JsonNode first = Export.readPatiently(() -> read(path, descriptor));
        output.write(
                out -> switch (chosen) {
                    case "table" -> new HistoryTable(listing, first, range, now.getZone(), out);
                    case "json" -> new JsonExport(listing, first, out);
                    case "gpx" -> gpx(out);
                    default -> listing.csv(first, CsvTable.of(chosen, out, now.getZone()));
                },
                pageOf(listing, first),
                after -> {
                    parameter("after", after);
                    return pageOf(listing, read(path, descriptor));
                });
        return 0;
    }

    private static Export.Page pageOf(Listing listing, JsonNode answer) {
        return new Export.Page(
                answer.path(listing.member()).valueStream().toList(),
                answer.path("next").textValue());
    }

    private JsonNode read(String path, @Nullable String descriptor) throws Exception {
        String url = path
                + ConsoleClient.query(parameters)
                + fields.stream()
                        .map(name -> "&field=" + ConsoleClient.escaped(name))
                        .collect(Collectors.joining());
        JsonNode answer = descriptor == null ? console.send("GET", url, "") : console.send("POST", url, descriptor);
        Set<String> earlier = Set.copyOf(warned);
        for (JsonNode warning : answer.path("warnings")) {
            // Later pages repeat the warnings, with other numbers.
            String withoutNumbers = warning.asText().replaceAll("[\\d.]+", "");
            warned.add(withoutNumbers);
            if (!earlier.contains(withoutNumbers)) {
                findings.warn(warning.asText());
            }
        }
        return answer;
    }

    /** Prints the first page's answer with the items of all pages, without keeping these items in memory. */
    private static final class JsonExport implements Export {

        private final JsonGenerator json;

        JsonExport(Listing listing, JsonNode first, Writer out) throws IOException {
            json = JsonMappers.PLAIN
                    .rebuild()
                    .disable(SerializationFeature.FLUSH_AFTER_WRITE_VALUE)
                    .build()
                    .createGenerator(out);
            json.writeStartObject();
            for (Map.Entry<String, JsonNode> member : first.properties()) {
                if (!List.of("next", listing.member()).contains(member.getKey())) {
                    json.writeObjectField(member.getKey(), member.getValue());
                }
            }
            json.writeArrayFieldStart(listing.member());
        }

        @Override
        public void write(List<? extends JsonNode> items) throws IOException {
            for (JsonNode item : items) {
                json.writeTree(item);
            }
        }

        @Override
        public void finish() throws IOException {
            json.writeEndArray();
            json.writeEndObject();
            json.writeRaw('\n');
            json.flush();
        }
    }
}
