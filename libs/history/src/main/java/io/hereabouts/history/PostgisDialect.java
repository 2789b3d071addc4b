package io.hereabouts.history;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.zaxxer.hikari.HikariConfig;
import io.hereabouts.history.Change.Message;
import io.hereabouts.history.HistoryException.Reason;
import io.hereabouts.world.postgis.PostgisConnection;
import java.io.DataOutputStream;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Savepoint;
import java.time.Duration;
import java.time.Instant;
import java.time.OffsetDateTime;
import java.time.ZoneOffset;
import java.util.Arrays;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Properties;
import javax.sql.DataSource;
import org.flywaydb.core.Flyway;
import org.jspecify.annotations.Nullable;
import org.postgresql.PGConnection;
import org.postgresql.copy.CopyIn;
import org.postgresql.copy.PGCopyOutputStream;

/** Keeps the tables in the schema {@code history_data} of a PostGIS database, and loads them with {@code COPY}. */
final class PostgisDialect implements Dialect {

    private static final String SCHEMA = "history_data";
    private static final String UNIQUE_VIOLATION = "23505";
    private static final String UNDEFINED_TABLE = "42P01";
    private static final Duration WRITE_TIMEOUT = Duration.ofMinutes(1);
    private static final Duration LONG_TIMEOUT = Duration.ofHours(1);
    private static final Duration NETWORK_SLACK = Duration.ofSeconds(3);

    /** A new segment has no statistics yet, so the planner would take it for tiny, and scan it once for each key. */
    private static final String SESSION = "SET search_path = " + SCHEMA + "; SET jit = off; SET enable_seqscan = off";

    /** The signature of COPY's binary format, followed by no flags and no header extension. */
    private static final byte[] COPY_HEADER =
            Arrays.copyOf("PGCOPY\n\377\r\n".getBytes(StandardCharsets.ISO_8859_1), 19);

    private static final int COPY_NULL = -1;
    private static final int COPY_BUFFER_BYTES = 64 << 10;
    private static final long POSTGRES_EPOCH =
            Instant.parse("2000-01-01T00:00:00Z").toEpochMilli();

    private final PostgisConnection target;

    PostgisDialect(PostgisConnection target) {
        this.target = target;
    }

    @Override
    public void migrate() {
        Flyway flyway = flyway(WRITE_TIMEOUT);
        // A migration can build an index over all events. Otherwise, a database that hangs must be noticed soon.
        boolean hasWork = flyway.info().pending().length > 0;
        (hasWork ? flyway(LONG_TIMEOUT) : flyway).migrate();
    }

    private Flyway flyway(Duration socketTimeout) {
        return Flyway.configure()
                .dataSource(dataSource(socketTimeout))
                .locations(MIGRATIONS + "common", MIGRATIONS + "postgis")
                .schemas(SCHEMA)
                .placeholders(Map.of(
                        "time", "timestamptz",
                        "entity", "text COLLATE \"C\"",
                        "serial", "bigint GENERATED ALWAYS AS IDENTITY PRIMARY KEY"))
                .load();
    }

    @Override
    public HikariConfig readers(Duration timeout) {
        HikariConfig pool = pool(timeout);
        pool.setTransactionIsolation("TRANSACTION_REPEATABLE_READ");
        return pool;
    }

    @Override
    public HikariConfig writers() {
        HikariConfig pool = pool(WRITE_TIMEOUT);
        pool.setMaximumPoolSize(3);
        return pool;
    }

    private HikariConfig pool(Duration statementTimeout) {
        HikariConfig pool = new HikariConfig();
        pool.setDataSource(dataSource(statementTimeout.plus(NETWORK_SLACK)));
        pool.setConnectionTimeout(target.connectTimeout().toMillis());
        // Without the second timeout, a frozen recorder would keep its checkpoints locked against its successor.
        pool.setConnectionInitSql(SESSION + "; SET statement_timeout = " + statementTimeout.toMillis()
                + "; SET idle_in_transaction_session_timeout = '30s'");
        return pool;
    }

    private DataSource dataSource(Duration socketTimeout) {
        Properties properties = target.driverProperties();
        properties.setProperty("socketTimeout", Long.toString(socketTimeout.toSeconds()));
        // Otherwise error messages, which are logged, would quote the payloads of messages.
        properties.setProperty("logServerErrorDetail", "false");
        return target.dataSource(properties);
    }

    @Override
    public void beginRead(Sql sql) throws SQLException {
        sql.connection().setAutoCommit(false);
    }

    @Override
    public void beginWrite(Sql sql) throws SQLException {
        sql.connection().setAutoCommit(false);
    }

    @Override
    public void allowLongStatements(Sql sql) throws SQLException {
        sql.update("SET LOCAL statement_timeout = " + LONG_TIMEOUT.toMillis());
        sql.connection().setNetworkTimeout(Runnable::run, (int)
                LONG_TIMEOUT.plus(NETWORK_SLACK).toMillis());
    }

    @Override
    public void commit(Sql sql) throws SQLException {
        sql.connection().commit();
    }

    @Override
    public Object fromTime(Instant time) {
        return time.atOffset(ZoneOffset.UTC);
    }

    @Override
    public @Nullable Instant toTime(ResultSet row, int column) throws SQLException {
        OffsetDateTime time = row.getObject(column, OffsetDateTime.class);
        return time == null ? null : time.toInstant();
    }

    @Override
    public void createSegment(Sql sql, String table) throws SQLException {
        sql.update("CREATE TABLE " + table + " (shape integer, PRIMARY KEY (entity, time, hash))"
                + " INHERITS (messages)");
        sql.update("CREATE INDEX ON " + table + " USING brin (time)");
    }

    @Override
    public void createSegmentOfDuplicates(Sql sql, String table) throws SQLException {
        sql.update("CREATE TABLE " + table + " (LIKE messages, shape integer)");
    }

    @Override
    public String rowId() {
        return "ctid";
    }

    @Override
    public String joinEach(String table, String search) {
        return "CROSS JOIN LATERAL (SELECT * FROM %s WHERE %s) joined".formatted(table, search);
    }

    @Override
    public String deleteAtMost(int limit, String table, String condition) {
        // Without FOR UPDATE, rows that another transaction is deleting would count toward the limit.
        return "DELETE FROM %1$s WHERE ctid = ANY (ARRAY(SELECT ctid FROM %1$s WHERE %2$s LIMIT %3$s FOR UPDATE))"
                .formatted(table, condition, limit);
    }

    @Override
    public void dropSegment(Sql sql, String table) throws SQLException {
        // While the DROP waits for a long query, all other queries of this table wait behind the DROP.
        sql.update("SET LOCAL lock_timeout = '1s'");
        sql.update("DROP TABLE IF EXISTS " + table);
    }

    /** COPY fails at a duplicate. Duplicates are rare, so they are searched only after such a failure. */
    @Override
    public long load(Sql sql, long segmentId, List<Message> messages) throws SQLException {
        String table = MessageSegment.table(segmentId);
        Savepoint beforeCopy = sql.connection().setSavepoint();
        try {
            copy(sql, table, messages);
        } catch (SQLException e) {
            if (!UNIQUE_VIOLATION.equals(e.getSQLState())) {
                throw e;
            }
            sql.connection().rollback(beforeCopy);
            Map<List<Object>, Message> distinct = new LinkedHashMap<>();
            messages.forEach(message -> distinct.put(message.key(), message));
            MessageTables.delete(sql, table, messages);
            copy(sql, table, distinct.values());
        }
        return sql.number(new Select("bytes", "pg_total_relation_size('" + table + "') AS bytes"));
    }

    private static void copy(Sql sql, String table, Collection<Message> messages) throws SQLException {
        copy(sql, table, messages.iterator().next().columns(), out -> {
            for (Message message : messages) {
                out.accept(message.values());
            }
        });
    }

    /** A step of {@link #copy(Sql, String, List, CopyStep)} that takes a row, or the destination of all rows. */
    interface CopyStep<T> {
        void accept(T value) throws SQLException;
    }

    /** Streams rows into a table. Each value must have the Java type that matches the type of its column. */
    static void copy(Sql sql, String table, List<String> columns, CopyStep<CopyStep<List<@Nullable Object>>> rows)
            throws SQLException {
        CopyIn copy = sql.connection()
                .unwrap(PGConnection.class)
                .getCopyAPI()
                .copyIn("COPY " + table + " (" + String.join(", ", columns) + ") FROM STDIN (FORMAT binary)");
        try (DataOutputStream out = new DataOutputStream(new PGCopyOutputStream(copy, COPY_BUFFER_BYTES))) {
            out.write(COPY_HEADER);
            rows.accept(row -> writeRow(out, row));
            out.writeShort(-1);
        } catch (IOException e) {
            throw causeOf(e);
        }
    }

    private static void writeRow(DataOutputStream out, List<@Nullable Object> row) throws SQLException {
        try {
            out.writeShort(row.size());
            for (Object value : row) {
                write(out, value);
            }
        } catch (IOException e) {
            throw causeOf(e);
        }
    }

    private static SQLException causeOf(IOException failure) {
        return failure.getCause() instanceof SQLException cause ? cause : new SQLException(failure);
    }

    /** Writes one field in COPY's binary format: its length in bytes, and then its value. */
    private static void write(DataOutputStream out, @Nullable Object value) throws IOException {
        switch (value) {
            case null -> out.writeInt(COPY_NULL);
            case Long number -> writeLong(out, number);
            case Integer number -> {
                out.writeInt(Integer.BYTES);
                out.writeInt(number);
            }
            case Double number -> writeLong(out, Double.doubleToLongBits(number));
            case Instant time -> writeLong(out, (time.toEpochMilli() - POSTGRES_EPOCH) * 1_000);
            case Boolean flag -> {
                out.writeInt(1);
                out.writeBoolean(flag);
            }
            default -> {
                byte[] bytes = value instanceof String text ? text.getBytes(UTF_8) : (byte[]) value;
                out.writeInt(bytes.length);
                out.write(bytes);
            }
        }
    }

    private static void writeLong(DataOutputStream out, long value) throws IOException {
        out.writeInt(Long.BYTES);
        out.writeLong(value);
    }

    @Override
    public String anyEntity(String table) {
        return "true";
    }

    @Override
    public boolean isDroppedTable(SQLException failure) {
        return UNDEFINED_TABLE.equals(failure.getSQLState());
    }

    /** Classifies by the SQLSTATEs in appendix A of the PostgreSQL manual. */
    @Override
    public Reason classify(SQLException failure) {
        String state = String.valueOf(failure.getSQLState());
        // data_exception, integrity_constraint_violation, program_limit_exceeded, and a trigger's raise_exception
        if (state.matches("22...|23...|54000|P0001")) {
            return Reason.REFUSED;
        }
        return switch (state) {
            // serialization_failure, deadlock_detected, lock_not_available
            case "40001", "40P01", "55P03" -> Reason.CONFLICT;
            // query_canceled
            case "57014" -> Reason.TIMED_OUT;
            default -> Reason.UNAVAILABLE;
        };
    }

    @Override
    public String toString() {
        return "PostGIS at " + target;
    }
}
