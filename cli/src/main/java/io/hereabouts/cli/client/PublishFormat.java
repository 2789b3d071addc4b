package io.hereabouts.cli.client;

import com.hivemq.client.mqtt.mqtt5.message.publish.Mqtt5Publish;
import io.hereabouts.runtime.mqtt.UserPropertyLookup;
import io.hereabouts.schemas.mqtt.UserPropertyNames;
import java.nio.charset.StandardCharsets;
import java.util.List;

/** The text form in which {@code sub} prints a received message. */
final class PublishFormat {

    private PublishFormat() {}

    /**
     * Returns the payload, preceded by the topic name and the entity if {@code verbose} is true. A message with events
     * always has the verbose form and begins with the events, because the payload alone does not show them.
     */
    static String text(Mqtt5Publish publish, boolean verbose, UserPropertyNames names) {
        String payload = new String(publish.getPayloadAsBytes(), StandardCharsets.UTF_8);
        List<String> events = UserPropertyLookup.values(publish.getUserProperties(), names.detect());
        if (!verbose && events.isEmpty()) {
            return payload;
        }
        String entity = UserPropertyLookup.first(publish.getUserProperties(), names.entity())
                .map(id -> " [" + id + "]")
                .orElse("");
        if (events.isEmpty()) {
            return publish.getTopic() + entity + " " + payload;
        }
        String time = UserPropertyLookup.first(publish.getUserProperties(), names.eventTime())
                .map(at -> " at " + at)
                .orElse("");
        return String.join(", ", events) + time + ": " + publish.getTopic() + entity
                + (payload.isEmpty() ? "" : " " + payload);
    }
}
