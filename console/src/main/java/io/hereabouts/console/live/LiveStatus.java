package io.hereabouts.console.live;

import com.fasterxml.jackson.databind.JsonNode;
import com.hivemq.client.mqtt.mqtt5.message.publish.Mqtt5Publish;
import com.hivemq.client.mqtt.mqtt5.message.subscribe.Mqtt5Subscribe;
import io.hereabouts.console.http.Request;
import io.hereabouts.schemas.mqtt.SystemTopics;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Consumer;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * Tracks the status messages of a live stream's neighborhood. A warning in the SUBACK, such as "no entity has this
 * category", can become outdated when the world model changes. The status messages let the page update the warning.
 * Thread-safe.
 */
final class LiveStatus {

    static final Mqtt5Subscribe SUBSCRIBE =
            Mqtt5Subscribe.builder().topicFilter(SystemTopics.STATUS + "#").build();

    private final AtomicReference<@Nullable Mqtt5Publish> unread = new AtomicReference<>();

    /**
     * Returns a listener that stores the latest status message, and passes all other messages on to {@code listener}. A
     * status message is passed on only if the user's own subscription {@code asked} matches it.
     */
    Consumer<Mqtt5Publish> interceptStatuses(Consumer<Mqtt5Publish> listener, Mqtt5Subscribe asked) {
        return publish -> {
            boolean isStatus = SystemTopics.isStatus(publish.getTopic().toString());
            if (isStatus) {
                unread.set(publish);
            }
            // MQTT 5.0 §4.7.2: a topic filter that begins with a wildcard matches no topic name that begins with $.
            if (!isStatus
                    || asked.getSubscriptions().stream()
                            .map(subscription -> subscription.getTopicFilter())
                            .anyMatch(filter ->
                                    filter.toString().startsWith("$") && filter.matches(publish.getTopic()))) {
                listener.accept(publish);
            }
        };
    }

    /**
     * Returns the neighborhood's problems according to the latest status message, or an empty string if it has no
     * problems. Returns an empty optional if no status has arrived since the previous call.
     */
    Optional<String> takeChange() {
        return Optional.ofNullable(unread.getAndSet(null)).map(LiveStatus::problems);
    }

    private static String problems(Mqtt5Publish publish) {
        JsonNode status;
        try {
            status = Request.JSON.readTree(publish.getPayloadAsBytes());
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
        // The details are optional, because a user without the permission read-world receives only the state.
        List<String> problems = new ArrayList<>();
        String state = status.path("state").asText();
        if (state.equals("outdated")) {
            problems.add("the neighborhood does not follow the latest change of the world model"
                    + (status.has("reason") ? ": " + status.get("reason").asText() : ""));
        } else if (state.equals("incomplete")) {
            problems.add("references of the neighborhood are missing from the world model"
                    + (status.has("missing")
                            ? status.get("missing")
                                    .valueStream()
                                    .map(JsonNode::asText)
                                    .collect(Collectors.joining(", ", ": ", ""))
                            : ""));
        }
        if (status.has("warning")) {
            problems.add(status.get("warning").asText());
        }
        return String.join("; ", problems);
    }
}
