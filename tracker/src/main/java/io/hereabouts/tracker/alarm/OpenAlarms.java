package io.hereabouts.tracker.alarm;

import io.hereabouts.rules.event.AlarmRule;
import io.hereabouts.schemas.avro.CollectionVisit;
import io.hereabouts.schemas.avro.OpenAlarm;
import io.hereabouts.schemas.avro.PendingAlarm;
import io.hereabouts.schemas.expression.ContentFilter.Verdict;
import io.hereabouts.schemas.status.TrackerLimit;
import io.hereabouts.tracker.alarm.Alarm.Finding;
import io.hereabouts.tracker.alarm.Whereabouts.Place;
import io.hereabouts.tracker.alarm.Whereabouts.Scope;
import io.hereabouts.tracker.geofence.CollectionRules;
import io.hereabouts.tracker.message.CopiedPayload;
import io.hereabouts.tracker.message.EventKind;
import io.hereabouts.tracker.message.MessageContent;
import io.hereabouts.tracker.message.Report;
import io.hereabouts.tracker.message.StateBudget;
import io.hereabouts.tracker.message.StateBudget.Part;
import io.hereabouts.tracker.message.TrackerEvent;
import io.hereabouts.tracker.time.Uptime;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.OptionalLong;
import java.util.Set;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * Decides when one rule raises and clears its alarms for one entity, and creates their events. A rule with a collection
 * has a separate alarm for each geofence. An alarm is <em>pending</em> while its condition has held for less than the
 * rule's {@code for}, and <em>open</em> while it is pending or raised. Its events alternate between {@code raised} and
 * {@code cleared}.
 *
 * <p>The topic names whose last messages call for an alarm are its <em>holders</em>. The alarm ends when no holder is
 * left, so the good value of one sensor does not clear the bad value of another.
 *
 * <p>An instance is a working copy for one message, timer check or change. Times are epoch milliseconds. Not
 * thread-safe.
 */
final class OpenAlarms {

    /** The collection and the geofence of an alarm whose rule has no collection. */
    static final String NONE = "";

    /** The reason of a {@code cleared} event if a fix has taken the entity out of the geofence. */
    static final String LEFT = "left";

    /** The reason if a fix has taken the entity into a geofence, and the rule applies only outside. */
    private static final String ENTERED = "entered";

    /** The reason if a value that the condition reads has been removed. */
    private static final String NO_VALUE = "no-value";

    /**
     * What the events have in common.
     *
     * @param time the event time of the message or the change
     * @param place where the entity is at that time
     */
    record Occasion(Whereabouts where, long time, Place place, boolean isReplayed, StateBudget budget) {}

    private final String rule;
    private final Occasion occasion;
    private final Map<String, OpenAlarm> byGeofence = new LinkedHashMap<>();
    private List<TrackerEvent> events = List.of();
    private boolean changed;

    OpenAlarms(String rule, List<OpenAlarm> stored, Occasion occasion) {
        this.rule = rule;
        this.occasion = occasion;
        for (OpenAlarm alarm : stored) {
            byGeofence.put(alarm.getGeofence(), alarm);
        }
    }

    /**
     * Tests a message once or, if the rule has a collection, for each geofence that the entity was in at that time.
     *
     * @param isLatestFix whether the visits follow from the message's own fix, so that none has begun after it
     * @return false if no test has had a result, so that nothing has changed
     */
    boolean test(Alarm alarm, MessageContent message, AlarmTopics topics, boolean isLatestFix) {
        long visitedBy = isLatestFix ? Uptime.NEVER : topics.time();
        long appendedAt = message.report().appendedAt();
        boolean isTested = false;
        for (Scope scope : occasion.where.scopesOf(alarm.rule(), occasion.place, visitedBy, appendedAt)) {
            isTested |= test(alarm, message, topics, scope);
        }
        return isTested;
    }

    private boolean test(Alarm alarm, MessageContent message, AlarmTopics topics, Scope scope) {
        OpenAlarm open = byGeofence.get(scope.visit().getGeofence());
        boolean isRaised = open != null && open.getPending() == null;
        boolean hasNoValue = alarm.losesValueBy(message, scope.properties());
        List<Integer> holders = open == null || (alarm.clearsFromAnyTopic(isRaised) && !hasNoValue)
                ? new ArrayList<>()
                : new ArrayList<>(open.getHolders());
        boolean isHolder = holders.remove(/* element */ (Integer) topics.current());
        boolean losesHolder = holders.stream().anyMatch(topics::isEvicted);
        holders.removeIf(holder ->
                topics.hasStopped(holder) || alarm.releases(holder, message, scope.properties(), isRaised, hasNoValue));
        if (open != null && holders.isEmpty() && !alarm.clearsFromAnyTopic(isRaised)) {
            message.valuesOnOtherTopics(alarm.rule().topic()).stream()
                    .filter(value -> !topics.hasStopped(value))
                    .map(value -> AlarmTopics.hashOf(value.getTopic()))
                    .filter(other -> alarm.isCalledForBy(other, message, scope.properties())
                            && !alarm.releases(other, message, scope.properties(), isRaised, hasNoValue))
                    .forEach(holders::add);
        }
        Verdict verdict = hasNoValue
                ? Verdict.FALSE
                : alarm.test(message, scope.properties(), isRaised && (isHolder || holders.isEmpty()));
        if (verdict == Verdict.FAILED) {
            return false;
        }
        if (verdict == Verdict.TRUE) {
            holders.add(topics.current());
        }
        if (open != null && holders.isEmpty()) {
            if (losesHolder) {
                alarm.noteTooManyTopics(occasion.where.entity());
            }
            noteIfOverdue(alarm.rule(), open, occasion.time);
            close(open, hasNoValue ? NO_VALUE : null, message.payload());
        } else if (open != null && !holders.equals(open.getHolders())) {
            open = put(open, open.getSince(), open.getPending(), holders);
        }
        if (verdict == Verdict.TRUE && !isRaised && scope.mayRaise()) {
            Report report = message.report();
            OpenAlarm held = open == null ? open(alarm.rule(), report.topic(), scope, holders, occasion.time) : open;
            hold(alarm.rule(), held, occasion.time, message.payload(), report.appendedAt());
        }
        return true;
    }

    /**
     * Tests the state once or, if the rule has a collection, for each geofence that the entity is in.
     *
     * @param measuredAt the event time of the state if a message has just changed it. Otherwise the test adds no time
     *     to a pending alarm, because only the timer knows of outages and backlogs.
     */
    void test(Alarm alarm, TestedState state, OptionalLong measuredAt) {
        AlarmRule definition = alarm.rule();
        for (Scope scope : occasion.where.scopesOf(definition, occasion.place, Uptime.NEVER, state.time())) {
            OpenAlarm open = byGeofence.get(scope.visit().getGeofence());
            boolean isRaised = open != null && open.getPending() == null;
            Finding finding = alarm.test(state, scope.properties(), isRaised);
            if (finding == Finding.HOLDS && !isRaised && scope.mayRaise()) {
                OpenAlarm held = open == null
                        ? open(definition, state.newestTopic(), scope, List.of(), measuredAt.orElse(occasion.time))
                        : open;
                hold(definition, held, measuredAt.orElse(held.getSince()), state.payload(), occasion.time);
            } else if (open != null && (finding == Finding.ENDS || finding == Finding.NO_VALUE)) {
                noteIfOverdue(definition, open, measuredAt.orElse(open.getSince()));
                close(open, finding == Finding.NO_VALUE ? NO_VALUE : null, state.payload());
            }
        }
    }

    /**
     * Reports a pending alarm that a message ends after its {@code for}, because the timer has had no time to elapse.
     * The alarm is not raised, so that a buffer gives the same events as its replay, which has no timers.
     */
    private void noteIfOverdue(AlarmRule definition, OpenAlarm open, long time) {
        if (!occasion.isReplayed && open.getPending() != null && open.getSince() + definition.forMillis() < time) {
            occasion.budget.reach(TrackerLimit.FOR_IN_BUFFER);
        }
    }

    private OpenAlarm open(AlarmRule definition, String topic, Scope scope, List<Integer> holders, long since) {
        return new OpenAlarm(
                Objects.requireNonNullElse(definition.collection(), NONE),
                scope.visit().getGeofence(),
                scope.visit().getProperties(),
                topic,
                since,
                null,
                holders,
                since);
    }

    /** Applies a payload that satisfies {@code raise} at an event time to an alarm that is new or pending. */
    private void hold(
            AlarmRule definition, OpenAlarm open, long time, @Nullable CopiedPayload payload, long appendedAt) {
        long millis = Math.max(0, time - open.getSince());
        if (millis >= definition.forMillis()) {
            if (store(open)) {
                raise(open, occasion.time, payload);
            }
        } else if (open.getPending() == null || millis > open.getPending().getMillis()) {
            // A duplicate adds no time, so it leaves the timer running.
            ByteBuffer stored = occasion.isReplayed || payload == null ? null : payload.toStore();
            PendingAlarm pending = new PendingAlarm(definition.raise().hashCode(), millis, appendedAt, stored);
            put(open, open.getSince(), pending, open.getHolders());
        }
    }

    /**
     * Closes the alarms that their rule no longer defines, and those at geofences that the entity is no longer in.
     *
     * @param definition null if the rule has been removed
     * @param reason why a visit has ended if its geofence still exists
     * @param payload that of the message that has ended these visits; null if there is none, or if it does not match
     *     the rule's topic filter, and so is not meant for the subscribers of the alarm
     */
    void closeObsolete(@Nullable AlarmRule definition, String reason, @Nullable CopiedPayload payload) {
        CollectionRules rules = occasion.where.rules();
        if (byGeofence.isEmpty() || !rules.areStored()) {
            return;
        }
        List<CollectionVisit> visits = occasion.place.visits();
        Set<String> inside = visits == null
                ? null
                : visits.stream().map(CollectionVisit::getGeofence).collect(Collectors.toSet());
        for (OpenAlarm each : toRecords()) {
            if (definition == null || !isDefinedBy(definition, each)) {
                close(each, TrackerEvent.REMOVED, null);
            } else if (definition.outside() != null && occasion.place.isElsewhere()) {
                close(each, reason.equals(LEFT) ? ENTERED : TrackerEvent.CHANGED, payload);
            } else if (inside != null && !inside.contains(each.getGeofence())) {
                boolean exists = rules.propertiesOf(each.getCollection(), each.getGeofence()) != null;
                close(each, exists ? reason : TrackerEvent.REMOVED, exists ? payload : null);
            }
        }
    }

    /** A raised alarm outlasts a change of the conditions, so that adjusting a threshold causes no flood of events. */
    private static boolean isDefinedBy(AlarmRule rule, OpenAlarm open) {
        PendingAlarm pending = open.getPending();
        return rule.topic().matches(open.getTopic())
                && open.getCollection().equals(Objects.requireNonNullElse(rule.collection(), NONE))
                && (pending == null || pending.getCondition() == rule.raise().hashCode());
    }

    /** Closes the alarms that messages on the selected topic names have opened. */
    void closeTopics(Predicate<String> isRemoved) {
        for (OpenAlarm open : toRecords()) {
            if (isRemoved.test(open.getTopic())) {
                close(open, TrackerEvent.REMOVED, null);
            }
        }
    }

    /** Raises the pending alarms whose timers would have elapsed by now, if their messages had not been late. */
    void raiseOverdue(AlarmRule definition) {
        toRecords().forEach(open -> raiseIfOverdue(definition, open));
    }

    private void raiseIfOverdue(AlarmRule definition, OpenAlarm open) {
        PendingAlarm pending = open.getPending();
        if (pending != null
                && pending.getCondition() == definition.raise().hashCode()
                && open.getSince() + definition.forMillis() < occasion.time) {
            raiseByTimer(definition, open, /* notBefore= */ 0);
        }
    }

    /**
     * Applies the message after a gap once more, of which only the result is known.
     *
     * @param after the alarms that were open after that message
     */
    void endGap(List<OpenAlarm> after) {
        Map<String, OpenAlarm> before = new LinkedHashMap<>(byGeofence);
        for (OpenAlarm next : after) {
            OpenAlarm open = before.remove(next.getGeofence());
            if (next.getPending() == null && (open == null || open.getPending() != null)) {
                raise(next, occasion.time, null);
            }
        }
        for (OpenAlarm ended : before.values()) {
            close(ended, null, null);
        }
    }

    /**
     * Lets the pending alarms that were open at the end of a gap count from the time at which late messages show that
     * their conditions began to hold.
     *
     * @param late the alarms that are open after the late messages
     */
    void backdate(List<OpenAlarm> late, long gapEnd) {
        Map<String, Long> begins = late.stream().collect(Collectors.toMap(OpenAlarm::getGeofence, OpenAlarm::getSince));
        for (OpenAlarm open : toRecords()) {
            long since = begins.getOrDefault(open.getGeofence(), gapEnd);
            if (open.getPending() != null && open.getSince() <= gapEnd && open.getSince() != since) {
                PendingAlarm pending = PendingAlarm.newBuilder(open.getPending())
                        .setMillis(Math.max(0, open.getPending().getMillis() + open.getSince() - since))
                        .build();
                put(open, since, pending, open.getHolders());
            }
        }
    }

    /** Returns whether an alarm has been open without interruption since the end of a gap. */
    boolean continues(String geofence, long gapEnd) {
        OpenAlarm open = byGeofence.get(geofence);
        return open != null && open.getHeldSince() <= gapEnd;
    }

    /** Makes a pending alarm raised without an event, because late messages have raised it. False if it is raised. */
    boolean adopt(OpenAlarm late) {
        OpenAlarm open = Objects.requireNonNull(byGeofence.get(late.getGeofence()));
        if (open.getPending() != null) {
            put(open, late.getSince(), null, open.getHolders());
        }
        return open.getPending() != null;
    }

    /**
     * Raises a pending alarm whose timer has elapsed. The time of the event is extrapolated from the device's own
     * clock, so an outage delays the event, but does not change its time.
     *
     * @param notBefore the earliest time of the event
     */
    void raiseByTimer(AlarmRule definition, OpenAlarm open, long notBefore) {
        PendingAlarm pending = open.getPending();
        long time = open.getSince() + Math.max(definition.forMillis(), pending.getMillis());
        ByteBuffer payload = pending.getPayload();
        raise(open, Math.max(time, notBefore), payload == null ? null : new CopiedPayload(payload));
    }

    private void raise(OpenAlarm open, long time, @Nullable CopiedPayload payload) {
        TrackerEvent event = emit(EventKind.RAISED, open, time);
        put(open, event.time(), null, open.getHolders());
        if (payload != null) {
            payload.addTo(event);
        }
    }

    /**
     * Removes an open alarm, and emits {@code cleared} if it was raised.
     *
     * @param reason why the alarm ends; null if a condition has cleared it
     * @param payload the payload that the event gets; null if there is none
     */
    private void close(OpenAlarm open, @Nullable String reason, @Nullable CopiedPayload payload) {
        occasion.budget.release(StateBudget.bytesOfAlarm(rule, byGeofence.remove(open.getGeofence())));
        changed = true;
        if (open.getPending() == null) {
            TrackerEvent event = emit(EventKind.CLEARED, open, occasion.time);
            if (reason != null) {
                event.payload().put(TrackerEvent.REASON, reason);
            }
            if (payload != null) {
                payload.addTo(event);
            }
        }
    }

    private OpenAlarm put(OpenAlarm open, long since, @Nullable PendingAlarm pending, List<Integer> holders) {
        OpenAlarm copy = new OpenAlarm(
                open.getCollection(),
                open.getGeofence(),
                open.getProperties(),
                open.getTopic(),
                since,
                pending,
                holders,
                pending == null ? open.getHeldSince() : since);
        return store(copy) ? copy : open;
    }

    /** Adds or replaces an alarm. Returns false if nothing has changed, because the state would be too large. */
    private boolean store(OpenAlarm open) {
        OpenAlarm before = byGeofence.get(open.getGeofence());
        long bytes = StateBudget.bytesOfAlarm(rule, open) - StateBudget.bytesOfAlarm(rule, before);
        if (!occasion.budget.grow(Part.ALARMS, bytes)) {
            return false;
        }
        byGeofence.put(open.getGeofence(), open);
        changed = true;
        return true;
    }

    private TrackerEvent emit(EventKind kind, OpenAlarm open, long time) {
        TrackerEvent event = TrackerEvent.ofAlarm(
                kind, occasion.where.entity(), rule, open, Math.max(time, open.getSince()), occasion.place.fix());
        if (occasion.isReplayed) {
            event.payload().put(TrackerEvent.REPLAYED, true);
        }
        events = events.isEmpty() ? new ArrayList<>() : events;
        events.add(event);
        return event;
    }

    /** Returns the events of the changes since the last call. */
    List<TrackerEvent> takeEvents() {
        List<TrackerEvent> taken = events;
        events = List.of();
        return taken;
    }

    boolean hasChanged() {
        return changed;
    }

    List<OpenAlarm> toRecords() {
        return byGeofence.isEmpty() ? List.of() : List.copyOf(byGeofence.values());
    }
}
