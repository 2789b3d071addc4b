package io.hereabouts.schemas.mqtt;

import com.google.common.primitives.Longs;
import io.hereabouts.schemas.avro.Publication;
import io.hereabouts.schemas.avro.UserProperty;
import java.util.ArrayList;
import java.util.List;
import java.util.OptionalLong;

/**
 * The internal user property with the time that a retained message has waited in the journals of field edges. The
 * uplink finds by it whether the message is outdated, even if the clock of its field edge is behind. Stateless.
 */
public final class RetainedAge {
    private static final String NAME = UserPropertyNames.INTERNAL + "age";

    private RetainedAge() {}

    /** Returns the age in milliseconds, or empty if no field edge has recorded a valid one. */
    public static OptionalLong in(Publication publication) {
        for (UserProperty property : publication.getUserProperties()) {
            if (property.getName().equals(NAME)) {
                Long millis = Longs.tryParse(property.getValue());
                return millis == null || millis < 0 ? OptionalLong.empty() : OptionalLong.of(millis);
            }
        }
        return OptionalLong.empty();
    }

    /** Returns the user properties of a publication that has waited for so many more milliseconds. */
    public static List<UserProperty> increased(Publication publication, long millis) {
        List<UserProperty> properties = new ArrayList<>(publication.getUserProperties());
        properties.removeIf(RetainedAge::isAge);
        properties.add(new UserProperty(NAME, String.valueOf(in(publication).orElse(0) + millis)));
        return properties;
    }

    static boolean isAge(UserProperty property) {
        return property.getName().equals(NAME);
    }
}
