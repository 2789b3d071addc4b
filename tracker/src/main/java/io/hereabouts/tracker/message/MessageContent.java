package io.hereabouts.tracker.message;

import io.hereabouts.model.topic.TopicFilter;
import io.hereabouts.schemas.avro.StatePayload;
import io.hereabouts.schemas.expression.AlarmCondition;
import io.hereabouts.schemas.state.LatestFields;
import io.hereabouts.schemas.state.Values;
import java.nio.ByteBuffer;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Predicate;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** The content of one publication, as alarms test it and events copy it. Not thread-safe. */
public final class MessageContent {

    private final Report report;
    private final Supplier<Map<String, String>> entityProperties;
    private final Supplier<Values> values;
    private AlarmCondition.@Nullable Input input;
    private AlarmCondition.@Nullable Input merged;
    private @Nullable CopiedPayload payload;
    private final Map<TopicFilter, AlarmCondition.Input> latest = new HashMap<>();
    private final Map<LastSent, AlarmCondition.Input> lastSent = new HashMap<>();

    private record LastSent(String topic, Set<String> fields) {}

    /**
     * Creates the content of a publication.
     *
     * @param entityProperties supplies the properties of its entity in the world model
     * @param values supplies the values of its entity after the publication, as far as they are known
     */
    public MessageContent(Report report, Supplier<Map<String, String>> entityProperties, Supplier<Values> values) {
        this.values = values;
        this.report = report;
        this.entityProperties = entityProperties;
    }

    public Report report() {
        return report;
    }

    public AlarmCondition.Input input() {
        if (input == null) {
            input = inputWith(report.publication().getPayload());
        }
        return input;
    }

    /**
     * Returns the message as a condition tests it. If a live message has some of the condition's fields, the others
     * come from the latest values on the topic names of the rule.
     */
    public AlarmCondition.Input inputFor(AlarmCondition condition, TopicFilter topics) {
        return isCombined() && input().hasOnlySomeFieldsOf(condition) ? input().completedBy(latestOn(topics)) : input();
    }

    /**
     * Returns the last message with any of a rule's fields on another topic name, completed by the latest values.
     * Returns empty unless this message has changed a value that the condition has taken from the latest values for it.
     */
    public Optional<AlarmCondition.Input> dependentInput(
            Predicate<String> isTopic, Set<String> fields, AlarmCondition condition, TopicFilter topics) {
        if (!isCombined() || fields.size() < 2) {
            return Optional.empty();
        }
        return values.get().payloads().stream()
                .filter(stored -> isTopic.test(stored.getTopic()))
                .findFirst()
                .map(stored -> lastSent.computeIfAbsent(
                        new LastSent(stored.getTopic(), fields),
                        key -> input().withPayload(key.topic(), LatestFields.lastSent(stored, key.fields()))))
                .filter(earlier -> input().completes(earlier, condition))
                .map(earlier -> earlier.completedBy(latestOn(topics)));
    }

    /** The result of an aggregate is complete, so a field that it lacks has no value. */
    private boolean isCombined() {
        return report.isLive() && !report.isResult();
    }

    private AlarmCondition.Input latestOn(TopicFilter topics) {
        return latest.computeIfAbsent(topics, filter -> {
            Values matching = values.get().onTopics(filter::matches);
            return input().withPayload(report.topic(), LatestFields.merged(matching, report.reading().time()));
        });
    }

    /** Returns the message together with the fields that earlier messages on its topic name have set. */
    public AlarmCondition.Input mergedInput() {
        if (merged == null) {
            StatePayload stored = values.get().on(report.topic());
            merged = stored == null || stored.getPayload() == null ? input() : inputWith(stored.getPayload());
        }
        return merged;
    }

    private AlarmCondition.Input inputWith(ByteBuffer content) {
        return new AlarmCondition.Input(
                report.topic(),
                report.entity(),
                report.publication().getUserProperties(),
                content,
                report.reading().time(),
                entityProperties);
    }

    /** Returns whether alarms have not tested this message, because it is too large for so many tests. */
    public boolean hasSkippedTests() {
        return input != null && input.hasSkippedTests();
    }

    public CopiedPayload payload() {
        if (payload == null) {
            payload = new CopiedPayload(report.publication().getPayload());
        }
        return payload;
    }
}
