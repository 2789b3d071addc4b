package io.hereabouts.history;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.hereabouts.history.MessageSegment.Kind;
import io.hereabouts.testkit.postgis.TestPostgis;
import io.hereabouts.world.postgis.MoveLock;
import io.hereabouts.world.postgis.PostgisConnection;
import java.nio.file.Path;
import java.sql.SQLException;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Fills each table that PostGIS has by the types of its columns, so that no new table or column is left out. */
final class HistoryMoveIT {

    private static final Instant TIME = Instant.parse("1969-05-04T12:00:00.123Z");

    private record Column(String name, String type, boolean isNullable) {}

    private final TestPostgis.Database database = TestPostgis.shared().newDatabase();
    private final HistoryDatabase postgis =
            HistoryDatabase.postgis(PostgisConnection.of(database.url(), database.user(), database.password()));
    private HistoryDatabase sqlite;

    @BeforeEach
    void open(@TempDir Path directory) {
        sqlite = HistoryDatabase.embedded(directory);
    }

    @AfterEach
    void close() {
        sqlite.close();
        postgis.close();
    }

    @Test
    void shouldCopyEveryColumnOfEveryTableAndReplaceAnEarlierCopy() throws Exception {
        sqlite.write(sql -> {
            int id = 7;
            for (Kind kind : Kind.values()) {
                addSegment(sql, id++, kind);
            }
        });
        copy(Optional.empty());
        Map<String, List<Column>> tables = postgis.read(HistoryMoveIT::tablesOf);
        assertThat(tables.keySet()).containsExactlyInAnyOrderElementsOf(sqlite.read(HistoryMove::tablesOf));
        sqlite.write(sql -> {
            for (var table : tables.entrySet()) {
                if (!table.getKey().equals("segments")) {
                    addRow(sql, table.getKey(), table.getValue(), 1);
                    addRow(sql, table.getKey(), table.getValue(), 2);
                }
            }
        });
        copy(Optional.empty());
        sqlite.write(sql -> MessageTables.drop(sql, MessageSegment.all(sql).getFirst()));
        tables.keySet().retainAll(sqlite.read(HistoryMove::tablesOf));

        copy(Optional.empty());

        assertThat(postgis.read(HistoryMoveIT::tablesOf)).isEqualTo(tables);
        for (var table : tables.entrySet()) {
            assertThat(postgis.<List<String>>read(sql -> rows(sql, table.getKey(), table.getValue())))
                    .as(table.getKey())
                    .isNotEmpty()
                    .containsExactlyInAnyOrderElementsOf(
                            sqlite.read(sql -> rows(sql, table.getKey(), table.getValue())));
        }
        assertThat(database.sql("SELECT nextval(pg_get_serial_sequence('history_data.segments', 'id'))"))
                .isEqualTo(String.valueOf(Kind.values().length + 7));
        assertThat(HistoryMove.isUsed(postgis)).isTrue();
        assertThat(HistoryMove.isAhead(postgis, sqlite)).isFalse();
        database.sql("UPDATE history_data.checkpoints SET watermark = watermark + interval '1 ms'");
        assertThat(HistoryMove.isAhead(postgis, sqlite)).isTrue();
    }

    @Test
    void shouldCopyASegmentWithoutShapesAndRefuseAHistoryThatWouldBeCut() throws Exception {
        sqlite.write(sql -> {
            addSegment(sql, 1, Kind.LIVE);
            sql.update("DROP INDEX messages_1_by_shape");
            sql.update("ALTER TABLE messages_1 DROP COLUMN shape");
            sql.update("UPDATE segments SET bytes = 100, has_shapes = false");
            sql.update("INSERT INTO messages_1 (entity, time, hash, kafka_offset, arrived, replayed, topic)"
                    + " VALUES ('van/7', 0, 0, 0, 0, false, 'fleet/7')");
        });

        assertThatThrownBy(() -> copy(Optional.of(99L))).hasMessageContaining("takes 100 bytes", "history.max-bytes");
        assertThatThrownBy(() -> copy(Optional.of(100L))).hasMessageContaining("history.max-bytes is 100");
        copy(Optional.empty());

        assertThat(database.sql("SELECT entity FROM history.messages")).isEqualTo("van/7");
    }

    @Test
    void shouldStopIfTheThreadIsInterrupted() throws Exception {
        sqlite.write(sql -> {
            addSegment(sql, 1, Kind.LIVE);
            sql.update("INSERT INTO messages_1 (entity, time, hash, kafka_offset, arrived, replayed, topic)"
                    + " VALUES ('van/7', 0, 0, 0, 0, false, 'fleet/7')");
        });
        try {
            assertThatThrownBy(() -> HistoryMove.copy(
                            sqlite,
                            postgis,
                            Optional.empty(),
                            _ -> Thread.currentThread().interrupt()))
                    .isInstanceOf(HistoryException.class);
        } finally {
            var _ = Thread.interrupted();
        }

        copy(Optional.empty());
        assertThat(database.sql("SELECT entity FROM history.messages")).isEqualTo("van/7");
    }

    @Test
    void shouldNoticeThatTheConnectionOfTheLockWasCut() throws Exception {
        try (MoveLock lock =
                MoveLock.acquire(PostgisConnection.of(database.url(), database.user(), database.password()))) {
            lock.requireHeld();

            database.sql("SELECT pg_terminate_backend(pid, 60000) FROM pg_locks WHERE locktype = 'advisory'"
                    + " AND database = (SELECT oid FROM pg_database WHERE datname = current_database())");

            assertThatThrownBy(lock::requireHeld).hasMessageContaining("was cut", "start again");
        }
    }

    private void copy(Optional<Long> maxBytes) throws HistoryException {
        HistoryMove.copy(sqlite, postgis, maxBytes, line -> {});
    }

    private static void addSegment(Sql sql, int id, Kind kind) throws SQLException {
        sql.update(
                "INSERT INTO segments (id, name, topic_filters, replayed, kind, first_time, last_time, last_arrived)"
                        + " VALUES (?, ?, 'fleet/#', ?, ?, ?, ?, ?)",
                id,
                "segment " + id,
                kind == Kind.REPLAYED,
                kind.name(),
                TIME,
                TIME,
                TIME);
        MessageTables.create(sql, MessageSegment.table(id), kind);
    }

    private static Map<String, List<Column>> tablesOf(Sql postgis) throws SQLException {
        Map<String, List<Column>> tables = new TreeMap<>();
        postgis.scan(
                new Select("table_name, column_name, udt_name, is_nullable = 'YES'", "information_schema.columns")
                        .where("table_schema = 'history_data'")
                        .where("table_name NOT IN ('messages', 'flyway_schema_history')")
                        .then("ORDER BY ordinal_position"),
                row -> tables.computeIfAbsent(row.getString(1), _ -> new ArrayList<>())
                        .add(new Column(row.getString(2), row.getString(3), row.getBoolean(4))));
        return tables;
    }

    /** The second row has null wherever it may. */
    private static void addRow(Sql sql, String table, List<Column> columns, int number) throws SQLException {
        List<Object> values = new ArrayList<>();
        for (Column column : columns) {
            int distinct = number * 100 + values.size();
            values.add(
                    number == 2 && column.isNullable()
                            ? null
                            : switch (column.type()) {
                                case "text" -> "größer\t\\N\n\"" + distinct;
                                case "int8" -> column.name().equals("bytes") ? distinct : (1L << 60) + distinct;
                                case "int4" -> -distinct;
                                case "float8" -> number == 1 ? distinct / 7.0 : Double.POSITIVE_INFINITY;
                                case "bool" -> number == 1;
                                case "bytea" -> new byte[] {0, -1};
                                case "timestamptz" -> TIME.plusSeconds(distinct);
                                default -> throw new AssertionError(table + " has the type " + column.type());
                            });
        }
        sql.update(
                "INSERT INTO " + table + " (" + names(columns) + ") " + Sql.rows(1, values.size()), values.toArray());
    }

    private static List<String> rows(Sql sql, String table, List<Column> columns) throws SQLException {
        return sql.list(new Select(names(columns), table), row -> {
            List<Object> values = new ArrayList<>(Collections.nCopies(columns.size(), null));
            for (int i = 1; i <= columns.size(); i++) {
                if (row.getObject(i) != null) {
                    values.set(
                            i - 1,
                            switch (columns.get(i - 1).type()) {
                                case "timestamptz" -> sql.time(row, i);
                                case "bool" -> row.getBoolean(i);
                                case "bytea" -> HexFormat.of().formatHex(row.getBytes(i));
                                default -> row.getObject(i);
                            });
                }
            }
            return values.toString();
        });
    }

    private static String names(List<Column> columns) {
        return String.join(
                ", ", columns.stream().map(each -> '"' + each.name() + '"').toList());
    }
}
