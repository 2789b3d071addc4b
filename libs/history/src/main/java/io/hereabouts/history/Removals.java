package io.hereabouts.history;

import com.google.common.collect.Comparators;
import com.google.common.collect.Lists;
import com.google.common.collect.TreeMultimap;
import io.hereabouts.model.text.Sha256;
import java.sql.SQLException;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/**
 * Records when the tracker has forgotten entities. A past state must not have the values and alarms from before that
 * time, because the latest state did not have them either. Stateless.
 */
final class Removals {

    private static final int ENTITIES_PER_QUERY = 500;

    private Removals() {}

    /**
     * Returns a subquery for the time of an entity's last removal up to the time in its one parameter. The parameter is
     * not in the WHERE clause, because PostgreSQL could then search the index of the arrival times for each entity.
     *
     * @param entity the SQL expression of the entity's id
     */
    static String lastOf(String entity) {
        return "(SELECT max(CASE WHEN arrived <= ? THEN arrived END) FROM removals"
                + " WHERE is_prefix = false AND entity = " + entity + ")";
    }

    /**
     * Returns what stands in the place of the entity if a feed has removed an item, but the entity remains. No entity
     * id has a control character. The topic name is hashed, because an index limits the length of its keys.
     */
    static String keyOfItem(String entity, String topic) {
        return entity + '\u0001' + Sha256.shortHex(topic);
    }

    static void insert(Sql sql, List<Change.Removal> removals) throws SQLException {
        sql.batch(
                "INSERT INTO removals VALUES (?, ?, ?) ON CONFLICT DO NOTHING",
                removals,
                each -> List.of(each.entities().prefix(), each.entities().text(), each.arrived()));
        SizeLimit.countWithEvents(sql, removals, Change.Removal::arrived, SizeLimit::bytesOf);
    }

    /** Deletes some removals that are older than all that is kept. Returns false if there was none. */
    static boolean deleteExpired(Sql sql, Instant now) throws SQLException {
        Instant before = Recording.all(sql).stream()
                .map(each -> each.keptSince(now))
                .min(Comparator.naturalOrder())
                .orElse(Instant.EPOCH);
        return EventTables.delete(sql, "removals", "arrived < ?", before);
    }

    /**
     * Deletes some removals from before a time, to enforce the size limit. A removal stays as long as the history has
     * an older message, which would otherwise reappear in past states. Returns false if there was none to delete.
     */
    static boolean deleteEarly(Sql sql, Instant before) throws SQLException {
        Instant end = sql
                .list(
                        new Select(
                                "CASE WHEN kind IN ('FEED', 'FEED_DUPLICATES') THEN first_arrived ELSE first_time END",
                                "segments"),
                        row -> sql.time(row, 1))
                .stream()
                .reduce(before, Comparators::min);
        return EventTables.delete(sql, "removals", "arrived < ?", end);
    }

    /** Returns the times of the removals in a range, in milliseconds since 1970, by entity. */
    static TreeMultimap<String, Long> during(Sql sql, List<String> entities, TimeRange range) throws SQLException {
        TreeMultimap<String, Long> times = TreeMultimap.create();
        for (List<String> some : Lists.partition(entities, ENTITIES_PER_QUERY)) {
            Select ofEach = selectDuring(range)
                    .where("is_prefix = false AND entity IN " + Sql.placeholders(some.size()), some.toArray());
            sql.scan(ofEach, row -> {
                times.put(row.getString(1), sql.time(row, 2).toEpochMilli());
                return true;
            });
        }
        sql.scan(selectDuring(range).where("is_prefix = true"), row -> {
            String prefix = row.getString(1);
            long arrived = sql.time(row, 2).toEpochMilli();
            entities.stream().filter(id -> id.startsWith(prefix)).forEach(id -> times.put(id, arrived));
            return true;
        });
        return times;
    }

    private static Select selectDuring(TimeRange range) {
        return new Select("entity, arrived", "removals")
                .where("arrived >= ? AND arrived < ?", range.from(), range.to());
    }

    /** Returns the last removal up to a time, for those of the entities that have one. */
    static Map<String, Instant> last(Sql sql, List<String> entities, Instant at) throws SQLException {
        Map<String, Instant> last = new HashMap<>();
        String ofEach = "(WITH listed (id) AS (%s) SELECT id, %s AS arrived FROM listed) found"
                .formatted(Sql.rows(entities.size(), 1), lastOf("id"));
        List<Object> values = new ArrayList<>(entities);
        values.add(at);
        sql.scan(new Select("id, arrived", ofEach, values).where("arrived IS NOT NULL"), row -> {
            last.put(row.getString(1), sql.time(row, 2));
            return true;
        });
        Select prefixes = new Select("entity, max(arrived)", "removals").where("is_prefix = true AND arrived <= ?", at);
        sql.scan(prefixes.then("GROUP BY entity"), row -> {
            String prefix = row.getString(1);
            Instant arrived = sql.time(row, 2);
            entities.stream()
                    .filter(id -> id.startsWith(prefix))
                    .forEach(id -> last.merge(id, arrived, Comparators::max));
            return true;
        });
        return last;
    }
}
