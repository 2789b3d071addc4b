package io.hereabouts.history;

import static java.util.Objects.requireNonNull;

import com.google.common.collect.Lists;
import com.zaxxer.hikari.HikariConfig;
import io.hereabouts.history.Change.Message;
import io.hereabouts.history.HistoryException.Reason;
import io.hereabouts.runtime.kafka.KafkaDisks;
import io.hereabouts.runtime.ops.PrivateFiles;
import java.io.File;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import javax.sql.DataSource;
import org.flywaydb.core.Flyway;
import org.jspecify.annotations.Nullable;
import org.sqlite.ProgressHandler;
import org.sqlite.SQLiteConfig;
import org.sqlite.SQLiteDataSource;
import org.sqlite.SQLiteErrorCode;

/**
 * Keeps the tables in a SQLite file. Its write-ahead log lets queries run beside the one writer. Times are stored as
 * epoch milliseconds.
 */
final class SqliteDialect implements Dialect {

    private static final int PAGE_BYTES = 4_096;

    /** The first page of a segment's table, and of each of its two indexes. */
    private static final int EMPTY_SEGMENT_BYTES = 3 * PAGE_BYTES;

    /**
     * The tracks of a fleet share their pages. This holds those of a track with 4,000 fixes for the next track, which
     * saves 30 % of the CPU time of a series by entity.
     */
    private static final int READ_CACHE_BYTES = 16 << 20;

    private static final int WRITE_CACHE_BYTES = 64 << 20;
    private static final int ROWS_PER_INSERT = 64;
    private static final int INSTRUCTIONS_PER_DEADLINE_CHECK = 10_000;

    private static final String SEGMENT_COLUMNS = "entity text, time integer, hash integer, kafka_offset integer,"
            + " arrived integer, lon real, lat real, replayed integer, topic text, payload text, raw_payload blob,"
            + " shape integer";

    private final Path file;

    SqliteDialect(Path file) {
        this.file = file.toAbsolutePath();
    }

    @Override
    public void migrate() throws IOException {
        PrivateFiles.restrict(Files.createDirectories(requireNonNull(file.getParent())));
        // SQLite gives its write-ahead log the permissions of this file.
        PrivateFiles.restrict(Files.exists(file) ? file : Files.createFile(file));
        Flyway.configure()
                .dataSource(dataSource(new SQLiteConfig()))
                .locations(MIGRATIONS + "common")
                .placeholders(Map.of("time", "integer", "entity", "text", "serial", "integer PRIMARY KEY"))
                .load()
                .migrate();
    }

    @Override
    public HikariConfig readers(Duration timeout) {
        SQLiteConfig config = new SQLiteConfig();
        config.setCacheSize(READ_CACHE_BYTES / PAGE_BYTES);
        HikariConfig pool = new HikariConfig();
        pool.setDataSource(dataSource(config));
        pool.setConnectionTimeout(timeout.toMillis());
        return pool;
    }

    @Override
    public HikariConfig writers() {
        SQLiteConfig config = new SQLiteConfig();
        config.setCacheSize(WRITE_CACHE_BYTES / PAGE_BYTES);
        config.setJournalSizeLimit(2 * WRITE_CACHE_BYTES);
        config.setTempStore(SQLiteConfig.TempStore.MEMORY);
        HikariConfig pool = new HikariConfig();
        pool.setDataSource(dataSource(config));
        pool.setMaximumPoolSize(1);
        return pool;
    }

    @Override
    public long defaultMaxBytes() {
        long disk = file.toFile().getTotalSpace();
        return disk > 0 ? disk / 4 : Dialect.super.defaultMaxBytes();
    }

    private DataSource dataSource(SQLiteConfig config) {
        config.setJournalMode(SQLiteConfig.JournalMode.WAL);
        // A power failure can undo the last transactions. That also undoes their checkpoints, so nothing is lost.
        config.setSynchronous(SQLiteConfig.SynchronousMode.NORMAL);
        config.setGetGeneratedKeys(false);
        SQLiteDataSource source = new SQLiteDataSource(config);
        source.setUrl("jdbc:sqlite:" + file.toUri());
        return source;
    }

    @Override
    public void beginRead(Sql sql) throws SQLException {
        ProgressHandler.setHandler(
                sql.connection().unwrap(Connection.class), INSTRUCTIONS_PER_DEADLINE_CHECK, new ProgressHandler() {
                    @Override
                    protected int progress() {
                        return sql.isOverdue().getAsBoolean() ? 1 : 0;
                    }
                });
        sql.update("BEGIN");
    }

    /** Leaves more than the reserve of the embedded Kafka free, so that the history alone never stops publishers. */
    @Override
    public void beginWrite(Sql sql) throws SQLException {
        File disk = file.toFile();
        // Some network file systems report no size at all.
        if (disk.getTotalSpace() > 0) {
            long reserved = KafkaDisks.reserve(disk.getTotalSpace()) * 3 / 2;
            long available = disk.getUsableSpace() - reserved;
            sql.update("PRAGMA max_page_count = " + Math.max(1, (disk.length() + available) / PAGE_BYTES));
            // Each batch changes the same pages of an index, so fewer pages are copied from a longer write-ahead log.
            sql.update("PRAGMA wal_autocheckpoint = "
                    + Math.max(1, Math.min(WRITE_CACHE_BYTES, reserved / 16) / PAGE_BYTES));
        }
        sql.update("BEGIN IMMEDIATE");
    }

    @Override
    public void commit(Sql sql) throws SQLException {
        sql.update("COMMIT");
    }

    @Override
    public Object fromTime(Instant time) {
        return time.toEpochMilli();
    }

    @Override
    public @Nullable Instant toTime(ResultSet row, int column) throws SQLException {
        long millis = row.getLong(column);
        return millis == 0 && row.wasNull() ? null : Instant.ofEpochMilli(millis);
    }

    @Override
    public void createSegment(Sql sql, String table) throws SQLException {
        sql.update("CREATE TABLE " + table + " (" + SEGMENT_COLUMNS + ", UNIQUE (entity, time, hash))");
    }

    @Override
    public void createSegmentOfDuplicates(Sql sql, String table) throws SQLException {
        sql.update("CREATE TABLE " + table + " (" + SEGMENT_COLUMNS + ")");
    }

    @Override
    public String rowId() {
        return "rowid";
    }

    @Override
    public String joinEach(String table, String search) {
        return "CROSS JOIN %1$s ON %1$s.rowid IN (SELECT rowid FROM %1$s WHERE %2$s)".formatted(table, search);
    }

    @Override
    public String deleteAtMost(int limit, String table, String condition) {
        return "DELETE FROM %1$s WHERE rowid IN (SELECT rowid FROM %1$s WHERE %2$s LIMIT %3$s)"
                .formatted(table, condition, limit);
    }

    @Override
    public void dropSegment(Sql sql, String table) throws SQLException {
        sql.update("DROP TABLE IF EXISTS " + table);
    }

    /** Counts the pages that the load takes, because SQLite would have to read a whole table to tell its size. */
    @Override
    public long load(Sql sql, long segmentId, List<Message> messages) throws SQLException {
        String table = MessageSegment.table(segmentId);
        long bytesBefore = sql.number(new Select("bytes", "segments").where("id = ?", segmentId));
        long pagesBefore = sql.number(usedPages());
        int whole = messages.size() - messages.size() % ROWS_PER_INSERT;
        insert(sql, table, messages.subList(0, whole), ROWS_PER_INSERT);
        insert(sql, table, messages.subList(whole, messages.size()), 1);
        return Math.max(bytesBefore, EMPTY_SEGMENT_BYTES) + (sql.number(usedPages()) - pagesBefore) * PAGE_BYTES;
    }

    private static Select usedPages() {
        return new Select("page_count - freelist_count", "pragma_page_count(), pragma_freelist_count()");
    }

    private void insert(Sql sql, String table, List<Message> messages, int rowsPerInsert) throws SQLException {
        if (messages.isEmpty()) {
            return;
        }
        List<String> columns = messages.getFirst().columns();
        String text = "INSERT OR REPLACE INTO " + table + " (" + String.join(", ", columns) + ") "
                + Sql.rows(rowsPerInsert, columns.size());
        // A batch of JDBC would hold the values of all rows at once, and SQLite has no round trips to save.
        try (PreparedStatement statement = sql.connection().prepareStatement(text)) {
            for (List<Message> rows : Lists.partition(messages, rowsPerInsert)) {
                int index = 1;
                for (Message message : rows) {
                    for (Object value : message.values()) {
                        statement.setObject(index++, value instanceof Instant time ? fromTime(time) : value);
                    }
                }
                statement.executeUpdate();
            }
        }
    }

    /** Lists the entities by jumping through an index, which is cheaper than a further index by time. */
    @Override
    public String anyEntity(String table) {
        return """
                entity IN (WITH RECURSIVE listed (id) AS (
                    SELECT min(entity) FROM %1$s
                    UNION ALL SELECT (SELECT min(entity) FROM %1$s WHERE entity > id) FROM listed WHERE id IS NOT NULL)
                SELECT id FROM listed)""".formatted(table);
    }

    @Override
    public Reason classify(SQLException failure) {
        return switch (SQLiteErrorCode.getErrorCode(failure.getErrorCode())) {
            case SQLITE_CONSTRAINT, SQLITE_TOOBIG -> Reason.REFUSED;
            case SQLITE_INTERRUPT -> Reason.TIMED_OUT;
            default -> Reason.UNAVAILABLE;
        };
    }

    @Override
    public String toString() {
        return "the SQLite file " + file;
    }
}
