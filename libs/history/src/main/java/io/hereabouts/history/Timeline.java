package io.hereabouts.history;

import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Objects;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * The values of one field of one entity, read as a level or as a counter. Points can be added in any order. Times are
 * milliseconds since 1970. Not thread-safe.
 */
final class Timeline {

    /**
     * A message that sets or ends the value.
     *
     * @param offset orders the points that have the same time
     * @param value NaN if the message ends the value
     * @param topic a point without a value ends only a value from this topic name; null ends any value
     */
    record Point(long time, long offset, boolean replayed, double value, @Nullable String topic) {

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

    private static final Comparator<Point> ORDER =
            Comparator.comparingLong(Point::time).thenComparingLong(Point::offset);

    private final List<Point> points = new ArrayList<>();

    void add(Point point) {
        points.add(point);
    }

    /** Adds the periods in which each value has held. A replayed value counts only while no live value holds. */
    void addLevels(StepTotals totals, long maxAge, long now) {
        points.sort(ORDER);
        Point live = null;
        Point replayed = null;
        for (int i = 0; i < points.size(); i++) {
            Point point = points.get(i);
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
            long start = point.time;
            long end = i + 1 < points.size() ? Math.min(now, points.get(i + 1).time) : now;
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
