package io.hereabouts.history;

import com.google.common.collect.Comparators;
import com.google.common.collect.Sets;
import io.hereabouts.history.AddedEvents.Added;
import io.hereabouts.history.ReplayPeriods.Evaluated;
import io.hereabouts.history.StoredEvent.Edge;
import io.hereabouts.schemas.mqtt.ReplayPeriod.TestedAlarm;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashSet;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Makes the replayed {@code raised} and {@code cleared} events of one alarm alternate, by going through them and the
 * ends of the periods in the order of time. A replay that begins amid an older one usually starts without an alarm. If
 * it finds none, and the delay or the {@code clear} condition of the rule can be the cause, the older events count. The
 * period of a place can have {@linkplain Evaluated#around several parts}, each of which is a period here. Not
 * thread-safe.
 */
final class ReplayedAlarms {

    /** The condition for the events of alarms, which is also that of their indexes. */
    static final String IS_OF_ALARM = "event IN ('raised', 'cleared')";

    private static final String RAISED = "raised";
    private static final String CLEARED = "cleared";

    /** At one time, an older alarm is cleared before a new one is raised, and that one is cleared last. */
    private static final Comparator<StoredEvent> IN_ORDER = Comparator.comparing(StoredEvent::time)
            .thenComparingInt(event -> event.is(RAISED) ? 1 : event.since().isBefore(event.time()) ? 0 : 2);

    /** The stored events that the history shows, and those that it adds. */
    record Outcome(Set<StoredEvent> shown, List<Added> added) {}

    private record Step(Instant time, Runnable action) {}

    private final List<StoredEvent> events;
    private final String rule;
    private final IdentityHashMap<@Nullable Evaluated, List<StoredEvent>> byPeriod = new IdentityHashMap<>();

    /** The periods that have tested the alarm, the oldest replay first. */
    private final List<Evaluated> periods = new ArrayList<>();

    /** The periods that the tracker has begun with the alarm raised, because it has continued from another one. */
    private final Set<Evaluated> continuing = Sets.newIdentityHashSet();

    private final Outcome outcome;
    private @Nullable Instant raisedAt;

    private ReplayedAlarms(List<StoredEvent> events, ReplayPeriods all, Outcome outcome) {
        this.events = events;
        this.rule = events.getFirst().edge().rule();
        this.outcome = outcome;
        List<StoredEvent> withoutId = events.stream()
                .filter(event -> event.replay() == ReplayTable.NO_ID)
                .toList();
        if (!withoutId.isEmpty()) {
            periods.add(Evaluated.withoutId(
                    withoutId.getFirst().time(), withoutId.getLast().time()));
        }
        periods.addAll(all.testing(rule, events));
        events.forEach(event -> byPeriod.computeIfAbsent(periodOf(event), _ -> new ArrayList<>())
                .add(event));
        for (Evaluated period : periods) {
            if (continuesAlarm(period)) {
                continuing.add(period);
            }
        }
    }

    static boolean isOfAlarm(String event) {
        return event.equals(RAISED) || event.equals(CLEARED);
    }

    /** Decides about all replayed alarm events of an entity. */
    static Outcome of(List<StoredEvent> events, ReplayPeriods periods) {
        var outcome = new Outcome(new HashSet<>(), new ArrayList<>());
        events.stream()
                .sorted(IN_ORDER)
                .collect(Collectors.groupingBy(event ->
                        List.of(event.edge().rule(), String.valueOf(event.edge().geofence()))))
                .values()
                .forEach(ofAlarm -> new ReplayedAlarms(ofAlarm, periods, outcome).run());
        return outcome;
    }

    private void run() {
        List<Step> steps = new ArrayList<>();
        periods.forEach(period -> steps.add(new Step(firstTest(period), () -> begin(period))));
        events.forEach(event -> steps.add(new Step(event.time(), () -> pass(event))));
        periods.forEach(period -> steps.add(new Step(period.last(), () -> end(period))));
        steps.sort(Comparator.comparing(Step::time));
        steps.forEach(step -> step.action.run());
    }

    private void begin(Evaluated period) {
        Instant time = firstTest(period);
        List<StoredEvent> own = ownOf(period);
        if (!replacing(period.replay(), time).isEmpty() || isPendingOrRaised(own, time)) {
            return;
        }
        if (continuing.contains(period)) {
            if (raisedAt == null && (own.isEmpty() || own.getFirst().time().isAfter(time))) {
                add(RAISED, period, time);
            }
        } else if (raisedAt != null
                && !(isAmidOlder(period) && ((own.isEmpty() && !hasRefuted(period)) || keepsCleared(period)))) {
            add(CLEARED, period, time);
        }
    }

    /** The rows before this time, such as those without a position, say nothing about the alarm. */
    private Instant firstTest(Evaluated period) {
        TestedAlarm test = period.tested().get(rule);
        Instant since = test == null ? period.first() : Instant.ofEpochMilli(test.since());
        return period.contains(since) ? since : period.first();
    }

    /** Returns by when a period raises an alarm that has begun before it; {@link Instant#MAX} if it may never do so. */
    private Instant raisesBy(Evaluated period) {
        TestedAlarm test = period.tested().get(rule);
        return test == null || test.hasClear() ? Instant.MAX : firstTest(period).plusMillis(test.delay());
    }

    private boolean hasRefuted(Evaluated period) {
        return !raisesBy(period).isAfter(period.last());
    }

    private boolean keepsCleared(Evaluated period) {
        return events.stream()
                .anyMatch(event -> event.is(CLEARED)
                        && replacing(event.replay(), event.time()).contains(period)
                        && isLeft(event));
    }

    private void pass(StoredEvent event) {
        if (!isLeft(event)) {
            return;
        }
        if (event.is(RAISED) == (raisedAt == null) || hasLostItsRaised(event)) {
            outcome.shown.add(event);
            raisedAt = event.is(RAISED) ? event.time() : null;
        }
    }

    /** Returns whether this is a {@code cleared} event whose {@code raised} event has been erased or has expired. */
    private boolean hasLostItsRaised(StoredEvent event) {
        Evaluated period = periodOf(event);
        if (event.is(RAISED) || continuing.contains(period)) {
            return false;
        }
        List<StoredEvent> own = ownOf(period);
        int index = Collections.binarySearch(own, event, IN_ORDER);
        return (index == 0 || own.get(index - 1).is(CLEARED))
                && replacing(event.replay(), event.time()).isEmpty();
    }

    /** If an older replay goes on after a period, the alarm returns to the state that it has there. */
    private void end(Evaluated period) {
        Instant time = period.last();
        if (!replacing(period.replay(), time).isEmpty()) {
            return;
        }
        for (Evaluated older : olderThan(period).reversed()) {
            if (older.contains(time) && older.last().isAfter(time)) {
                if (raisedAt != null && isClearAt(older, time)) {
                    add(CLEARED, period, time);
                } else if (raisedAt == null && raisesAgain(older, time)) {
                    // The last row has no alarm, and may have a cleared event.
                    add(RAISED, period, time.plusMillis(1));
                }
                return;
            }
        }
    }

    private boolean isClearAt(Evaluated period, Instant time) {
        List<StoredEvent> own = ownOf(period);
        boolean isUnknown = isAmidOlder(period)
                && (own.isEmpty() || own.getFirst().since().isAfter(time))
                && raisesBy(period).isAfter(time);
        return !isUnknown && !isRaisedAt(period, time) && !isPendingOrRaised(own, time);
    }

    /** Returns whether a period has enough rows of its alarm left after a time to raise the alarm by themselves. */
    private boolean raisesAgain(Evaluated period, Instant time) {
        TestedAlarm test = period.tested().get(rule);
        if (test == null || test.hasClear() || !isRaisedAt(period, time)) {
            return false;
        }
        StoredEvent cleared = ownOf(period).stream()
                .filter(event -> event.time().isAfter(time))
                .findFirst()
                .orElse(null);
        Instant held = cleared == null ? period.last() : cleared.held();
        return held != null
                && held.isAfter(time.plusMillis(test.delay()))
                && periods.subList(periods.indexOf(period) + 1, periods.size()).stream()
                        .noneMatch(later ->
                                later.first().isAfter(time) && !later.first().isAfter(held));
    }

    private void add(String event, Evaluated period, Instant time) {
        StoredEvent last = events.getLast();
        var edge = new Edge(event, last.edge().rule(), last.edge().geofence(), time);
        outcome.added.add(new Added(edge, period.replay(), raisedAt == null ? time : raisedAt, last.arrived()));
        raisedAt = event.equals(RAISED) ? time : null;
    }

    /** Returns whether no later replay replaces an event, or none of those that do could have found it. */
    private boolean isLeft(StoredEvent event) {
        return replacing(event.replay(), event.time()).stream().allMatch(period -> hasMissed(period, event));
    }

    private boolean hasMissed(Evaluated period, StoredEvent event) {
        if (!event.since().isBefore(period.first()) || !isAmidOlder(period)) {
            return false;
        }
        List<StoredEvent> own = ownOf(period);
        if (event.is(CLEARED)) {
            return (own.isEmpty() || own.getFirst().since().isAfter(event.time()))
                    && !raisesBy(period).isBefore(event.time());
        }
        Duration delay = Duration.between(event.since(), event.time());
        return firstTest(period).plus(delay).isAfter(period.last()) || isPendingOrRaised(own, firstTest(period));
    }

    private boolean continuesAlarm(Evaluated period) {
        List<StoredEvent> own = ownOf(period);
        if (!own.isEmpty()) {
            return own.getFirst().is(CLEARED)
                    && own.getFirst().since().isBefore(period.first())
                    && period.replay() != ReplayTable.NO_ID;
        }
        List<Evaluated> earlier = olderThan(period);
        if (!earlier.isEmpty() && earlier.getLast().replay() == period.replay()) {
            return isRaisedAt(earlier.getLast(), earlier.getLast().last());
        }
        Instant before = firstTest(period).minusMillis(1);
        return isContinued(period)
                && earlier.reversed().stream()
                        .filter(older -> !older.first().isAfter(before))
                        .max(Comparator.comparing(older -> lastKnownRow(older, before)))
                        .filter(older -> isRaisedAt(older, before))
                        .isPresent();
    }

    private boolean isContinued(Evaluated period) {
        TestedAlarm test = period.tested().get(rule);
        return test != null && test.isContinued();
    }

    private Instant lastKnownRow(Evaluated period, Instant atMost) {
        return Stream.concat(ownOf(period).stream().map(StoredEvent::time), Stream.of(period.last()))
                .filter(time -> !time.isAfter(atMost))
                .reduce(period.first(), Comparators::max);
    }

    private boolean isRaisedAt(Evaluated period, Instant time) {
        return ownOf(period).reversed().stream()
                .filter(event -> !event.time().isAfter(time))
                .findFirst()
                .map(event -> event.is(RAISED))
                .orElse(continuing.contains(period));
    }

    /** Returns whether a time lies between the start of a condition and its {@code raised} event, both inclusive. */
    private static boolean isPendingOrRaised(List<StoredEvent> events, Instant time) {
        return events.stream()
                .anyMatch(event -> event.is(RAISED)
                        && !event.since().isAfter(time)
                        && !event.time().isBefore(time));
    }

    /** Returns whether a period begins amid an older one, and without its state. */
    private boolean isAmidOlder(Evaluated period) {
        return !isContinued(period)
                && olderThan(period).stream()
                        .anyMatch(older -> older.first().isBefore(period.first()) && older.contains(period.first()));
    }

    private List<Evaluated> olderThan(Evaluated period) {
        return periods.subList(0, periods.indexOf(period));
    }

    /** Returns the periods of the later replays that contain a time. */
    private List<Evaluated> replacing(long replay, Instant time) {
        return periods.reversed().stream()
                .takeWhile(period -> period.replay() != replay && period.replay() != ReplayTable.NO_ID)
                .filter(period -> period.contains(time))
                .toList();
    }

    /** Returns the period that has caused an event; null if its period has been erased. */
    private @Nullable Evaluated periodOf(StoredEvent event) {
        Evaluated found = null;
        for (Evaluated each : periods) {
            if (each.replay() == event.replay()
                    && (found == null || !each.first().isAfter(event.time()))) {
                found = each;
            }
        }
        return found;
    }

    private List<StoredEvent> ownOf(@Nullable Evaluated period) {
        return byPeriod.getOrDefault(period, List.of());
    }
}
