package io.hereabouts.cluster.publish;

import io.hereabouts.runtime.kafka.ConsumerGroups.Offsets;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.Map;

/**
 * Decides how many records may be added to a Kafka topic, so that a consumer group stays busy and still reads each
 * record within a few seconds.
 *
 * <p>The <em>watermark</em> is the latest moment up to which the group has committed the records of all partitions. Of
 * the records of the last 4 s, as many may be after the watermark as are before it, plus a constant. The watermark then
 * stays about 2 s old, however fast the slowest partition is read. If the watermark is older than 4 s, the group's lag
 * is limited to the constant.
 *
 * <p>At least half of the records that the group has committed in these 4 s count as being before the watermark. The
 * window would otherwise collapse whenever a burst of records leaves that period, and the group would run out of work.
 * Not thread-safe.
 */
final class LagWindow {

    private static final long HISTORY_MILLIS = 4_000;
    private static final long MIN_WINDOW = 2_000;

    private record Sample(long time, Map<Integer, Offsets> offsets) {

        long records() {
            return offsets.values().stream().mapToLong(Offsets::end).sum();
        }

        long committed() {
            return offsets.values().stream().mapToLong(Offsets::position).sum();
        }

        boolean isCommittedIn(Map<Integer, Offsets> later) {
            return later.entrySet().stream()
                    .allMatch(each -> each.getValue().position()
                            >= offsets.getOrDefault(each.getKey(), each.getValue())
                                    .end());
        }
    }

    private final Deque<Sample> recent = new ArrayDeque<>();

    /**
     * Returns the number of records that may be added until the next call, which should follow after about 250 ms.
     *
     * @param offsets the current offsets of the group, by partition
     * @param now the milliseconds of a monotonic clock
     */
    long available(Map<Integer, Offsets> offsets, long now) {
        recent.add(new Sample(now, offsets));
        recent.removeIf(sample -> now - sample.time() > HISTORY_MILLIS);
        long committed = recent.getLast().committed() - recent.getFirst().committed();
        long before = 0;
        long after = offsets.values().stream().mapToLong(Offsets::lag).sum();
        for (Sample sample : recent) {
            if (sample.isCommittedIn(offsets)) {
                before = Math.max(sample.records() - recent.getFirst().records(), committed / 2);
                after = recent.getLast().records() - sample.records();
            }
        }
        // The other half is left for further writers, which see the same offsets.
        return Math.max(0, (MIN_WINDOW + before - after) / 2);
    }
}
