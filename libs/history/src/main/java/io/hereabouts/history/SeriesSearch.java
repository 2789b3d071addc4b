package io.hereabouts.history;

import static java.util.Objects.requireNonNull;
import static java.util.Objects.requireNonNullElse;

import com.google.common.collect.HashMultiset;
import com.google.common.collect.Multiset;
import io.hereabouts.history.Timeline.Point;
import io.hereabouts.model.cost.TooComplexException;
import io.hereabouts.model.entity.EntityId;
import io.hereabouts.model.entity.EntityScope;
import io.hereabouts.model.geofence.Area;
import io.hereabouts.model.geofence.Location;
import io.hereabouts.model.topic.TopicFilter;
import io.hereabouts.schemas.mqtt.TrackerTopics;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.SQLTimeoutException;
import java.time.Duration;
import java.time.Instant;
import java.util.Collection;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalDouble;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/** Reads the messages of one series of one kind, in one transaction. Not thread-safe. */
final class SeriesSearch {

    /** Bounds the memory of a level or a counter, whose points must be sorted, to about 50 MB. */
    private static final int MAX_POINTS = 1_000_000;

    private static final String MIXED_COUNTERS = "the counter falls where its topic name changes, so the field probably"
            + " belongs to several counters, and the increase is wrong; select one with a topic filter";

    /**
     * How many readings of a counter are needed before the range, to find its highest reading. Reading all since the
     * last restart would make a query for one hour as expensive as one for a week.
     */
    private static final int READINGS_BEFORE = 10;

    /** The first reading after the range ends its last increase, and the second tells whether the first is a fault. */
    private static final int READINGS_AFTER = 2;

    private static final long FIRST_WINDOW_MILLIS = 60_000;
    private static final int WINDOW_GROWTH = 4;

    private static final String COLUMNS = "entity, topic, " + HistoryQueries.bounded("payload") + ", "
            + HistoryQueries.bounded("raw_payload") + ", kafka_offset, replayed";

    private final Sql sql;
    private final EntityScope scope;
    private final MessageSelection messages;
    private final Measure measure;
    private final SeriesKind kind;
    private final Predicate<MessageSegment> segments;
    private final MeasureReader reader;
    private final Map<String, Timeline> timelines = new TreeMap<>();
    private final Map<String, String> sharedTopics = new HashMap<>();
    private int points;
    private boolean mixesCounters;

    SeriesSearch(
            Sql sql,
            EntityScope scope,
            MessageSelection messages,
            Measure measure,
            SeriesKind kind,
            Predicate<MessageSegment> segments) {
        this.sql = sql;
        this.scope = scope;
        this.messages = messages;
        this.measure = measure;
        this.kind = kind;
        this.segments = segments;
        this.reader = new MeasureReader(measure);
    }

    Series summarize(Steps steps, Instant now) throws SQLException {
        StepTotals totals = new StepTotals(steps, messages.range());
        if (kind == SeriesKind.SAMPLE) {
            addSamples(totals);
            return reader.toSeries(kind, totals);
        }
        Duration maxAge = requireNonNullElse(measure.maxAge(), kind.defaultMaxAge());
        addEntities(members(maxAge).stream().sorted().toList(), totals, maxAge, now);
        Series series = reader.toSeries(kind, totals);
        return mixesCounters ? new Series(kind, series.steps(), Optional.of(MIXED_COUNTERS)) : series;
    }

    /** Adds some entities to the totals, in two halves if their points do not fit into memory together. */
    private void addEntities(List<EntityId> members, StepTotals totals, Duration maxAge, Instant now)
            throws SQLException {
        timelines.clear();
        sharedTopics.clear();
        points = 0;
        try {
            readTimelines(members, maxAge);
        } catch (TooComplexException e) {
            if (members.size() == 1 || points <= MAX_POINTS) {
                throw e;
            }
            addEntities(members.subList(0, members.size() / 2), totals, maxAge, now);
            addEntities(members.subList(members.size() / 2, members.size()), totals, maxAge, now);
            return;
        }
        for (Timeline timeline : timelines.values()) {
            if (sql.isOverdue().getAsBoolean()) {
                throw new SQLTimeoutException();
            }
            if (kind == SeriesKind.LEVEL) {
                timeline.addLevels(totals, maxAge.toMillis(), now.toEpochMilli());
            } else {
                mixesCounters |= timeline.addIncreases(totals);
            }
        }
    }

    private void readTimelines(List<EntityId> members, Duration maxAge) throws SQLException {
        addPoints(messages.range(), members, segments);
        for (boolean replayed : List.of(false, true)) {
            Predicate<MessageSegment> some = segments.and(segment -> segment.replayed() == replayed);
            addNearestPoints(members, some, maxAge.toMillis(), /* isBefore= */ true);
            if (kind == SeriesKind.COUNTER) {
                addNearestPoints(members, some, maxAge.toMillis(), /* isBefore= */ false);
            }
        }
    }

    private void addSamples(StepTotals totals) throws SQLException {
        messages.scan(sql, scope, segments, COLUMNS, row -> {
            String json = jsonOf(row);
            OptionalDouble value = json == null ? OptionalDouble.empty() : reader.valueOf(json);
            if (json != null && value.isPresent() && reader.passes(row.getString(5), row.getString(6), json)) {
                double weight = reader.weightOf(json);
                if (weight > 0) {
                    totals.addSample(sql.time(row, 1).toEpochMilli(), value.getAsDouble(), weight);
                }
            }
            return true;
        });
    }

    private static @Nullable String jsonOf(ResultSet row) throws SQLException {
        byte[] raw = row.getBytes(8);
        return raw == null ? row.getString(7) : JsonPayloads.anyTextOf(raw);
    }

    /** Returns the selected entities. Those of an area may have entered it before the range. */
    private Set<EntityId> members(Duration maxAge) throws SQLException {
        if (messages.entities() != null && messages.area() == null) {
            return new HashSet<>(messages.entities());
        }
        Set<EntityId> found = new HashSet<>();
        TimeRange range = new TimeRange(
                messages.range().from().minus(maxAge), messages.range().to());
        new MessageSelection(range, messages.entities(), messages.area(), messages.topic())
                .scan(sql, scope, segments, "entity", row -> {
                    if (found.add(EntityId.of(row.getString(5))) && found.size() > SnapshotSearch.MAX_ENTITIES) {
                        throw new TooComplexException("a " + kind + " may have at most " + SnapshotSearch.MAX_ENTITIES
                                + " entities; choose a smaller area, a shorter range or maxAge, or the kind sample");
                    }
                    return true;
                });
        return found;
    }

    /**
     * Adds the last values before the range, or the first values after it, for each entity. The search reads windows of
     * growing length, each only for the entities that still lack a value. Its cost therefore depends on the distance to
     * these values, and never on the history beyond {@code maxAge}.
     */
    private void addNearestPoints(List<EntityId> members, Predicate<MessageSegment> some, long maxAge, boolean isBefore)
            throws SQLException {
        Instant from = messages.range().from();
        Instant to = messages.range().to();
        int needed = kind == SeriesKind.LEVEL ? 1 : isBefore ? READINGS_BEFORE : READINGS_AFTER;
        Multiset<String> found = HashMultiset.create();
        Set<EntityId> lacking = new HashSet<>(members);
        for (long near = 0; near < maxAge && !lacking.isEmpty(); ) {
            long far = Math.min(maxAge, Math.max(FIRST_WINDOW_MILLIS, near * WINDOW_GROWTH));
            TimeRange window = isBefore
                    ? new TimeRange(from.minusMillis(far), from.minusMillis(near))
                    : new TimeRange(to.plusMillis(near), to.plusMillis(far));
            found.addAll(addPoints(window, lacking, some));
            lacking.removeIf(entity -> found.count(entity.value()) >= needed);
            near = far;
        }
    }

    /** Adds the points of a range to the timelines, and counts by entity those that replace any earlier value. */
    private Multiset<String> addPoints(TimeRange range, Collection<EntityId> entities, Predicate<MessageSegment> some)
            throws SQLException {
        Multiset<String> replacing = HashMultiset.create();
        new MessageSelection(range, List.copyOf(entities), null, null).scan(sql, scope, some, COLUMNS, row -> {
            Point point = pointOf(row);
            if (point == null) {
                return true;
            }
            if (++points > MAX_POINTS) {
                throw new TooComplexException("a " + kind + " may have at most " + MAX_POINTS
                        + " values of one entity; choose a shorter range, or the kind sample");
            }
            String entity = row.getString(5);
            timelines.computeIfAbsent(entity, id -> new Timeline()).add(point);
            if (point.replacesAny()) {
                replacing.add(entity);
            }
            return true;
        });
        return replacing;
    }

    /** Returns the effect of a message on its entity's value, or null if the message leaves the value as it is. */
    private @Nullable Point pointOf(ResultSet row) throws SQLException {
        Area area = messages.area();
        if (area != null && row.getObject(2) == null) {
            // A message without a location sets no value in an area, but it can remove one.
            Point point = pointAnywhereOf(row);
            return point == null || point.hasValue() ? null : point;
        }
        return area == null || area.covers(new Location(row.getDouble(2), row.getDouble(3)))
                ? pointAnywhereOf(row)
                : point(row, Double.NaN, null);
    }

    private @Nullable Point pointAnywhereOf(ResultSet row) throws SQLException {
        String topic = requireNonNull(row.getString(6));
        TopicFilter filter = messages.topic();
        if (filter != null && !filter.matches(topic)) {
            return null;
        }
        String json = jsonOf(row);
        OptionalDouble value = json == null ? OptionalDouble.empty() : reader.valueOf(json);
        if (json != null && value.isPresent()) {
            if (reader.passes(row.getString(5), topic, json)) {
                return point(row, value.getAsDouble(), topic);
            }
            return kind == SeriesKind.LEVEL ? point(row, Double.NaN, null) : null;
        }
        // A row without any payload has one that is too large to read.
        if (kind != SeriesKind.LEVEL || (json == null && row.getBytes(8) == null)) {
            return null;
        }
        if (json == null
                || !json.stripLeading().startsWith("{")
                || measure.field().equals(".")) {
            return point(row, Double.NaN, topic);
        }
        if (JsonPayloads.replaces(json, measure.field())) {
            // The newest value of a field hides those of other topic names, as it does in the latest state.
            return point(row, Double.NaN, null);
        }
        return TrackerTopics.isAggregate(topic) ? point(row, Double.NaN, topic) : null;
    }

    private Point point(ResultSet row, double value, @Nullable String topic) throws SQLException {
        // Sharing the topic names keeps a point small.
        String shared = topic == null ? null : share(topic);
        return new Point(sql.time(row, 1).toEpochMilli(), row.getLong(9), row.getBoolean(10), value, shared);
    }

    private String share(String topic) {
        return sharedTopics.computeIfAbsent(topic, name -> {
            // A device can choose a new topic name for each message, so the names count toward the bound on memory.
            points += 2 + name.length() / 24;
            return name;
        });
    }
}
