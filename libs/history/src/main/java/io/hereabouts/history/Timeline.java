package io.hereabouts.history;

import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableSet;
import java.util.Objects;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * The values of one field of one entity, read as a level or as a counter, or the fixes of one entity. Points can be
 * added in any order. Times are milliseconds since 1970. Not thread-safe.
 */
final class Timeline {

    /**
     * A message that sets or ends the value.
     *
     * @param arrived when Kafka stored the message
     * @param offset orders the points that have the same time
     * @param value NaN if the message ends the value
     * @param topic a point without a value ends only a value from this topic name; null ends any value
     * @param lon with {@code lat}, the location of the message; only a distance reads it
     */
    record Point(
            long time,
            long arrived,
            long offset,
            boolean replayed,
            double value,
            @Nullable String topic,
            double lon,
            double lat) {

        boolean hasValue() {
            return !Double.isNaN(value);
        }

        /** Returns whether the earlier points make no difference after this one. */
        boolean replacesAny() {
            return hasValue() || topic == null;
        }

        private boolean replaces(Point held) {
            return replacesAny() || (topic != null && topic.equals(held.topic));
        }
    }

    /** The time from which a point decides a level. */
    private record Start(long time, Point point) {}

    private static final Comparator<Point> ORDER =
            Comparator.comparingLong(Point::time).thenComparingLong(Point::offset);

    private final List<Point> points = new ArrayList<>();

    void add(Point point) {
        points.add(point);
    }

    /**
     * Adds the periods in which each value has held. A replayed value counts only while no live value holds.
     *
     * @param removals the times at which the entity was removed from its feed
     */
    void addLevels(StepTotals totals, NavigableSet<Long> removals, long maxAge, long now) {
        List<Start> starts = starts(removals);
        Point live = null;
        Point replayed = null;
        for (int i = 0; i < starts.size(); i++) {
            Point point = starts.get(i).point;
            if (replayed != null && point.replaces(replayed)) {
                replayed = null;
            }
            if (live != null && !point.replayed && point.replaces(live)) {
                live = null;
            }
            if (point.hasValue() && point.replayed) {
                replayed = point;
            } else if (point.hasValue()) {
                live = point;
            }
            long start = starts.get(i).time;
            long end = i + 1 < starts.size() ? Math.min(now, starts.get(i + 1).time) : now;
            if (live != null) {
                totals.addLevel(start, Math.min(end, live.time + maxAge), live.value);
                start = Math.max(start, live.time + maxAge);
            }
            if (replayed != null) {
                totals.addLevel(start, Math.min(end, replayed.time + maxAge), replayed.value);
            }
        }
    }

    /**
     * Returns the changes of a level in their order. A point counts from its own time until the next removal. If the
     * point has arrived after that removal, it counts again from its arrival, as it did in the latest state.
     */
    private List<Start> starts(NavigableSet<Long> removals) {
        List<Start> starts = new ArrayList<>(points.size());
        for (Point point : points) {
            Long removal = point.replayed ? null : removals.ceiling(Math.min(point.time, point.arrived));
            if (removal == null || point.time < removal) {
                starts.add(new Start(point.time, point));
            }
            if (removal != null && !removals.contains(point.arrived) && removal < point.arrived) {
                starts.add(new Start(point.arrived, point));
            }
        }
        for (long time : removals) {
            Point end =
                    new Point(time, time, Long.MAX_VALUE, /* replayed= */ false, Double.NaN, /* topic= */ null, 0, 0);
            starts.add(new Start(time, end));
        }
        starts.sort(Comparator.comparingLong(Start::time).thenComparing(Start::point, ORDER));
        return removals.isEmpty() ? starts : withoutOutdated(starts, removals);
    }

    /** Leaves out each point that starts after a newer point has replaced it, unless a removal is between them. */
    private static List<Start> withoutOutdated(List<Start> starts, NavigableSet<Long> removals) {
        List<Start> current = new ArrayList<>(starts.size());
        // The newest own times, by the topic name whose values they replace; null stands for all topic names.
        Map<@Nullable String, Long> newest = new HashMap<>();
        for (Start start : starts) {
            Point point = start.point;
            if (removals.contains(start.time)) {
                newest.clear();
                current.add(start);
            } else if (point.time >= newest.getOrDefault(null, point.time)
                    && point.time >= newest.getOrDefault(point.topic, point.time)) {
                newest.put(point.replacesAny() ? null : point.topic, point.time);
                current.add(start);
            }
        }
        return current;
    }

    /**
     * Adds the increases of a counter. Only a rise above the highest reading since the last restart counts, because a
     * meter can step back a little after a power cut. The counter has restarted if two readings in a row, or the last
     * reading, are far below that highest reading. A single such reading is a fault, and is ignored, also if the
     * entity then leaves the selected area.
     *
     * @return whether a reading was lower than the one before, which had another topic name, and the two readings
     *     enclose a part of the range
     */
    boolean addIncreases(StepTotals totals, TimeRange range) {
        List<Point> counted = withoutReplaysAmongLivePoints();
        boolean isMixed = false;
        double highest = Double.NEGATIVE_INFINITY;
        Point last = null;
        for (int i = 0; i < counted.size(); i++) {
            Point point = counted.get(i);
            if (!point.hasValue()) {
                last = null;
                continue;
            }
            isMixed |= last != null
                    && point.value < last.value
                    && !Objects.equals(point.topic, last.topic)
                    && point.time >= range.from().toEpochMilli()
                    && last.time < range.to().toEpochMilli();
            if (isFarBelow(point.value, highest)) {
                if (i + 1 < counted.size() && !isFarBelow(counted.get(i + 1).value, highest)) {
                    continue;
                }
                highest = Math.min(0, point.value);
            }
            if (last != null) {
                totals.addIncrease(last.time, point.time, Math.max(0, point.value - highest));
            }
            highest = Math.max(highest, point.value);
            last = point;
        }
        return isMixed;
    }

    void addDistances(StepTotals totals) {
        points.sort(ORDER);
        Odometer.addDistances(points, totals);
    }

    /** Returns whether a reading is below nine tenths of the highest reading, which can be negative. */
    private static boolean isFarBelow(double reading, double highest) {
        return reading < highest && 10 * reading < 9 * highest;
    }

    /** Returns the points in order, without the replayed points that are between two live points. */
    private List<Point> withoutReplaysAmongLivePoints() {
        points.sort(ORDER);
        var live = IntStream.range(0, points.size())
                .filter(i -> !points.get(i).replayed)
                .summaryStatistics();
        return IntStream.range(0, points.size())
                .filter(i -> !points.get(i).replayed || i < live.getMin() || i > live.getMax())
                .mapToObj(points::get)
                .toList();
    }
}
