package io.hereabouts.console.history;

import com.fasterxml.jackson.databind.JsonNode;
import io.hereabouts.console.export.CsvTable;
import io.hereabouts.console.export.Export;
import java.util.List;
import java.util.Set;

/** The kinds of list that the history API returns, and their columns in a table. */
public enum Listing {
    TRACK("features", "time,lon,lat,topic,replayed,encoding,payload"),
    VISITS("visits", "entity,geofence,geofenceName,collection,entered,left,seconds,replayed,entityName"),
    ENTITIES("entities", "entity,first,last,fixes"),
    SERIES("series", "time"),
    MESSAGES("messages", "entity,entityName,time,topic,lon,lat,replayed,encoding"),
    DAYS("days", "entity,entityName,day,distance,firstFix,lastFix,visits,visitSeconds,visited"),
    EVENTS(
            "events",
            "time,event,rule,entity,geofence,geofenceName,since,distance,reason,replayed,late,payload,id,entityName");

    private static final Set<String> TIMES =
            Set.of("time", "entered", "left", "first", "last", "since", "firstFix", "lastFix");

    private final String member;
    private final String columns;

    Listing(String member, String columns) {
        this.member = member;
        this.columns = columns;
    }

    /** Returns the name of the member of a JSON answer that contains the items. */
    public String member() {
        return member;
    }

    /** Returns the columns for a JSON answer. Those of a series depend on its kind and its fields. */
    public List<String> columns(JsonNode answer) {
        return answer.has("columns")
                ? answer.path("columns").valueStream().map(JsonNode::asText).toList()
                : List.of(columns.split(",", -1));
    }

    /** Returns whether the cells of a column are times in ISO 8601. */
    public static boolean isTime(String column) {
        return TIMES.contains(column);
    }

    /** Returns the value that an item of a JSON answer has in a column. */
    public JsonNode cell(JsonNode item, String column) {
        if (this != TRACK) {
            return item.path(column);
        }
        return switch (column) {
            case "lon" -> item.path("geometry").path("coordinates").path(0);
            case "lat" -> item.path("geometry").path("coordinates").path(1);
            default -> item.path("properties").path(column);
        };
    }

    /** Starts a CSV file with the columns of a JSON answer, whose items are not written yet. */
    public Export csv(JsonNode answer, CsvTable table) {
        return this == MESSAGES ? new MessagesExport(answer, table) : new CsvExport(this, columns(answer), table);
    }
}
