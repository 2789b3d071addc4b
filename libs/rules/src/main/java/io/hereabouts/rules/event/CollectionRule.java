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
 * @param distance the distance in meters by which each geofence extends beyond the geometry of its entity
 * @param topic selects the publications whose locations are tested against the geofences
 * @param properties the names of the properties that are copied from a geofence's entity into its events
 */
public record CollectionRule(
        String name,
        GeofenceSource geofences,
        double distance,
        TopicFilter topic,
        Detection detection,
        Set<String> properties) {

    /**
     * Reads one entry of {@code collections}. Returns empty if it has a problem, which is then recorded in the entry.
     */
    public static Optional<CollectionRule> read(String name, StrictObject entry, DescriptorParser parser) {
        RuleKeys.checkName(name, entry);
        Optional<GeofenceSource> geofences = GeofenceSource.read(entry, parser);
        double distance = entry.parsed("distance", text -> RuleKeys.number(text, 0, "meters"))
                .orElse(0.0);
        TopicFilter topic = RuleKeys.topic(entry);
        List<String> events = entry.texts("detect");
        Optional<String> detect = Optional.of(events.isEmpty() ? "enter,exit" : String.join(",", events));
        Optional<String> dwell = entry.text("dwell");
        Optional<String> hysteresis = entry.text("hysteresis");
        Optional<Detection> detection = Optional.empty();
        try {
            detection = Detection.parse(detect, dwell, hysteresis);
        } catch (IllegalArgumentException e) {
            String[] keyAndReason = String.valueOf(e.getMessage()).split(": ", 2);
            entry.problem(keyAndReason[0], keyAndReason[1]);
        }
        Set<String> properties = Set.copyOf(entry.texts("properties"));
        entry.refuseUnknownKeys();
        return detection.flatMap(wanted ->
                geofences.map(source -> new CollectionRule(name, source, distance, topic, wanted, properties)));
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
