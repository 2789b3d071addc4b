package io.hereabouts.tracker.message;

import io.hereabouts.schemas.avro.StatePayload;
import io.hereabouts.schemas.expression.AlarmCondition;
import io.hereabouts.schemas.state.Values;
import java.nio.ByteBuffer;
import java.util.Map;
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
