package io.hereabouts.world.postgis;

import io.hereabouts.model.entity.Category;
import io.hereabouts.model.entity.EntityId;
import io.hereabouts.world.WorldChange;
import java.sql.Array;
import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;
import org.locationtech.jts.geom.Envelope;
import org.postgresql.geometric.PGbox;

/**
 * A reader of the change log that triggers maintain in the tables {@code hereabouts.change} and
 * {@code hereabouts.touched}. Stateless.
 */
final class ChangeLog {

    private static final int FETCH = 2000;
    private static final String KNOWN = "SELECT version FROM hereabouts.change WHERE version > ? AND NOT everything";
    private static final String TOUCHED =
            "SELECT version, id, categories_before, categories_after, box_before, box_after"
                    + " FROM hereabouts.touched WHERE version > ? ORDER BY version";

    private ChangeLog() {}

    /**
     * Returns the changes after the version {@code since}, oldest first. If the log does not contain all of them,
     * returns a single change for which {@link WorldChange#isEverything} is true. The connection must read from one
     * snapshot, so that the log is consistent with the world version.
     */
    static List<WorldChange> read(Connection connection, long since) throws SQLException {
        long newest = PostgisWorld.version(connection);
        if (newest == since) {
            return List.of();
        }
        Map<Long, List<WorldChange.Touched>> touched = known(connection, since);
        if (touched.size() != newest - since) {
            return List.of(WorldChange.everything(newest));
        }
        try (PreparedStatement statement = connection.prepareStatement(TOUCHED)) {
            statement.setFetchSize(FETCH);
            statement.setLong(1, since);
            try (ResultSet rows = statement.executeQuery()) {
                while (rows.next()) {
                    touched.getOrDefault(rows.getLong(1), new ArrayList<>()).add(touched(rows));
                }
            }
        }
        List<WorldChange> changes = new ArrayList<>(touched.size());
        touched.forEach((version, entities) -> changes.add(WorldChange.of(version, entities)));
        return changes;
    }

    private static Map<Long, List<WorldChange.Touched>> known(Connection connection, long since) throws SQLException {
        Map<Long, List<WorldChange.Touched>> known = new TreeMap<>();
        try (PreparedStatement statement = connection.prepareStatement(KNOWN)) {
            statement.setLong(1, since);
            try (ResultSet rows = statement.executeQuery()) {
                while (rows.next()) {
                    known.put(rows.getLong(1), new ArrayList<>());
                }
            }
        }
        return known;
    }

    private static WorldChange.Touched touched(ResultSet row) throws SQLException {
        Set<Category> categories = new HashSet<>();
        List<Envelope> boxes = new ArrayList<>();
        for (int state = 0; state < 2; state++) {
            @Nullable Array paths = row.getArray(3 + state);
            if (paths != null) {
                for (String path : (String[]) paths.getArray()) {
                    categories.add(Category.of(path));
                }
                boxes.add(Boxes.envelope(row.getObject(5 + state, PGbox.class)));
            }
        }
        return new WorldChange.Touched(EntityId.of(row.getString(2)), categories, boxes);
    }
}
