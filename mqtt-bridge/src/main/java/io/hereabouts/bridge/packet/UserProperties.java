package io.hereabouts.bridge.packet;

import io.hereabouts.schemas.avro.UserProperty;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/** The user properties of a packet, in the order in which the client sent them. A name may occur several times. */
public record UserProperties(List<UserProperty> all) {

    /** Returns the values of all properties with this name. Takes time linear in the number of properties. */
    public List<String> values(String name) {
        List<String> values = new ArrayList<>(0);
        for (UserProperty property : all) {
            if (property.getName().equals(name)) {
                values.add(property.getValue());
            }
        }
        return values;
    }

    public Optional<String> first(String name) {
        List<String> values = values(name);
        return values.isEmpty() ? Optional.empty() : Optional.of(values.get(0));
    }
}
