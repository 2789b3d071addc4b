package io.hereabouts.schemas.mqtt;

import io.hereabouts.model.geofence.Location;
import io.hereabouts.schemas.avro.LonLat;
import io.hereabouts.schemas.avro.Publication;
import io.hereabouts.schemas.avro.UserProperty;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * The place to which a retained message has moved. It travels with the empty publication that tells the subscribers at
 * the old place, in user properties that edges never send to subscribers. A subscriber that the new place reaches gets
 * only the new version.
 *
 * <p>The empty publication has the old location and geofence, so it reaches only those who could see the old version.
 * It has no RETAIN, and precedes the new version, so that the new version is the last one for every client. Immutable.
 *
 * @param location null if the new version has no location
 * @param geofence null if the new version has no geofence
 */
public record NewPlace(
        @Nullable Location location, @Nullable String geofence) {
    private static final String LOCATION = UserPropertyNames.INTERNAL + "new-location";
    private static final String GEOFENCE = UserPropertyNames.INTERNAL + "new-geofence";

    /** The area of an entity can be longer than an MQTT string, so a geofence is split into parts of this length. */
    private static final int PART_CHARACTERS = 16_000;

    /** Returns the place of a valid publication. */
    public static NewPlace of(Publication next) {
        LonLat at = next.getLocation();
        return new NewPlace(at == null ? null : new Location(at.getLon(), at.getLat()), next.getGeofence());
    }

    public List<UserProperty> toProperties() {
        List<UserProperty> properties = new ArrayList<>();
        properties.add(new UserProperty(LOCATION, location == null ? "" : location.lon() + " " + location.lat()));
        String text = Objects.toString(geofence, "");
        for (int from = 0; from < text.length(); from += PART_CHARACTERS) {
            properties.add(
                    new UserProperty(GEOFENCE, text.substring(from, Math.min(text.length(), from + PART_CHARACTERS))));
        }
        return properties;
    }

    /** Returns null if the publication names no new place, or an invalid one. */
    public static @Nullable NewPlace in(Publication publication) {
        if (publication.getPayload().hasRemaining()) {
            return null;
        }
        String point = null;
        var geofence = new StringBuilder();
        for (UserProperty each : publication.getUserProperties()) {
            if (each.getName().equals(LOCATION)) {
                point = each.getValue();
            } else if (each.getName().equals(GEOFENCE)) {
                geofence.append(each.getValue());
            }
        }
        try {
            return point == null ? null : parse(point, geofence.toString());
        } catch (IllegalArgumentException e) {
            return null;
        }
    }

    private static NewPlace parse(String point, String geofence) {
        int space = point.indexOf(' ');
        Location location = space < 0
                ? null
                : new Location(
                        Double.parseDouble(point.substring(0, space)), Double.parseDouble(point.substring(space)));
        return new NewPlace(location, geofence.isEmpty() ? null : geofence);
    }
}
