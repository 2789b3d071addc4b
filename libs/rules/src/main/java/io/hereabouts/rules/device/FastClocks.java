package io.hereabouts.rules.device;

import com.google.common.cache.Cache;
import com.google.common.cache.CacheBuilder;
import io.hereabouts.model.event.MessageTime;
import io.hereabouts.rules.device.Derivation.Derived;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.LongSummaryStatistics;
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

    /** No time zone is further ahead. A later item is a forecast or a fault, and says nothing about the clock. */
    private static final long MAX_LEAD = Duration.ofHours(15).toMillis();

    private static final int MAX_ENTITIES = 50_000;

    /** The newest item of a list, with the time that it has reported, and the time that it was given. */
    private record End(long reported, long corrected) {}

    /** How a list was corrected: by the lead of its clock, but not to before the end of the previous list. */
    private record Correction(long lead, @Nullable End previous, End end) {}

    private final Cache<Long, Correction> lastLists =
            CacheBuilder.newBuilder().maximumSize(MAX_ENTITIES).build();

    /**
     * Returns the publications of a message that is not replayed, with corrected times.
     *
     * @param isForbidden tests whether the client may not publish an item. Such a client must not set a clock.
     */
    public Derivation correct(PublishRule.Match rule, Derivation list, Predicate<Derived> isForbidden) {
        long now = rule.arrival();
        return list.mapEntities((entity, items) -> {
            boolean isOrdinary =
                    items.size() == 1 && items.getFirst().metadata().time().orElse(now) <= now;
            return isOrdinary || items.stream().allMatch(isForbidden) ? items : correct(rule.clockOf(entity), items, now);
        });
    }

    private List<Derived> correct(long clock, List<Derived> items, long now) {
        LongSummaryStatistics times = items.stream()
                .filter(item -> isFromSetClock(item, now))
                .mapToLong(item -> item.metadata().time().orElseThrow())
                .summaryStatistics();
        long newest = times.getMax();
        Correction known = lastLists.getIfPresent(clock);
        // An end in the future means that the edge's own clock has been set back.
        Correction last = known == null || MessageTime.isAhead(known.end.corrected, now) ? null : known;
        if (times.getCount() == 0 || newest > now + MAX_LEAD || (last == null && times.getMin() == newest)) {
            return items;
        }
        if (last != null && newest == last.end.reported) {
            return moved(items, last.lead, last.previous, now);
        }
        End previous = last == null ? null : last.end;
        long lead = leadOf(newest, last, now);
        List<Derived> moved = moved(items, lead, previous, now);
        long end = moved.stream()
                .flatMapToLong(item -> item.metadata().time().stream())
                .max()
                .orElseThrow();
        if (previous == null || end >= previous.corrected) {
            lastLists.put(clock, new Correction(lead, previous, new End(newest, end)));
        }
        return moved;
    }

    /** Keeps the last lead while it fits, so that the varying delay of the network does not change the intervals. */
    private static long leadOf(long newest, @Nullable Correction last, long now) {
        if (last != null && Math.abs(newest - last.lead - now) <= MessageTime.MAX_AHEAD) {
            return last.lead;
        }
        return MessageTime.isAhead(newest, now) ? newest - now : 0;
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
