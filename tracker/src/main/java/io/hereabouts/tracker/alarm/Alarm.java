package io.hereabouts.tracker.alarm;

import static io.hereabouts.runtime.ops.MonotonicClock.MONOTONIC;

import com.google.common.collect.Sets;
import io.hereabouts.rules.event.AlarmRule;
import io.hereabouts.schemas.expression.AlarmCondition;
import io.hereabouts.schemas.expression.ContentFilter.Verdict;
import io.hereabouts.tracker.message.MessageContent;
import io.hereabouts.tracker.message.RecentFailures;
import java.time.Duration;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * An alarm rule in effect. It evaluates the rule's conditions, and notices if one of them fails for every message, as
 * it does with a misspelled field name. All tasks of a tracker share an instance. Thread-safe.
 */
public final class Alarm {

    private static final long PROBLEM_MILLIS = Duration.ofHours(1).toMillis();

    private record Monitored(AlarmCondition condition, RecentFailures failures) {

        Verdict test(AlarmCondition.Input message, Map<String, String> geofence) {
            Verdict verdict = message.test(condition, geofence);
            failures.count(verdict == Verdict.FAILED, () -> message.describeFailure(condition, geofence));
            return verdict;
        }

        Verdict test(TestedState state, Map<String, String> geofence) {
            Verdict verdict = state.test(condition, geofence);
            failures.count(verdict == Verdict.FAILED, () -> state.describeFailure(condition, geofence));
            return verdict;
        }
    }

    /** What a test of the state says about an alarm. */
    enum Finding {
        HOLDS,
        ENDS,
        /** The state lacks a value that {@code raise} needs. */
        NO_VALUE,
        /** The test would have taken too much work. */
        SKIPPED
    }

    private final AlarmRule rule;
    private final Monitored raise;
    private final @Nullable Monitored clear;
    private final boolean clearsFromAnyTopic;

    /** The fields of both conditions. */
    private final Set<String> fields;

    /** The last entity whose alarm has ended because it uses too many topic names; null if there is none. */
    private volatile @Nullable String withTooManyTopics;

    private volatile long tooManyTopicsAt;

    public Alarm(AlarmRule rule) {
        AlarmCondition clears = rule.clear();
        this.rule = rule;
        // Any number of entities may lack a value in their state, as parked phones lack a speed.
        long tolerated = rule.testsState() ? Long.MAX_VALUE : RecentFailures.TOLERATED;
        this.raise = new Monitored(rule.raise(), new RecentFailures("raise", tolerated));
        this.clear = clears == null ? null : new Monitored(clears, new RecentFailures("clear", tolerated));
        this.clearsFromAnyTopic = clears != null && clears.concernsOtherMessagesThan(rule.raise());
        this.fields =
                Set.copyOf(Sets.union(rule.raise().fields(), clears == null ? Set.<String>of() : clears.fields()));
    }

    public AlarmRule rule() {
        return rule;
    }

    /**
     * Returns whether a message on any topic name can end the alarm. That is so if {@code clear} waits for another kind
     * of message, such as an acknowledgment, or if {@code raise} tests only the topic name.
     */
    boolean clearsFromAnyTopic(boolean isRaised) {
        return (isRaised && clear != null) ? clearsFromAnyTopic : rule.raise().readsTopicAsValue();
    }

    /**
     * Returns whether a message calls for the alarm: whether it satisfies {@code raise} or, if the alarm is raised,
     * whether it does not clear the alarm.
     *
     * @param geofence the properties of the geofence; empty for an alarm without a collection
     */
    Verdict test(MessageContent message, Map<String, String> geofence, boolean isRaised) {
        if (!isRaised || clear == null) {
            return raise.test(message.inputFor(rule.raise(), rule.topic()), geofence);
        }
        return switch (clear.test(message.inputFor(clear.condition(), rule.topic()), geofence)) {
            case TRUE -> Verdict.FALSE;
            case FALSE -> Verdict.TRUE;
            case FAILED -> Verdict.FAILED;
        };
    }

    /**
     * Returns whether a message removes a value that {@code raise} needs. A value is not needed if the remaining values
     * satisfy {@code raise}, as {@code a} can do in {@code payload.a > 8 || payload.b > 8}.
     */
    boolean losesValueBy(MessageContent message, Map<String, String> geofence) {
        return message.input().removesValueOf(rule.raise())
                && message.inputFor(rule.raise(), rule.topic()).test(rule.raise(), geofence) != Verdict.TRUE
                && message.mergedInput().test(rule.raise(), geofence) != Verdict.TRUE;
    }

    /**
     * Returns whether another topic name no longer calls for the alarm, because its last message did so only with a
     * value that this message has changed. A closed door thus ends the alarm that the last speed has raised.
     *
     * @param holder the hash of the other topic name
     * @param hasNoValue whether the message removes a value that {@code raise} needs
     */
    boolean releases(
            int holder, MessageContent message, Map<String, String> geofence, boolean isRaised, boolean hasNoValue) {
        AlarmCondition clears = isRaised && !hasNoValue ? rule.clear() : null;
        AlarmCondition condition = clears == null ? rule.raise() : clears;
        return message.dependentInput(topic -> AlarmTopics.hashOf(topic) == holder, fields, condition, rule.topic())
                .map(earlier -> switch (earlier.test(condition, geofence)) {
                    case TRUE -> clears != null;
                    case FALSE -> clears == null;
                    case FAILED -> hasNoValue;
                })
                .orElse(false);
    }

    /**
     * Returns whether the last message on another topic name calls for the alarm with the latest values, though it did
     * not when it arrived. A warm sensor does so once its van is loaded.
     *
     * @param other the hash of the other topic name
     */
    boolean isCalledForBy(int other, MessageContent message, Map<String, String> geofence) {
        return message.partialInput(topic -> AlarmTopics.hashOf(topic) == other, fields, rule.raise(), rule.topic())
                .filter(earlier -> earlier.test(rule.raise(), geofence) == Verdict.TRUE)
                .isPresent();
    }

    /**
     * Tests the state. A state can satisfy both conditions for a long time. Then {@code clear} prevails, so that the
     * alarm does not alternate.
     */
    Finding test(TestedState state, Map<String, String> geofence, boolean isRaised) {
        if (state.isEmpty()) {
            return Finding.NO_VALUE;
        }
        int skipped = state.skippedTests();
        Verdict raises = raise.test(state, geofence);
        boolean holds = raises == Verdict.TRUE || (isRaised && clear != null);
        boolean clears = holds && clear != null && clear.test(state, geofence) == Verdict.TRUE;
        if (state.skippedTests() > skipped) {
            return Finding.SKIPPED;
        }
        if (raises == Verdict.FAILED && !clears) {
            return Finding.NO_VALUE;
        }
        return holds && !clears ? Finding.HOLDS : Finding.ENDS;
    }

    /** Notes that an entity's alarm has ended, because the topic name that called for it was evicted. */
    void noteTooManyTopics(String entity) {
        tooManyTopicsAt = MONOTONIC.millis();
        withTooManyTopics = entity;
    }

    /**
     * Returns a message for the operator if a condition keeps failing, as {@link RecentFailures} decides, or if an
     * entity has used too many topic names in the last hour.
     */
    public Optional<String> problem() {
        String input = rule.testsState() ? "state" : "message";
        return raise.failures
                .problem(input)
                .or(() -> clear == null ? Optional.empty() : clear.failures.problem(input))
                .or(() -> Optional.ofNullable(withTooManyTopics)
                        .filter(entity -> MONOTONIC.millis() - tooManyTopicsAt < PROBLEM_MILLIS)
                        .map(entity -> "has ended an alarm of " + entity + ", which uses more than "
                                + AlarmTopics.MAX_TOPICS + " topic names; give each sensor an entity of its own, or"
                                + " divide the topic names among several alarms"));
    }
}
