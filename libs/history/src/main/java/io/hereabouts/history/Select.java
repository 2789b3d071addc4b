package io.hereabouts.history;

import io.hereabouts.model.entity.EntityId;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** Builds a query with optional conditions. Values are always passed as parameters. Not thread-safe. */
final class Select {

    private final StringBuilder text;
    private final List<Object> parameters = new ArrayList<>();
    private String conjunction = " WHERE ";

    Select(String columns, String table) {
        this.text = new StringBuilder("SELECT " + columns + " FROM " + table);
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
