package io.hereabouts.history;

import com.google.common.collect.Lists;
import io.hereabouts.model.entity.EntityId;
import io.hereabouts.model.entity.EntityScope;
import io.hereabouts.model.geofence.Area;
import io.hereabouts.model.geofence.Location;
import io.hereabouts.model.topic.TopicFilter;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.locationtech.jts.geom.Envelope;

/**
 * The conditions that select recorded messages. A condition that is null selects all messages. Immutable.
 *
 * @param area the area in which a message was published
 * @param standingInArea the ids of the entities whose messages without a location count as published in the area,
 *     because the world model places these entities there
 */
public record MessageSelection(
        TimeRange range,
        @Nullable List<EntityId> entities,
        @Nullable Area area,
        Set<String> standingInArea,
        @Nullable TopicFilter topic) {

    /** The name of the column that tells a visitor whether a message is the item of a feed. */
    static final String IS_ITEM = "is_item";

    private static final int ENTITIES_PER_QUERY = 1_000;

    /** Creates a selection whose area contains only messages with a location. */
    public MessageSelection(
            TimeRange range, @Nullable List<EntityId> entities, @Nullable Area area, @Nullable TopicFilter topic) {
        this(range, entities, area, Set.of(), topic);
    }

    /** Returns the same selection for another range. */
    public MessageSelection during(TimeRange other) {
        return new MessageSelection(other, entities, area, standingInArea, topic);
    }

    /** Returns whether a message of one of the entities, and within the range, is in the area and has the topic name. */
    public boolean accepts(EntityId entity, RecordedMessage message) {
        Location location = message.location();
        return (topic == null || topic.matches(message.topic()))
                && (area == null
                        || (location == null ? standingInArea.contains(entity.value()) : area.covers(location)));
    }

    /**
     * Passes the selected messages to a visitor, in no particular order. The database finds candidates by bounding
     * boxes, and the area makes the exact test, so both databases give the same answer as a geofence.
     *
     * @param columns the expressions that the visitor finds from column 5 on; the event time is in column 1
     */
    void scan(Sql sql, EntityScope scope, Predicate<MessageSegment> segments, String columns, Sql.RowVisitor visitor)
            throws SQLException {
        scan(
                sql,
                scope,
                MessageSegment.during(sql, range).stream().filter(segments).toList(),
                columns,
                visitor);
    }

    /** Passes the selected messages of exactly these segments to a visitor. */
    void scan(Sql sql, EntityScope scope, List<MessageSegment> segments, String columns, Sql.RowVisitor visitor)
            throws SQLException {
        Sql.RowVisitor exact = row -> !isSelected(row) || visitor.visit(row);
        List<String> members = entities == null
                ? null
                : entities.stream().map(EntityId::value).filter(scope::contains).toList();
        for (MessageSegment segment : segments) {
            if (members == null) {
                Select query = candidates(segment, columns);
                sql.scan(
                        readsMostOf(sql, scope, segment)
                                ? query.aboutWithoutIndex(scope)
                                : query.aboutAny(scope, sql.dialect(), segment),
                        exact);
                continue;
            }
            for (List<String> some : Lists.partition(members, ENTITIES_PER_QUERY)) {
                Object[] ids = some.toArray();
                sql.scan(candidates(segment, columns).where("entity IN " + Sql.placeholders(ids.length), ids), exact);
            }
        }
    }

    /**
     * Returns whether the scope has all entities of a segment, and the range at least the newer half of its times. The
     * rows of an entity are spread over all pages, so SQLite reads a whole table six times as fast without the index.
     */
    private boolean readsMostOf(Sql sql, EntityScope scope, MessageSegment segment) throws SQLException {
        Instant middle = segment.first()
                .plus(Duration.between(segment.first(), segment.last()).dividedBy(2));
        if (range.from().isAfter(middle) || !range.to().isAfter(segment.last())) {
            return false;
        }
        if (scope.isAll()) {
            return true;
        }
        List<String> ends = new ArrayList<>();
        for (String end : List.of("min", "max")) {
            ends.addAll(sql.list(
                    new Select("coalesce(" + end + "(entity), '')", segment.table()), row -> row.getString(1)));
        }
        return scope.patterns().stream()
                .anyMatch(each -> each.prefix() && ends.stream().allMatch(id -> id.startsWith(each.text())));
    }

    private boolean isSelected(ResultSet candidate) throws SQLException {
        return (topic == null || topic.matches(candidate.getString(4)))
                && (area == null
                        || ((!standingInArea.isEmpty() && candidate.getObject(2) == null)
                                ? standingInArea.contains(candidate.getString("sender"))
                                : area.covers(new Location(candidate.getDouble(2), candidate.getDouble(3)))));
    }

    private Select candidates(MessageSegment segment, String columns) {
        Select query = new Select(
                        "time, lon, lat, " + (topic == null ? "NULL" : "topic") + ", " + columns + ", "
                                + segment.isOfFeed() + " AS " + IS_ITEM
                                + (standingInArea.isEmpty() ? "" : ", entity AS sender"),
                        segment.table())
                .during(range);
        if (area == null) {
            return query;
        }
        List<Envelope> boxes = area.boxes();
        return query.where(
                (standingInArea.isEmpty() ? "false" : "lon IS NULL")
                        + " OR (lon BETWEEN ? AND ? AND lat BETWEEN ? AND ?)".repeat(boxes.size()),
                boxes.stream()
                        .flatMap(box -> Stream.of(box.getMinX(), box.getMaxX(), box.getMinY(), box.getMaxY()))
                        .toArray());
    }
}
