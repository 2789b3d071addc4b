package io.hereabouts.bridge.connection;

import io.hereabouts.bridge.packet.UserProperties;
import io.hereabouts.model.text.Spelling;
import io.hereabouts.schemas.avro.UserProperty;
import io.hereabouts.schemas.mqtt.UserPropertyNames;
import java.util.List;
import java.util.Optional;

/**
 * Detects misspelled user properties in a SUBSCRIBE or UNSUBSCRIBE, such as {@code neighbourhood}. If the edge ignored
 * them like other unknown names, the client would subscribe to, or unsubscribe from, more than it intended.
 */
final class UserPropertySpelling {

    private static final int MAX_EDITS = 2;

    private UserPropertySpelling() {}

    /** Returns a Reason String for the first misspelled name, or empty if no name is misspelled. */
    static Optional<String> check(UserProperties properties, UserPropertyNames names) {
        List<String> own = List.of(
                names.neighborhood(),
                names.neighborhoodId(),
                names.geofence(),
                names.geofenceId(),
                names.contentFilter(),
                names.hysteresis(),
                names.maxSpeed());
        // If a prefix is configured, names without that prefix belong to the application and are not checked.
        String prefix = names.prefix();
        return properties.all().stream()
                .map(UserProperty::getName)
                .filter(name -> name.startsWith(prefix) && !own.contains(name))
                .filter(name -> !name.equals(names.detect()))
                .flatMap(name -> Spelling.nearest(name, own, MAX_EDITS)
                        // The word "detect" is so short that two edits would also match unrelated names.
                        .or(() -> Spelling.nearest(name, List.of(names.detect()), 1))
                        .map(meant -> "unknown user property " + name + ", expected " + meant)
                        .stream())
                .findFirst();
    }
}
