package io.hereabouts.system;

import static org.awaitility.Awaitility.await;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.hivemq.client.mqtt.mqtt5.message.publish.Mqtt5Publish;
import io.hereabouts.testkit.mqtt.MqttPackets;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.stream.Collectors;

/**
 * Collects the payloads of the tracker's events for a subscriber, deduplicated by publication id. Reading them fails if
 * an event violates the AsyncAPI document. Thread-safe.
 */
final class TrackerEvents implements Consumer<Mqtt5Publish> {

    private static final ObjectMapper JSON = new ObjectMapper();

    private final Map<String, JsonNode> byPublicationId = new LinkedHashMap<>();
    private final List<Mqtt5Publish> unchecked = new ArrayList<>();

    @Override
    public synchronized void accept(Mqtt5Publish publish) {
        unchecked.add(publish);
        try {
            byPublicationId.putIfAbsent(
                    MqttPackets.propertyValue(publish, "publication-id"), JSON.readTree(publish.getPayloadAsBytes()));
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    synchronized List<JsonNode> all() {
        unchecked.forEach(MqttPackets::assertDocumented);
        unchecked.clear();
        return List.copyOf(byPublicationId.values());
    }

    synchronized int size() {
        return byPublicationId.size();
    }

    void awaitAtLeast(int count) {
        await().pollInterval(Duration.ofMillis(20))
                .atMost(Duration.ofMinutes(3))
                .until(this::size, n -> n >= count);
    }

    /** Returns a description of each event, by entity and in the order of arrival. */
    Map<String, List<String>> byEntity(Function<JsonNode, String> description) {
        return all().stream()
                .collect(Collectors.groupingBy(
                        event -> event.path("entity").asText(), Collectors.mapping(description, Collectors.toList())));
    }
}
