package io.hereabouts.field.uplink;

import com.hivemq.client.mqtt.datatypes.MqttQos;
import com.hivemq.client.mqtt.mqtt5.datatypes.Mqtt5UserProperties;
import com.hivemq.client.mqtt.mqtt5.datatypes.Mqtt5UserPropertiesBuilder;
import com.hivemq.client.mqtt.mqtt5.message.subscribe.Mqtt5RetainHandling;
import com.hivemq.client.mqtt.mqtt5.message.subscribe.Mqtt5Subscribe;
import com.hivemq.client.mqtt.mqtt5.message.unsubscribe.Mqtt5Unsubscribe;
import io.hereabouts.field.overlay.Filter;
import io.hereabouts.model.geofence.Region;
import io.hereabouts.model.neighborhood.NeighborhoodId;
import io.hereabouts.model.text.Decimals;
import io.hereabouts.model.topic.TopicFilter;
import io.hereabouts.schemas.mqtt.UserPropertyNames;
import java.util.Arrays;
import java.util.stream.Collectors;

/**
 * A subscription that a field edge needs at the uplink: a topic filter in a neighborhood or region. Each interest of a
 * field edge causes one demand. Immutable.
 *
 * @param descriptor the canonical descriptor of the neighborhood; empty for a region or a plain subscription
 */
public record Demand(TopicFilter topicFilter, NeighborhoodId neighborhood, String descriptor) {

    /**
     * Decodes a demand from the form in which it is stored and sent to peers.
     *
     * @throws IllegalArgumentException if the filter is not a result of {@link #toFilter}
     */
    public static Demand of(Filter filter) {
        String[] parts = filter.detail().split(" ", 2);
        return new Demand(filter.topics(), NeighborhoodId.of(parts[0]), parts.length > 1 ? parts[1] : "");
    }

    public Filter toFilter() {
        return new Filter(topicFilter, neighborhood + " " + descriptor);
    }

    /**
     * Builds the SUBSCRIBE packet for the uplink. No Local is set, so that this edge's own publications do not come
     * back. Retained messages are requested only for a new subscription, so that a reconnect does not download them
     * again.
     *
     * @throws IllegalArgumentException if the demand cannot be expressed as an MQTT packet
     */
    Mqtt5Subscribe subscribe(UserPropertyNames names) {
        Mqtt5UserPropertiesBuilder properties =
                neighborhood.isEverywhere() ? Mqtt5UserProperties.builder() : name(names);
        if (neighborhood.hasMembers()) {
            properties = properties.add(names.neighborhood(), descriptor);
        } else if (neighborhood.isRegion()) {
            properties = properties.add(
                    names.geofence(),
                    Arrays.stream(Region.of(neighborhood).bounds())
                            .mapToObj(Decimals::format)
                            .collect(Collectors.joining(", ", "ENVELOPE (", ")")));
        }
        return Mqtt5Subscribe.builder()
                .topicFilter(topicFilter.value())
                .qos(MqttQos.AT_LEAST_ONCE)
                .noLocal(true)
                .retainAsPublished(true)
                .retainHandling(Mqtt5RetainHandling.SEND_IF_SUBSCRIPTION_DOES_NOT_EXIST)
                .userProperties(properties.build())
                .build();
    }

    Mqtt5Unsubscribe unsubscribe(UserPropertyNames names) {
        return Mqtt5Unsubscribe.builder()
                .topicFilter(topicFilter.value())
                .userProperties(name(names).build())
                .build();
    }

    /**
     * Returns the user property that identifies this subscription among those with the same topic filter. Without the
     * property, an UNSUBSCRIBE would remove all of them. A plain subscription has an empty id.
     */
    private Mqtt5UserPropertiesBuilder name(UserPropertyNames names) {
        return Mqtt5UserProperties.builder()
                .add(
                        neighborhood.isRegion() ? names.geofenceId() : names.neighborhoodId(),
                        neighborhood.isEverywhere() ? "" : neighborhood.value());
    }

    @Override
    public String toString() {
        return topicFilter
                + (neighborhood.isEverywhere()
                        ? ""
                        : neighborhood.isRegion() ? " with a geofence" : " in neighborhood " + neighborhood);
    }
}
