package io.hereabouts.cluster.publish;

import com.github.benmanes.caffeine.cache.Cache;
import com.github.benmanes.caffeine.cache.Caffeine;
import io.hereabouts.model.geofence.Location;
import io.hereabouts.runtime.ops.CacheBounds;
import io.hereabouts.runtime.ops.HeapSizes;
import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import org.jspecify.annotations.Nullable;
import org.sqlite.SQLiteConfig;

/**
 * A map from entity ids to their points, whose memory follows the ids that are looked up, and not the size of the map.
 *
 * <p>The map is in a temporary SQLite database, which is opened for the first entity. SQLite keeps 16 MiB of it in
 * memory, and the rest in a file without a name, so nothing remains even if the process is killed. Thread-safe. The
 * methods throw an {@link IllegalStateException} if that file cannot be used.
 */
final class PointTable implements AutoCloseable {

    private static final int PAGE_CACHE_KIB = 16 << 10;
    private static final long MAX_ANSWERS_BYTES = Math.min(HeapSizes.usableBytes() / 32, 256L << 20);

    /** The heap of an answer and its entry in the cache, without the two copies of the entity id. */
    private static final int ANSWER_BYTES = 150;

    private record Database(
            Connection connection, PreparedStatement upsert, PreparedStatement delete, PreparedStatement ceiling) {}

    /** @param point null for a line or an area */
    record Row(String entity, @Nullable Location point) {}

    // The two caches change only under this object's monitor, so an answer cannot outlive a change of its entity.
    private final Cache<String, Optional<Row>> answers = Caffeine.newBuilder()
            .maximumWeight(CacheBounds.effective(MAX_ANSWERS_BYTES))
            .weigher((String entity, Optional<Row> _) -> ANSWER_BYTES + 2 * (int) HeapSizes.bytesOf(entity))
            .build();
    private final Map<String, Boolean> prefixes = new ConcurrentHashMap<>();

    /** Null before the first entity, and after {@link #close}. Used only under this object's monitor. */
    private volatile @Nullable Database database;

    private boolean isClosed;

    Optional<Row> get(String entity) {
        if (database == null) {
            return Optional.empty();
        }
        Optional<Row> known = answers.getIfPresent(entity);
        return known == null ? lookUp(entity) : known;
    }

    private synchronized Optional<Row> lookUp(String entity) {
        Optional<Row> found = ceiling(entity).filter(row -> row.entity.equals(entity));
        answers.put(entity, found);
        return found;
    }

    /** Returns whether any id has this prefix. Each answer is kept, so ask for few prefixes. */
    boolean hasPrefix(String prefix) {
        Boolean known = prefixes.get(prefix);
        return known == null ? lookUpPrefix(prefix) : known;
    }

    private synchronized boolean lookUpPrefix(String prefix) {
        boolean exists =
                ceiling(prefix).filter(row -> row.entity.startsWith(prefix)).isPresent();
        prefixes.put(prefix, exists);
        return exists;
    }

    /** Returns the first row whose id is not less than the given text. */
    private Optional<Row> ceiling(String text) {
        Database open = database;
        if (open == null) {
            return Optional.empty();
        }
        try {
            open.ceiling.setString(1, text);
            try (ResultSet row = open.ceiling.executeQuery()) {
                if (!row.next()) {
                    return Optional.empty();
                }
                Location point = row.getObject(2) == null ? null : new Location(row.getDouble(2), row.getDouble(3));
                return Optional.of(new Row(row.getString(1), point));
            }
        } catch (SQLException e) {
            throw unusable(e);
        }
    }

    /** Adds or replaces an entity. Has no effect after {@link #close}. */
    synchronized void put(Row row) {
        if (isClosed) {
            return;
        }
        try {
            Database open = database == null ? open() : database;
            database = open;
            Location point = row.point;
            open.upsert.setString(1, row.entity);
            open.upsert.setObject(2, point == null ? null : point.lon());
            open.upsert.setObject(3, point == null ? null : point.lat());
            open.upsert.executeUpdate();
        } catch (SQLException e) {
            throw unusable(e);
        }
        answers.invalidate(row.entity);
        prefixes.replaceAll((prefix, exists) -> exists || row.entity.startsWith(prefix));
    }

    synchronized void remove(String entity) {
        Database open = database;
        if (open == null) {
            return;
        }
        try {
            open.delete.setString(1, entity);
            open.delete.executeUpdate();
        } catch (SQLException e) {
            throw unusable(e);
        }
        answers.invalidate(entity);
        prefixes.keySet().removeIf(entity::startsWith);
    }

    private static Database open() throws SQLException {
        SQLiteConfig config = new SQLiteConfig();
        config.setJournalMode(SQLiteConfig.JournalMode.OFF);
        config.setCacheSize(-PAGE_CACHE_KIB);
        config.setGetGeneratedKeys(false);
        // An empty file name asks for a temporary database.
        Connection connection = config.createConnection("jdbc:sqlite:");
        try (Statement statement = connection.createStatement()) {
            statement.execute("CREATE TABLE point (entity TEXT PRIMARY KEY, lon REAL, lat REAL) WITHOUT ROWID");
        }
        // Nothing is ever committed, because no other connection reads the database.
        connection.setAutoCommit(false);
        return new Database(
                connection,
                connection.prepareStatement("REPLACE INTO point VALUES (?, ?, ?)"),
                connection.prepareStatement("DELETE FROM point WHERE entity = ?"),
                connection.prepareStatement(
                        "SELECT entity, lon, lat FROM point WHERE entity >= ? ORDER BY entity LIMIT 1"));
    }

    private static IllegalStateException unusable(SQLException cause) {
        return new IllegalStateException(
                "Cannot keep the points of the world model in a temporary file: " + cause.getMessage()
                        + "; set TMPDIR to a directory with free space",
                cause);
    }

    /** Deletes all entities. */
    @Override
    public synchronized void close() {
        Database open = database;
        isClosed = true;
        database = null;
        prefixes.clear();
        try {
            if (open != null) {
                open.connection.close();
            }
        } catch (SQLException e) {
            throw unusable(e);
        }
    }
}
