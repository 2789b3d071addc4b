package io.hereabouts.world.postgis;

import io.hereabouts.model.entity.EntityId;
import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * The procedure that reconciles an {@link EntityReplica} with the world model. It copies the replica to a temporary
 * table and lets the database find the differences, so this process keeps at most 10,000 records in memory. Not
 * thread-safe.
 */
final class ReplicaReconciler implements EntityReplica.Records {

    private static final int RECORDS_PER_STATEMENT = 10_000;
    private static final int FETCH = 1000;
    private static final String TABLE =
            "CREATE TEMPORARY TABLE copied (place bigint, id text COLLATE \"C\", categories text, point float8[])"
                    + " ON COMMIT DROP";
    private static final String INSERT = "INSERT INTO pg_temp.copied SELECT ? + place, id, categories, point::float8[]"
            + " FROM unnest(?::text[], ?::text[], ?::text[]) WITH ORDINALITY AS records (id, categories, point, place)";
    private static final String DIFFERENCES =
            "SELECT e.id, e.categories, copy.id, copy.categories, e.point, e.point = copy.point"
                    + " FROM (SELECT id, categories, CASE WHEN GeometryType(geom) = 'POINT'"
                    + " THEN ARRAY[ST_X(geom), ST_Y(geom)] ELSE '{}' END AS point FROM hereabouts.entity) e FULL JOIN"
                    + " (SELECT DISTINCT ON (id) id, categories, point FROM pg_temp.copied"
                    + " ORDER BY id, place DESC) copy"
                    + " ON copy.id = e.id WHERE array_to_string(e.categories, E'\\n') IS DISTINCT FROM copy.categories"
                    + " OR e.point <> copy.point";

    private final Connection connection;
    private final List<String> ids = new ArrayList<>();
    private final List<@Nullable String> categories = new ArrayList<>();
    private final List<String> points = new ArrayList<>();
    private long written;

    ReplicaReconciler(Connection connection) {
        this.connection = connection;
    }

    /**
     * An unchecked wrapper that carries an {@link SQLException} through {@link EntityReplica#read}, which cannot throw
     * it.
     */
    private static final class Failure extends RuntimeException {
        private static final long serialVersionUID = 1L;

        private final SQLException reason;

        Failure(SQLException reason) {
            super(reason);
            this.reason = reason;
        }
    }

    void run(EntityReplica replica) throws SQLException {
        try (Statement statement = connection.createStatement()) {
            statement.execute(TABLE);
        }
        try {
            replica.read(this);
        } catch (Failure e) {
            throw e.reason;
        }
        write();
        try (PreparedStatement statement = connection.prepareStatement(DIFFERENCES)) {
            statement.setFetchSize(FETCH);
            try (ResultSet rows = statement.executeQuery()) {
                while (rows.next()) {
                    applyDifference(replica, rows);
                }
            }
        }
    }

    private static void applyDifference(EntityReplica replica, ResultSet row) throws SQLException {
        String id = row.getString(1);
        if (id == null) {
            replica.delete(EntityId.of(row.getString(3)));
            return;
        }
        var paths = PostgisWorld.categories(row.getArray(2));
        // Compare the categories again after sorting, because a program that writes with SQL may store them unsorted or
        // with duplicates.
        if (!row.getBoolean(6)
                || !paths.stream()
                        .map(c -> c.path())
                        .collect(Collectors.joining("\n"))
                        .equals(row.getString(4))) {
            replica.upsert(
                    EntityId.of(id), paths, List.of((Double[]) row.getArray(5).getArray()));
        }
    }

    @Override
    public void add(String id, @Nullable List<String> paths, List<Double> point) {
        ids.add(id);
        points.add(point.stream().map(String::valueOf).collect(Collectors.joining(",", "{", "}")));
        categories.add(paths == null ? null : String.join("\n", paths));
        if (ids.size() == RECORDS_PER_STATEMENT) {
            try {
                write();
            } catch (SQLException e) {
                throw new Failure(e);
            }
        }
    }

    private void write() throws SQLException {
        try (PreparedStatement statement = connection.prepareStatement(INSERT)) {
            statement.setLong(1, written);
            statement.setArray(2, connection.createArrayOf("text", ids.toArray()));
            statement.setArray(3, connection.createArrayOf("text", categories.toArray()));
            statement.setArray(4, connection.createArrayOf("text", points.toArray()));
            statement.executeUpdate();
        }
        written += ids.size();
        ids.clear();
        points.clear();
        categories.clear();
    }
}
