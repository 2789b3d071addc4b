package io.hereabouts.resolver.world.postgis;

import io.hereabouts.model.entity.Category;
import io.hereabouts.model.entity.EntityId;
import io.hereabouts.model.geometry.Locality;
import io.hereabouts.model.neighborhood.Stage;
import io.hereabouts.resolver.world.WorldView;
import java.sql.PreparedStatement;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import org.locationtech.jts.geom.Envelope;

/**
 * A statement that proposes entities. Its rows have an id, a geometry in WKB and properties in JSON, which are empty
 * unless the stage has a filter. One more row has no id, and the version of the world in eight bytes. The text depends
 * only on the kind of question and the top levels of its categories, so that the driver prepares it on the server when
 * it comes again. For one thread.
 */
final class CandidateQuery {

    /**
     * A larger geometry, or larger properties, are null in the rows of candidates, so that the number of rows bounds
     * the memory that they take.
     */
    private static final int MAX_BYTES = 2_000;

    /** As PostGIS stores one: a header of 16 bytes and two doubles. */
    private static final int POINT_BYTES = 32;

    private static final String VERSION = "SELECT NULL, int8send(version), NULL FROM hereabouts.world UNION ALL ";
    private static final String NO_PROPERTIES = "'{}'::text";
    /** The stored size is known without reading a geometry, but beyond a point's it may be that of a compressed one. */
    private static final String SMALL_GEOMETRY = "CASE WHEN pg_column_size(c.geom) <= " + POINT_BYTES
            + " OR (pg_column_size(c.geom) <= " + MAX_BYTES + " AND ST_MemSize(c.geom) <= " + MAX_BYTES
            + ") THEN ST_AsBinary(c.geom) END";

    private static final String SMALL_PROPERTIES =
            "CASE WHEN octet_length(c.properties::text) <= " + MAX_BYTES + " THEN c.properties::text END";

    private final StringBuilder text = new StringBuilder(VERSION);
    private final List<Object> parameters = new ArrayList<>();

    private CandidateQuery() {}

    /** The entities with these ids, however large they are. */
    static CandidateQuery entities(List<EntityId> ids, Stage stage) {
        Object asked = ids.stream().map(EntityId::value).toArray(String[]::new);
        return new CandidateQuery().add(entity(stage) + " FROM hereabouts.entity WHERE id = ANY (?::text[])", asked);
    }

    /** An entity, and the other candidates of a stage that are {@link #near} its box. */
    static CandidateQuery entityAndNear(EntityId id, Stage stage) {
        return new CandidateQuery()
                .add("SELECT e.* FROM hereabouts.entity r, LATERAL (" + entity(stage) + " UNION ALL "
                        + candidates(stage, SMALL_GEOMETRY))
                .whereNear(stage, "r.geom")
                .add(" AND c.id <> r.id) e WHERE r.id = ?", id.value());
    }

    /** The candidates of a stage in these boxes, as {@link WorldView#near} asks for them. */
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

    /** All entities of the stage's categories, as candidates. */
    static CandidateQuery all(Stage stage) {
        return new CandidateQuery().add(candidates(stage, SMALL_GEOMETRY)).whereIn(stage.categories());
    }

    /** The same without geometries. */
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

    /** By the index of categories. */
    private CandidateQuery whereIn(List<Category> categories) {
        Object paths = categories.stream().map(Category::path).toArray(String[]::new);
        return add(" WHERE c.selectors && ?::text[]", paths);
    }

    /**
     * By a spatial index. Categories are asked for in a form that their own index cannot serve: a plan that is made for
     * any category takes it to be rare, and would read all of a large one for each box.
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

    /** Writes the top level into the text, if it can: there may be a spatial index for it, which is only used then. */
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

    /** @param values what the question marks stand for */
    private CandidateQuery add(String sql, Object... values) {
        text.append(sql);
        Collections.addAll(parameters, values);
        return this;
    }
}
