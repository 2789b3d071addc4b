package io.hereabouts.history;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.hereabouts.model.entity.EntityId;
import io.hereabouts.model.entity.EntityPattern;
import io.hereabouts.model.entity.EntityScope;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Comparator;
import java.util.List;
import java.util.NavigableSet;
import java.util.TreeSet;

/**
 * Lists the entities that have rows. Each id costs one search in the index of each table, however many rows the entity
 * has. Stateless.
 */
final class RecordedIds {

    /** The order of both databases. That of {@link String} differs from it for characters such as emojis. */
    private static final Comparator<String> ORDER =
            Comparator.comparing(id -> id.getBytes(UTF_8), Arrays::compareUnsigned);

    private RecordedIds() {}

    /** See {@link HistoryQueries#ids}. */
    static HistoryPage<EntityId> page(Sql sql, EntityScope scope, TimeRange range, String after, int limit)
            throws SQLException {
        List<String> tables = new ArrayList<>(List.of("events", "visits"));
        MessageSegment.during(sql, range).forEach(segment -> tables.add(segment.table()));
        List<EntityPattern> patterns = scope.patterns().stream()
                .filter(pattern -> ORDER.compare(Select.lastIdOf(pattern), after) > 0)
                .sorted(Comparator.comparing(EntityPattern::text, ORDER))
                .toList();
        NavigableSet<String> ids = new TreeSet<>(ORDER);
        for (int i = 0; i < patterns.size() && ids.size() <= limit; i++) {
            for (String table : tables) {
                ids.addAll(sql.list(first(limit + 1, table, patterns.get(i), after), row -> row.getString(1)));
            }
        }
        return HistoryPage.first(
                limit, ids.stream().limit(limit + 1L).map(EntityId::of).toList());
    }

    private static Select first(int count, String table, EntityPattern pattern, String after) {
        boolean beginsLater = ORDER.compare(pattern.text(), after) > 0;
        String last = Select.lastIdOf(pattern);
        String jumps = """
                (WITH RECURSIVE listed (listed_id, number) AS (
                    SELECT (SELECT min(entity) FROM %1$s WHERE entity %2$s ? AND entity <= ?), 1
                    UNION ALL SELECT (SELECT min(entity) FROM %1$s WHERE entity > listed_id AND entity <= ?), number + 1
                    FROM listed WHERE listed_id IS NOT NULL AND number < %3$s)
                SELECT listed_id FROM listed) found""".formatted(table, beginsLater ? ">=" : ">", count);
        return new Select("listed_id", jumps, List.of(beginsLater ? pattern.text() : after, last, last))
                .where("listed_id IS NOT NULL");
    }
}
