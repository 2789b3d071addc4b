package io.hereabouts.connectors.source.mqtt;

import com.hivemq.client.mqtt.mqtt5.datatypes.Mqtt5UserProperties;
import com.hivemq.client.mqtt.mqtt5.datatypes.Mqtt5UserProperty;
import com.hivemq.client.mqtt.mqtt5.message.publish.Mqtt5Publish;
import io.hereabouts.model.geofence.Geofence;
import io.hereabouts.schemas.geometry.GeofenceCodec;
import io.hereabouts.schemas.mqtt.UserPropertyNames;
import io.micrometer.core.instrument.Counter;
import io.micrometer.core.instrument.MeterRegistry;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Decides which user properties a message of another broker keeps. That broker's ACL tests only the topic name, so with
 * a user property such as {@code entity}, any device could speak for any other. A geofence stays, because it only
 * narrows the audience. Not thread-safe.
 */
final class DeviceProperties {

    private static final Logger LOG = LoggerFactory.getLogger(DeviceProperties.class);
    private static final String AROUND = "AROUND";

    private final MqttSourceConfig config;
    private final List<String> untrusted;
    private final Counter stripped;

    DeviceProperties(MqttSourceConfig config, MeterRegistry metrics) {
        this.config = config;
        this.untrusted = config.trustsProperties()
                ? List.of()
                : config.names().setByPublishers().stream()
                        .filter(name -> !name.equals(config.names().geofence()))
                        .toList();
        this.stripped = metrics.counter("hereabouts.source.untrusted");
    }

    /**
     * Returns the user properties with which a message is published at the edge.
     *
     * @throws IllegalArgumentException with the reason, if the message's geofence cannot be kept
     */
    Mqtt5UserProperties of(Mqtt5Publish message) {
        String topic = message.getTopic().toString();
        List<Mqtt5UserProperty> kept =
                new ArrayList<>(message.getUserProperties().asList());
        if (!config.trustsProperties()) {
            kept.replaceAll(property -> withFixedCenter(property, message));
        }
        if (kept.removeIf(property -> untrusted.contains(property.getName().toString()))) {
            if (stripped.count() == 0) {
                LOG.warn(
                        "Removed some of the user properties {} from a message on {}; use a publish rule, or add"
                                + " --trust-properties; further such messages are counted but not logged",
                        untrusted,
                        EdgeForwarder.printable(topic));
            }
            stripped.increment();
        }
        boolean onlyClears = message.isRetain()
                && !message.getPayload().map(ByteBuffer::hasRemaining).orElse(false);
        if (!onlyClears && config.willTopics().stream().anyMatch(filter -> filter.matches(topic))) {
            kept.add(Mqtt5UserProperty.of(config.names().will(), "true"));
        }
        return Mqtt5UserProperties.of(kept);
    }

    /** Turns the geofence {@code AROUND} into a circle, because the user property with its center is removed. */
    private Mqtt5UserProperty withFixedCenter(Mqtt5UserProperty property, Mqtt5Publish message) {
        UserPropertyNames names = config.names();
        if (!property.getName().toString().equals(names.geofence())) {
            return property;
        }
        String text = property.getValue().toString().strip();
        try {
            // Polygons are left to the edge, which limits the work of parsing them.
            if (!text.regionMatches(/* ignoreCase= */ true, 0, AROUND, 0, AROUND.length())
                    || !(GeofenceCodec.readSent(text) instanceof Geofence.Around around)) {
                return property;
            }
            List<String> centers = valuesOf(names.location(), message);
            if (centers.isEmpty() && valuesOf(names.entity(), message).isEmpty()) {
                // The edge takes the center from a publish rule, or refuses the message.
                return property;
            }
            if (centers.size() != 1) {
                throw new IllegalArgumentException("AROUND needs one user property " + names.location()
                        + " as its center; send CIRCLE (lon lat, meters), or add --trust-properties");
            }
            return Mqtt5UserProperty.of(
                    names.geofence(),
                    GeofenceCodec.write(around.at(
                            GeofenceCodec.readReported(centers.getFirst()).location())));
        } catch (IllegalArgumentException e) {
            throw new IllegalArgumentException("its geofence cannot be kept: " + e.getMessage(), e);
        }
    }

    private static List<String> valuesOf(String name, Mqtt5Publish message) {
        return message.getUserProperties().asList().stream()
                .filter(property -> property.getName().toString().equals(name))
                .map(property -> property.getValue().toString())
                .toList();
    }
}
