package io.hereabouts.tracker.alarm;

import io.hereabouts.rules.event.AlarmRule;
import io.hereabouts.schemas.avro.StatePayload;
import io.hereabouts.schemas.expression.AlarmCondition;
import io.hereabouts.schemas.expression.ContentFilter.Verdict;
import io.hereabouts.schemas.state.Values;
import io.hereabouts.schemas.state.ValuesInput;
import io.hereabouts.tracker.message.CopiedPayload;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * The values of an entity on the topic names of a rule, as the conditions of that rule read them at one time. The
 * values are merged by {@link ValuesInput}, as for a query of the latest state. Not thread-safe.
 */
final class TestedState {

    private final Values values;
    private final ValuesInput input;
    private final long time;
    private final AlarmCondition.Budget budget;
    private @Nullable CopiedPayload payload;

    /**
     * Selects the values of a rule.
     *
     * @param time the value of the variable {@code time}, in epoch milliseconds
     */
    TestedState(Values all, AlarmRule rule, Whereabouts where, long time, AlarmCondition.Budget budget) {
        this.values = all.onTopics(rule.topic()::matches);
        Map<String, String> properties = rule.readsProperties() && !isEmpty() ? where.properties() : Map.of();
        this.input = new ValuesInput(values, where.entity(), properties);
        this.time = time;
        this.budget = budget;
    }

    Verdict test(AlarmCondition condition, Map<String, String> geofence) {
        return input.test(
                value -> new AlarmCondition.Input(value, time, budget).test(condition, geofence),
                condition.readsTopic());
    }

    String describeFailure(AlarmCondition condition, Map<String, String> geofence) {
        return new AlarmCondition.Input(input.newest(), time, budget).describeFailure(condition, geofence);
    }

    long time() {
        return time;
    }

    int skippedTests() {
        return budget.skippedTests();
    }

    boolean isEmpty() {
        return values.payloads().isEmpty();
    }

    /** Returns the topic name of the newest message. The state must not be empty. */
    String newestTopic() {
        return last(values.payloads()).getTopic();
    }

    /** Returns the event time of the newest message; 0 if the state is empty. */
    long newestTime() {
        return values.newestTime().orElse(0);
    }

    /** Returns the merged values for events; null if the state is empty, or its newest value was too large to keep. */
    @Nullable
    CopiedPayload payload() {
        if (payload == null && !isEmpty()) {
            ByteBuffer merged =
                    last(ValuesInput.mergedPayloads(values.payloads())).getPayload();
            payload = merged == null ? null : new CopiedPayload(merged);
        }
        return payload;
    }

    private static StatePayload last(List<StatePayload> payloads) {
        return payloads.getLast();
    }
}
