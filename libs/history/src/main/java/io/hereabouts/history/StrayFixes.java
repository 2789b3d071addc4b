package io.hereabouts.history;

import com.google.common.collect.ArrayListMultimap;
import com.google.common.collect.ListMultimap;
import com.google.common.collect.Lists;
import io.hereabouts.history.Timeline.Point;
import io.hereabouts.model.entity.EntityId;
import io.hereabouts.model.event.LastFix;
import io.hereabouts.model.event.StrayRule;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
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

    /**
     * How far {@link #among} looks for the fix from which a fix has jumped. The search also reads the messages without
     * a position, so it must be short for a whole fleet. At 300 km/h, it finds every jump of up to 75 km.
     */
    private static final Duration JUMP_REACH = Duration.ofMinutes(15);

    private static final int FIXES_PER_QUERY = 500;

    private static final String OLDEST = "ORDER BY time, kafka_offset LIMIT ";
    private static final String NEWEST = "ORDER BY time DESC, kafka_offset DESC LIMIT ";

    private static final Comparator<Point> ORDER =
            Comparator.comparingLong(Point::time).thenComparingLong(Point::offset);

    /** A recorded fix of an entity. */
    record EntityFix(String entity, boolean replayed, LastFix position) {

        long time() {
            return position.time();
        }

        private Window shortlyBefore() {
            Instant own = Instant.ofEpochMilli(time());
            return new Window(entity, own.minus(JUMP_REACH), own);
        }

        private Window untilHere() {
            Instant end = Instant.ofEpochMilli(time() + 1);
            return new Window(entity, end.minus(REACH), end);
        }

        private Window afterward() {
            Instant start = Instant.ofEpochMilli(time() + 1);
            return new Window(entity, start, start.plus(REACH));
        }

        /** Returns the live fixes if this fix is live, or else the replayed fixes, in the order of time. */
        private List<Point> ownTrackIn(List<Point> fixes) {
            return fixes.stream()
                    .filter(each -> each.replayed() == replayed)
                    .sorted(ORDER)
                    .toList();
        }

        private boolean isIn(List<Point> track) {
            return track.stream().anyMatch(each -> positionOf(each).equals(position));
        }
    }

    /** The event times of an entity from {@code from}, inclusive, to {@code to}, exclusive. */
    private record Window(String entity, Instant from, Instant to) {}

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
                for (int i = start; i < end; i++) {
                    kept.add(fixes.get(i));
                }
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
        MaxSpeeds speeds = MaxSpeeds.load(sql);
        Instant first = page.getFirst().time();
        Instant last = page.getLast().time();
        List<Point> fixes = new ArrayList<>();
        Window earlier = new Window(entity.value(), first.minus(REACH), first);
        fixes.addAll(read(sql, speeds, List.of(earlier), NEWEST + NEIGHBORS).values());
        // The limit bounds the work if very many fixes have the same time.
        Window own = new Window(entity.value(), first, last.plusMillis(1));
        fixes.addAll(read(sql, speeds, List.of(own), OLDEST + (page.size() + 2 * NEIGHBORS))
                .values());
        Window later = new Window(entity.value(), own.to, last.plus(REACH));
        fixes.addAll(read(sql, speeds, List.of(later), OLDEST + NEIGHBORS).values());
        fixes.sort(ORDER);
        return fixes;
    }

    /**
     * Returns the stray fixes among some recorded fixes, each with the fix that counts in its place. A fix that is no
     * jump costs one lookup in an index.
     */
    static Map<EntityFix, Point> among(Sql sql, List<EntityFix> fixes) throws SQLException {
        MaxSpeeds speeds = MaxSpeeds.load(sql);
        Map<EntityFix, Point> strays = new HashMap<>();
        for (List<EntityFix> some : Lists.partition(fixes, FIXES_PER_QUERY)) {
            List<EntityFix> jumps = possibleJumps(sql, speeds, some);
            ListMultimap<Integer, Point> around =
                    read(sql, speeds, Lists.transform(jumps, EntityFix::untilHere), NEWEST + NEIGHBORS);
            around.putAll(read(sql, speeds, Lists.transform(jumps, EntityFix::afterward), OLDEST + NEIGHBORS));
            for (int i = 0; i < jumps.size(); i++) {
                EntityFix jump = jumps.get(i);
                List<Point> track = jump.ownTrackIn(around.get(i));
                List<Point> kept = without(track);
                if (jump.isIn(track) && !jump.isIn(kept)) {
                    kept.reversed().stream()
                            .filter(each -> each.time() <= jump.time())
                            .findFirst()
                            .ifPresent(before -> strays.put(jump, before));
                }
            }
        }
        return strays;
    }

    /**
     * Returns the fixes that jump from the recorded fix before them, or that repeat it. A stray fix also jumps from a
     * stray fix before it, because it has refuted that fix by being far from it.
     */
    private static List<EntityFix> possibleJumps(Sql sql, MaxSpeeds speeds, List<EntityFix> fixes) throws SQLException {
        ListMultimap<Integer, Point> earlier =
                read(sql, speeds, Lists.transform(fixes, EntityFix::shortlyBefore), NEWEST + 1);
        List<EntityFix> jumps = new ArrayList<>();
        for (int i = 0; i < fixes.size(); i++) {
            EntityFix fix = fixes.get(i);
            List<Point> track = fix.ownTrackIn(earlier.get(i));
            LastFix before = track.isEmpty() ? LastFix.NONE : positionOf(track.getLast());
            if (StrayRule.repeats(before, fix.position) || speeds.slowest().isJump(before, fix.position)) {
                jumps.add(fix);
            }
        }
        return jumps;
    }

    /**
     * Reads the fixes in some windows, and returns them by the index of their window.
     *
     * @param limit the clauses that select the fixes of one window in one segment
     */
    private static ListMultimap<Integer, Point> read(Sql sql, MaxSpeeds speeds, List<Window> windows, String limit)
            throws SQLException {
        ListMultimap<Integer, Point> fixes = ArrayListMultimap.create();
        if (windows.isEmpty()) {
            return fixes;
        }
        TimeRange all = new TimeRange(
                Collections.min(Lists.transform(windows, Window::from)),
                Collections.max(Lists.transform(windows, Window::to)));
        String condition = "entity = listed_id AND time >= listed_from AND time < listed_to AND lon IS NOT NULL ";
        for (MessageSegment segment : MessageSegment.during(sql, all)) {
            List<Object> values = new ArrayList<>();
            int rows = 0;
            for (int i = 0; i < windows.size(); i++) {
                Window window = windows.get(i);
                if (window.to.isAfter(segment.first()) && !window.from.isAfter(segment.last())) {
                    Collections.addAll(values, i, window.entity, window.from, window.to);
                    rows++;
                }
            }
            if (rows > 0) {
                String join = "(WITH listed (number, listed_id, listed_from, listed_to) AS (" + Sql.rows(rows, 4)
                        + ") SELECT * FROM listed) found " + sql.dialect().joinEach(segment.table(), condition + limit);
                sql.scan(
                        new Select("time, arrived, kafka_offset, lon, lat, topic, number", join, values),
                        row -> fixes.put(row.getInt(7), pointOf(sql, speeds, row, segment)));
            }
        }
        return fixes;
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
