package io.hereabouts.history;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.Objects.requireNonNull;
import static java.util.Objects.requireNonNullElse;

import com.google.common.collect.ArrayListMultimap;
import com.google.common.collect.HashMultiset;
import com.google.common.collect.Lists;
import com.google.common.collect.Multimap;
import com.google.common.collect.Multiset;
import com.google.common.collect.TreeMultimap;
import io.hereabouts.history.Timeline.Point;
import io.hereabouts.model.cost.TooComplexException;
import io.hereabouts.model.entity.EntityId;
import io.hereabouts.model.entity.EntityScope;
import io.hereabouts.model.event.MessageTime;
import io.hereabouts.model.event.StrayRule;
import io.hereabouts.model.geofence.Area;
import io.hereabouts.model.geofence.Location;
import io.hereabouts.model.topic.TopicFilter;
import io.hereabouts.schemas.expression.ContentFilter;
import io.hereabouts.schemas.mqtt.TrackerTopics;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.SQLTimeoutException;
import java.time.Duration;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.Collection;
import java.util.Collections;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.NavigableSet;
import java.util.Optional;
import java.util.OptionalDouble;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/** Reads the messages of one series of one kind, in one transaction. Not thread-safe. */
final class SeriesSearch {

    /** Bounds the memory of a level, a counter or a distance, whose points must be sorted, to about 80 MB. */
    private static final int MAX_POINTS = 1_000_000;

    private static final String MIXED_COUNTERS = "the counter falls where its topic name changes, so the field probably"
            + " belongs to several counters, and the increase is wrong; select one with a topic filter";

    /**
     * How many messages of an entity are read before the range, to find the highest reading of its counter. The search
     * needs a bound, because a counter may never have restarted, and any earlier reading can be the highest. These are
     * the readings of 69 days at one a minute.
     */
    private static final int LOOKBACK_PER_ENTITY = 100_000;

    /** The same bound for all entities of a series together. Reading so many takes about a second. */
    private static final int LOOKBACK_PER_SERIES = 250_000;

    /** How many readings before the range are searched within {@code maxAge}, however many messages that takes. */
    private static final int MIN_READINGS_BEFORE = 10;

    /** The first reading after the range ends its last increase, and the second tells whether the first is a fault. */
    private static final int READINGS_AFTER = 2;

    private static final long FIRST_WINDOW_MILLIS = 60_000;
    private static final int WINDOW_GROWTH = 4;

    private static final String COLUMNS =
            "entity, topic, " + JsonPayloads.COLUMNS + ", kafka_offset, replayed, arrived";

    /** The columns of samples without a filter, which need only payloads. */
    private static final String SAMPLE_COLUMNS = "NULL, NULL, " + JsonPayloads.COLUMNS;

    /** The columns of a distance without a filter, which needs no payloads. */
    private static final String FIX_COLUMNS = "entity, topic, NULL, NULL, kafka_offset, replayed, arrived";

    private final Sql sql;
    private final EntityScope scope;
    private final MessageSelection messages;
    private final Measure measure;
    private final SeriesKind kind;
    private final Predicate<MessageSegment> segments;
    private final MeasureReader reader;
    private final MaxSpeeds speeds;
    private final Map<String, Timeline> timelines = new TreeMap<>();
    private final Map<String, String> sharedTopics = new HashMap<>();

    /** The entities that have a timeline, and are items of a feed. */
    private final Set<String> feedEntities = new HashSet<>();

    private record Item(String entity, String topic) {}

    /** The items whose removals are in the timelines. */
    private final Set<Item> knownItems = new HashSet<>();

    /** The times in which a removal can affect a level. */
    private TimeRange removalRange = TimeRange.ALL;

    private TreeMultimap<String, Long> removals = TreeMultimap.create();
    private int points;

    /** Each entity's share of the messages that are read on one side of the range; only a counter has one. */
    private int messagesPerEntity;

    /** What is left of those shares on the current side; negative if the last window has exceeded them. */
    private int messagesLeft;

    private boolean mixesCounters;

    SeriesSearch(
            Sql sql,
            EntityScope scope,
            MessageSelection messages,
            Measure measure,
            SeriesKind kind,
            Predicate<MessageSegment> segments)
            throws SQLException {
        this.sql = sql;
        this.scope = scope;
        this.messages = messages;
        this.measure = measure;
        this.kind = kind;
        this.segments = segments;
        this.reader = new MeasureReader(measure);
        this.speeds = MaxSpeeds.load(sql);
    }

    Series summarize(Steps steps, Instant now) throws SQLException {
        StepTotals totals = new StepTotals(steps, messages.range());
        if (kind == SeriesKind.SAMPLE) {
            addSamples(totals);
            return reader.toSeries(kind, totals);
        }
        Duration maxAge = requireNonNullElse(measure.maxAge(), kind.defaultMaxAge());
        List<EntityId> members = members(maxAge).stream().sorted().toList();
        if (kind == SeriesKind.COUNTER && !members.isEmpty()) {
            messagesPerEntity = Math.min(LOOKBACK_PER_ENTITY, LOOKBACK_PER_SERIES / members.size());
        }
        // A fleet's month has several times MAX_POINTS fixes, so the size of each batch follows from the batch before.
        int batch = kind == SeriesKind.DISTANCE ? 1 : members.size();
        for (int start = 0; start < members.size(); ) {
            int end = Math.min(members.size(), start + batch);
            addEntities(members.subList(start, end), totals, maxAge, now);
            batch = (int) Math.max(1, batch * Math.min(WINDOW_GROWTH, MAX_POINTS / 2.0 / Math.max(1, points)));
            start = end;
        }
        Series series = reader.toSeries(kind, totals);
        return mixesCounters ? new Series(kind, series.steps(), Optional.of(MIXED_COUNTERS)) : series;
    }

    /** Adds some entities to the totals, in two halves if their points do not fit into memory together. */
    private void addEntities(List<EntityId> members, StepTotals totals, Duration maxAge, Instant now)
            throws SQLException {
        timelines.clear();
        sharedTopics.clear();
        feedEntities.clear();
        knownItems.clear();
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
        for (Map.Entry<String, Timeline> each : timelines.entrySet()) {
            Timeline timeline = each.getValue();
            if (sql.isOverdue().getAsBoolean()) {
                throw new SQLTimeoutException();
            }
            if (kind == SeriesKind.LEVEL) {
                timeline.addLevels(totals, removalsOf(each.getKey()), maxAge.toMillis(), now.toEpochMilli());
            } else if (kind == SeriesKind.DISTANCE) {
                timeline.addDistances(totals);
            } else {
                mixesCounters |= timeline.addIncreases(totals, messages.range());
            }
        }
    }

    /** Returns when an entity has left its feed. The level of a device does not end when the device is forgotten. */
    private NavigableSet<Long> removalsOf(String entity) {
        return feedEntities.contains(entity) ? removals.get(entity) : Collections.emptyNavigableSet();
    }

    /** The entity must have a timeline. */
    private boolean hasRemovalSince(String entity, long time) {
        return removalsOf(entity).ceiling(time) != null
                || requireNonNull(timelines.get(entity)).hasItemRemovalSince(time);
    }

    private void readTimelines(List<EntityId> members, Duration maxAge) throws SQLException {
        if (kind == SeriesKind.LEVEL) {
            // An item can arrive, and be removed, shortly before its own time.
            Instant from = messages.range().from().minus(maxAge).minusMillis(MessageTime.MAX_AHEAD);
            removalRange = new TimeRange(from, messages.range().to());
            removals = Removals.during(sql, Lists.transform(members, EntityId::value), removalRange);
            points += removals.size();
        }
        addPoints(messages.range(), members, segments, reader, /* isOptional= */ false);
        for (boolean isBefore : kind == SeriesKind.LEVEL ? List.of(true) : List.of(true, false)) {
            messagesLeft = messagesPerEntity * members.size();
            for (boolean replayed : List.of(false, true)) {
                Predicate<MessageSegment> some = segments.and(segment -> segment.replayed() == replayed);
                addPointsOutside(members, some, maxAge.toMillis(), isBefore);
            }
        }
    }

    private void addSamples(StepTotals totals) throws SQLException {
        messages.scan(sql, scope, segments, measure.filter() == null ? SAMPLE_COLUMNS : COLUMNS, row -> {
            String json = jsonOf(row);
            OptionalDouble value = json == null ? OptionalDouble.empty() : reader.valueOf(json);
            if (json != null && value.isPresent() && reader.passes(() -> filterInput(row, json))) {
                double weight = reader.weightOf(json);
                if (weight > 0) {
                    totals.addSample(sql.time(row, 1).toEpochMilli(), value.getAsDouble(), weight);
                }
            }
            return true;
        });
    }

    private static @Nullable String jsonOf(ResultSet row) throws SQLException {
        return JsonPayloads.read(row, 7);
    }

    private static ContentFilter.Input filterInput(ResultSet row, String json) throws SQLException {
        return new ContentFilter.Input(row.getString(6), row.getString(5), List.of(), UTF_8.encode(json));
    }

    /** Returns the selected entities. Those of an area may have entered it before the range. */
    private Set<EntityId> members(Duration maxAge) throws SQLException {
        if (messages.entities() != null && messages.area() == null) {
            return new HashSet<>(messages.entities());
        }
        Set<EntityId> found = new HashSet<>();
        TimeRange range = new TimeRange(
                messages.range().from().minus(maxAge), messages.range().to());
        if (messages.area() != null || messages.topic() != null) {
            messages.during(range).scan(sql, scope, segments, "entity", row -> addMember(row.getString(5), found));
            return found;
        }
        // Only the index is read for these ids.
        for (MessageSegment segment : MessageSegment.during(sql, range)) {
            if (segments.test(segment)) {
                Select ids = new Select("DISTINCT entity", segment.table()).during(range);
                sql.scan(ids.aboutAny(scope, sql.dialect(), segment), row -> addMember(row.getString(1), found));
            }
        }
        return found;
    }

    /** Returns true, so that a scan goes on. */
    private boolean addMember(String id, Set<EntityId> found) {
        if (found.add(EntityId.of(id)) && found.size() > SnapshotSearch.MAX_ENTITIES) {
            throw new TooComplexException("a " + kind + " may have at most " + SnapshotSearch.MAX_ENTITIES
                    + " entities; choose a smaller area, a shorter range or maxAge" + orSamples());
        }
        return true;
    }

    /**
     * Adds the points before the range, or after it, that decide the values inside it. The search reads windows of
     * growing length, each only for the entities that still lack points.
     *
     * <p>A level needs its last value within {@code maxAge}, or all of them for an item that was removed since, because
     * the item can return with an older value. A counter needs all earlier readings and the next two, at any distance.
     * When {@link #messagesLeft} is used up, a counter gets only its nearest readings within {@code maxAge}. A
     * distance never gets more than those.
     */
    private void addPointsOutside(List<EntityId> members, Predicate<MessageSegment> some, long maxAge, boolean isBefore)
            throws SQLException {
        long end = distanceToEnd(some, isBefore);
        Multiset<String> found = HashMultiset.create();
        Set<EntityId> lacking = new HashSet<>(members);
        long near = 0;
        while (messagesLeft > 0 && near < end && !lacking.isEmpty()) {
            // The windows grow slowly, because the one that exceeds the bound is read in vain.
            long far = near + Math.max(FIRST_WINDOW_MILLIS, near / WINDOW_GROWTH);
            // Looking up an entity costs about as much as reading a message.
            messagesLeft -= lacking.size();
            // A message that was sent long ago is no reason for a warning.
            MeasureReader values = near < maxAge ? reader : new MeasureReader(measure);
            found.addAll(addPoints(window(near, far, isBefore), lacking, some, values, /* isOptional= */ true));
            lacking.removeIf(entity -> !isBefore && found.count(entity.value()) >= READINGS_AFTER);
            near = messagesLeft < 0 ? near : far;
        }
        int after = kind == SeriesKind.DISTANCE ? Odometer.FIXES_TO_LEAVE + 1 : READINGS_AFTER;
        int needed = kind == SeriesKind.LEVEL ? 1 : isBefore ? MIN_READINGS_BEFORE : after;
        while (near < Math.min(end, maxAge)) {
            long readSince = messages.range().from().toEpochMilli() - near;
            lacking.removeIf(
                    entity -> found.count(entity.value()) >= needed && !hasRemovalSince(entity.value(), readSince));
            if (lacking.isEmpty()) {
                return;
            }
            long far = Math.min(maxAge, Math.max(FIRST_WINDOW_MILLIS, near * WINDOW_GROWTH));
            found.addAll(addPoints(window(near, far, isBefore), lacking, some, reader, /* isOptional= */ false));
            near = far;
        }
    }

    /** Returns how many milliseconds the history extends before the range, or after it. */
    private long distanceToEnd(Predicate<MessageSegment> some, boolean isBefore) throws SQLException {
        TimeRange range = messages.range();
        return segmentsDuring(TimeRange.ALL, some).stream()
                .mapToLong(segment -> isBefore
                        ? segment.first().until(range.from(), ChronoUnit.MILLIS)
                        : range.to().until(segment.last(), ChronoUnit.MILLIS) + 1)
                .max()
                .orElse(0);
    }

    /** A level needs the duplicates, because they tell when an item has returned to its feed unchanged. */
    private List<MessageSegment> segmentsDuring(TimeRange range, Predicate<MessageSegment> some) throws SQLException {
        List<MessageSegment> all = kind == SeriesKind.LEVEL
                ? MessageSegment.withDuplicatesDuring(sql, range)
                : MessageSegment.during(sql, range);
        return all.stream().filter(some).toList();
    }

    /** Returns the times between two distances from the range, in milliseconds. */
    private TimeRange window(long near, long far, boolean isBefore) {
        Instant from = messages.range().from();
        Instant to = messages.range().to();
        return isBefore
                ? new TimeRange(from.minusMillis(far), from.minusMillis(near))
                : new TimeRange(to.plusMillis(near), to.plusMillis(far));
    }

    /**
     * Adds the points of a range to the timelines, and counts by entity those that replace any earlier value.
     *
     * @param isOptional whether the messages count against {@link #messagesLeft}. If they exceed it, no point is added.
     */
    private Multiset<String> addPoints(
            TimeRange range,
            Collection<EntityId> entities,
            Predicate<MessageSegment> some,
            MeasureReader values,
            boolean isOptional)
            throws SQLException {
        Multimap<String, Point> read = ArrayListMultimap.create();
        MessageSelection selection = new MessageSelection(range, List.copyOf(entities), null, null);
        String columns = kind == SeriesKind.DISTANCE && measure.filter() == null ? FIX_COLUMNS : COLUMNS;
        selection.scan(sql, scope, segmentsDuring(range, some), columns, row -> {
            if (isOptional && --messagesLeft < 0) {
                read.clear();
                return false;
            }
            Point point = kind == SeriesKind.DISTANCE ? fixOf(row, values) : pointOf(row, values);
            if (point == null) {
                return true;
            }
            if (++points > MAX_POINTS) {
                throw new TooComplexException("a " + kind + " may have at most " + MAX_POINTS
                        + " values of one entity; choose a shorter range" + orSamples());
            }
            String entity = requireNonNull(Sql.text(row, 5));
            read.put(entity, point);
            if (point.isItem()) {
                feedEntities.add(entity);
            }
            return true;
        });
        Multiset<String> replacing = HashMultiset.create();
        read.forEach((entity, point) -> {
            timelines.computeIfAbsent(entity, id -> new Timeline()).add(point);
            if (point.replacesAny()) {
                replacing.add(entity);
            }
        });
        if (kind == SeriesKind.LEVEL) {
            addItemRemovals(read);
        }
        return replacing;
    }

    /** Tells the timelines when the items among these points have left a feed, while their entities remained. */
    private void addItemRemovals(Multimap<String, Point> read) throws SQLException {
        Map<String, Item> byKey = new HashMap<>();
        read.forEach((entity, point) -> {
            String topic = point.topic();
            if (point.isItem() && topic != null && knownItems.add(new Item(entity, topic))) {
                byKey.put(Removals.keyOfItem(entity, topic), new Item(entity, topic));
            }
        });
        if (byKey.isEmpty()) {
            return;
        }
        TreeMultimap<String, Long> times = Removals.during(sql, List.copyOf(byKey.keySet()), removalRange);
        points += times.size();
        times.forEach((key, time) -> {
            Item item = requireNonNull(byKey.get(key));
            requireNonNull(timelines.get(item.entity)).addItemRemoval(item.topic, time);
        });
    }

    private String orSamples() {
        return kind == SeriesKind.DISTANCE ? "" : ", or the kind sample";
    }

    /**
     * Returns a message as a fix of its entity's track, or null if it is none. A fix that is outside the area or fails
     * the filter stays in the track with the value 0, so that the fixes before and after it are not joined.
     */
    private @Nullable Point fixOf(ResultSet row, MeasureReader values) throws SQLException {
        double lon = row.getDouble(2);
        double lat = row.getDouble(3);
        TopicFilter filter = messages.topic();
        // JDBC reads a missing location as 0° 0°, which is no fix either.
        if ((lon == 0 && lat == 0) || (filter != null && !filter.matches(row.getString(6)))) {
            return null;
        }
        // A filter cannot judge a row without a payload, so that row must not interrupt the track.
        if (measure.filter() != null && row.getString(7) == null && row.getBytes(8) == null) {
            return null;
        }
        Area area = messages.area();
        boolean counts = (area == null || area.covers(new Location(lon, lat)))
                && values.passes(() -> filterInput(row, requireNonNullElse(jsonOf(row), "")));
        StrayRule rule = speeds.areDefault() ? StrayRule.DEFAULT : speeds.ruleFor(row.getString(6));
        return point(row, counts ? 1 : 0, null, lon, lat, rule);
    }

    /** Returns the effect of a message on its entity's value, or null if the message leaves the value as it is. */
    private @Nullable Point pointOf(ResultSet row, MeasureReader values) throws SQLException {
        Area area = messages.area();
        if (area != null && row.getObject(2) == null) {
            // A message without a location can remove a value, but sets one only if its entity stands in the area.
            Point point = pointAnywhereOf(row, values);
            return point == null
                            || (point.hasValue() && !messages.standingInArea().contains(row.getString(5)))
                    ? null
                    : point;
        }
        return area == null || area.covers(new Location(row.getDouble(2), row.getDouble(3)))
                ? pointAnywhereOf(row, values)
                : point(row, Double.NaN, null);
    }

    private @Nullable Point pointAnywhereOf(ResultSet row, MeasureReader values) throws SQLException {
        String topic = requireNonNull(row.getString(6));
        TopicFilter filter = messages.topic();
        if (filter != null && !filter.matches(topic)) {
            return null;
        }
        String json = jsonOf(row);
        OptionalDouble value = json == null ? OptionalDouble.empty() : values.valueOf(json);
        if (json != null && value.isPresent()) {
            if (values.passes(() -> filterInput(row, json))) {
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
        // A source also publishes mere nulls, which remove only the fields that they name.
        boolean isComplete = TrackerTopics.isAggregate(topic)
                || (row.getBoolean(MessageSelection.IS_ITEM) && !JsonPayloads.hasOnlyNulls(json));
        return isComplete ? point(row, Double.NaN, topic) : null;
    }

    private Point point(ResultSet row, double value, @Nullable String topic) throws SQLException {
        return point(row, value, topic, 0, 0, StrayRule.OFF);
    }

    private Point point(
            ResultSet row, double value, @Nullable String topic, double lon, double lat, StrayRule strayRule)
            throws SQLException {
        // Sharing the topic names keeps a point small.
        String shared = topic == null ? null : share(topic);
        return new Point(
                sql.time(row, 1).toEpochMilli(),
                sql.time(row, 11).toEpochMilli(),
                row.getLong(9),
                row.getBoolean(10),
                row.getBoolean(MessageSelection.IS_ITEM),
                value,
                shared,
                lon,
                lat,
                strayRule);
    }

    private String share(String topic) {
        return sharedTopics.computeIfAbsent(topic, name -> {
            // A device can choose a new topic name for each message, so the names count toward the bound on memory.
            points += 2 + name.length() / 24;
            return name;
        });
    }
}
