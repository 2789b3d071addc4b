package io.hereabouts.world.postgis;

import io.hereabouts.model.entity.EntityId;
import io.hereabouts.model.geometry.MarkerPoint;
import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.function.Consumer;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import org.locationtech.jts.geom.Point;

/**
 * The procedure that reconciles an {@link EntityReplica} with the world model. It copies the replica to a temporary
 * table and lets the database find the differences, so this process keeps at most 10,000 records in memory. Not
 * thread-safe.
 */
final class ReplicaReconciler implements EntityReplica.Records {

    private static final int RECORDS_PER_STATEMENT = 10_000;
    private static final int FETCH = 1000;
    private static final String TABLE =
            "CREATE TEMPORARY TABLE copied (place bigint, id text COLLATE \"C\", categories text, point float8[],"
                    + " digest text) ON COMMIT DROP";
    private static final String INSERT = "INSERT INTO pg_temp.copied SELECT ? + place, id, categories, point::float8[],"
            + " digest FROM unnest(?::text[], ?::text[], ?::text[], ?::text[])"
            + " WITH ORDINALITY AS records (id, categories, point, digest, place)";
    private static final String DIFFERENCES = "SELECT e.id, e.categories, copy.id, copy.categories, e.point,"
            + " e.point = copy.point AND e.digest = copy.digest, e.digest,"
            // A subquery keeps the geometries of unchanged entities out of the join.
            + " (SELECT ST_AsBinary(geom) FROM hereabouts.entity WHERE id = e.id AND e.digest <> '')"
            + " FROM (SELECT id, categories, CASE WHEN GeometryType(geom) = 'POINT'"
            + " THEN ARRAY[ST_X(geom), ST_Y(geom)] ELSE '{}' END AS point,"
            + " CASE WHEN GeometryType(geom) = 'POINT' OR ST_IsEmpty(geom) THEN ''"
            + " ELSE encode(substr(sha256(ST_AsBinary(geom, 'NDR')), 1, 9), 'base64') END AS digest"
            + " FROM hereabouts.entity) e %s JOIN"
            + " (SELECT DISTINCT ON (id) id, categories, point, digest FROM pg_temp.copied"
            + " ORDER BY id, place DESC) copy"
            + " ON copy.id = e.id WHERE array_to_string(e.categories, E'\\n') IS DISTINCT FROM copy.categories"
            + " OR e.point <> copy.point OR e.digest <> copy.digest";

    private final Connection connection;
    private final List<String> ids = new ArrayList<>();
    private final List<@Nullable String> categories = new ArrayList<>();
    private final List<String> points = new ArrayList<>();
    private final List<String> digests = new ArrayList<>();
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
        run(replica, replica::read, "FULL");
    }

    /** Writes only the given entities to the replica, without reading it. */
    void copy(Collection<EntityId> entities, EntityReplica replica) throws SQLException {
        // A record without categories differs from every entity.
        run(replica, records -> entities.forEach(id -> records.add(id.value(), List.of(), List.of(), "")), "RIGHT");
    }

    private void run(EntityReplica replica, Consumer<EntityReplica.Records> read, String join) throws SQLException {
        try (Statement statement = connection.createStatement()) {
            statement.execute(TABLE);
        }
        try {
            read.accept(this);
        } catch (Failure e) {
            throw e.reason;
        }
        write();
        try (PreparedStatement statement = connection.prepareStatement(DIFFERENCES.formatted(join))) {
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
            byte[] wkb = row.getBytes(8);
            Point marker = wkb == null ? null : MarkerPoint.of(Wkb.read(wkb));
            replica.upsert(
                    EntityId.of(id),
                    paths,
                    List.of((Double[]) row.getArray(5).getArray()),
                    marker == null ? List.of() : List.of(marker.getX(), marker.getY()),
                    row.getString(7));
        }
    }

    @Override
    public void add(String id, @Nullable List<String> paths, List<Double> point, String digest) {
        ids.add(id);
        digests.add(digest);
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
            statement.setArray(5, connection.createArrayOf("text", digests.toArray()));
            statement.executeUpdate();
        }
        written += ids.size();
        ids.clear();
        points.clear();
        digests.clear();
        categories.clear();
    }
}
