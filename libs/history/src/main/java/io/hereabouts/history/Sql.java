package io.hereabouts.history;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.Objects.requireNonNull;

import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.SQLTimeoutException;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collection;
import java.util.Collections;
import java.util.List;
import java.util.function.BooleanSupplier;
import java.util.function.Function;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * Runs the statements of one transaction. A parameter can be an {@link Instant}, or any value that JDBC accepts. Not
 * thread-safe.
 *
 * @param isOverdue tells whether the transaction has exceeded its deadline
 */
record Sql(Connection connection, Dialect dialect, BooleanSupplier isOverdue) {

    /** The number of rows that the driver holds in memory. A selected row can have about 128 KiB. */
    private static final int FETCH_SIZE = 400;

    interface RowMapper<T> {
        T map(ResultSet row) throws SQLException;
    }

    interface RowVisitor {
        /** Handles the current row, and returns whether further rows are wanted. */
        boolean visit(ResultSet row) throws SQLException;
    }

    /** Returns a list of placeholders, such as {@code (?, ?, ?)}. */
    static String placeholders(int count) {
        return "(" + String.join(", ", Collections.nCopies(count, "?")) + ")";
    }

    /** Returns a table of placeholders, such as {@code VALUES (?, ?), (?, ?)}. */
    static String rows(int count, int columns) {
        return "VALUES " + String.join(", ", Collections.nCopies(count, placeholders(columns)));
    }

    /** Runs a statement, and returns the number of rows that it has changed. */
    int update(String text, @Nullable Object... parameters) throws SQLException {
        try (PreparedStatement statement = connection.prepareStatement(text)) {
            bind(statement, Arrays.asList(parameters));
            statement.execute();
            return statement.getUpdateCount();
        }
    }

    /** Runs a statement once for each item, and returns the number of rows that were changed in total. */
    <T> int batch(String text, Collection<T> items, Function<T, List<?>> parameters) throws SQLException {
        if (items.isEmpty()) {
            return 0;
        }
        try (PreparedStatement statement = connection.prepareStatement(text)) {
            for (T item : items) {
                bind(statement, parameters.apply(item));
                statement.addBatch();
            }
            return IntStream.of(statement.executeBatch()).sum();
        }
    }

    <T> List<T> list(Select query, RowMapper<T> mapper) throws SQLException {
        List<T> rows = new ArrayList<>();
        scan(query, row -> rows.add(mapper.map(row)));
        return rows;
    }

    /** Runs a query whose answer is one whole number. SQL's null is returned as 0. */
    long number(Select query) throws SQLException {
        return list(query, row -> row.getLong(1)).get(0);
    }

    /** Passes the rows of a query to a visitor, without holding all of them in memory. */
    void scan(Select query, RowVisitor visitor) throws SQLException {
        try (PreparedStatement statement = connection.prepareStatement(query.text())) {
            bind(statement, query.parameters());
            statement.setFetchSize(FETCH_SIZE);
            try (ResultSet rows = statement.executeQuery()) {
                do {
                    if (isOverdue.getAsBoolean()) {
                        throw new SQLTimeoutException();
                    }
                } while (rows.next() && visitor.visit(rows));
            }
        }
    }

    /** Reads a column of the type text. The driver of SQLite is much faster for bytes than for a string. */
    static @Nullable String text(ResultSet row, int column) throws SQLException {
        byte[] bytes = row.getBytes(column);
        return bytes == null ? null : new String(bytes, UTF_8);
    }

    Instant time(ResultSet row, int column) throws SQLException {
        return requireNonNull(optionalTime(row, column));
    }

    @Nullable
    Instant optionalTime(ResultSet row, int column) throws SQLException {
        return dialect.toTime(row, column);
    }

    private void bind(PreparedStatement statement, List<?> parameters) throws SQLException {
        int index = 1;
        for (Object value : parameters) {
            statement.setObject(index++, value instanceof Instant time ? dialect.fromTime(time) : value);
        }
    }
}
