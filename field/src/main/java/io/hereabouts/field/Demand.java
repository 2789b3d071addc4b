package io.hereabouts.field;

import com.hivemq.client.mqtt.datatypes.MqttQos;
import com.hivemq.client.mqtt.mqtt5.datatypes.Mqtt5UserProperties;
import com.hivemq.client.mqtt.mqtt5.datatypes.Mqtt5UserPropertiesBuilder;
import com.hivemq.client.mqtt.mqtt5.message.subscribe.Mqtt5RetainHandling;
import com.hivemq.client.mqtt.mqtt5.message.subscribe.Mqtt5Subscribe;
import com.hivemq.client.mqtt.mqtt5.message.unsubscribe.Mqtt5Unsubscribe;
import io.hereabouts.model.geofence.Region;
import io.hereabouts.model.neighborhood.NeighborhoodId;
import io.hereabouts.model.text.Decimals;
import io.hereabouts.model.topic.TopicFilter;
import io.hereabouts.overlay.Filter;
import io.hereabouts.schemas.mqtt.UserPropertyNames;
import java.util.Arrays;
import java.util.stream.Collectors;

/**
 * An interest of some field edge: what an uplink is to be asked for. Immutable.
 *
 * @param descriptor canonical; empty unless the neighborhood has members
 */
record Demand(TopicFilter topicFilter, NeighborhoodId neighborhood, String descriptor) {

    /** @throws IllegalArgumentException if {@link #toFilter} has not made it */
    static Demand of(Filter filter) {
        String[] parts = filter.detail().split(" ", 2);
        return new Demand(filter.topics(), NeighborhoodId.of(parts[0]), parts.length > 1 ? parts[1] : "");
    }

    Filter toFilter() {
        return new Filter(topicFilter, neighborhood + " " + descriptor);
    }

    /**
     * What is retained comes once; a publication of this edge does not come back.
     *
     * @throws IllegalArgumentException if MQTT cannot express it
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

    /** An UNSUBSCRIBE without a name would end all subscriptions to the topic filter; the plain one's is empty. */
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
