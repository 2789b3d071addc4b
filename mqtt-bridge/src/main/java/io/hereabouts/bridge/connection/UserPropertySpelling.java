package io.hereabouts.bridge.connection;

import io.hereabouts.bridge.packet.UserProperties;
import io.hereabouts.model.text.Spelling;
import io.hereabouts.schemas.avro.UserProperty;
import io.hereabouts.schemas.mqtt.UserPropertyNames;
import java.util.List;
import java.util.Optional;

/**
 * Finds user properties of a SUBSCRIBE or UNSUBSCRIBE whose names are nearly the edge's own. If they were ignored like
 * others, the client would get, or give up, more than it asked for. Stateless.
 */
final class UserPropertySpelling {

    private static final int MAX_EDITS = 2;

    private UserPropertySpelling() {}

    /** A reason string about the first misspelled name; empty if there is none. */
    static Optional<String> check(UserProperties properties, UserPropertyNames names) {
        List<String> own = List.of(
                names.neighborhood(),
                names.neighborhoodId(),
                names.geofence(),
                names.geofenceId(),
                names.contentFilter(),
                names.hysteresis());
        // with a prefix, the names without it are the site's own
        String prefix = names.prefix();
        return properties.all().stream()
                .map(UserProperty::getName)
                .filter(name -> name.startsWith(prefix) && !own.contains(name))
                .filter(name -> !name.equals(names.detect()))
                .flatMap(name -> Spelling.nearest(name, own, MAX_EDITS)
                        // too short a word for more edits
                        .or(() -> Spelling.nearest(name, List.of(names.detect()), 1))
                        .map(meant -> "unknown user property " + name + ", expected " + meant)
                        .stream())
                .findFirst();
    }
}
