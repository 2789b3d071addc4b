package io.hereabouts.cli.demo;

import com.fasterxml.jackson.databind.JsonNode;
import io.hereabouts.schemas.json.JsonMappers;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.Optional;

/**
 * A measurement that a traffic detector of the demo publishes.
 *
 * @param id the sequence number of the reading, as text
 * @param vehicles the number of vehicles since the previous reading
 * @param speed the speed of the traffic, in km/h
 */
record DetectorReading(String id, int vehicles, int speed) {

    byte[] payload() {
        return JsonMappers.PLAIN
                .createObjectNode()
                .put("id", id)
                .put("vehicles", vehicles)
                .put("speed", speed)
                .toString()
                .getBytes(StandardCharsets.UTF_8);
    }

    /**
     * Parses a payload. Returns empty if it is not a reading of the demo, for example because another client published
     * it.
     */
    static Optional<DetectorReading> parse(byte[] payload) {
        try {
            JsonNode node = JsonMappers.PLAIN.readTree(payload);
            return node.hasNonNull("id") && node.hasNonNull("vehicles") && node.hasNonNull("speed")
                    ? Optional.of(new DetectorReading(
                            node.get("id").asText(),
                            node.get("vehicles").asInt(),
                            node.get("speed").asInt()))
                    : Optional.empty();
        } catch (IOException e) {
            return Optional.empty();
        }
    }

    @Override
    public String toString() {
        return String.format("#%-6s %3d vehicles at %3d km/h", id, vehicles, speed);
    }
}
