package io.hereabouts.history;

import io.hereabouts.history.Timeline.Point;
import io.hereabouts.model.entity.EntityId;
import io.hereabouts.model.event.LastFix;
import io.hereabouts.model.event.StrayRule;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Set;

/**
 * Finds the recorded fixes that the {@link StrayRule} of their topic name discards, so that queries agree with the
 * events. The fixes stay in the tables. Stateless.
 */
final class StrayFixes {

    /** How many fixes on each side of a page are read from each segment, to judge the ends of that page. */
    private static final int NEIGHBORS = 16;

    /** How far from a page those fixes can be. */
    private static final Duration REACH = Duration.ofDays(1);

    private static final String COLUMNS = "time, arrived, kafka_offset, lon, lat, topic";

    private static final Comparator<Point> ORDER =
            Comparator.comparingLong(Point::time).thenComparingLong(Point::offset);

    private StrayFixes() {}

    /**
     * Returns a track without its stray fixes. Takes linear time.
     *
     * @param fixes in the order of time, and either all live or all replayed
     */
    static List<Point> without(List<Point> fixes) {
        List<Point> kept = new ArrayList<>(fixes.size());
        LastFix before = LastFix.NONE;
        for (int start = 0, end; start < fixes.size(); start = end) {
            LastFix fix = positionOf(fixes.get(start));
            end = start + 1;
            while (end < fixes.size() && StrayRule.repeats(fix, positionOf(fixes.get(end)))) {
                end++;
            }
            boolean isStray = end < fixes.size()
                    && fixes.get(start).strayRule().isStray(before, fix, positionOf(fixes.get(end)))
                    && fixes.get(end).arrived() - fixes.get(start).arrived() < StrayRule.waitMillis(before, fix);
            if (!isStray) {
                kept.addAll(fixes.subList(start, end));
                before = fix;
            }
        }
        return kept;
    }

    /** Returns a page of an entity's track without its stray fixes. */
    static List<TrackPoint> without(Sql sql, EntityId entity, List<TrackPoint> page) throws SQLException {
        if (page.isEmpty()) {
            return page;
        }
        List<Point> around = read(sql, entity, page);
        Set<Point> strays = new HashSet<>(around);
        for (boolean replayed : List.of(false, true)) {
            without(around.stream().filter(fix -> fix.replayed() == replayed).toList())
                    .forEach(strays::remove);
        }
        Set<List<Object>> omitted = new HashSet<>();
        strays.forEach(fix -> omitted.add(List.of(positionOf(fix), fix.offset())));
        return page.stream()
                .filter(fix -> !omitted.contains(List.of(
                        new LastFix(
                                fix.location().lon(),
                                fix.location().lat(),
                                fix.time().toEpochMilli()),
                        fix.cursor().sequence())))
                .toList();
    }

    /** Reads the fixes of a page again, with their arrivals and their neighbors, in the order of time. */
    private static List<Point> read(Sql sql, EntityId entity, List<TrackPoint> page) throws SQLException {
        Instant first = page.getFirst().time();
        Instant last = page.getLast().time();
        MaxSpeeds speeds = MaxSpeeds.load(sql);
        List<Point> fixes = new ArrayList<>();
        TimeRange earlier = new TimeRange(first.minus(REACH), first);
        read(sql, speeds, entity, earlier, "ORDER BY time DESC, kafka_offset DESC LIMIT " + NEIGHBORS, fixes);
        // The limit bounds the work if very many fixes have the same time.
        TimeRange own = new TimeRange(first, last.plusMillis(1));
        read(sql, speeds, entity, own, "ORDER BY time, kafka_offset LIMIT " + (page.size() + 2 * NEIGHBORS), fixes);
        TimeRange later = new TimeRange(own.to(), last.plus(REACH));
        read(sql, speeds, entity, later, "ORDER BY time, kafka_offset LIMIT " + NEIGHBORS, fixes);
        fixes.sort(ORDER);
        return fixes;
    }

    private static void read(Sql sql, MaxSpeeds speeds, EntityId entity, TimeRange range, String order, List<Point> out)
            throws SQLException {
        for (MessageSegment segment : MessageSegment.during(sql, range)) {
            Select query = new Select(COLUMNS, segment.table())
                    .where("entity = ? AND lon IS NOT NULL", entity.value())
                    .during(range)
                    .then(order);
            out.addAll(sql.list(query, row -> pointOf(sql, speeds, row, segment)));
        }
    }

    private static Point pointOf(Sql sql, MaxSpeeds speeds, ResultSet row, MessageSegment segment) throws SQLException {
        return new Point(
                sql.time(row, 1).toEpochMilli(),
                sql.time(row, 2).toEpochMilli(),
                row.getLong(3),
                segment.replayed(),
                /* isItem= */ false,
                /* value= */ 1,
                /* topic= */ null,
                row.getDouble(4),
                row.getDouble(5),
                speeds.ruleFor(row.getString(6)));
    }

    private static LastFix positionOf(Point fix) {
        return new LastFix(fix.lon(), fix.lat(), fix.time());
    }
}
