package io.hereabouts.rules.device;

import io.hereabouts.model.geofence.Location;
import io.hereabouts.runtime.settings.StrictObject;
import io.hereabouts.schemas.expression.DeviceExpression;
import io.hereabouts.schemas.geometry.ReportedLocation;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import org.jspecify.annotations.Nullable;

/**
 * The {@code location} section of a mapping, which extracts a location from a device's message. Immutable.
 *
 * @param when the condition that a message must satisfy for its position to be used; null if there is no condition
 */
record LocationRule(@Nullable DeviceExpression when, RuleValue lon, RuleValue lat, @Nullable RuleValue accuracy) {

    /**
     * Parses the section. Problems are recorded in {@code written}; after a problem, the result is empty or must not be
     * used.
     */
    static Optional<LocationRule> read(StrictObject written, Scope scope) {
        written.require("lon", "lat");
        DeviceExpression when = written.parsed("when", scope::condition).orElse(null);
        RuleValue lon = written.parsed("lon", scope::scalar).orElse(null);
        RuleValue lat = written.parsed("lat", scope::scalar).orElse(null);
        RuleValue accuracy = written.parsed("accuracy", scope::scalar).orElse(null);
        written.refuseUnknownKeys();
        return lon == null || lat == null ? Optional.empty() : Optional.of(new LocationRule(when, lon, lat, accuracy));
    }

    /**
     * Extracts the location from a message, without a time. An invalid accuracy is recorded in {@code missing} and
     * omitted.
     *
     * @throws MissingValueException if {@code when} is not true, or if the message has no valid position
     */
    ReportedLocation locate(Evaluation evaluation, Map<String, String> missing) throws MissingValueException {
        return new ReportedLocation(position(evaluation), metres(evaluation, missing), OptionalLong.empty());
    }

    private Location position(Evaluation evaluation) throws MissingValueException {
        if (when != null && !evaluation.evaluate(when).booleanValue()) {
            throw MissingValueException.rejection("'when' is false: " + when);
        }
        Location position;
        try {
            position = degrees(lon.number(evaluation), lat.number(evaluation));
        } catch (MissingValueException e) {
            throw lon.isEmpty(evaluation) && lat.isEmpty(evaluation) ? e : e.asInvalid();
        }
        if (position.isNoFix()) {
            throw MissingValueException.rejection("the position is 0,0, which means that the device has no fix");
        }
        return position;
    }

    private static Location degrees(double x, double y) throws MissingValueException {
        if (!Location.isValid(x, y)) {
            throw MissingValueException.rejection(
                    "longitude " + x + " and latitude " + y + " are not degrees of WGS 84");
        }
        return new Location(x, y);
    }

    private float metres(Evaluation evaluation, Map<String, String> missing) {
        try {
            double metres = accuracy == null ? 0 : accuracy.number(evaluation);
            if (metres < 0) {
                throw new MissingValueException(accuracy + " is negative");
            }
            return (float) metres;
        } catch (MissingValueException e) {
            missing.put("accuracy", e.reason());
            return 0;
        }
    }
}
