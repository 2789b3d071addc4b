package io.hereabouts.resolver.filters;

import io.hereabouts.model.neighborhood.NeighborhoodId;
import java.util.HashSet;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * A FIFO queue of the neighborhoods that must be resolved again because the world model has changed or a reference has
 * moved. Only a few of them are resolved at a time, so that new subscriptions do not wait behind the whole queue. A
 * failed resolution is retried with exponential backoff, from 5 s up to 80 s. Not thread-safe.
 */
final class RefreshQueue {

    private static final long RETRY_MILLIS = 5_000;
    private static final int MAX_DOUBLINGS = 4;

    private final int limit;
    private final Set<NeighborhoodId> queue = new LinkedHashSet<>();
    private final Set<NeighborhoodId> running = new HashSet<>();
    /**
     * The retry times of failed neighborhoods, with one map for each backoff level. All entries of a map wait equally
     * long, so its first entry has the earliest time.
     */
    private final List<Map<NeighborhoodId, Long>> failed = Stream.generate(
                    () -> (Map<NeighborhoodId, Long>) new LinkedHashMap<NeighborhoodId, Long>())
            .limit(MAX_DOUBLINGS + 1)
            .toList();

    /**
     * Creates an empty queue.
     *
     * @param limit the maximum number of queued neighborhoods that are resolved at the same time, at least 1
     */
    RefreshQueue(int limit) {
        this.limit = limit;
    }

    void add(NeighborhoodId id) {
        failed.forEach(waiting -> waiting.remove(id));
        queue.add(id);
    }

    /**
     * Schedules the retry of a failed resolution.
     *
     * @param now the current time in milliseconds
     * @param failures the number of consecutive failures, at least 1
     */
    void addLater(NeighborhoodId id, long now, int failures) {
        int doublings = Math.min(failures - 1, MAX_DOUBLINGS);
        failed.get(doublings).put(id, now + (RETRY_MILLIS << doublings));
    }

    /**
     * Removes a neighborhood from the queue and cancels its retry, because a request causes an immediate resolution.
     */
    void remove(NeighborhoodId id) {
        queue.remove(id);
        failed.forEach(waiting -> waiting.remove(id));
    }

    /**
     * Records that a resolution has ended, so that another one can start. Does nothing if the resolution did not come
     * from this queue.
     */
    void ended(NeighborhoodId id) {
        running.remove(id);
    }

    /**
     * Removes and returns the next neighborhood to resolve, which counts as running until {@link #ended} is called.
     * Returns null if no neighborhood is waiting, or if the maximum number of resolutions is running.
     */
    @Nullable
    NeighborhoodId next(long now) {
        failed.forEach(waiting -> queueDue(waiting, now));
        if (queue.isEmpty() || running.size() >= limit) {
            return null;
        }
        Iterator<NeighborhoodId> first = queue.iterator();
        NeighborhoodId id = first.next();
        first.remove();
        running.add(id);
        return id;
    }

    boolean isRunning(NeighborhoodId id) {
        return running.contains(id);
    }

    private void queueDue(Map<NeighborhoodId, Long> waiting, long now) {
        Iterator<Map.Entry<NeighborhoodId, Long>> soonest = waiting.entrySet().iterator();
        while (soonest.hasNext()) {
            Map.Entry<NeighborhoodId, Long> entry = soonest.next();
            if (entry.getValue() > now) {
                return;
            }
            soonest.remove();
            queue.add(entry.getKey());
        }
    }

    /** Returns the number of neighborhoods that are queued or wait for a retry. */
    int waiting() {
        return queue.size() + failed.stream().mapToInt(Map::size).sum();
    }
}
