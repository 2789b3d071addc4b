package io.hereabouts.rules.device;

import com.google.common.cache.Cache;
import com.google.common.cache.CacheBuilder;
import io.hereabouts.model.event.MessageTime;
import io.hereabouts.rules.device.Derivation.Derived;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Consumer;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * Corrects the live lists of devices whose clocks are fast. {@link MessageTime} alone would keep the times of the older
 * items, and give the newer ones their arrival, which can be earlier. So if an entity's newest item is ahead, all its
 * items are moved back together, until that item has the time of arrival.
 *
 * <p>The last list of each entity is remembered. The next list is thus moved equally far, follows it in time, and is
 * still a duplicate if it is the same. Times are milliseconds since 1970. Thread-safe.
 */
public final class FastClocks {

    /** An hour and a bit covers a forgotten change of the clocks. An item that is further ahead is a forecast. */
    private static final long MAX_LEAD = Duration.ofMinutes(70).toMillis();

    /** A larger change of the lead needs two items, because a single one can have a faulty time. */
    private static final long MAX_LEAD_OF_ONE = Duration.ofMinutes(5).toMillis();

    /** For this long after a current list has shown a lead, it also applies to delayed lists. */
    private static final long MAX_LEAD_AGE = Duration.ofDays(1).toMillis();

    /** The number of entities whose last lists are remembered. */
    public static final int MAX_ENTITIES = 50_000;

    /** The newest item of a list, with the time that it has reported, and the time that it was given. */
    private record End(long reported, long corrected) {}

    /** The milliseconds by which a clock is fast, and the arrival of the last list that has shown that. */
    private record Lead(long millis, long seenAt) {}

    /** How a list was corrected: by the lead of its clock, but not to before the end of the previous list. */
    private record Correction(Lead lead, @Nullable End previous, End end) {}

    private final Consumer<PublishRule.Match> onFull;
    private final Consumer<PublishRule.Match> onTooFarAhead;
    private final AtomicBoolean hasLostLead = new AtomicBoolean();
    private final Cache<Long, Correction> lastLists = CacheBuilder.newBuilder()
            .maximumSize(MAX_ENTITIES)
            .<Long, Correction>removalListener(removal -> {
                Correction lost = removal.getValue();
                if (removal.wasEvicted() && lost != null && lost.lead.millis != 0) {
                    hasLostLead.set(true);
                }
            })
            .build();

    /** Creates an instance that does not report its limits. */
    public FastClocks() {
        this(rule -> {}, rule -> {});
    }

    /**
     * Creates an instance that reports its limits.
     *
     * @param onFull is told a list for which the lead of another entity's clock has been forgotten
     * @param onTooFarAhead is told a list that is more than 70 minutes ahead, so that several of its items get the time
     *     of their arrival
     */
    public FastClocks(Consumer<PublishRule.Match> onFull, Consumer<PublishRule.Match> onTooFarAhead) {
        this.onFull = onFull;
        this.onTooFarAhead = onTooFarAhead;
    }

    /**
     * Returns the publications of a message that is not replayed, with corrected times.
     *
     * @param isForbidden tests whether the client may not publish an item. Such a client must not set a clock.
     */
    public Derivation correct(PublishRule.Match rule, Derivation list, Predicate<Derived> isForbidden) {
        if (!rule.isArrivalReliable()) {
            return list;
        }
        long now = rule.arrival();
        Derivation corrected = list.mapEntities((entity, items) -> {
            boolean isOrdinary =
                    items.size() == 1 && items.getFirst().metadata().time().orElse(now) <= now;
            if (isOrdinary || items.stream().allMatch(isForbidden)) {
                return items;
            }
            List<Derived> moved = correct(rule.clockOf(entity), items, now);
            if (isTooFarAhead(moved, now)) {
                onTooFarAhead.accept(rule);
            }
            return moved;
        });
        if (hasLostLead.compareAndSet(true, false)) {
            onFull.accept(rule);
        }
        return corrected;
    }

    private static boolean isTooFarAhead(List<Derived> items, long now) {
        long earliest = Long.MAX_VALUE;
        long latest = now;
        for (Derived item : items) {
            long time = item.metadata().time().orElse(now);
            if (MessageTime.isAhead(time, now)) {
                earliest = Math.min(earliest, time);
                latest = Math.max(latest, time);
            }
        }
        return earliest < latest && latest - now > MAX_LEAD;
    }

    private List<Derived> correct(long clock, List<Derived> items, long now) {
        long[] times = items.stream()
                .filter(item -> isFromSetClock(item, now))
                .mapToLong(item -> item.metadata().time().orElseThrow())
                .sorted()
                .distinct()
                .toArray();
        Correction known = lastLists.getIfPresent(clock);
        // An end in the future means that the edge's own clock has been set back.
        Correction last = known == null || MessageTime.isAhead(known.end.corrected, now) ? null : known;
        if (times.length < (last == null ? 2 : 1)) {
            return items;
        }
        long newest = times[times.length - 1];
        if (last != null && newest == last.end.reported) {
            return moved(items, last.lead.millis, last.previous, now);
        }
        End previous = last == null ? null : last.end;
        Lead lead = leadOf(times, last == null ? new Lead(0, now) : last.lead, now);
        List<Derived> moved = moved(items, lead.millis, previous, now);
        long end = moved.stream()
                .flatMapToLong(item -> item.metadata().time().stream())
                .max()
                .orElseThrow();
        if (!MessageTime.isAhead(end, now) && (previous == null || end >= previous.corrected)) {
            lastLists.put(clock, new Correction(lead, previous, new End(newest, end)));
        }
        return moved;
    }

    /**
     * Keeps the last lead unless a list refutes it, so that the varying delay of lists does not change the intervals.
     *
     * @param times the distinct times of the list, in ascending order
     */
    private static Lead leadOf(long[] times, Lead last, long now) {
        long ahead = times[times.length - 1] - now;
        if (Math.abs(ahead - last.millis) <= MessageTime.MAX_AHEAD) {
            return new Lead(last.millis, now);
        }
        if (ahead < last.millis) {
            boolean isSetRight = Math.abs(ahead) <= MessageTime.MAX_AHEAD;
            boolean isOutdated = now - last.seenAt > MAX_LEAD_AGE;
            return isSetRight || isOutdated ? new Lead(ahead > MessageTime.MAX_AHEAD ? ahead : 0, now) : last;
        }
        boolean isConfirmed = ahead - last.millis <= MAX_LEAD_OF_ONE
                || (times.length > 1 && MessageTime.isAhead(times[times.length - 2] - last.millis, now));
        return isConfirmed && ahead <= MAX_LEAD ? new Lead(ahead, now) : last;
    }

    private static List<Derived> moved(List<Derived> items, long lead, @Nullable End previous, long now) {
        List<Derived> moved = new ArrayList<>(items.size());
        End before = previous;
        for (Derived item : items) {
            if (!isFromSetClock(item, now)) {
                moved.add(item);
                continue;
            }
            long reported = item.metadata().time().orElseThrow();
            long corrected = reported - lead;
            if (previous != null && before != null && reported > previous.reported) {
                corrected = reported == before.reported ? before.corrected : Math.max(corrected, before.corrected + 1);
                before = new End(reported, corrected);
            }
            moved.add(corrected == reported ? item : item.with(item.metadata().shifted(corrected - reported)));
        }
        return moved;
    }

    /** A logger dates its items in 1970 or 2000 until its clock has been set. */
    private static boolean isFromSetClock(Derived item, long now) {
        return item.metadata().time().orElse(Long.MIN_VALUE) > now - MessageTime.MAX_JUMP;
    }
}
