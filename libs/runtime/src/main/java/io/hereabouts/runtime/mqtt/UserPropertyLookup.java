package io.hereabouts.runtime.mqtt;

import com.hivemq.client.mqtt.mqtt5.datatypes.Mqtt5UserProperties;
import java.util.List;
import java.util.Optional;

/** Finds user properties by name in a packet of the MQTT client. A name can occur several times in one packet. */
public final class UserPropertyLookup {

    private UserPropertyLookup() {}

    /** Returns the values of all properties with this name, in the order of the packet. */
    public static List<String> values(Mqtt5UserProperties properties, String name) {
        return properties.asList().stream()
                .filter(property -> property.getName().toString().equals(name))
                .map(property -> property.getValue().toString())
                .toList();
    }

    public static Optional<String> first(Mqtt5UserProperties properties, String name) {
        return values(properties, name).stream().findFirst();
    }
}
