package io.hereabouts.history;

import static java.util.Objects.requireNonNull;

import io.hereabouts.history.HistoryException.Reason;
import java.sql.ResultSet;
import java.sql.ResultSetMetaData;
import java.sql.SQLException;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Copies a history from SQLite to PostGIS. It asks the databases for their tables and columns, so a new table needs no
 * code here, and a table that PostGIS lacks is an error. The checkpoints are copied too, so the recording continues
 * with the next Kafka record. No recorder may use either database meanwhile. Stateless.
 */
public final class HistoryMove {

    private HistoryMove() {}

    /** Returns whether a recorder has ever read Kafka for this database, or a copy into it was begun. */
    public static boolean isUsed(HistoryDatabase database) throws HistoryException {
        return recordedUntil(database).isAfter(Instant.MIN);
    }

    /** Returns whether a recorder has got further in the target than in the source, so the target is no mere copy. */
    public static boolean isAhead(HistoryDatabase target, HistoryDatabase source) throws HistoryException {
        return recordedUntil(target).isAfter(recordedUntil(source));
    }

    /** Returns the ids of the Kafka topics that a recorder has read for this database. */
    public static Set<String> recordedTopicIds(HistoryDatabase database) throws HistoryException {
        Select ids = new Select("DISTINCT topic_id", "checkpoints");
        return Set.copyOf(database.read(sql -> sql.list(ids, row -> row.getString(1))));
    }

    private static Instant recordedUntil(HistoryDatabase database) throws HistoryException {
        Select latest = new Select("watermark", "checkpoints").then("ORDER BY watermark DESC LIMIT 1");
        List<Instant> found = database.read(sql -> sql.list(latest, row -> sql.time(row, 1)));
        return found.isEmpty() ? Instant.MIN : found.getFirst();
    }

    /**
     * Replaces all that the target contains. Each table is one transaction, so repeat the call after a failure.
     *
     * @param maxBytes the setting {@code history.max-bytes}, if it is set
     * @param progress receives a line for each table that has rows
     * @return the number of rows that were copied
     * @throws HistoryException also if the history exceeds the limit of the target, whose recorder would delete rows,
     *     or if the thread is interrupted
     */
    public static long copy(
            HistoryDatabase sqlite, HistoryDatabase postgis, Optional<Long> maxBytes, Consumer<String> progress)
            throws HistoryException {
        List<String> tables = sqlite.read(HistoryMove::tablesOf);
        Map<String, MessageSegment> segments = new HashMap<>();
        sqlite.read(MessageSegment::all).forEach(segment -> segments.put(segment.table(), segment));
        long limit = postgis.read(sql -> maxBytes.orElseGet(sql.dialect()::defaultMaxBytes));
        requireRoom(sqlite, limit);
        clear(
                postgis,
                tables.stream().filter(each -> !segments.containsKey(each)).toList());
        long total = 0;
        for (int i = 0; i < tables.size(); i++) {
            String table = tables.get(i);
            MessageSegment segment = segments.get(table);
            long rows = copyTable(sqlite, postgis, table, segment);
            if (rows > 0) {
                progress.accept("table %d of %d (%s): %d rows".formatted(i + 1, tables.size(), table, rows));
            }
            total += rows;
        }
        requireRoom(postgis, limit);
        return total;
    }

    /** Lists the tables in the order of their creation, in which {@code segments} precedes the tables that it lists. */
    static List<String> tablesOf(Sql sqlite) throws SQLException {
        return sqlite.list(
                new Select("name", "sqlite_schema")
                        .where("type = 'table' AND name NOT LIKE 'sqlite%' AND name <> 'flyway_schema_history'")
                        .then("ORDER BY name GLOB 'messages_[0-9]*', rowid"),
                row -> row.getString(1));
    }

    private static void requireRoom(HistoryDatabase database, long limit) throws HistoryException {
        long bytes = database.read(sql ->
                sql.number(new Select("sum(bytes)", "segments")) + sql.number(new Select("sum(bytes)", "event_sizes")));
        if (bytes > limit) {
            throw new HistoryException(
                    Reason.REFUSED,
                    "the history takes " + bytes + " bytes, but history.max-bytes is " + limit + " with PostGIS, so"
                            + " its oldest rows would be deleted; set history.max-bytes to " + 2 * bytes + " or more",
                    null);
        }
    }

    /** Removes what an interrupted copy has left. One transaction could not hold the locks of all segments. */
    private static void clear(HistoryDatabase postgis, List<String> fixedTables) throws HistoryException {
        for (MessageSegment segment : postgis.read(MessageSegment::all)) {
            postgis.write(sql -> MessageTables.drop(sql, segment));
        }
        postgis.write(sql -> sql.update("TRUNCATE " + String.join(", ", fixedTables)));
    }

    private static long copyTable(
            HistoryDatabase sqlite, HistoryDatabase postgis, String table, @Nullable MessageSegment segment)
            throws HistoryException {
        // A writing transaction has no deadline.
        Object outcome = sqlite.writeAndGet(from -> {
            try {
                return postgis.writeAndGet(to -> copyTable(from, to, table, segment));
            } catch (HistoryException e) {
                return e;
            }
        });
        if (outcome instanceof HistoryException e) {
            throw new HistoryException(e.reason(), "cannot copy the table " + table + ": " + e.getMessage(), e);
        }
        return (Long) outcome;
    }

    private static long copyTable(Sql from, Sql to, String table, @Nullable MessageSegment segment)
            throws SQLException {
        to.dialect().allowLongStatements(to);
        if (segment != null) {
            MessageTables.create(to, table, segment.kind());
        }
        List<String> columns = from.list(
                new Select("'\"' || name || '\"'", "pragma_table_info('" + table + "')"), row -> row.getString(1));
        Select all = new Select(String.join(", ", columns), table);
        List<String> types = new ArrayList<>();
        List<String> serials = new ArrayList<>();
        try (var statement = to.connection().prepareStatement(all.text())) {
            ResultSetMetaData described = requireNonNull(statement.getMetaData());
            for (int i = 1; i <= columns.size(); i++) {
                types.add(described.getColumnTypeName(i));
                if (described.isAutoIncrement(i)) {
                    serials.add(described.getColumnName(i));
                }
            }
        }
        // PostgreSQL ends a transaction that is idle for 30 s, which a count of a large table in SQLite can take.
        AtomicLong rows = new AtomicLong();
        PostgisDialect.copy(
                to,
                table,
                columns,
                out -> from.scan(all, row -> {
                    if (Thread.currentThread().isInterrupted()) {
                        throw new SQLException("the thread was interrupted");
                    }
                    List<@Nullable Object> values = new ArrayList<>(types.size());
                    for (int i = 0; i < types.size(); i++) {
                        values.add(value(from, row, i + 1, types.get(i)));
                    }
                    out.accept(values);
                    rows.incrementAndGet();
                    return true;
                }));
        for (String column : serials) {
            to.update("SELECT setval(pg_get_serial_sequence('%1$s', '%2$s'), max(%2$s)) FROM %1$s"
                    .formatted(table, column));
        }
        if (segment != null) {
            // A size of 0 exempts the segments of early releases from history.max-bytes.
            to.update(
                    "UPDATE segments SET bytes = pg_total_relation_size(?::regclass) WHERE id = ? AND bytes > 0",
                    table,
                    segment.id());
        }
        to.update("ANALYZE " + table);
        return rows.get();
    }

    /** Reads a value of SQLite as the Java type that matches a type of PostgreSQL. */
    private static @Nullable Object value(Sql from, ResultSet row, int column, String type) throws SQLException {
        Object value = switch (type) {
            case "text" -> row.getString(column);
            case "int8", "bigserial" -> row.getLong(column);
            case "int4", "serial" -> row.getInt(column);
            case "float8" -> row.getDouble(column);
            case "bool" -> row.getBoolean(column);
            case "bytea" -> row.getBytes(column);
            case "timestamptz" -> from.optionalTime(row, column);
            default -> throw new IllegalStateException("Cannot copy a column of the type " + type);
        };
        return row.wasNull() ? null : value;
    }
}
