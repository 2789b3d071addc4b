package io.hereabouts.cli.console;

import com.fasterxml.jackson.databind.JsonNode;
import io.hereabouts.cli.common.Plural;
import io.hereabouts.cli.common.TextTable;
import io.hereabouts.console.export.Export;
import io.hereabouts.console.history.Listing;
import io.hereabouts.console.history.PayloadCells;
import io.hereabouts.model.text.Decimals;
import io.hereabouts.model.text.Excerpt;
import io.hereabouts.table.CsvWriter.Cell;
import java.io.IOException;
import java.io.PrintWriter;
import java.math.MathContext;
import java.time.Duration;
import java.time.Instant;
import java.time.ZoneId;
import java.time.format.DateTimeFormatter;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.stream.Stream;

/** Prints a list of the history as a table for people, with local times and rounded numbers. */
final class HistoryTable implements Export {

    private static final int MAX_PAYLOAD_CHARACTERS = 60;

    /** The rows that are aligned under one heading, which bounds the memory of a long table. */
    private static final int BLOCK_ROWS = 10_000;

    private static final MathContext MEAN_DIGITS = MathContext.DECIMAL32;

    /** Shows large counts exactly, but hides the rounding error of a sum such as 0.1 + 0.2. */
    private static final MathContext SUM_DIGITS = new MathContext(15);

    /** Hides the rounding error of a difference of large readings, such as 81234.6 - 81234.5. */
    private static final MathContext INCREASE_DIGITS = new MathContext(9);

    private final Listing listing;
    private final List<String> columns;
    private final List<String> fields;
    private final TimeRangeOptions.Range range;
    private final DateTimeFormatter times;
    private final PrintWriter out;
    private TextTable table = new TextTable();
    private int unprinted;
    private long count;

    HistoryTable(Listing listing, JsonNode answer, TimeRangeOptions.Range range, ZoneId zone, PrintWriter out) {
        this.listing = listing;
        this.range = answer.has("from")
                ? new TimeRangeOptions.Range(
                        Instant.parse(answer.path("from").asText()),
                        Instant.parse(answer.path("to").asText()))
                : range;
        this.fields = answer.path("fields").valueStream().map(JsonNode::asText).toList();
        this.times = DateTimeFormatter.ofPattern("uuuu-MM-dd'T'HH:mm:ssXXX", Locale.ROOT)
                .withZone(zone);
        this.out = out;
        this.columns = switch (listing) {
            case TRACK -> List.of("time", "lon", "lat", "topic", "payload");
            case VISITS ->
                List.of("entity", "entityName", "geofence", "geofenceName", "collection", "entered", "left", "seconds");
            case ENTITIES -> List.of("entity", "first", "last", "fixes");
            case SERIES ->
                listing.columns(answer).stream()
                        .filter(column -> !valueOf(column).equals("weight"))
                        .toList();
            case MESSAGES ->
                fields.isEmpty()
                        ? List.of("entity", "time", "topic", "lon", "lat", "payload")
                        : List.of("entity", "time", "topic", "lon", "lat");
            case DAYS -> listing.columns(answer);
            case EVENTS -> List.of("time", "event", "rule", "entity", "entityName", "geofence", "geofenceName");
        };
    }

    @Override
    public void write(List<? extends JsonNode> items) throws IOException {
        for (JsonNode item : items) {
            if (unprinted++ == 0) {
                table.row(Stream.concat(columns.stream().map(HistoryTable::heading), fields.stream())
                        .toArray());
            }
            List<String> cells = new ArrayList<>();
            columns.forEach(column -> cells.add(cell(item, column)));
            if (!fields.isEmpty()) {
                PayloadCells payload = PayloadCells.of(listing, item);
                fields.forEach(field -> cells.add(textOf(payload.cell(field))));
            }
            table.row(cells.toArray());
        }
        count += items.size();
        if (unprinted > BLOCK_ROWS) {
            printBlock();
        }
    }

    private static String textOf(Cell cell) {
        return switch (cell) {
            case Cell.Numeral(String digits) -> digits;
            case Cell.Text(String text) -> text.isEmpty() ? "-" : Excerpt.of(text, MAX_PAYLOAD_CHARACTERS);
        };
    }

    private void printBlock() {
        if (unprinted > 0) {
            table.lines().forEach(out::println);
        }
        table = new TextTable();
        unprinted = 0;
    }

    @Override
    public void finish() {
        printBlock();
        String found = switch (listing) {
            case TRACK -> Plural.of(count, "fix", "fixes");
            case VISITS -> Plural.of(count, "visit", "visits");
            case ENTITIES -> Plural.entities(count);
            case SERIES -> Plural.of(count, "step", "steps");
            case MESSAGES -> Plural.of(count, "message", "messages");
            case DAYS -> Plural.of(count, "day", "days");
            case EVENTS -> Plural.of(count, "event", "events");
        };
        out.println(found + " from " + times.format(range.from()) + " to " + times.format(range.to()));
    }

    private static String heading(String column) {
        return switch (column) {
            case "entityName" -> "ENTITY NAME";
            case "geofenceName" -> "GEOFENCE NAME";
            case "firstFix" -> "FIRST FIX";
            case "lastFix" -> "LAST FIX";
            case "visitSeconds" -> "AT GEOFENCES";
            default -> column.replaceFirst("\\bseconds$", "duration").toUpperCase(Locale.ROOT);
        };
    }

    /** Returns {@code mean} for the column {@code speed.mean} of a series with several fields. */
    private static String valueOf(String column) {
        return column.substring(column.lastIndexOf('.') + 1);
    }

    private String cell(JsonNode item, String column) {
        JsonNode value = listing.cell(item, column);
        if (column.equals("payload")) {
            return Excerpt.of(
                    StateValues.payload(listing == Listing.TRACK ? item.path("properties") : item),
                    MAX_PAYLOAD_CHARACTERS);
        }
        if (value.isNull() || value.isMissingNode()) {
            return "-";
        }
        if (Listing.isTime(column)) {
            return times.format(Instant.parse(value.asText()));
        }
        return switch (valueOf(column)) {
            case "seconds", "visitSeconds" -> clock(Duration.ofSeconds(value.asLong()));
            case "mean" -> rounded(value, MEAN_DIGITS);
            case "increase" -> rounded(value, INCREASE_DIGITS);
            case "distance" -> Math.round(value.asDouble()) + " m";
            case "sum" -> rounded(value, SUM_DIGITS);
            case "min", "max" -> Decimals.format(value.asDouble());
            default -> value.asText();
        };
    }

    private static String rounded(JsonNode number, MathContext digits) {
        return number.decimalValue().round(digits).stripTrailingZeros().toPlainString();
    }

    private static String clock(Duration stay) {
        return String.format(Locale.ROOT, "%d:%02d:%02d", stay.toHours(), stay.toMinutesPart(), stay.toSecondsPart());
    }
}
