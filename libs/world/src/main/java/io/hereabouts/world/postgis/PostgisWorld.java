package io.hereabouts.world.postgis;

import io.hereabouts.model.entity.Category;
import io.hereabouts.model.entity.EntityId;
import io.hereabouts.model.entity.PhysicalEntity;
import io.hereabouts.model.neighborhood.NeighborhoodDescriptor;
import io.hereabouts.schemas.record.JsonProperties;
import io.hereabouts.world.ChangeSet;
import io.hereabouts.world.Deadline;
import io.hereabouts.world.EncodedChanges;
import io.hereabouts.world.MissingEntities;
import io.hereabouts.world.NeighborhoodSearch;
import io.hereabouts.world.PositionSource;
import io.hereabouts.world.Resolution;
import io.hereabouts.world.ResolutionLimits;
import io.hereabouts.world.UnknownCategory;
import io.hereabouts.world.UnknownReferences;
import io.hereabouts.world.UnresolvableException;
import io.hereabouts.world.WorldChange;
import io.hereabouts.world.WorldModel;
import io.hereabouts.world.WorldUnavailableException;
import java.sql.Array;
import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashSet;
import java.util.List;
import java.util.NavigableSet;
import java.util.Optional;
import java.util.Set;
import java.util.SortedSet;
import java.util.TreeSet;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Consumer;

/**
 * A world model in PostGIS, stored in the database schema {@code hereabouts}. {@link #open} creates and migrates that
 * schema. Other programs may read the tables and write entities, because triggers assign versions and log changes for
 * every writer. Thread-safe.
 */
public final class PostgisWorld implements WorldModel {

    private static final int FETCH = 1000;
    private static final Duration POLL = Duration.ofSeconds(1);
    static final String ENTITY = "SELECT id, categories, ST_AsBinary(geom), properties FROM hereabouts.entity";

    private static final String MISSING = "SELECT asked.id, e.id IS NULL FROM unnest(?::text[]) AS asked(id)"
            + " LEFT JOIN hereabouts.entity AS e ON e.id = asked.id WHERE e.id IS NULL OR ST_IsEmpty(e.geom)";

    /**
     * A query that returns all existing categories if any requested category matches no entity, and no row otherwise.
     * The subquery is materialized so that it uses the index. A plain EXISTS would scan the table up to the first
     * match.
     */
    private static final String CATEGORIES_IF_ANY_IS_UNKNOWN = """
            SELECT ARRAY(SELECT DISTINCT unnest(categories) FROM (SELECT DISTINCT categories FROM hereabouts.entity) e)
            FROM unnest(?::text[]) AS asked(category)
            WHERE (WITH e AS MATERIALIZED (SELECT FROM hereabouts.entity WHERE selectors @> ARRAY[asked.category])
                   SELECT true FROM e LIMIT 1) IS NULL
            LIMIT 1""";

    private static final String CATEGORIES_WITHOUT_GEOMETRY = """
            SELECT ARRAY(SELECT category FROM unnest(?::text[]) AS asked(category)
            WHERE (WITH e AS MATERIALIZED (SELECT geom FROM hereabouts.entity WHERE selectors @> ARRAY[asked.category])
                   SELECT true FROM e WHERE NOT ST_IsEmpty(geom) LIMIT 1) IS NULL)""";

    private final Transactions transactions;
    private final VersionListener listener;
    private final ResolutionLimits limits;

    private PostgisWorld(Transactions transactions, VersionListener listener, ResolutionLimits limits) {
        this.transactions = transactions;
        this.listener = listener;
        this.limits = limits;
    }

    /**
     * Connects to the database, and creates or migrates the schema.
     *
     * @throws WorldUnavailableException if the database is unreachable or lacks PostGIS, or if the user may not create
     *     the schema; the message names the database
     */
    public static PostgisWorld open(PostgisConnection connection, ResolutionLimits limits)
            throws WorldUnavailableException {
        return new PostgisWorld(
                Transactions.open(connection, limits.maxTime()), new VersionListener(connection), limits);
    }

    @Override
    public Resolution resolve(NeighborhoodDescriptor descriptor, UnknownReferences unknown, PositionSource positions)
            throws UnresolvableException, WorldUnavailableException {
        Deadline deadline = new Deadline(limits, System::nanoTime);
        NeighborhoodSearch search = new NeighborhoodSearch(descriptor, unknown, positions, limits, deadline);
        try {
            return transactions.readInAutoCommit(
                    connection -> PostgisView.resolve(search, connection, deadline, PostgisView.MAX_ROWS));
        } catch (StatementTimeoutException e) {
            throw UnresolvableException.tooSlow(limits);
        }
    }

    /**
     * {@inheritDoc}
     *
     * <p>This implementation waits for notifications on a connection outside the pool, and also polls once a second. An
     * interrupt or {@link #close} ends the wait within about a second. If the database is unreachable, the wait ends
     * when the connection attempt does. After {@link #close}, this method throws {@link WorldUnavailableException}.
     */
    @Override
    public List<WorldChange> awaitChanges(long since, Duration atMost)
            throws WorldUnavailableException, InterruptedException {
        long deadline = System.nanoTime() + atMost.toNanos();
        while (true) {
            List<WorldChange> changes = changes(since);
            long left = deadline - System.nanoTime();
            if (!changes.isEmpty() || left <= 0) {
                return changes;
            }
            listener.await(Math.min(left, POLL.toNanos()));
        }
    }

    private List<WorldChange> changes(long since) throws WorldUnavailableException, InterruptedException {
        if (Thread.interrupted()) {
            throw new InterruptedException();
        }
        if (listener.isClosed()) {
            throw new WorldUnavailableException("the world was closed");
        }
        try {
            // Check the version first, because that query has a timeout. Reading the log has none, and would hang if
            // the network stopped responding.
            return version() == since
                    ? List.of()
                    : translateErrors(() -> transactions.readWithoutTimeout(
                            () -> true, connection -> ChangeLog.read(connection, since)));
        } catch (WorldUnavailableException e) {
            if (Thread.interrupted()) {
                throw new InterruptedException();
            }
            throw e;
        }
    }

    @Override
    public long version() throws WorldUnavailableException {
        return read(PostgisWorld::version);
    }

    /** Returns a UUID that was generated when the tables were created. A restored backup has the same UUID. */
    public String identity() throws WorldUnavailableException {
        return read(connection -> {
            try (PreparedStatement statement = connection.prepareStatement("SELECT identity FROM hereabouts.world");
                    ResultSet row = statement.executeQuery()) {
                row.next();
                return row.getString(1);
            }
        });
    }

    static long version(Connection connection) throws SQLException {
        try (PreparedStatement statement = connection.prepareStatement("SELECT version FROM hereabouts.world");
                ResultSet row = statement.executeQuery()) {
            row.next();
            return row.getLong(1);
        }
    }

    @Override
    public MissingEntities missing(Set<EntityId> ids) throws WorldUnavailableException {
        Object[] asked = ids.stream().map(EntityId::value).toArray();
        return read(connection -> {
            Set<EntityId> missing = new HashSet<>();
            Set<EntityId> withoutGeometry = new HashSet<>();
            try (PreparedStatement statement = connection.prepareStatement(MISSING)) {
                statement.setArray(1, connection.createArrayOf("text", asked));
                try (ResultSet rows = statement.executeQuery()) {
                    while (rows.next()) {
                        (rows.getBoolean(2) ? missing : withoutGeometry).add(EntityId.of(rows.getString(1)));
                    }
                }
            }
            return new MissingEntities(version(connection), missing, withoutGeometry);
        });
    }

    /**
     * {@inheritDoc}
     *
     * <p>This costs one index lookup per category. The table is scanned only if a category is unknown.
     */
    @Override
    public List<UnknownCategory> unknownCategories(SortedSet<Category> categories) throws WorldUnavailableException {
        Object[] asked = categories.stream().map(Category::path).toArray();
        return read(connection -> {
            try (PreparedStatement statement = connection.prepareStatement(CATEGORIES_IF_ANY_IS_UNKNOWN)) {
                statement.setArray(1, connection.createArrayOf("text", asked));
                try (ResultSet row = statement.executeQuery()) {
                    return row.next() ? UnknownCategory.among(categories, categories(row.getArray(1))) : List.of();
                }
            }
        });
    }

    @Override
    public List<Category> categoriesWithoutGeometry(SortedSet<Category> categories) throws WorldUnavailableException {
        Object[] asked = categories.stream().map(Category::path).toArray();
        return read(connection -> {
            try (PreparedStatement statement = connection.prepareStatement(CATEGORIES_WITHOUT_GEOMETRY)) {
                statement.setArray(1, connection.createArrayOf("text", asked));
                try (ResultSet row = statement.executeQuery()) {
                    row.next();
                    return List.copyOf(categories(row.getArray(1)));
                }
            }
        });
    }

    @Override
    public Optional<PhysicalEntity> entity(EntityId id) throws WorldUnavailableException {
        return read(connection -> {
            try (PreparedStatement statement = connection.prepareStatement(ENTITY + " WHERE id = ?")) {
                statement.setString(1, id.value());
                try (ResultSet row = statement.executeQuery()) {
                    return row.next() ? Optional.of(entity(row)) : Optional.empty();
                }
            }
        });
    }

    @Override
    public void entities(List<EntityId> ids, Consumer<PhysicalEntity> each) throws WorldUnavailableException {
        for (int from = 0; from < ids.size(); from += FETCH) {
            Object[] batch = ids.subList(from, Math.min(ids.size(), from + FETCH)).stream()
                    .map(EntityId::value)
                    .toArray();
            List<PhysicalEntity> found = read(connection -> {
                try (PreparedStatement statement = connection.prepareStatement(ENTITY + " WHERE id = ANY (?)")) {
                    statement.setArray(1, connection.createArrayOf("text", batch));
                    List<PhysicalEntity> entities = new ArrayList<>();
                    try (ResultSet rows = statement.executeQuery()) {
                        while (rows.next()) {
                            entities.add(entity(rows));
                        }
                    }
                    return entities;
                }
            });
            found.forEach(each);
        }
    }

    /**
     * {@inheritDoc}
     *
     * <p>The scan fails if the connection is lost after the first entity, because its snapshot is lost too.
     */
    @Override
    public long scan(Consumer<PhysicalEntity> each) throws WorldUnavailableException {
        AtomicBoolean hasBegun = new AtomicBoolean();
        return translateErrors(() -> transactions.readWithoutTimeout(() -> !hasBegun.get(), connection -> {
            long version = version(connection);
            try (PreparedStatement statement = connection.prepareStatement(ENTITY)) {
                statement.setFetchSize(FETCH);
                try (ResultSet rows = statement.executeQuery()) {
                    while (rows.next()) {
                        hasBegun.set(true);
                        each.accept(entity(rows));
                    }
                }
            }
            return version;
        }));
    }

    static PhysicalEntity entity(ResultSet row) throws SQLException {
        return new PhysicalEntity(
                EntityId.of(row.getString(1)),
                Wkb.read(row.getBytes(3)),
                categories(row.getArray(2)),
                JsonProperties.read(row.getString(4)));
    }

    static NavigableSet<Category> categories(Array paths) throws SQLException {
        NavigableSet<Category> categories = new TreeSet<>();
        Arrays.stream((String[]) paths.getArray()).map(Category::of).forEach(categories::add);
        return categories;
    }

    public boolean isEmpty() throws WorldUnavailableException {
        return read(connection -> {
            try (Statement statement = connection.createStatement();
                    ResultSet row = statement.executeQuery("SELECT FROM hereabouts.entity LIMIT 1")) {
                return !row.next();
            }
        });
    }

    /** Deletes all entities, and makes the world version higher than {@code version}. */
    public void clear(long version) throws WorldUnavailableException {
        translateErrors(() -> transactions.write(connection -> {
            try (Statement statement = connection.createStatement()) {
                return statement.execute("TRUNCATE hereabouts.entity;"
                        + " UPDATE hereabouts.world SET version = greatest(version, " + (version + 1) + ")");
            }
        }));
    }

    /**
     * Creates spatial indexes for top-level categories that have become large. Call this method after an import. It
     * blocks other writers, but not readers.
     */
    public void index() throws WorldUnavailableException {
        translateErrors(() -> transactions.write(connection -> {
            try (Statement statement = connection.createStatement()) {
                return statement.execute("SELECT hereabouts.index_categories()");
            }
        }));
    }

    /**
     * Corrects a replica so that it has the same ids, categories and points as the world model. The database user needs
     * the privilege to create temporary tables.
     */
    public void reconcile(EntityReplica replica) throws WorldUnavailableException {
        translateErrors(() -> transactions.write(connection -> {
            new ReplicaReconciler(connection).run(replica);
            return true;
        }));
    }

    /** Like {@link #reconcile}, but writes or deletes exactly the given entities, and does not read the replica. */
    public void copy(Set<EntityId> ids, EntityReplica replica) throws WorldUnavailableException {
        translateErrors(() -> transactions.write(connection -> {
            new ReplicaReconciler(connection).copy(ids, replica);
            return true;
        }));
    }

    /**
     * {@inheritDoc}
     *
     * <p>If the connection is lost during the commit, the change set is retried, so it may be committed twice, as two
     * versions.
     */
    @Override
    public long apply(ChangeSet changes) throws WorldUnavailableException {
        return apply(EncodedChanges.of(changes));
    }

    /** Applies a change set like {@link #apply(ChangeSet)}. */
    public long apply(EncodedChanges changes) throws WorldUnavailableException {
        if (changes.size() == 0) {
            return version();
        }
        return translateErrors(() -> transactions.write(new ChangeSetWriter(changes)::run));
    }

    private <T> T read(Transactions.Work<T> work) throws WorldUnavailableException {
        return translateErrors(() -> transactions.read(work));
    }

    /**
     * Runs a database call that resolves no descriptor, and reports a statement timeout as a
     * {@link WorldUnavailableException}.
     */
    private static <T> T translateErrors(Call<T> call) throws WorldUnavailableException {
        try {
            return call.run();
        } catch (UnresolvableException e) {
            throw new IllegalStateException("a call without a descriptor failed as unresolvable", e);
        } catch (StatementTimeoutException e) {
            throw new WorldUnavailableException("the database canceled a statement: " + e.getMessage(), e);
        }
    }

    private interface Call<T> {
        T run() throws WorldUnavailableException, UnresolvableException, StatementTimeoutException;
    }

    @Override
    public void close() {
        listener.close();
        transactions.close();
    }
}
