package io.hereabouts.history;

import static java.util.Objects.requireNonNull;

import com.google.common.collect.Sets;
import io.hereabouts.model.entity.EntityId;
import io.hereabouts.model.entity.EntityScope;
import io.hereabouts.model.geofence.Location;
import java.nio.ByteBuffer;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Reads the messages of one entity in the order of their times, in one transaction. Not thread-safe.
 *
 * @param needsLocation whether to skip the messages without a location
 */
record MessageSearch(Sql sql, EntityScope scope, EntityId entity, boolean needsLocation) {

    /** Two rows of one record share its offset, and offsets begin again after a move to another Kafka. */
    private static final String CURSOR = "time, kafka_offset, hash";

    private static final String COLUMNS = CURSOR + ", lon, lat, topic, " + HistoryQueries.bounded("payload") + ", "
            + HistoryQueries.bounded("raw_payload");

    /** See {@link HistoryQueries#messages}. */
    HistoryPage<RecordedMessage> page(TimeRange range, Cursor.@Nullable Token after, int limit) throws SQLException {
        // The range is narrowed to the cursor, because SQLite uses only one lower bound to search an index.
        boolean isInside = after != null
                && after.time().isAfter(range.from())
                && after.time().isBefore(range.to());
        TimeRange rest = isInside ? new TimeRange(requireNonNull(after).time(), range.to()) : range;
        MessagePage page = new MessagePage(limit);
        Cursor last = after == null ? null : find(after);
        for (MessageSegment segment : MessageSegment.during(sql, rest)) {
            if (!page.reaches(segment.first())) {
                break;
            }
            Select query = select(COLUMNS, segment).during(rest);
            if (last != null) {
                query.where("(" + CURSOR + ") > (?, ?, ?)", last.time(), last.sequence(), MessagePage.hashOf(last));
            }
            sql.scan(
                    query.then("ORDER BY " + CURSOR + " LIMIT " + (limit + 1)),
                    row -> page.offer(message(row, segment)));
        }
        return withStraysMarked(page.toPage());
    }

    /** Returns the time of the last message in a range that is a fix of the entity's track. */
    Optional<Instant> lastFix(TimeRange range) throws SQLException {
        Instant end = range.to();
        while (true) {
            TimeRange rest = new TimeRange(range.from(), end);
            List<Instant> times = new ArrayList<>();
            for (MessageSegment segment : MessageSegment.during(sql, rest)) {
                Select query = select("time", segment).during(rest).then("ORDER BY time DESC LIMIT 1");
                times.addAll(sql.list(query, row -> sql.time(row, 1)));
            }
            if (times.isEmpty()) {
                return Optional.empty();
            }
            end = Collections.max(times);
            List<RecordedMessage> last =
                    page(new TimeRange(end, end.plusMillis(1)), null, 100).items();
            if (last.stream().anyMatch(message -> message.fix() != null)) {
                return Optional.of(end);
            }
        }
    }

    private Select select(String columns, MessageSegment segment) {
        return new Select(columns, segment.table())
                .about(scope)
                .where(needsLocation ? "entity = ? AND lon IS NOT NULL" : "entity = ?", entity.value());
    }

    private RecordedMessage message(ResultSet row, MessageSegment segment) throws SQLException {
        byte[] raw = row.getBytes(8);
        return new RecordedMessage(
                Cursor.read(sql, row),
                row.getObject(4) == null ? null : new Location(row.getDouble(4), row.getDouble(5)),
                /* isStray= */ false,
                row.getString(6),
                raw == null ? row.getString(7) : null,
                raw == null ? null : ByteBuffer.wrap(raw).asReadOnlyBuffer(),
                segment.replayed());
    }

    private HistoryPage<RecordedMessage> withStraysMarked(HistoryPage<RecordedMessage> page) throws SQLException {
        List<TrackPoint> fixes = fixesOf(page);
        List<TrackPoint> kept = StrayFixes.without(sql, entity, fixes);
        if (kept.size() == fixes.size()) {
            return page;
        }
        Set<Cursor> track = Sets.newHashSetWithExpectedSize(kept.size());
        kept.forEach(fix -> track.add(fix.cursor()));
        return new HistoryPage<>(
                page.items().stream()
                        .map(each -> each.location() == null || track.contains(each.cursor()) ? each : each.asStray())
                        .toList(),
                page.hasMore());
    }

    static List<TrackPoint> fixesOf(HistoryPage<RecordedMessage> page) {
        return page.items().stream()
                .map(RecordedMessage::fix)
                .filter(Objects::nonNull)
                .toList();
    }

    private Cursor find(Cursor.Token token) throws SQLException {
        TimeRange instant = new TimeRange(token.time(), token.time().plusMillis(1));
        List<Select> queries = MessageSegment.during(sql, instant).stream()
                .map(segment -> select(CURSOR, segment).where("time = ?", token.time()))
                .toList();
        return token.find(sql, queries, /* isNewestFirst= */ false);
    }
}
