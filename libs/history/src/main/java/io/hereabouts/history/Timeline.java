package io.hereabouts.history;

import com.google.common.collect.Sets;
import io.hereabouts.model.event.StrayRule;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableSet;
import java.util.Objects;
import java.util.SequencedMap;
import java.util.TreeSet;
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
     * @param isItem whether the message is the item of a feed
     * @param value NaN if the message ends the value
     * @param topic a point without a value ends only a value from this topic name; null ends any value
     * @param lon with {@code lat}, the location of the message; only a distance reads it
     * @param strayRule decides whether that location is a stray fix
     */
    record Point(
            long time,
            long arrived,
            long offset,
            boolean replayed,
            boolean isItem,
            double value,
            @Nullable String topic,
            double lon,
            double lat,
            StrayRule strayRule) {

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

    /**
     * The time from which a point decides a level.
     *
     * @param isItemRemoval whether the point ends only the value of the item that has its topic name
     */
    private record Start(long time, Point point, boolean isItemRemoval) {

        boolean replaces(Point held) {
            return point.replaces(held) && (held.isItem || !isItemRemoval);
        }
    }

    private static final Comparator<Point> ORDER =
            Comparator.comparingLong(Point::time).thenComparingLong(Point::offset);

    private final List<Point> points = new ArrayList<>();

    /** The times at which a feed has removed an item while the entity remained, by the item's topic name. */
    private final Map<String, NavigableSet<Long>> itemRemovals = new HashMap<>(0);

    void add(Point point) {
        points.add(point);
    }

    void addItemRemoval(String topic, long time) {
        itemRemovals.computeIfAbsent(topic, _ -> new TreeSet<>()).add(time);
    }

    boolean hasItemRemovalSince(long time) {
        return itemRemovals.values().stream().anyMatch(times -> times.last() >= time);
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
        SequencedMap<@Nullable String, Point> liveByTopic = new LinkedHashMap<>();
        for (int i = 0; i < starts.size(); i++) {
            Point point = starts.get(i).point;
            if (replayed != null && starts.get(i).replaces(replayed)) {
                replayed = null;
            }
            if (live != null && !point.replayed && starts.get(i).replaces(live)) {
                live = null;
            }
            if (!itemRemovals.isEmpty() && !point.replayed) {
                apply(starts.get(i), liveByTopic);
            }
            if (live == null && starts.get(i).isItemRemoval && !liveByTopic.isEmpty()) {
                // As in the latest state, the value that the item has hidden counts again.
                live = liveByTopic.sequencedValues().getLast();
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

    /** Keeps the last value of each topic name, the newest last. */
    private static void apply(Start start, SequencedMap<@Nullable String, Point> byTopic) {
        Point point = start.point;
        Point before = byTopic.get(point.topic);
        if (point.hasValue()) {
            byTopic.putLast(point.topic, point);
        } else if (point.topic == null) {
            byTopic.clear();
        } else if (before != null && start.replaces(before)) {
            byTopic.remove(point.topic);
        }
    }

    /**
     * Returns the changes of a level in their order. A point counts from its own time until the next removal. If the
     * point has arrived after that removal, it counts again from its arrival, as it did in the latest state.
     */
    private List<Start> starts(NavigableSet<Long> removals) {
        List<Start> starts = new ArrayList<>(points.size());
        Map<@Nullable String, NavigableSet<Long>> ofItems = new HashMap<>();
        itemRemovals.forEach((topic, times) -> {
            times.forEach(time -> starts.add(removal(time, topic)));
            ofItems.put(topic, new TreeSet<>(Sets.union(times, removals)));
        });
        for (Point point : points) {
            NavigableSet<Long> ends = point.isItem ? ofItems.getOrDefault(point.topic, removals) : removals;
            Long removal = point.replayed ? null : ends.ceiling(Math.min(point.time, point.arrived));
            if (removal == null || point.time < removal) {
                starts.add(new Start(point.time, point, /* isItemRemoval= */ false));
            }
            if (removal != null && !ends.contains(point.arrived) && removal < point.arrived) {
                starts.add(new Start(point.arrived, point, /* isItemRemoval= */ false));
            }
        }
        removals.forEach(time -> starts.add(removal(time, /* topic= */ null)));
        starts.sort(Comparator.comparingLong(Start::time).thenComparing(Start::point, ORDER));
        return removals.isEmpty() && itemRemovals.isEmpty() ? starts : withoutOutdated(starts, removals);
    }

    /** @param topic the topic name of the removed item; null if the entity was removed */
    private static Start removal(long time, @Nullable String topic) {
        Point end = new Point(
                time,
                time,
                Long.MAX_VALUE,
                /* replayed= */ false,
                /* isItem= */ false,
                Double.NaN,
                topic,
                0,
                0,
                StrayRule.OFF);
        return new Start(time, end, /* isItemRemoval= */ topic != null);
    }

    /** Leaves out each point that starts after a newer point has replaced it, unless a removal is between them. */
    private static List<Start> withoutOutdated(List<Start> starts, NavigableSet<Long> removals) {
        List<Start> current = new ArrayList<>(starts.size());
        // The newest own times, by the topic name whose values they replace; null stands for all topic names.
        Map<@Nullable String, Long> newest = new HashMap<>();
        Point held = null;
        for (Start start : starts) {
            Point point = start.point;
            if (removals.contains(start.time) || (start.isItemRemoval && held != null && start.replaces(held))) {
                newest.clear();
                held = point.hasValue() ? point : null;
                current.add(start);
            } else if (start.isItemRemoval) {
                current.add(start);
            } else if (point.time >= newest.getOrDefault(null, point.time)
                    && point.time >= newest.getOrDefault(point.topic, point.time)) {
                newest.put(point.replacesAny() ? null : point.topic, point.time);
                held = point.replacesAny() ? point : held;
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
