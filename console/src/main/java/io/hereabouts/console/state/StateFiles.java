package io.hereabouts.console.state;

import com.fasterxml.jackson.databind.JsonNode;
import io.hereabouts.console.export.CsvTable;
import io.hereabouts.console.export.Export;
import io.hereabouts.console.export.FileAnswers;
import io.hereabouts.console.http.Request;
import io.hereabouts.model.text.TimeFormat;
import io.hereabouts.runtime.http.HttpStatusException;
import java.time.ZoneId;
import java.time.ZoneOffset;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/** Answers a search of the state with a CSV file. Thread-safe. */
public record StateFiles(FileAnswers downloads, Columns columns) {

    public interface Columns {
        Export begin(CsvTable table, boolean hasDistances);
    }

    interface Search {
        JsonNode page(Map<String, String> parameters) throws Exception;
    }

    /**
     * Returns whether a request asks for a file.
     *
     * @throws HttpStatusException 400 if its format is unknown
     */
    static boolean isAskedFor(Request request) {
        String format = request.query("format");
        if (!List.of("", "json", "csv", "excel-csv").contains(format)) {
            throw new HttpStatusException(400, "format: is '" + format + "', expected one of json, csv, excel-csv");
        }
        return format.endsWith("csv");
    }

    /** Sends all pages, or only one if the request has a limit. */
    void send(Request request, Search search) throws Exception {
        String format = request.query("format");
        String zoneName = request.query("timeZone");
        ZoneId zone = zoneName.isEmpty() ? ZoneOffset.UTC : Request.parsed("timeZone", () -> TimeFormat.zone(zoneName));
        Map<String, String> parameters = new HashMap<>(request.parameters());
        boolean isWhole = parameters.putIfAbsent("limit", String.valueOf(QueryParser.MAX_LIMIT)) == null;
        JsonNode answer = search.page(parameters);
        Export.Page first = pageOf(answer);
        FileAnswers.warn(
                request,
                answer.path("warnings").valueStream().map(JsonNode::asText).toList());
        if (!isWhole && first.next() != null) {
            FileAnswers.linkToNext(request, first.next());
        }
        downloads.send(
                request,
                "state",
                format,
                out -> columns.begin(CsvTable.of(format, out, zone), parameters.containsKey("near")),
                isWhole ? first : new Export.Page(first.items(), null),
                after -> {
                    parameters.put("after", after);
                    return pageOf(search.page(parameters));
                });
    }

    private static Export.Page pageOf(JsonNode answer) {
        return new Export.Page(
                answer.path("features").valueStream().toList(),
                answer.path("next").textValue());
    }
}
