package io.hereabouts.tracker.message;

import com.google.common.hash.Hashing;
import io.hereabouts.schemas.avro.Gap;
import io.hereabouts.schemas.status.TrackerLimit;
import io.hereabouts.tracker.message.StateBudget.Part;
import io.hereabouts.tracker.time.Uptime;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.function.Function;
import java.util.function.Predicate;
import org.apache.avro.specific.SpecificRecordBase;
import org.jspecify.annotations.Nullable;

/**
 * The rules for late messages, which visits and alarms share. A <em>gap</em> is the time between two consecutive live
 * messages. It is stored with the state before it, and with the events that the message after it has caused.
 *
 * <p>Late messages first wait in a {@link LateBuffer}, which sorts them. Each then continues from the state of its gap,
 * and splits the gap in two. Its events are marked as late. An event is not published again if the message after the
 * gap has already caused it. A late message outside any gap is a duplicate, or is too late, and causes no event.
 *
 * <p>When no further late message arrives, the gap is <em>settled</em>: the message after the gap is applied once more,
 * for example to end a visit that the last late fix has begun. Times are epoch milliseconds. Stateless.
 *
 * @param <G> a gap with its state
 */
public record Gaps<G extends SpecificRecordBase>(Function<G, Gap> bounds) {

    /** The start of the gap before the first message. */
    public static final long NO_MESSAGE = 0;

    private static final long SETTLED = 0;
    static final long SETTLE_MILLIS = Duration.ofSeconds(10).toMillis();
    private static final long MIN_MILLIS = Duration.ofSeconds(5).toMillis();
    private static final long MAX_NORMAL_MILLIS = Duration.ofSeconds(150).toMillis();
    private static final long MAX_AGE = Duration.ofDays(1).toMillis();
    private static final int MAX_GAPS = 12;

    /** Marks the gaps beside a late message that has been applied. It is stored among the hashes of their events. */
    private static final int FILLED = hashOf("filled//");

    /** All gaps of at least this length have the same weight, because longer gaps are mostly nights. */
    private static final long LONG_MILLIS = Duration.ofHours(1).toMillis();

    /** Returns whether the time between two messages is so long that it is stored as a gap. */
    public static boolean isGap(long since, long until) {
        return until - since >= MIN_MILLIS;
    }

    /** Returns the gap before a message that has caused these events. */
    public static Gap before(long since, long until, List<TrackerEvent> caused) {
        return new Gap(since, until, caused.stream().map(Gaps::hashOf).toList(), SETTLED);
    }

    /** Like {@link #before}, for a late message that has split its gap. */
    public static Gap beforeLate(long since, long until, List<TrackerEvent> caused) {
        List<Integer> reported = new ArrayList<>(before(since, until, caused).getReported());
        reported.add(FILLED);
        return new Gap(since, until, reported, SETTLED);
    }

    /** Returns a gap in which a late message has arrived, and which is therefore not evicted. */
    public static Gap unsettled(Gap gap, long appendedAt) {
        return new Gap(gap.getSince(), gap.getUntil(), gap.getReported(), appendedAt);
    }

    /** A gap after a step, and the events of that step that are still to be published or recorded. */
    public record GapStep(Gap gap, List<TrackerEvent> events) {}

    /**
     * Returns the rest of a late message's gap, which is not settled, and its late events. If the message after the gap
     * has ended a visit or an alarm, that stands for the first such end in the gap. If it has begun one, that stands
     * for the last beginning, which the caller must {@link LateEvents#withdraw}. Late events thus come in pairs.
     */
    public static GapStep fill(Gap gap, long time, long appendedAt, List<TrackerEvent> caused) {
        List<Integer> reported = new ArrayList<>(gap.getReported());
        List<TrackerEvent> events = TrackerEvent.ofEach(caused, event -> {
            boolean isBeginning = event.kind() == EventKind.ENTER || event.kind() == EventKind.RAISED;
            boolean isReported = !isBeginning && reported.remove(/* element */ (Integer) hashOf(event));
            event.markLate(gap.getUntil());
            return isReported ? event.withdrawn() : List.of(event);
        });
        if (!reported.contains(FILLED)) {
            reported.add(FILLED);
        }
        return new GapStep(new Gap(time, gap.getUntil(), reported, Math.max(appendedAt, gap.getTimerStart())), events);
    }

    /** Returns the settled gap, and the events of the message after it that have not been published yet. */
    public static GapStep settle(Gap gap, List<TrackerEvent> caused) {
        List<Integer> reported = new ArrayList<>(gap.getReported());
        List<TrackerEvent> events = new ArrayList<>();
        for (TrackerEvent event : caused) {
            if (!reported.contains(hashOf(event))) {
                reported.add(hashOf(event));
                events.add(event.markLate(gap.getUntil()));
            }
        }
        return new GapStep(new Gap(gap.getSince(), gap.getUntil(), reported, SETTLED), events);
    }

    static int hashOf(TrackerEvent event) {
        return hashOf(event.kind(), event.collection(), event.geofence());
    }

    /** Returns a short stand-in for a kind of event at one geofence. */
    public static int hashOf(EventKind kind, String collection, String geofence) {
        return hashOf(kind + "/" + collection + "/" + geofence);
    }

    private static int hashOf(String name) {
        return Hashing.murmur3_32_fixed()
                .hashString(name, StandardCharsets.UTF_8)
                .asInt();
    }

    public boolean isSettled(G gap) {
        return bounds.apply(gap).getTimerStart() == SETTLED;
    }

    /** Returns whether a gap is so long that the messages in successive gaps cannot keep each other waiting. */
    public boolean isLong(G gap) {
        return lengthOf(gap) >= 3 * SETTLE_MILLIS;
    }

    /** Returns whether so many gaps are not settled that new ones could soon find no room. */
    public boolean isCrowded(List<G> gaps) {
        return gaps.stream().filter(gap -> !isSettled(gap)).count() > MAX_GAPS / 2;
    }

    /** Returns whether a gap can be settled, because the sorted late messages have reached a time after it. */
    public boolean isFilledBefore(G gap, long time) {
        return !isSettled(gap) && bounds.apply(gap).getUntil() <= time;
    }

    /** Returns when a gap must be settled; {@link Uptime#NEVER} if it is settled. */
    public long due(G gap, Uptime uptime) {
        return isSettled(gap) ? Uptime.NEVER : uptime.due(bounds.apply(gap).getTimerStart(), SETTLE_MILLIS);
    }

    /** Returns when the first of the gaps must be settled; {@link Uptime#NEVER} if all are settled. */
    public long nextDue(List<G> gaps, Uptime uptime) {
        long next = Uptime.NEVER;
        for (G gap : gaps) {
            next = Math.min(next, due(gap, uptime));
        }
        return next;
    }

    /** Returns the candidate that contains a time; null if there is none. A gap does not contain its two ends. */
    public @Nullable G at(List<G> gaps, long time, Predicate<G> isCandidate) {
        for (G gap : gaps) {
            if (bounds.apply(gap).getSince() < time && time < bounds.apply(gap).getUntil() && isCandidate.test(gap)) {
                return gap;
            }
        }
        return null;
    }

    /**
     * Notes in the budget if a late message that has just arrived may not cause its exact events: because it lies in no
     * gap, or because an earlier part of its buffer has been settled without it.
     */
    public void noteLimit(List<G> gaps, long time, Predicate<G> isCandidate, StateBudget budget) {
        G gap = at(gaps, time, isCandidate);
        if (gap == null) {
            boolean isDuplicate = gaps.stream()
                    .filter(isCandidate)
                    .map(bounds)
                    .anyMatch(each -> each.getSince() == time || each.getUntil() == time);
            if (!isDuplicate) {
                budget.reach(TrackerLimit.GAPS);
            }
        } else if (isSettled(gap) && bounds.apply(gap).getReported().contains(FILLED)) {
            budget.reach(TrackerLimit.LATE_BUFFER);
        }
    }

    /**
     * Adds the gap before the entity's newest message to a modifiable list. Of three consecutive short gaps of about
     * the same length, the first is removed. That length is the device's normal interval, and such gaps would make each
     * of its frequent messages write a large state.
     *
     * @param isCandidate tests whether a gap belongs to the same sequence of messages
     */
    public void append(List<G> gaps, G added, Predicate<G> isCandidate, StateBudget budget) {
        G previous = lengthOf(added) <= MAX_NORMAL_MILLIS ? similarBefore(gaps, added, isCandidate) : null;
        G first = previous == null ? null : similarBefore(gaps, previous, isCandidate);
        long now = bounds.apply(added).getUntil();
        for (int index = gaps.size() - 1; index >= 0; index--) {
            G gap = gaps.get(index);
            if (isSettled(gap) && (gap.equals(first) || now - bounds.apply(gap).getUntil() > MAX_AGE)) {
                remove(gaps, gap, budget);
            }
        }
        add(gaps, added, now, budget);
    }

    private @Nullable G similarBefore(List<G> gaps, G later, Predicate<G> isCandidate) {
        G earlier = at(gaps, bounds.apply(later).getSince() - 1, isCandidate);
        return earlier != null && Math.abs(lengthOf(earlier) - lengthOf(later)) <= lengthOf(later) / 4 ? earlier : null;
    }

    /**
     * Adds a gap to a modifiable list, if the budget allows it. If the list is full, a short or old gap that is settled
     * is evicted.
     *
     * @param now the time of the entity's newest message
     */
    public void add(List<G> gaps, G added, long now, StateBudget budget) {
        if (gaps.size() >= MAX_GAPS) {
            gaps.stream()
                    .filter(this::isSettled)
                    .min(Comparator.comparingDouble(gap -> weightOf(gap, now)))
                    .ifPresent(gap -> remove(gaps, gap, budget));
        }
        if (gaps.size() < MAX_GAPS && budget.grow(Part.PAST, StateBudget.bytesOf(added))) {
            gaps.add(added);
        }
    }

    public void remove(List<G> gaps, G removed, StateBudget budget) {
        if (gaps.remove(removed)) {
            budget.release(StateBudget.bytesOf(removed));
        }
    }

    /** Returns a number that is the larger the more likely a gap is still to be filled. */
    private double weightOf(G gap, long now) {
        double length = Math.min(lengthOf(gap), LONG_MILLIS);
        return length * length / (length + Math.max(0, now - bounds.apply(gap).getUntil()));
    }

    private long lengthOf(G gap) {
        return bounds.apply(gap).getUntil() - bounds.apply(gap).getSince();
    }
}
