package io.hereabouts.schemas.expression;

import dev.cel.common.values.NullValue;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.regex.Pattern;

/**
 * The function {@code position}, which finds the position in the output of a LoRaWAN codec. Each maker names the
 * coordinates differently, and Cayenne LPP puts a channel number into the key, which CEL cannot search for without a
 * comprehension. The names include all that The Things Stack recognizes. Takes one pass over the object. Stateless.
 */
final class DecodedPosition {

    private record Names(String lat, String lon) {}

    private static final List<Names> COORDINATES = List.of(
            new Names("latitude", "longitude"),
            new Names("Latitude", "Longitude"),
            new Names("lat", "lon"),
            new Names("lat", "lng"),
            new Names("lat", "long"),
            new Names("latitudeDeg", "longitudeDeg"),
            new Names("gps_lat", "gps_lng"),
            new Names("gpsLat", "gpsLong"),
            new Names("gpsLatitude", "gpsLongitude"));

    private static final List<String> ACCURACIES = List.of("acc", "accuracy", "hacc", "horizontalAccuracy");

    /** The members that hold a device's position. Others may have a cached fix, or the center of a geofence. */
    private static final Pattern HOLDER = Pattern.compile("gps(_\\d{1,3})?|location|position");

    private DecodedPosition() {}

    /**
     * Returns a map with {@code lon}, {@code lat} and {@code accuracy}, which is 0 if it is unknown. Returns CEL's null
     * if the object has no coordinates. Coordinates that are null or 0,0 are returned only if there are no others.
     */
    static Object in(Map<?, ?> decoded) {
        Object withoutFix = NullValue.NULL_VALUE;
        for (Map<?, ?> holder : holders(decoded)) {
            for (Names names : COORDINATES) {
                Object lat = holder.get(names.lat());
                Object lon = holder.get(names.lon());
                if (lat != null && lon != null) {
                    Map<String, Object> position = Map.of("lon", lon, "lat", lat, "accuracy", accuracy(holder));
                    if (!isUnknown(lat) || !isUnknown(lon)) {
                        return position;
                    }
                    withoutFix = position;
                }
            }
        }
        return withoutFix;
    }

    private static List<Map<?, ?>> holders(Map<?, ?> decoded) {
        List<Object> members = new ArrayList<>(List.of(decoded));
        decoded.forEach((key, member) -> {
            if (key instanceof String name && HOLDER.matcher(name).matches()) {
                members.add(member);
            }
        });
        // ChirpStack decodes Cayenne LPP to an object with a position for each channel.
        if (decoded.get("gpsLocation") instanceof Map<?, ?> channels) {
            members.addAll(channels.values());
        }
        return members.stream()
                .filter(Map.class::isInstance)
                .<Map<?, ?>>map(Map.class::cast)
                .toList();
    }

    private static boolean isUnknown(Object coordinate) {
        return coordinate instanceof NullValue || (coordinate instanceof Number number && number.doubleValue() == 0);
    }

    /** Ignores what is no number, because {@code acc} can also be the three axes of an accelerometer. */
    private static Object accuracy(Map<?, ?> holder) {
        return ACCURACIES.stream()
                .<Object>map(holder::get)
                .filter(Number.class::isInstance)
                .findFirst()
                .orElse(0.0);
    }
}
