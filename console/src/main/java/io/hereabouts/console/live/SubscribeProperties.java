package io.hereabouts.console.live;

import com.hivemq.client.mqtt.mqtt5.datatypes.Mqtt5UserProperties;
import io.hereabouts.console.http.Request;
import io.hereabouts.runtime.http.HttpStatusException;
import io.hereabouts.runtime.http.QueryParameters;
import io.hereabouts.schemas.descriptor.DescriptorLimits;
import io.hereabouts.schemas.mqtt.UserPropertyNames;
import io.hereabouts.schemas.subscription.ConstraintParser;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The user properties of a SUBSCRIBE, as given in a request to the console's API. In the API, their names never have
 * the configured property prefix. Thread-safe.
 */
final class SubscribeProperties {

    private static final UserPropertyNames NAMES = UserPropertyNames.DEFAULT;
    static final List<String> KNOWN = List.of(
            NAMES.neighborhood(),
            NAMES.neighborhoodId(),
            NAMES.geofence(),
            NAMES.geofenceId(),
            NAMES.contentFilter(),
            NAMES.detect(),
            NAMES.dwell(),
            NAMES.hysteresis(),
            NAMES.maxSpeed());

    private final Map<String, String> values = new HashMap<>();

    /**
     * Validates and copies the properties, skipping those whose value is null.
     *
     * @throws HttpStatusException 400 if a name is unknown, or a value is not a valid MQTT string
     */
    SubscribeProperties(@Nullable Map<String, String> given) {
        Objects.requireNonNullElse(given, Map.<String, String>of()).forEach((name, value) -> {
            if (!KNOWN.contains(name)) {
                throw QueryParameters.unknown("property", name, KNOWN);
            }
            if (value != null) {
                // Tabs and line breaks become spaces, because MQTT brokers may reject control characters in a user
                // property.
                values.put(name, Request.mqttString(name, value.replaceAll("[\t\r\n]", " ")));
            }
        });
    }

    /**
     * Parses the properties into a subscription's constraint.
     *
     * @throws HttpStatusException 400 if they are invalid, with the reason string that an edge would send
     */
    ConstraintParser.Valid parse(DescriptorLimits limits) {
        ConstraintParser.Result result = new ConstraintParser(limits, NAMES)
                .parse(name -> Stream.ofNullable(values.get(name)).toList());
        return switch (result) {
            case ConstraintParser.Valid valid -> valid;
            case ConstraintParser.Invalid invalid ->
                throw new HttpStatusException(400, invalid.text(), invalid.property());
        };
    }

    Mqtt5UserProperties toMqtt(UserPropertyNames names) {
        var properties = Mqtt5UserProperties.builder();
        values.forEach((name, value) -> Request.parsed(name, () -> properties.add(names.prefix() + name, value)));
        return properties.build();
    }
}
