package io.hereabouts.world.postgis;

import io.hereabouts.model.entity.Antimeridian;
import io.hereabouts.model.entity.EntityId;
import io.hereabouts.model.entity.EntityProperties;
import io.hereabouts.model.geometry.Locality;
import io.hereabouts.model.neighborhood.Reference;
import io.hereabouts.model.neighborhood.Stage;
import io.hereabouts.schemas.record.JsonProperties;
import io.hereabouts.world.Deadline;
import io.hereabouts.world.NeighborhoodSearch;
import io.hereabouts.world.Resolution;
import io.hereabouts.world.UnresolvableException;
import io.hereabouts.world.WorldView;
import java.nio.ByteBuffer;
import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import org.jspecify.annotations.Nullable;
import org.locationtech.jts.geom.Envelope;

/**
 * The view through which one resolution reads the world model from one PostGIS connection.
 *
 * <p>Ending a transaction costs a round trip, which takes as long as a small resolution. The first attempt therefore
 * runs without a transaction, and each statement returns the world version that it has seen. If two versions differ, or
 * a result is so large that it needs a cursor, the resolution is restarted in a transaction. Not thread-safe.
 */
final class PostgisView implements WorldView<SQLException> {

    /**
     * The maximum number of rows that a statement may return at once, without a database cursor. The driver keeps all
     * such rows in memory, which takes about 10 MB for streets and 200 MB at worst.
     */
    static final int MAX_ROWS = 50_000;

    private static final int FETCHED_ROWS = 10_000;
    private static final int LARGE_AT_A_TIME = 32;
    private static final long UNKNOWN = -1;

    /**
     * A result row of a {@link CandidateQuery}.
     *
     * @param wkb the geometry; null if it exceeds the query's size limit, or was not requested
     * @param json the properties; null if they exceed the query's size limit
     */
    @SuppressWarnings("ArrayRecordComponent") // rows are never compared
    private record Row(
            EntityId id, byte @Nullable [] wkb, @Nullable String json) {}

    private interface RowSink {
        void accept(Row row) throws UnresolvableException;
    }

    /** The candidates of a stage that were fetched together with its reference, for the next call of {@link #near}. */
    private record Prefetched(Stage stage, List<Row> rows) {}

    /**
     * Thrown if the rows read so far are inconsistent or incomplete, so that the resolution must be restarted in a
     * transaction.
     */
    private static final class TransactionNeeded extends SQLException {
        private static final long serialVersionUID = 1L;
    }

    private final Connection connection;
    private final Deadline deadline;
    private final int maxRows;
    private final Set<EntityId> large = new LinkedHashSet<>();
    private long version = UNKNOWN;
    private @Nullable Prefetched prefetched;

    private PostgisView(Connection connection, Deadline deadline, int maxRows) {
        this.connection = connection;
        this.deadline = deadline;
        this.maxRows = maxRows;
    }

    /**
     * Runs a search against one consistent version of the world model.
     *
     * @param connection a connection in auto-commit mode with the isolation level REPEATABLE READ; it may be in a
     *     transaction afterward
     * @param maxRows the maximum number of rows that a statement may return at once, without a database cursor
     */
    static Resolution resolve(NeighborhoodSearch search, Connection connection, Deadline deadline, int maxRows)
            throws SQLException, UnresolvableException {
        try {
            return search.in(new PostgisView(connection, deadline, maxRows));
        } catch (TransactionNeeded e) {
            connection.setAutoCommit(false);
            return search.in(new PostgisView(connection, deadline, maxRows));
        }
    }

    /**
     * Reads the entities that the stage names as references. Most stages have a single reference, and in that case the
     * same query also fetches the candidates, which saves a round trip.
     */
    @Override
    public void named(Stage stage, Sink each) throws SQLException, UnresolvableException {
        List<EntityId> ids = stage.named();
        if (!connection.getAutoCommit() || !isAtOneEntity(stage)) {
            entities(ids, stage, each);
            return;
        }
        EntityId reference = ids.get(0);
        List<Row> candidates = new ArrayList<>();
        prefetched = new Prefetched(stage, candidates);
        run(CandidateQuery.entityAndNear(reference, stage), row -> {
            if (row.id.equals(reference)) {
                emit(row, (id, geometry, properties) -> {
                    if (geometry.isEmpty()) {
                        // The candidates of a moving reference are near its position, which the database does not know.
                        prefetched = null;
                    }
                    each.accept(id, geometry, properties);
                });
            } else {
                candidates.add(row);
            }
        });
    }

    private static boolean isAtOneEntity(Stage stage) {
        Locality locality = Locality.of(stage.where());
        return !stage.moving()
                && stage.from().isEmpty()
                && stage.references().size() == 1
                && stage.references().get(0) instanceof Reference.ToEntity
                && locality.bounded()
                && locality.metres() == 0;
    }

    @Override
    public void near(Stage stage, List<Envelope> boxes, Sink each) throws SQLException, UnresolvableException {
        // The prefetched rows were found with the reference's own box, so they lack candidates on the other side of
        // the antimeridian.
        if (prefetched != null
                && prefetched.stage.equals(stage)
                && boxes.stream().noneMatch(Antimeridian::isReachedBy)) {
            for (Row row : prefetched.rows) {
                propose(row, each);
            }
        } else if (!boxes.isEmpty()) {
            run(CandidateQuery.near(stage, boxes), row -> propose(row, each));
        }
        prefetched = null;
        proposeLarge(stage, each);
    }

    @Override
    public void all(Stage stage, Sink each) throws SQLException, UnresolvableException {
        run(CandidateQuery.all(stage), row -> propose(row, each));
        proposeLarge(stage, each);
    }

    @Override
    public void ids(Stage stage, IdSink each) throws SQLException, UnresolvableException {
        run(CandidateQuery.ids(stage), row -> {
            if (row.json == null) {
                large.add(row.id);
            } else {
                each.accept(row.id, properties(row));
            }
        });
        proposeLarge(stage, (id, geometry, properties) -> each.accept(id, properties));
    }

    @Override
    public long version() {
        return version;
    }

    private void propose(Row row, Sink each) throws UnresolvableException {
        if (row.wkb == null || row.json == null) {
            large.add(row.id);
        } else {
            emit(row, each);
        }
    }

    private void proposeLarge(Stage stage, Sink each) throws SQLException, UnresolvableException {
        entities(List.copyOf(large), stage, each);
        large.clear();
    }

    private void entities(List<EntityId> ids, Stage stage, Sink each) throws SQLException, UnresolvableException {
        for (int from = 0; from < ids.size(); from += LARGE_AT_A_TIME) {
            List<EntityId> some = ids.subList(from, Math.min(ids.size(), from + LARGE_AT_A_TIME));
            run(CandidateQuery.entities(some, stage), row -> emit(row, each));
        }
    }

    private static void emit(Row row, Sink each) throws UnresolvableException {
        each.accept(row.id, Wkb.read(Objects.requireNonNull(row.wkb)), properties(row));
    }

    private static EntityProperties properties(Row row) {
        String json = Objects.requireNonNull(row.json);
        return json.equals("{}") ? EntityProperties.NONE : JsonProperties.read(json);
    }

    private void run(CandidateQuery select, RowSink each) throws SQLException, UnresolvableException {
        boolean cursor = !connection.getAutoCommit();
        try (PreparedStatement statement = connection.prepareStatement(
                select.text(),
                cursor ? ResultSet.TYPE_FORWARD_ONLY : ResultSet.TYPE_SCROLL_INSENSITIVE,
                ResultSet.CONCUR_READ_ONLY)) {
            select.bind(statement);
            limitTime(statement);
            if (cursor) {
                statement.setFetchSize(FETCHED_ROWS);
            } else {
                statement.setMaxRows(maxRows + 1);
            }
            try (ResultSet rows = statement.executeQuery()) {
                if (!cursor) {
                    requireWhole(rows);
                }
                read(rows, each);
            }
        }
    }

    /**
     * Checks the deadline, and limits the statement to the remaining time. In the first second of a resolution, the
     * connection's default timeout is close enough, because it equals the time limit of a whole resolution.
     */
    private void limitTime(PreparedStatement statement) throws SQLException, UnresolvableException {
        deadline.check();
        if (deadline.spent().toSeconds() > 0) {
            statement.setQueryTimeout((int) Math.max(0, deadline.left().toSeconds()) + 1);
        }
    }

    private void requireWhole(ResultSet rows) throws SQLException {
        if (rows.absolute(maxRows + 1)) {
            throw new TransactionNeeded();
        }
        rows.beforeFirst();
    }

    private void read(ResultSet rows, RowSink each) throws SQLException, UnresolvableException {
        for (long count = 1; rows.next(); count++) {
            if (count % FETCHED_ROWS == 0) {
                deadline.check();
            }
            String id = rows.getString(1);
            if (id != null) {
                each.accept(new Row(EntityId.of(id), rows.getBytes(2), rows.getString(3)));
            } else {
                requireSameVersion(ByteBuffer.wrap(rows.getBytes(2)).getLong());
            }
        }
    }

    private void requireSameVersion(long seen) throws TransactionNeeded {
        if (version != UNKNOWN && version != seen) {
            throw new TransactionNeeded();
        }
        version = seen;
    }
}
