package io.hereabouts.history;

import static io.hereabouts.history.SeriesKind.LEVEL;
import static io.hereabouts.history.SeriesKind.SAMPLE;

import com.fasterxml.jackson.databind.node.ObjectNode;
import io.hereabouts.model.cost.TooComplexException;
import io.hereabouts.model.entity.EntityId;
import io.hereabouts.model.entity.EntityPattern;
import io.hereabouts.model.entity.EntityScope;
import io.hereabouts.model.geofence.Area;
import io.hereabouts.schemas.avro.EntityState;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.NavigableSet;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.BiConsumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Answers questions about the recorded history. All time ranges are in event time. Each method blocks, and throws a
 * {@link HistoryException} if the database is unavailable or the query takes more than 10 s. A parameter that is null
 * sets no condition. A {@code limit} must be at least 1, and bounds the memory that a method needs. Thread-safe.
 */
public final class HistoryQueries {

    /** The size of the largest payload that a query reads, which is also the largest that an expression can read. */
    private static final int MAX_PAYLOAD_BYTES = 64 << 10;

    private static final String VISIT_CURSOR =
            "entered, id, entity || '\n' || geofence || '\n' || collection || '\n' || replayed";

    /**
     * A stay of an entity in a geofence of a collection.
     *
     * @param left null while the entity is inside. If a replay ends inside, the visit lasts until its last fix.
     */
    public record Visit(
            Cursor cursor,
            String entity,
            String geofence,
            String collection,
            Instant entered,
            @Nullable Instant left,
            boolean replayed) {}

    /** The fixes of one entity in an area: the times of the first and the last, and their number. */
    public record Presence(String entity, Instant first, Instant last, long fixes) {}

    public record ListedEvent(Cursor cursor, RecordedEvent event) {}

    /** The conditions that select visits. A visit is selected if it overlaps the range. */
    public record VisitSelection(
            TimeRange range,
            @Nullable EntityId entity,
            @Nullable EntityId geofence,
            @Nullable String collection) {}

    /**
     * The conditions that select events.
     *
     * @param entity the entity of an event, or its geofence
     * @param arrivedSince the earliest time at which Kafka has stored an event
     * @param perRule selects only so many of the newest events of each kind for each rule
     */
    public record EventSelection(
            TimeRange range,
            @Nullable EntityId entity,
            @Nullable String rule,
            @Nullable Instant arrivedSince,
            @Nullable Integer perRule) {}

    private final HistoryDatabase database;
    private final EntityScope readable;

    /** The entities that the queries are about, which are among the readable ones. */
    private final EntityScope scope;

    /** Creates queries of the whole history. */
    public HistoryQueries(HistoryDatabase database) {
        this(database, EntityScope.ALL, EntityScope.ALL);
    }

    private HistoryQueries(HistoryDatabase database, EntityScope readable, EntityScope scope) {
        this.readable = readable;
        this.database = database;
        this.scope = scope;
    }

    /**
     * Returns queries of the same database that answer as if only some entities had been recorded. They also leave out
     * the events and visits at the moving geofence of any other entity, because these reveal where that entity was.
     * {@link #rulesWithEvents} is not limited.
     */
    public HistoryQueries limitedTo(EntityScope readable) {
        return new HistoryQueries(database, readable, readable);
    }

    /** Returns the list of replays and the progress of corrections in the same database. They ignore this scope. */
    public HistoryCorrections corrections() {
        return new HistoryCorrections(database);
    }

    /** Returns queries about only those of the entities of these queries that match a pattern. */
    public HistoryQueries about(EntityPattern entities) {
        return new HistoryQueries(database, readable, EntityScope.of(scope.patternsWithin(entities)));
    }

    /** Returns whether these queries can answer about an entity. */
    public boolean isAbout(EntityId entity) {
        return scope.contains(entity.value());
    }

    /**
     * Returns the ids of the entities that may have messages, events or visits in a range, in the order of their bytes.
     *
     * @param after the last id of the previous page, or an empty string
     */
    public HistoryPage<EntityId> ids(TimeRange range, String after, int limit) throws HistoryException {
        return database.read(sql -> RecordedIds.page(sql, scope, range, after, limit));
    }

    private Select select(String columns, MessageSegment segment) {
        return new Select(columns, segment.table()).about(scope);
    }

    /**
     * Returns the fixes of an entity without its stray fixes, the oldest first. A page can have fewer fixes than the
     * limit, but is empty only at the end. It also ends at about 4 MiB of payloads.
     */
    public HistoryPage<TrackPoint> track(EntityId entity, TimeRange range, Cursor.@Nullable Token after, int limit)
            throws HistoryException {
        Cursor.Token from = after;
        while (true) {
            Cursor.Token start = from;
            HistoryPage<RecordedMessage> page = database.read(
                    sql -> new MessageSearch(sql, scope, entity, /* needsLocation= */ true).page(range, start, limit));
            List<TrackPoint> kept = MessageSearch.fixesOf(page);
            if (!kept.isEmpty() || page.items().isEmpty() || !page.hasMore()) {
                return new HistoryPage<>(kept, page.hasMore());
            }
            from = Cursor.Token.parse(page.items().getLast().cursor().toString());
        }
    }

    /** Returns the time of the last fix of the {@link #track} in a range. */
    public Optional<Instant> lastFix(EntityId entity, TimeRange range) throws HistoryException {
        return database.read(sql -> new MessageSearch(sql, scope, entity, /* needsLocation= */ true).lastFix(range));
    }

    /**
     * Returns the messages of an entity, with or without a location, the oldest first. A page ends at about 4 MiB of
     * payloads, and is empty only at the end.
     */
    public HistoryPage<RecordedMessage> messages(
            EntityId entity, TimeRange range, Cursor.@Nullable Token after, int limit) throws HistoryException {
        return database.read(
                sql -> new MessageSearch(sql, scope, entity, /* needsLocation= */ false).page(range, after, limit));
    }

    /** Returns the latest time of any recorded message of an entity. Reads at most one row of each segment. */
    public Optional<Instant> lastTime(EntityId entity) throws HistoryException {
        return database.read(sql -> {
            List<MessageSegment> segments = new ArrayList<>(MessageSegment.during(sql, TimeRange.ALL));
            segments.sort(Comparator.comparing(MessageSegment::last).reversed());
            NavigableSet<Instant> times = new TreeSet<>();
            for (MessageSegment segment : segments) {
                if (times.isEmpty() || times.last().isBefore(segment.last())) {
                    Select query = select("time", segment).where("entity = ?", entity.value());
                    times.addAll(sql.list(query.then("ORDER BY time DESC LIMIT 1"), row -> sql.time(row, 1)));
                }
            }
            return Optional.ofNullable(times.pollLast());
        });
    }

    /**
     * Computes the state that entities had at a past time, and passes it to a consumer, in no order. The consumer can
     * get an entity again if a segment expires during the query.
     *
     * @throws TooComplexException before any message is read, if the history has too many selected entities
     */
    public SnapshotCoverage snapshot(SnapshotSelection selection, Instant now, BiConsumer<String, EntityState> states)
            throws HistoryException {
        return database.read(sql -> new SnapshotSearch(sql, scope, selection).run(now, states));
    }

    static String bounded(String column) {
        return "CASE WHEN octet_length(" + column + ") <= " + MAX_PAYLOAD_BYTES + " THEN " + column + " END";
    }

    /**
     * Returns the entities that had a fix in an area, ordered by id. A stray fix lists no entity, and is neither its
     * first nor its last fix. A page can have fewer entities than the limit, but is empty only at the end.
     *
     * @param after the last entity id of the previous page
     */
    public HistoryPage<Presence> entities(Area area, TimeRange range, @Nullable String after, int limit)
            throws HistoryException {
        return database.read(sql -> new PresenceSearch(sql, scope, area, range).page(after, limit));
    }

    /**
     * Summarizes a field or a distance in steps. The caller must limit the number of steps in the range. The query's
     * deadline also bounds the cost of the measure's filter, because the deadline is checked before each message.
     *
     * @param now the time beyond which no level holds
     * @throws TooComplexException if a level, a counter or a distance has too many values
     */
    public Series series(MessageSelection messages, Measure measure, Steps steps, Instant now) throws HistoryException {
        SeriesKind kind = measure.kind();
        return database.read(sql -> {
            if (kind != null) {
                return new SeriesSearch(sql, scope, messages, measure, kind, segment -> true).summarize(steps, now);
            }
            Series samples = new SeriesSearch(sql, scope, messages, measure, SAMPLE, segment -> !segment.hasResults())
                    .summarize(steps, now);
            if (!samples.steps().isEmpty() || samples.warning().isPresent()) {
                return samples;
            }
            Series results = new SeriesSearch(sql, scope, messages, measure, LEVEL, MessageSegment::hasResults)
                    .summarize(steps, now);
            return results.steps().isEmpty() && results.warning().isEmpty() ? samples : results;
        });
    }

    /** Returns the fields that none of the selected messages has, in the order of the search. */
    public List<String> missingFields(MessageSelection messages, FieldSearch search) throws HistoryException {
        return database.read(sql -> search.missingIn(sql, scope, messages));
    }

    /** Returns whether a range has results of aggregates, for which a {@link #series} without a kind is a level. */
    public boolean hasResults(TimeRange range) throws HistoryException {
        return database.read(sql -> {
            for (MessageSegment segment : MessageSegment.during(sql, range)) {
                if (segment.hasResults()) {
                    Select any = new Select("1", segment.table()).during(range).aboutAny(scope, sql.dialect(), segment);
                    if (!sql.list(any.then("LIMIT 1"), _ -> true).isEmpty()) {
                        return true;
                    }
                }
            }
            return false;
        });
    }

    /** Returns visits, the oldest first. */
    public HistoryPage<Visit> visits(VisitSelection visits, Cursor.@Nullable Token after, int limit)
            throws HistoryException {
        return HistoryPage.first(limit, database.read(sql -> visits(sql, visits, after, limit + 1)));
    }

    List<Visit> visits(Sql sql, VisitSelection visits, Cursor.@Nullable Token after, int limit) throws SQLException {
        Instant from = visits.range().from();
        Select query = select(visits)
                .where("entered < ?", visits.range().to())
                .where("entered >= ? OR exited > ? OR (exited IS NULL AND NOT replayed)", from, from);
        if (after != null) {
            Select sameTime = select(visits).where("entered = ?", after.time());
            Cursor last = after.find(sql, List.of(sameTime), /* isNewestFirst= */ false);
            query.where("(entered, id) > (?, ?)", last.time(), last.sequence());
        }
        return sql.list(query.then("ORDER BY entered, id LIMIT " + limit), row -> visit(sql, row));
    }

    private Select select(VisitSelection visits) {
        return new Select(VISIT_CURSOR + ", entity, geofence, collection, exited, replayed", "visits")
                .about(scope)
                .atVisibleGeofence(readable)
                .whereGiven("entity = ?", visits.entity())
                .whereGiven("geofence = ?", visits.geofence())
                .whereGiven("collection = ?", visits.collection());
    }

    private static Visit visit(Sql sql, ResultSet row) throws SQLException {
        return new Visit(
                Cursor.read(sql, row),
                row.getString(4),
                row.getString(5),
                row.getString(6),
                sql.time(row, 1),
                sql.optionalTime(row, 7),
                row.getBoolean(8));
    }

    /** Returns events, the newest first. */
    public HistoryPage<ListedEvent> events(EventSelection events, Cursor.@Nullable Token after, int limit)
            throws HistoryException {
        return HistoryPage.first(
                limit, database.read(sql -> new EventSearch(sql, readable, scope, events).newest(after, limit + 1)));
    }

    /**
     * Returns, for each of these events, the named members of the JSON object that subscribers have received. That
     * object can have 64 KiB, so {@link #events} does not read it. An event that has expired since has no members.
     */
    public Map<ListedEvent, ObjectNode> membersOf(List<ListedEvent> events, Set<String> names) throws HistoryException {
        return database.read(sql -> EventSearch.members(sql, events, names));
    }

    /** Returns the names of the collections, silence rules and alarms that have recorded events. */
    public List<String> rulesWithEvents() throws HistoryException {
        return database.read(EventSearch::rules);
    }

    /**
     * Returns how completely messages are recorded. Call this method before the query that it describes, so that the
     * answer contains everything up to {@link Coverage#until}.
     *
     * @param topics the topic names of the messages in question; empty if they are unknown, so that all rules apply
     */
    public Coverage messageCoverage(@Nullable EntityId entity, Collection<String> topics, TimeRange range, Instant now)
            throws HistoryException {
        return coverage(entity, topics, /* needsReadings= */ true, range, now);
    }

    /** Returns how completely the messages that report a position are recorded; see {@link #messageCoverage}. */
    public Coverage positionCoverage(@Nullable EntityId entity, Collection<String> topics, TimeRange range, Instant now)
            throws HistoryException {
        return coverage(entity, topics, /* needsReadings= */ false, range, now);
    }

    private Coverage coverage(
            @Nullable EntityId entity, Collection<String> topics, boolean needsReadings, TimeRange range, Instant now)
            throws HistoryException {
        return database.read(sql -> {
            List<Recording> recordings = Recording.all(sql).stream()
                    .filter(each -> !each.isEvents()
                            && (topics.isEmpty()
                                    || topics.stream().anyMatch(topic -> Recording.mayHave(each.filter(), topic))))
                    .toList();
            List<TimeRange> replays = new ArrayList<>();
            for (MessageSegment segment : MessageSegment.during(sql, range)) {
                if (!segment.replayed()
                        || recordings.stream()
                                .noneMatch(each -> segment.filters().contains(each.filter()))) {
                    continue;
                }
                // The times of a segment are those of all entities, so a limited reader must not get them.
                if (entity == null && scope.isAll()) {
                    Select any = new Select("1", segment.table()).during(range).aboutAny(scope, sql.dialect(), segment);
                    replays.addAll(
                            sql.list(any.then("LIMIT 1"), row -> new TimeRange(segment.first(), segment.last())));
                } else {
                    replays.addAll(span(
                            sql,
                            () -> select("time", segment)
                                    .whereGiven("entity = ?", entity)
                                    .during(range)));
                }
            }
            return Coverage.load(sql, recordings, needsReadings, replays, range, now);
        });
    }

    /** Returns how completely events and visits are recorded; see {@link #messageCoverage}. */
    public Coverage eventCoverage(TimeRange range, Instant now) throws HistoryException {
        return database.read(sql -> Coverage.load(
                sql,
                Recording.all(sql).stream().filter(Recording::isEvents).toList(),
                /* needsReadings= */ false,
                span(
                        sql,
                        () -> new Select("time", "events")
                                .about(scope)
                                .atVisibleGeofence(readable)
                                .where("replayed")
                                .during(range)),
                range,
                now));
    }

    /** Returns the range from the first to the last time that a query selects, or no range if it selects nothing. */
    private static List<TimeRange> span(Sql sql, Supplier<Select> times) throws SQLException {
        List<Instant> first = sql.list(times.get().then("ORDER BY time LIMIT 1"), row -> sql.time(row, 1));
        List<Instant> last = sql.list(times.get().then("ORDER BY time DESC LIMIT 1"), row -> sql.time(row, 1));
        return first.isEmpty() ? List.of() : List.of(new TimeRange(first.get(0), last.get(0)));
    }
}
