package io.hereabouts.console.live;

import com.hivemq.client.mqtt.mqtt5.datatypes.Mqtt5UserProperties;
import io.hereabouts.bridge.subscription.ConstraintParser;
import io.hereabouts.console.http.Request;
import io.hereabouts.runtime.ops.HttpStatusException;
import io.hereabouts.runtime.ops.QueryParameters;
import io.hereabouts.schemas.descriptor.DescriptorLimits;
import io.hereabouts.schemas.mqtt.UserPropertyNames;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** The user properties of a SUBSCRIBE as the API takes them: by their names without prefix. Thread-safe. */
final class SubscribeProperties {

    private static final UserPropertyNames NAMES = UserPropertyNames.DEFAULT;
    private static final List<String> KNOWN = List.of(
            NAMES.neighborhood(),
            NAMES.neighborhoodId(),
            NAMES.geofence(),
            NAMES.geofenceId(),
            NAMES.contentFilter(),
            NAMES.detect(),
            NAMES.dwell(),
            NAMES.hysteresis());

    private final Map<String, String> values = new HashMap<>();

    /** @throws HttpStatusException 400 for an unknown name, or a value that MQTT cannot carry */
    SubscribeProperties(@Nullable Map<String, String> given) {
        Objects.requireNonNullElse(given, Map.<String, String>of()).forEach((name, value) -> {
            if (!KNOWN.contains(name)) {
                throw QueryParameters.unknown("property", name, KNOWN);
            }
            if (value != null) {
                // brokers may refuse line breaks in a user property
                values.put(name, Request.mqttString(name, value.replaceAll("[\t\r\n]", " ")));
            }
        });
    }

    /** @throws HttpStatusException 400 with the reason string that an edge would give */
    ConstraintParser.Valid parse(DescriptorLimits limits) {
        ConstraintParser.Result result = new ConstraintParser(limits, NAMES)
                .parse(name -> Stream.ofNullable(values.get(name)).toList());
        if (result instanceof ConstraintParser.Invalid invalid) {
            throw new HttpStatusException(400, invalid.text());
        }
        return (ConstraintParser.Valid) result;
    }

    Mqtt5UserProperties toMqtt(UserPropertyNames names) {
        var properties = Mqtt5UserProperties.builder();
        values.forEach((name, value) -> Request.parsed(name, () -> properties.add(names.prefix() + name, value)));
        return properties.build();
    }
}
