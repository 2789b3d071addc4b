package io.hereabouts.history;

import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.ObjectNode;
import com.google.common.collect.Lists;
import com.google.common.collect.Maps;
import io.hereabouts.history.HistoryQueries.EventSelection;
import io.hereabouts.history.HistoryQueries.ListedEvent;
import io.hereabouts.model.entity.EntityPattern;
import io.hereabouts.model.entity.EntityScope;
import io.hereabouts.schemas.json.JsonMappers;
import java.sql.ResultSet;
import java.sql.SQLDataException;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Finds the newest events of a selection. It merges several queries that each read an index in the order of the times,
 * because a single query would sort all events of a busy rule or geofence. Not thread-safe.
 */
record EventSearch(Sql sql, EntityScope readable, EntityScope scope, EventSelection events) {

    private static final String COLUMNS =
            "time, id, publication_id, event, rule, entity, geofence, since, replayed, distance, reason, excerpt, late";

    private static final int IDS_PER_QUERY = 500;
    private static final int MAX_SEPARATE_ENTITIES = 300;
    private static final Comparator<ListedEvent> NEWEST_FIRST =
            Comparator.comparing(ListedEvent::cursor).reversed();

    List<ListedEvent> newest(Cursor.@Nullable Token token, int limit) throws SQLException {
        Cursor after = token == null
                ? null
                : token.find(
                        sql,
                        List.of(select(null).about(scope).where("time = ?", token.time())),
                        /* isNewestFirst= */ true);
        List<String> entities = fewEntities();
        Integer perRule = events.perRule();
        if (perRule == null && events.rule() == null) {
            return find(entities, null, null, after, limit);
        }
        List<ListedEvent> found = List.of();
        for (String rule : events.rule() == null ? rules(sql) : List.of(events.rule())) {
            for (String kind : distinct(sql, "event", rule)) {
                List<ListedEvent> ofKind = perRule == null
                        ? find(entities, rule, kind, after, limit)
                        : find(entities, rule, kind, null, perRule);
                found = merge(
                        found,
                        ofKind.stream()
                                .filter(each -> after == null || each.cursor().compareTo(after) < 0)
                                .toList(),
                        limit);
            }
        }
        return found;
    }

    static List<String> rules(Sql sql) throws SQLException {
        return distinct(sql, "rule", null);
    }

    /** Lists the values of a column with one search of the index for each value. */
    private static List<String> distinct(Sql sql, String column, @Nullable String rule) throws SQLException {
        List<String> values = new ArrayList<>();
        while (true) {
            Select next = new Select(column, "events")
                    .whereGiven("rule = ?", rule)
                    .where(column + " > ?", values.isEmpty() ? "" : values.getLast())
                    .then("ORDER BY " + column + " LIMIT 1");
            if (!values.addAll(sql.list(next, row -> row.getString(1)))) {
                return values;
            }
        }
    }

    /**
     * Returns the entities in the scope that have events, so that each gets a query of its own. One query for all of
     * them would sort all their events, which took four times as long for 100 entities with 200,000 events in SQLite.
     * Returns null if the reader is not limited, asks for one entity, or has too many entities.
     */
    private @Nullable List<String> fewEntities() throws SQLException {
        if (scope.isAll() || events.entity() != null) {
            return null;
        }
        List<String> found = new ArrayList<>();
        for (EntityPattern pattern : scope.patterns()) {
            String last = Select.lastIdOf(pattern);
            List<String> next = firstEntity("entity >= ?", pattern.text(), last);
            while (found.addAll(next)) {
                if (found.size() > MAX_SEPARATE_ENTITIES) {
                    return null;
                }
                next = firstEntity("entity > ?", next.get(0), last);
            }
        }
        return found;
    }

    private List<String> firstEntity(String lowerBound, String from, String last) throws SQLException {
        Select query = new Select("entity", "events").where(lowerBound + " AND entity <= ?", from, last);
        return sql.list(query.then("ORDER BY entity LIMIT 1"), row -> row.getString(1));
    }

    /** Finds the newest events of one rule and kind, of each of {@code entities} unless that list is null. */
    private List<ListedEvent> find(
            @Nullable List<String> entities,
            @Nullable String rule,
            @Nullable String kind,
            @Nullable Cursor after,
            int limit)
            throws SQLException {
        List<Select> queries = new ArrayList<>();
        if (entities != null) {
            entities.forEach(entity -> queries.add(select(after).where("entity = ?", entity)));
        } else {
            for (String role : events.entity() == null ? List.of("entity") : List.of("entity", "geofence")) {
                queries.add(select(after).about(scope).whereGiven(role + " = ?", events.entity()));
            }
        }
        // The concatenation keeps SQLite from choosing the index of the rules over that of an entity.
        String isOfRule = entities == null && events.entity() == null ? "rule = ?" : "rule || '' = ?";
        List<ListedEvent> found = List.of();
        for (Select query : queries) {
            query.whereGiven(isOfRule, rule)
                    .whereGiven("event = ?", kind)
                    .whereGiven(
                            "time >= ?",
                            found.size() < limit
                                    ? null
                                    : found.get(limit - 1).cursor().time())
                    .then("ORDER BY time DESC, id DESC LIMIT " + limit);
            found = merge(found, sql.list(query, this::event), limit);
        }
        return found;
    }

    private static List<ListedEvent> merge(List<ListedEvent> some, List<ListedEvent> others, int limit) {
        return Stream.concat(some.stream(), others.stream())
                .distinct()
                .sorted(NEWEST_FIRST)
                .limit(limit)
                .toList();
    }

    private Select select(@Nullable Cursor after) {
        Select query = new Select(COLUMNS, "events").atVisibleGeofence(readable);
        if (after != null) {
            query.where("time <= ? AND (time < ? OR id < ?)", after.time(), after.time(), after.sequence());
        }
        if (!events.range().equals(TimeRange.ALL)) {
            query.during(events.range());
        }

        if (events.arrivedSince() != null) {
            // Without the upper bound, SQLite would prefer to read all events in the order of their times.
            query.where("arrived >= ? AND arrived < ?", events.arrivedSince(), TimeRange.ALL.to());
        }
        return query;
    }

    private ListedEvent event(ResultSet row) throws SQLException {
        RecordedEvent event = new RecordedEvent(
                row.getString(3),
                row.getString(4),
                row.getString(5),
                row.getString(6),
                row.getString(7),
                sql.time(row, 1),
                sql.optionalTime(row, 8),
                row.getBoolean(9),
                row.getBoolean(13),
                (Double) row.getObject(10),
                row.getString(11),
                row.getString(12));
        return new ListedEvent(Cursor.read(sql, row), event);
    }

    static Map<ListedEvent, ObjectNode> members(Sql sql, List<ListedEvent> events, Set<String> names)
            throws SQLException {
        // SQLite reuses the id of an erased row, possibly for an entity that the reader may not see.
        Map<Map.Entry<Long, String>, ObjectNode> byIdAndEntity = new HashMap<>();
        for (List<ListedEvent> some : Lists.partition(events, IDS_PER_QUERY)) {
            Select query = new Select("id, payload, entity", "events")
                    .where(
                            "id IN " + Sql.placeholders(some.size()),
                            some.stream().map(each -> each.cursor().sequence()).toArray());
            sql.list(
                            query,
                            row -> Map.entry(
                                    Map.entry(row.getLong(1), row.getString(3)),
                                    payload(row).retain(names)))
                    .forEach(found -> byIdAndEntity.put(found.getKey(), found.getValue()));
        }
        return Maps.toMap(
                events,
                each -> byIdAndEntity.getOrDefault(
                        Map.entry(each.cursor().sequence(), each.event().entity()),
                        JsonNodeFactory.instance.objectNode()));
    }

    private static ObjectNode payload(ResultSet row) throws SQLException {
        try {
            return JsonMappers.WITH_PAYLOADS.readValue(row.getString(2), ObjectNode.class);
        } catch (JsonProcessingException e) {
            throw new SQLDataException("The payload of event " + row.getLong(1) + " is not a JSON object", e);
        }
    }
}
