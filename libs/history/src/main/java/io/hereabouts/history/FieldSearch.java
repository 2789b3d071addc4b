package io.hereabouts.history;

import io.hereabouts.model.entity.EntityScope;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;

/**
 * Finds the fields that no selected message has. The search ends as soon as it has seen every field, and otherwise reads
 * all selected payloads. Immutable.
 *
 * @param fields names such as {@code speed}, or paths such as {@code engine.rpm}
 * @param needsNumber whether only the values count that a series can read; otherwise, any value except null counts
 */
public record FieldSearch(List<String> fields, boolean needsNumber) {

    List<String> missingIn(Sql sql, EntityScope scope, MessageSelection messages) throws SQLException {
        List<String> missing = new ArrayList<>(fields);
        for (MessageSegment segment : MessageSegment.during(sql, messages.range())) {
            if (missing.isEmpty()) {
                break;
            }
            messages.scan(sql, scope, List.of(segment), JsonPayloads.COLUMNS, row -> {
                String json = JsonPayloads.read(row, 5);
                missing.removeIf(field -> json != null && has(json, field));
                return !missing.isEmpty();
            });
        }
        return missing;
    }

    private boolean has(String json, String field) {
        return needsNumber ? JsonPayloads.numberOf(json, field).isPresent() : JsonPayloads.hasValue(json, field);
    }
}
