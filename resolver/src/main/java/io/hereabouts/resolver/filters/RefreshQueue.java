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
 * Neighborhoods to be resolved again because the world changed, first come first served, a few at a time: whoever
 * subscribes meanwhile does not queue behind them. One that fails is tried again some time later, and each time that it
 * fails again the time is twice as long, up to a limit. For one thread.
 */
final class RefreshQueue {

    private static final long RETRY_MILLIS = 5_000;
    private static final int MAX_DOUBLINGS = 4;

    private final int limit;
    private final Set<NeighborhoodId> queue = new LinkedHashSet<>();
    private final Set<NeighborhoodId> running = new HashSet<>();
    /**
     * When to try failed ones again, by how often their time was doubled. All in one map wait equally long, so the
     * soonest comes first.
     */
    private final List<Map<NeighborhoodId, Long>> failed = Stream.generate(
                    () -> (Map<NeighborhoodId, Long>) new LinkedHashMap<NeighborhoodId, Long>())
            .limit(MAX_DOUBLINGS + 1)
            .toList();

    /** @param limit how many may be resolved at a time, at least 1 */
    RefreshQueue(int limit) {
        this.limit = limit;
    }

    void add(NeighborhoodId id) {
        failed.forEach(waiting -> waiting.remove(id));
        queue.add(id);
    }

    /** @param failures how often it has failed in a row, at least 1 */
    void addLater(NeighborhoodId id, long now, int failures) {
        int doublings = Math.min(failures - 1, MAX_DOUBLINGS);
        failed.get(doublings).put(id, now + (RETRY_MILLIS << doublings));
    }

    /** The neighborhood is resolved out of turn, for somebody who waits for it. */
    void remove(NeighborhoodId id) {
        queue.remove(id);
        failed.forEach(waiting -> waiting.remove(id));
    }

    /** A resolution has ended, whether it was one of these or not. */
    void ended(NeighborhoodId id) {
        running.remove(id);
    }

    /** The next one to be resolved, which is then running; null if there is none or too many are. */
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

    /** How many wait for their turn, or to be tried again. */
    int waiting() {
        return queue.size() + failed.stream().mapToInt(Map::size).sum();
    }
}
