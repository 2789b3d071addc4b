package io.hereabouts.cli.console;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.ObjectNode;
import com.fasterxml.jackson.databind.util.RawValue;
import io.hereabouts.cli.common.Findings;
import io.hereabouts.cli.common.InputException;
import io.hereabouts.cli.common.Json;
import io.hereabouts.cli.common.Plural;
import io.hereabouts.cli.common.TextTable;
import io.hereabouts.console.export.CsvTable;
import io.hereabouts.console.export.Export;
import io.hereabouts.console.ogc.StateExport;
import java.time.Instant;
import java.time.ZoneId;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.Callable;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/**
 * The command {@code state}, which queries the latest state of entities through the console's HTTP API. It reads all
 * pages of a result.
 */
@Command(
        name = "state",
        description = {
            "Shows the last position and values of entities.",
            "Shows the latest state of one entity, or of all entities that the options select. The"
                    + " command asks the console over HTTP, so a tracker and a console must be running. See"
                    + " docs/guides/state.md."
        },
        footer = {
            "hereabouts state van/7",
            "hereabouts state --near 13.4,52.5 --limit 3",
            "hereabouts state --at 2024-03-04T09:10Z --max-age 300",
            "hereabouts state --prefix van/ --filter 'payload.speed > 50'",
            "hereabouts state --category detector -o detectors.csv"
        })
public final class StateCommand implements Callable<Integer> {

    private static final int DEFAULT_NEAREST = 10;
    private static final int MAX_PAYLOAD_CHARACTERS = 60;

    /**
     * The number of entities per request. Even with the longest ids, a request to forget this many entities is within
     * the console's size limit.
     */
    private static final int PAGE_SIZE = 2_000;

    @Mixin
    private ConsoleClient console;

    @Mixin
    private Findings findings;

    @Parameters(arity = "0..1", paramLabel = "ENTITY", description = "id of the entity to show")
    private @Nullable String entity;

    @Option(
            names = "--at",
            paramLabel = "TIME",
            description = "show the recorded state at this past time, such as 2024-03-04T09:00Z, or 2024-03-04T10:00 in"
                    + " the local time zone; --max-age then counts from that time")
    private @Nullable String at;

    @Mixin
    private SelectionOptions entities;

    @Option(
            names = "--inside",
            paramLabel = "SITE",
            description = "only entities that are inside this geofence of a geofence collection, according to the"
                    + " tracker's events")
    private @Nullable String inside;

    @Option(
            names = "--near",
            paramLabel = "LON,LAT",
            description =
                    "sort the entities by their distance from this point, which is also the center of --within 'AROUND (meters)'")
    private @Nullable String near;

    @Option(
            names = "--max-age",
            paramLabel = "SECONDS",
            description = "only entities whose fix, or else newest payload, is at most this old")
    private @Nullable String maxAge;

    @Option(
            names = "--filter",
            paramLabel = "CEL",
            description = "only entities whose newest values satisfy this expression, such as 'payload.speed > 50'")
    private @Nullable String filter;

    @Option(names = "--silent", description = "only entities that a silence rule has reported as silent")
    private boolean silent;

    @Option(names = "--alarmed", description = "only entities that have a raised alarm")
    private boolean alarmed;

    @Option(
            names = "--limit",
            paramLabel = "N",
            description = "show at most this many entities; default: all, or " + DEFAULT_NEAREST + " with --near")
    private @Nullable Integer limit;

    @Option(
            names = "--format",
            paramLabel = "FORMAT",
            description = "table (default), csv for programs, or excel-csv for spreadsheets")
    private @Nullable String format;

    @Mixin
    private OutputOption output;

    @Option(names = "--forget", description = "delete the state of the selected entities instead of showing it")
    private boolean forget;

    @Option(names = "--history", description = "with --forget, also erase the recorded messages, visits and events")
    private boolean history;

    @Option(
            names = "--all",
            description = "confirm that --forget without other options deletes the state of all entities")
    private boolean all;

    private record Forgotten(long forgotten) {}

    private record Row(
            String distance,
            String entity,
            @Nullable String name,
            String place,
            String time,
            String geofences,
            List<String> others) {}

    private final Set<String> warned = new HashSet<>();

    @Override
    public Integer call() throws Exception {
        Map<String, String> selection = selection();
        boolean selects = !selection.isEmpty() || entities.hasNeighborhood();
        if (entity != null && (selects || limit != null || all)) {
            throw new InputException("give either an entity id, or options that select entities");
        }
        if (limit != null && limit < 1) {
            throw new InputException("--limit is " + limit + ", expected at least 1");
        }
        if (forget && entity == null && !selects && !all) {
            throw new InputException("--forget needs an entity id, an option that selects entities, or --all");
        }
        if (history && !forget) {
            throw new InputException("--history needs --forget; to read the history, use 'hereabouts history'");
        }
        if (at != null && forget) {
            throw new InputException("give either --at or --forget; only the present state can be forgotten");
        }
        String csv = csvFormat();
        Map<String, String> time = at == null
                ? Map.of()
                : Map.of(
                        "at",
                        TimeRangeOptions.time("--at", at, ZoneId.systemDefault())
                                .toString());
        if (entity != null && history) {
            return erase(entity);
        }
        if (entity != null) {
            String url = "/api/state/" + ConsoleClient.escaped(entity) + ConsoleClient.query(time);
            JsonNode feature = warn(Export.readPatiently(() -> console.send("GET", url, "")));
            if (csv != null) {
                return export(csv, new Export.Page(List.of(feature), null), _ -> new Export.Page(List.of(), null));
            }
            return forget
                    ? reportForgotten(forget(List.of(feature)))
                    : findings.report(feature, details(feature), true);
        }
        if (forget
                && !entities.hasNeighborhood()
                && limit == null
                && Set.of("prefix").containsAll(selection.keySet())) {
            String body = Json.of(Map.of("prefix", selection.getOrDefault("prefix", ""), "history", history));
            return reportForgotten(warn(console.send("POST", "/api/state/forget", body))
                    .path("forgotten")
                    .asInt());
        }
        selection.putAll(time);
        return csv == null ? search(selection) : export(csv, selection);
    }

    /** Returns {@code csv} or {@code excel-csv}, or null for the usual output. */
    private @Nullable String csvFormat() throws InputException {
        String chosen = format == null ? output.defaultFormat() : format;
        if (chosen.equals("table") && !output.isGiven()) {
            return null;
        }
        if (!List.of("csv", "excel-csv").contains(chosen)) {
            throw new InputException("the format is '" + chosen + "', expected csv or excel-csv; for JSON, use --json");
        }
        if (forget || findings.isJson()) {
            throw new InputException("give either --format and --output, or " + (forget ? "--forget" : "--json"));
        }
        return chosen;
    }

    private int export(String csv, Map<String, String> parameters) throws Exception {
        String descriptor = entities.descriptor();
        // The pages are read twice, so each cursor begins with the number of entities before it.
        Export.Source pages = position -> {
            String[] countAndAfter = position.split(" ", 2);
            int before = Integer.parseInt(countAndAfter[0]);
            JsonNode page = page(parameters, descriptor, countAndAfter[1], before);
            List<JsonNode> found = page.path("features").valueStream().toList();
            int count = before + found.size();
            return new Export.Page(
                    found,
                    page.hasNonNull("next") && count < wanted()
                            ? count + " " + page.path("next").asText()
                            : null);
        };
        return export(csv, Export.readPatiently(() -> pages.read("0 ")), pages);
    }

    private int export(String csv, Export.Page first, Export.Source rest) throws Exception {
        output.write(out -> new StateExport(CsvTable.of(csv, out, ZoneId.systemDefault()), near != null), first, rest);
        return 0;
    }

    private int wanted() {
        return Objects.requireNonNullElse(limit, near == null ? Integer.MAX_VALUE : DEFAULT_NEAREST);
    }

    /**
     * @param after empty for the first page
     * @param count the number of entities on the pages before
     */
    private JsonNode page(Map<String, String> selection, @Nullable String descriptor, String after, int count)
            throws Exception {
        Map<String, String> parameters = new LinkedHashMap<>(selection);
        parameters.put("limit", String.valueOf(Math.min(PAGE_SIZE, wanted() - count)));
        if (!after.isEmpty()) {
            parameters.put("after", after);
        }
        String url = "/api/state" + ConsoleClient.query(parameters);
        return warn(descriptor == null ? console.send("GET", url, "") : console.send("POST", url, descriptor));
    }

    private Map<String, String> selection() throws InputException {
        Map<String, String> parameters = entities.parameters();
        Optional.ofNullable(inside).ifPresent(text -> parameters.put("inside", text));
        Optional.ofNullable(near).ifPresent(text -> parameters.put("near", text));
        Optional.ofNullable(maxAge).ifPresent(text -> parameters.put("max-age", text));
        Optional.ofNullable(filter).ifPresent(text -> parameters.put("filter", text));
        if (silent) {
            parameters.put("silent", "true");
        }
        if (alarmed) {
            parameters.put("alarmed", "true");
        }
        return parameters;
    }

    private int search(Map<String, String> parameters) throws Exception {
        String descriptor = entities.descriptor();
        // The features are stored as JSON text, which needs a tenth of the memory of parsed nodes.
        ArrayNode features = JsonNodeFactory.instance.arrayNode();
        List<Row> rows = new ArrayList<>();
        int count = 0;
        String after = "";
        JsonNode page;
        do {
            page = page(parameters, descriptor, after, count);
            List<JsonNode> found = page.path("features").valueStream().toList();
            count += found.size();
            if (forget) {
                forget(found);
            } else if (findings.isJson()) {
                found.forEach(feature -> features.addRawValue(new RawValue(feature.toString())));
            } else {
                found.forEach(feature -> rows.add(row(feature)));
            }
            after = page.path("next").asText();
        } while (page.hasNonNull("next") && count < wanted());
        if (forget) {
            return reportForgotten(count);
        }
        ObjectNode collection = JsonNodeFactory.instance.objectNode().put("type", "FeatureCollection");
        collection.set("features", features);
        collection.setAll(((ObjectNode) page).deepCopy().retain("behind", "at", "since", "recording", "totals"));
        JsonNode totals = page.path("totals");
        List<String> lines = new ArrayList<>(count == 0 ? List.of() : table(rows));
        lines.add(Plural.entities(count) + "; " + timeliness(page));
        if (count == 0 && inside != null) {
            lines.add("if " + inside + " is in no geofence collection, use --within 'ENTITY (" + inside + ")' instead");
        }
        if (totals.path("silent").asInt() > 0 || totals.path("alarmed").asInt() > 0) {
            lines.add(texts(totals, "of all entities: %s silent, %s with a raised alarm", "silent", "alarmed"));
        }
        return findings.report(collection, lines, true);
    }

    private int forget(List<JsonNode> features) throws Exception {
        List<String> ids =
                features.stream().map(feature -> feature.path("id").asText()).toList();
        if (!ids.isEmpty()) {
            console.send("POST", "/api/state/forget", Json.of(Map.of("entities", ids, "history", history)));
        }
        return ids.size();
    }

    /** Erases even an unknown entity, because a history can outlast a state that has expired or was forgotten. */
    private int erase(String id) throws Exception {
        String path = "/api/state/" + ConsoleClient.escaped(id);
        boolean isUnknown = console.exchange("GET", path, "", Map.of()).statusCode() == 404;
        console.send("DELETE", path + "?history=true", "");
        if (isUnknown) {
            findings.warn("'" + id + "' has no latest state; if the id is misspelled, nothing is erased");
        }
        return reportForgotten(isUnknown ? 0 : 1);
    }

    private int reportForgotten(int count) {
        String line = "forgot " + Plural.entities(count) + (history ? ", and asked to erase the history" : "");
        return findings.report(new Forgotten(count), List.of(line), true);
    }

    private JsonNode warn(JsonNode answer) {
        answer.path("warnings")
                .valueStream()
                .map(JsonNode::asText)
                .filter(warned::add)
                .forEach(findings::warn);
        return answer;
    }

    private List<String> table(List<Row> rows) {
        boolean hasNames = rows.stream().anyMatch(row -> row.name() != null);
        Row headings = new Row(
                "DISTANCE",
                "ENTITY",
                "NAME",
                "PLACE",
                "EVENT TIME",
                "GEOFENCES",
                List.of("SILENT", "ALARMS", "VALUES"));
        TextTable table = new TextTable().row(shown(headings, hasNames));
        rows.forEach(row -> table.row(shown(row, hasNames)));
        return table.lines();
    }

    private static Row row(JsonNode feature) {
        JsonNode properties = feature.path("properties");
        String payload = StateValues.line(properties.path("payloads"));
        return new Row(
                Math.round(properties.path("distance").asDouble()) + " m",
                feature.path("id").asText(),
                properties.path("name").textValue(),
                place(feature.path("geometry")),
                properties.path("eventTime").asText("-").replaceFirst("\\.\\d+", ""),
                joined(properties.path("geofences").findValuesAsText("geofence").stream()),
                List.of(
                        joined(properties.path("silent").valueStream().map(JsonNode::asText)),
                        joined(properties.path("alarms").findValuesAsText("rule").stream()),
                        payload.length() > MAX_PAYLOAD_CHARACTERS
                                ? payload.substring(0, MAX_PAYLOAD_CHARACTERS) + "…"
                                : payload));
    }

    /** Returns those cells of a row that the answer can fill. A past state does not list geofences. */
    private Object[] shown(Row row, boolean hasNames) {
        List<String> cells = new ArrayList<>(near == null ? List.of() : List.of(row.distance()));
        cells.add(row.entity());
        if (hasNames) {
            cells.add(Objects.toString(row.name(), "-"));
        }
        Collections.addAll(cells, row.place(), row.time());
        if (at == null) {
            cells.add(row.geofences());
        }
        cells.addAll(row.others());
        return cells.toArray();
    }

    private static List<String> details(JsonNode feature) {
        JsonNode properties = feature.path("properties");
        String place = place(feature.path("geometry"));
        if (properties.hasNonNull("accuracy")) {
            place += " ± " + properties.path("accuracy").asText() + " m";
        }
        if (properties.hasNonNull("fixTime")) {
            place += " at " + properties.path("fixTime").asText();
        } else if (feature.hasNonNull("geometry")) {
            place += " in the world model";
        }
        // The arrival of a late or replayed message can be after the past time.
        String arrival = feature.has("at") ? "recorded" : "last heard";
        TextTable table = new TextTable().row("entity", feature.path("id").asText());
        if (properties.hasNonNull("name")) {
            table.row("name", properties.path("name").asText());
        }
        table.row("place", place).row(arrival, properties.path("lastHeard").asText("never"));
        properties.path("categories").forEach(each -> table.row("category", each.asText()));
        properties.path("silent").forEach(each -> table.row("silent", each.asText()));
        for (JsonNode each : properties.path("alarms")) {
            String format = each.hasNonNull("geofence") ? "%s at %s since %s" : "%1$s since %3$s";
            table.row("alarm", texts(each, format, "rule", "geofence", "since"));
        }
        for (JsonNode each : properties.path("geofences")) {
            table.row("geofence", texts(each, "%s of %s since %s", "geofence", "collection", "since"));
        }
        Instant now = feature.has("at") ? Instant.parse(feature.path("at").asText()) : Instant.now();
        for (JsonNode each : properties.path("payloads")) {
            table.row("topic", texts(each, "%s at %s", "topic", "time"));
            StateValues.addRows(table, each, now);
        }
        if (properties.path("payloads").isNull()) {
            table.row("values", "(not in the console's memory)");
        }
        return table.row("state", timeliness(feature)).lines();
    }

    private static String texts(JsonNode object, String format, String... fields) {
        return String.format(
                format,
                Stream.of(fields).map(field -> object.path(field).asText()).toArray());
    }

    private static String place(JsonNode geometry) {
        String type = geometry.path("type").asText("-");
        return type.equals("Point")
                ? geometry.at("/coordinates/0").asText() + ","
                        + geometry.at("/coordinates/1").asText()
                : type;
    }

    private static String joined(Stream<String> texts) {
        String joined = texts.distinct().collect(Collectors.joining(","));
        return joined.isEmpty() ? "-" : joined;
    }

    private static String timeliness(JsonNode answer) {
        if (answer.has("at")) {
            return texts(answer, "at %s, as recorded since %s", "at", "since");
        }
        JsonNode records = answer.at("/behind/records");
        return records.isNumber()
                ? Plural.of(records.asLong(), "record", "records") + " behind"
                : "an unknown number of records behind";
    }
}
