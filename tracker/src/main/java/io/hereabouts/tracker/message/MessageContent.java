package io.hereabouts.tracker.message;

import io.hereabouts.schemas.avro.Publication;
import io.hereabouts.schemas.expression.AlarmCondition;
import java.util.Map;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** The content of one publication, as alarms test it and events copy it. Not thread-safe. */
public final class MessageContent {

    private final Report report;
    private final Supplier<Map<String, String>> entityProperties;
    private AlarmCondition.@Nullable Input input;
    private @Nullable CopiedPayload payload;

    /** Creates the content of a publication, whose entity has the supplied properties in the world model. */
    public MessageContent(Report report, Supplier<Map<String, String>> entityProperties) {
        this.report = report;
        this.entityProperties = entityProperties;
    }

    public Report report() {
        return report;
    }

    public AlarmCondition.Input input() {
        if (input == null) {
            Publication message = report.publication();
            input = new AlarmCondition.Input(
                    message.getTopic(),
                    report.entity(),
                    message.getUserProperties(),
                    message.getPayload(),
                    report.reading().time(),
                    entityProperties);
        }
        return input;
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
