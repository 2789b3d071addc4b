package io.hereabouts.tracker.time;

import java.util.Comparator;
import java.util.HashMap;
import java.util.Map;
import java.util.NavigableSet;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/**
 * A priority queue of the entities that have a running timer, ordered by the time at which they must be checked.
 * Postponing a timer does not move its entry: the entity is checked at the old time, and is then queued again. A
 * publication therefore costs only one hash lookup. Not thread-safe.
 */
public final class TimerQueue {

    private record Check(long time, String entity) {}

    private final NavigableSet<Check> byTime =
            new TreeSet<>(Comparator.comparingLong(Check::time).thenComparing(Check::entity));
    private final Map<String, Check> byEntity = new HashMap<>();

    /** Schedules a check of an entity at the given time, unless an earlier check is already scheduled. */
    public void checkBy(String entity, long time) {
        if (time == Uptime.NEVER) {
            return;
        }
        Check planned = byEntity.get(entity);
        if (planned == null || time < planned.time) {
            remove(entity);
            Check check = new Check(time, entity);
            byTime.add(check);
            byEntity.put(entity, check);
        }
    }

    public void remove(String entity) {
        Check planned = byEntity.remove(entity);
        if (planned != null) {
            byTime.remove(planned);
        }
    }

    /**
     * Removes and returns the entity with the earliest check, if that check is due at {@code now}. Otherwise returns
     * null.
     */
    public @Nullable String pollDue(long now) {
        if (byTime.isEmpty() || byTime.first().time > now) {
            return null;
        }
        String entity = byTime.first().entity;
        remove(entity);
        return entity;
    }
}
