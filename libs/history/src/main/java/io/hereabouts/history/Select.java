package io.hereabouts.history;

import io.hereabouts.model.entity.EntityId;
import io.hereabouts.model.entity.EntityPattern;
import io.hereabouts.model.entity.EntityScope;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.StringJoiner;
import org.jspecify.annotations.Nullable;

/** Builds a query with optional conditions. Values are always passed as parameters. Not thread-safe. */
final class Select {

    private final StringBuilder text;
    private final List<Object> parameters = new ArrayList<>();
    private String conjunction = " WHERE ";

    Select(String columns, String table) {
        this(columns, table, List.of());
    }

    /** Begins a query of a join or a subquery that has parameters of its own. */
    Select(String columns, String from, List<?> values) {
        this.text = new StringBuilder("SELECT " + columns + " FROM " + from);
        parameters.addAll(values);
    }

    Select where(String condition, Object... values) {
        text.append(conjunction).append('(').append(condition).append(')');
        conjunction = " AND ";
        Collections.addAll(parameters, values);
        return this;
    }

    /** Adds a condition with one parameter, unless the value is null. */
    Select whereGiven(String condition, @Nullable Object value) {
        return value == null ? this : where(condition, value instanceof EntityId id ? id.value() : value);
    }

    /** Keeps the rows whose column {@code entity} is in a scope. */
    Select about(EntityScope scope) {
        List<Object> values = new ArrayList<>();
        return scope.isAll() ? this : where(isIn("entity", scope, values), values.toArray());
    }

    /** Keeps the rows of a segment that are in a scope, and lets an index find them in a range of times. */
    Select aboutAny(EntityScope scope, Dialect dialect, MessageSegment segment) {
        return scope.isAll() ? where(dialect.anyEntity(segment.table())) : about(scope);
    }

    /** Like {@link #about}, but keeps the database from using the index by entity. */
    Select aboutWithoutIndex(EntityScope scope) {
        List<Object> values = new ArrayList<>();
        return scope.isAll() ? this : where("(" + isIn("entity", scope, values) + ") IS TRUE", values.toArray());
    }

    /** Leaves out the events or visits whose geofence is a moving entity outside a scope. */
    Select atVisibleGeofence(EntityScope scope) {
        if (scope.isAll()) {
            return this;
        }
        List<Object> values = new ArrayList<>();
        String isReadable = isIn("geofence", scope, values);
        return where(
                isReadable + " OR NOT EXISTS (SELECT 1 FROM moving_geofences WHERE moving_entity = geofence)",
                values.toArray());
    }

    /** Returns the condition that the id in a column is in a scope, and appends its parameters to {@code values}. */
    private static String isIn(String column, EntityScope scope, List<Object> values) {
        StringJoiner any = new StringJoiner(" OR ").setEmptyValue("false");
        List<String> ids = new ArrayList<>();
        for (EntityPattern pattern : scope.patterns()) {
            if (pattern.prefix()) {
                any.add(column + " BETWEEN ? AND ?");
                Collections.addAll(values, pattern.text(), lastIdOf(pattern));
            } else {
                ids.add(pattern.text());
            }
        }
        if (!ids.isEmpty()) {
            any.add(column + " IN " + Sql.placeholders(ids.size()));
            values.addAll(ids);
        }
        return any.toString();
    }

    /** Returns an upper bound of the entity ids that match a pattern, in the order of their bytes. */
    static String lastIdOf(EntityPattern pattern) {
        return pattern.prefix()
                ? pattern.text() + Character.toString(Character.MAX_CODE_POINT).repeat(EntityId.MAX_BYTES / 4)
                : pattern.text();
    }

    Select during(TimeRange range) {
        return where("time >= ? AND time < ?", range.from(), range.to());
    }

    /** Appends a clause that follows the conditions, such as {@code ORDER BY time}. */
    Select then(String clause) {
        text.append(' ').append(clause);
        return this;
    }

    String text() {
        return text.toString();
    }

    List<Object> parameters() {
        return parameters;
    }
}
