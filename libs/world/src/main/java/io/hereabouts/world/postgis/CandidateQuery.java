package io.hereabouts.world.postgis;

import io.hereabouts.model.entity.Category;
import io.hereabouts.model.entity.EntityId;
import io.hereabouts.model.geometry.Locality;
import io.hereabouts.model.neighborhood.Stage;
import io.hereabouts.world.WorldView;
import java.sql.PreparedStatement;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import org.locationtech.jts.geom.Envelope;

/**
 * An SQL query that finds the references or candidates of a stage. Each result row has an id, a geometry as WKB, and
 * properties as JSON. The properties are empty unless the stage has a filter. One additional row has a null id, and
 * contains the world version as 8 bytes in place of the geometry.
 *
 * <p>The SQL text depends only on the kind of query and on the top levels of the categories. The text therefore repeats
 * often, so that the JDBC driver can use a server-side prepared statement. Not thread-safe.
 */
final class CandidateQuery {

    /**
     * The size limit for the geometry and for the properties in a candidate's row. Larger values are returned as null
     * and fetched separately, so that a limit on the number of rows also limits their memory.
     */
    private static final int MAX_BYTES = 2_000;

    /** The size of a point in PostGIS's storage format: a header of 16 bytes and two doubles. */
    private static final int POINT_BYTES = 32;

    private static final String VERSION = "SELECT NULL, int8send(version), NULL FROM hereabouts.world UNION ALL ";
    private static final String NO_PROPERTIES = "'{}'::text";
    /**
     * An SQL expression that returns the geometry as WKB, or null if it exceeds {@link #MAX_BYTES}. It tests the stored
     * size first, which does not read the geometry. A value larger than a point may be compressed, so its uncompressed
     * size is tested too.
     */
    private static final String SMALL_GEOMETRY = "CASE WHEN pg_column_size(c.geom) <= " + POINT_BYTES
            + " OR (pg_column_size(c.geom) <= " + MAX_BYTES + " AND ST_MemSize(c.geom) <= " + MAX_BYTES
            + ") THEN ST_AsBinary(c.geom) END";

    private static final String SMALL_PROPERTIES =
            "CASE WHEN octet_length(c.properties::text) <= " + MAX_BYTES + " THEN c.properties::text END";

    private final StringBuilder text = new StringBuilder(VERSION);
    private final List<Object> parameters = new ArrayList<>();

    private CandidateQuery() {}

    /** Returns a query for the entities with the given ids, without a size limit on geometries and properties. */
    static CandidateQuery entities(List<EntityId> ids, Stage stage) {
        Object asked = ids.stream().map(EntityId::value).toArray(String[]::new);
        return new CandidateQuery().add(entity(stage) + " FROM hereabouts.entity WHERE id = ANY (?::text[])", asked);
    }

    /**
     * Returns a query for one reference, together with the stage's candidates that are {@link #near} its bounding box.
     */
    static CandidateQuery entityAndNear(EntityId id, Stage stage) {
        return new CandidateQuery()
                .add("SELECT e.* FROM hereabouts.entity r, LATERAL (" + entity(stage) + " UNION ALL "
                        + candidates(stage, SMALL_GEOMETRY))
                .whereNear(stage, "r.geom")
                .add(" AND c.id <> r.id) e WHERE r.id = ?", id.value());
    }

    /** Returns a query for the stage's candidates in the given boxes, as {@link WorldView#near} specifies. */
    static CandidateQuery near(Stage stage, List<Envelope> boxes) {
        if (boxes.size() == 1) {
            Envelope box = boxes.get(0);
            return new CandidateQuery()
                    .add(candidates(stage, SMALL_GEOMETRY))
                    .whereNear(
                            stage,
                            "ST_MakeEnvelope(?, ?, ?, ?, 4326)",
                            box.getMinX(),
                            box.getMinY(),
                            box.getMaxX(),
                            box.getMaxY());
        }
        return new CandidateQuery()
                .add(
                        candidates(stage, SMALL_GEOMETRY)
                                + ", unnest(?::float8[], ?::float8[], ?::float8[], ?::float8[]) box (w, s, e, n)",
                        boxes.stream().mapToDouble(Envelope::getMinX).toArray(),
                        boxes.stream().mapToDouble(Envelope::getMinY).toArray(),
                        boxes.stream().mapToDouble(Envelope::getMaxX).toArray(),
                        boxes.stream().mapToDouble(Envelope::getMaxY).toArray())
                .whereNear(stage, "ST_MakeEnvelope(w, s, e, n, 4326)");
    }

    /** Returns a query for all entities of the stage's categories. */
    static CandidateQuery all(Stage stage) {
        return new CandidateQuery().add(candidates(stage, SMALL_GEOMETRY)).whereIn(stage.categories());
    }

    /** Returns a query for all entities of the stage's categories, without their geometries. */
    static CandidateQuery ids(Stage stage) {
        return new CandidateQuery().add(candidates(stage, "NULL::bytea")).whereIn(stage.categories());
    }

    private static String entity(Stage stage) {
        return "SELECT id, ST_AsBinary(geom), " + (stage.filter() == null ? NO_PROPERTIES : "properties::text");
    }

    private static String candidates(Stage stage, String geometry) {
        return "SELECT c.id, " + geometry + ", " + (stage.filter() == null ? NO_PROPERTIES : SMALL_PROPERTIES)
                + " FROM hereabouts.entity c";
    }

    String text() {
        return text.toString();
    }

    void bind(PreparedStatement statement) throws SQLException {
        for (int i = 0; i < parameters.size(); i++) {
            statement.setObject(i + 1, parameters.get(i));
        }
    }

    /** Appends a WHERE clause that selects the categories, in a form that can use the index on categories. */
    private CandidateQuery whereIn(List<Category> categories) {
        Object paths = categories.stream().map(Category::path).toArray(String[]::new);
        return add(" WHERE c.selectors && ?::text[]", paths);
    }

    /**
     * Appends a WHERE clause that selects the stage's categories within a box, using a spatial index. The category test
     * deliberately has a form that cannot use the index on categories. A generic query plan assumes that each category
     * is rare, and would read all entities of a large category for each box.
     */
    private CandidateQuery whereNear(Stage stage, String box, Object... values) {
        add(Locality.isInsideOnly(stage.where()) ? " WHERE c.geom @ " : " WHERE c.geom && ")
                .add(box, values);
        String before = " AND (";
        for (Category category : stage.categories()) {
            add(before).selected(category.path());
            before = " OR ";
        }
        return add(")");
    }

    /**
     * Appends the test for one category. Its top level is written as an SQL literal if it contains only safe
     * characters, because PostgreSQL uses the partial spatial index of a top-level category only for a literal.
     */
    private void selected(String path) {
        int end = path.indexOf('/');
        String top = end < 0 ? path : path.substring(0, end);
        if (!top.chars().allMatch(c -> Character.isLetterOrDigit(c) || c == '_' || c == '-' || c == ' ')) {
            add("? = ANY (c.selectors)", path);
        } else if (end < 0) {
            add("'" + top + "' = ANY (c.selectors)");
        } else {
            add("'" + top + "' = ANY (c.selectors) AND ? = ANY (c.selectors)", path);
        }
    }

    /**
     * Appends SQL text.
     *
     * @param values the values of the {@code ?} placeholders in the text
     */
    private CandidateQuery add(String sql, Object... values) {
        text.append(sql);
        Collections.addAll(parameters, values);
        return this;
    }
}
