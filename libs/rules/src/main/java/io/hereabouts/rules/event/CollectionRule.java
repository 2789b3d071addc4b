package io.hereabouts.rules.event;

import io.hereabouts.model.geofence.Detection;
import io.hereabouts.model.neighborhood.NeighborhoodDescriptor;
import io.hereabouts.model.topic.TopicFilter;
import io.hereabouts.runtime.settings.StrictObject;
import io.hereabouts.schemas.descriptor.DescriptorParser;
import java.util.List;
import java.util.Optional;
import java.util.Set;

/**
 * The definition of a geofence collection.
 *
 * @param distance the distance by which each geofence extends beyond the geometry of its entity
 * @param topic selects the publications whose locations are tested against the geofences
 * @param properties the names of the properties that are copied from a geofence's entity into its events
 * @param payload the names of the fields that are copied from a message into the events that it causes
 */
public record CollectionRule(
        String name,
        GeofenceSource geofences,
        Distance distance,
        TopicFilter topic,
        Detection detection,
        Set<String> properties,
        List<String> payload) {

    private static final int MAX_PAYLOAD_FIELDS = 64;

    /**
     * Reads one entry of {@code collections}. Returns empty if it has a problem, which is then recorded in the entry.
     */
    public static Optional<CollectionRule> read(String name, StrictObject entry, DescriptorParser parser) {
        RuleKeys.checkName(name, entry);
        Optional<GeofenceSource> geofences = GeofenceSource.read(entry, parser);
        Distance distance = entry.parsed("distance", Distance::parse).orElse(new Distance.Fixed(0));
        TopicFilter topic = RuleKeys.topic(entry);
        List<String> events = entry.texts("detect");
        Optional<String> detect = Optional.of(events.isEmpty() ? "enter,exit" : String.join(",", events));
        Optional<String> dwell = entry.text("dwell");
        Optional<String> hysteresis = entry.text("hysteresis");
        Optional<String> maxSpeed = entry.text("max-speed");
        Optional<Detection> detection = Optional.empty();
        try {
            detection = Detection.parse(detect, dwell, hysteresis, maxSpeed);
        } catch (Detection.InvalidDetectionException e) {
            entry.problem(e.property, e.problem);
        }
        Set<String> properties = Set.copyOf(entry.texts("properties"));
        List<String> payload = List.copyOf(entry.words("payload"));
        if (payload.size() > MAX_PAYLOAD_FIELDS) {
            entry.problem("payload", "has " + payload.size() + " fields, the limit is " + MAX_PAYLOAD_FIELDS);
        }
        payload.stream()
                .filter(field -> field.startsWith("/"))
                .findFirst()
                .ifPresent(pointer ->
                        entry.problem("payload", "has '" + pointer + "', expected names such as speed or engine.rpm"));
        entry.refuseUnknownKeys();
        return detection.flatMap(wanted -> geofences.map(
                source -> new CollectionRule(name, source, distance, topic, wanted, properties, payload)));
    }

    /** Returns whether the geofences follow moving entities, so that there is no {@link #descriptor}. */
    public boolean isMoving() {
        return geofences instanceof GeofenceSource.Moving;
    }

    /**
     * Returns the descriptor that selects the geofences.
     *
     * @throws ClassCastException if the geofences move
     */
    public NeighborhoodDescriptor descriptor() {
        return ((GeofenceSource.Fixed) geofences).descriptor();
    }
}
