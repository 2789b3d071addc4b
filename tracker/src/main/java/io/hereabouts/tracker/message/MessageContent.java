package io.hereabouts.tracker.message;

import io.hereabouts.model.topic.TopicFilter;
import io.hereabouts.schemas.avro.StatePayload;
import io.hereabouts.schemas.expression.AlarmCondition;
import io.hereabouts.schemas.state.LatestFields;
import io.hereabouts.schemas.state.Values;
import java.nio.ByteBuffer;
import java.util.HashMap;
import java.util.List;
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
    private @Nullable LatestFields latest;
    private final Map<Selection, AlarmCondition.Input> selections = new HashMap<>();

    /**
     * Some fields for a message on a topic name.
     *
     * @param others the topic names of the fields that it lacks; null for the fields of its last message alone
     */
    private record Selection(
            String topic, Set<String> fields, @Nullable TopicFilter others) {}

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
        return isCombined() && input().hasOnlySomeFieldsOf(condition)
                ? input().completedBy(inputOf(new Selection(report.topic(), condition.fields(), topics)))
                : input();
    }

    /**
     * Returns the last message with any of a rule's fields on another topic name, completed by the latest values.
     * Returns empty unless that message lacks a value that the condition reads, and that this message has.
     */
    public Optional<AlarmCondition.Input> dependentInput(
            Predicate<String> isTopic, Set<String> fields, AlarmCondition condition, TopicFilter topics) {
        return earlierInput(isTopic, fields, condition, topics, earlier -> input().completes(earlier, condition));
    }

    /** Returns the entity's latest values on the topic names of a rule, other than that of this message. */
    public List<StatePayload> valuesOnOtherTopics(TopicFilter topics) {
        return values.get()
                .onTopics(topic -> topics.matches(topic) && !topic.equals(report.topic()))
                .payloads();
    }

    /** Like {@link #dependentInput}, but for any message that has only some of the condition's fields. */
    public Optional<AlarmCondition.Input> partialInput(
            Predicate<String> isTopic, Set<String> fields, AlarmCondition condition, TopicFilter topics) {
        return earlierInput(isTopic, fields, condition, topics, earlier -> earlier.hasOnlySomeFieldsOf(condition));
    }

    private Optional<AlarmCondition.Input> earlierInput(
            Predicate<String> isTopic,
            Set<String> fields,
            AlarmCondition condition,
            TopicFilter topics,
            Predicate<AlarmCondition.Input> isWanted) {
        if (!isCombined() || fields.size() < 2) {
            return Optional.empty();
        }
        return latest().topics().stream()
                .filter(isTopic)
                .findFirst()
                .flatMap(topic -> Optional.of(inputOf(new Selection(topic, fields, null)))
                        .filter(isWanted)
                        .map(earlier ->
                                earlier.completedBy(inputOf(new Selection(topic, condition.fields(), topics)))));
    }

    /** The result of an aggregate is complete, so a field that it lacks has no value. */
    private boolean isCombined() {
        return report.isLive() && !report.isResult();
    }

    private AlarmCondition.Input inputOf(Selection selection) {
        return selections.computeIfAbsent(selection, key -> {
            TopicFilter others = key.others();
            ByteBuffer json = others == null
                    ? latest().lastSent(key.fields(), key.topic())
                    : latest().select(
                                    key.fields(),
                                    key.topic(),
                                    others::matches,
                                    report.reading().time());
            return input().withPayload(key.topic(), json);
        });
    }

    private LatestFields latest() {
        if (latest == null) {
            latest = new LatestFields(values.get());
        }
        return latest;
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
