package io.hereabouts.tracker.alarm;

import io.hereabouts.rules.event.AlarmRule;
import io.hereabouts.schemas.expression.AlarmCondition;
import io.hereabouts.schemas.expression.ContentFilter.Verdict;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.Nullable;

/**
 * An alarm rule in effect. It evaluates the rule's conditions, and notices if one of them fails for every message, as
 * it does with a misspelled field name. All tasks of a tracker share an instance. Thread-safe.
 */
public final class Alarm {

    /**
     * The consecutive failures that are no problem once a condition has succeeded. Failures are normal if the topic
     * filter also matches messages of another kind.
     */
    static final int TOLERATED_FAILURES = 1_000;

    /** One condition of the rule, with its recent failures. */
    private static final class Monitored {
        private final String key;
        private final AlarmCondition condition;

        /** The number of further failures that are tolerated; negative while the failures are a problem. */
        private final AtomicLong tolerance = new AtomicLong();

        private volatile String cause = "";

        Monitored(String key, AlarmCondition condition) {
            this.key = key;
            this.condition = condition;
        }

        Verdict test(AlarmCondition.Input message, Map<String, String> geofence) {
            Verdict verdict = message.test(condition, geofence);
            if (verdict == Verdict.FAILED) {
                if (tolerance.getAndDecrement() == 0) {
                    cause = message.describeFailure(condition, geofence);
                }
            } else if (tolerance.get() != TOLERATED_FAILURES) {
                tolerance.set(TOLERATED_FAILURES);
            }
            return verdict;
        }

        Optional<String> problem() {
            long left = tolerance.get();
            return left >= 0
                    ? Optional.empty()
                    : Optional.of("cannot evaluate '" + key + "' for "
                            + (left == -1 ? "its last message" : "its recent messages")
                            + (cause.isEmpty() ? "" : ": " + cause));
        }
    }

    private final AlarmRule rule;
    private final Monitored raise;
    private final @Nullable Monitored clear;
    private final boolean clearsFromAnyTopic;

    public Alarm(AlarmRule rule) {
        AlarmCondition clears = rule.clear();
        this.rule = rule;
        this.raise = new Monitored("raise", rule.raise());
        this.clear = clears == null ? null : new Monitored("clear", clears);
        this.clearsFromAnyTopic = clears != null && clears.concernsOtherMessagesThan(rule.raise());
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
    Verdict test(AlarmCondition.Input message, Map<String, String> geofence, boolean isRaised) {
        if (!isRaised || clear == null) {
            return raise.test(message, geofence);
        }
        return switch (clear.test(message, geofence)) {
            case TRUE -> Verdict.FALSE;
            case FALSE -> Verdict.TRUE;
            case FAILED -> Verdict.FAILED;
        };
    }

    /**
     * Returns a message for the operator if a condition has failed for all messages so far, or for more than
     * {@link #TOLERATED_FAILURES} in a row. The message contains no value of a payload.
     */
    public Optional<String> problem() {
        return raise.problem().or(() -> Optional.ofNullable(clear).flatMap(Monitored::problem));
    }
}
