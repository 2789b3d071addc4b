package io.hereabouts.schemas.geometry;

import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.MissingNode;
import io.hereabouts.model.entity.EntityId;
import io.hereabouts.model.entity.GeometryRules;
import io.hereabouts.model.geofence.Area;
import io.hereabouts.model.geofence.Circle;
import io.hereabouts.model.geofence.Geofence;
import io.hereabouts.model.geofence.Location;
import io.hereabouts.model.geofence.Polygons;
import io.hereabouts.model.text.Decimals;
import io.hereabouts.schemas.json.JsonMappers;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.locationtech.jts.densify.Densifier;
import org.locationtech.jts.geom.Envelope;
import org.locationtech.jts.geom.Geometry;
import org.locationtech.jts.geom.GeometryFactory;
import org.locationtech.jts.geom.Point;

/**
 * Parses and formats the values of the user properties {@code geofence} and {@code location}. The {@code read} methods
 * accept untrusted input, and throw an {@link IllegalArgumentException} with the reason if it is invalid. Stateless.
 */
public final class GeofenceCodec {

    /** The maximum length of a geofence or location that a client may send, in bytes of UTF-8. */
    public static final int MAX_BYTES = 32 << 10;

    /**
     * The limit on the segments of a message's geofence that reach one latitude. It keeps a point-in-polygon test at a
     * few microseconds, which matters because no quota is charged for testing subscribers against such a geofence.
     */
    public static final int MAX_SEGMENTS_AT_ONE_LATITUDE = 400;

    private static final Pattern FORM = Pattern.compile("(CIRCLE|ENVELOPE|AROUND|ENTITY)", Pattern.CASE_INSENSITIVE);
    private static final Pattern CALL =
            Pattern.compile(FORM.pattern() + "\\s*\\((.*)\\)", Pattern.CASE_INSENSITIVE | Pattern.DOTALL);
    private static final Pattern GEO_URI = Pattern.compile(
            "geo:([^,;]+),([^,;]+)(?:,([^,;]+))?(?:;crs=wgs84)?(?:;u=([^;]+))?(?:;(?!crs=|u=).*)?",
            Pattern.CASE_INSENSITIVE);

    /**
     * The usual form of a location, {@code POINT (lon lat)}. This pattern is several times faster than a WKT reader.
     */
    private static final Pattern PLAIN_POINT =
            Pattern.compile("POINT ?\\((-?\\d{1,3}(?:\\.\\d{1,20})?) (-?\\d{1,2}(?:\\.\\d{1,20})?)\\)");

    /** Matches the usual entity ids, such as {@code site/13}, and no valid geofence. */
    private static final Pattern BARE_ID = Pattern.compile("[\\p{L}\\d_./-]{1,100}");

    private static final Pattern SPACES = Pattern.compile("\\s+");
    private static final GeometryFactory FACTORY = new GeometryFactory();

    /**
     * A client's report of its own location.
     *
     * @param location null if the client has cleared its location
     */
    public record Report(@Nullable ReportedLocation location) {}

    private GeofenceCodec() {}

    /** Parses a geofence from a client like {@link #read}, but rejects a text of more than {@link #MAX_BYTES}. */
    public static Geofence readSent(String text) {
        return read(limited(text));
    }

    /**
     * Parses a geofence of any length. The accepted forms are polygons in WKT or GeoJSON, {@code CIRCLE (lon lat,
     * metres)}, {@code ENVELOPE (west, east, north, south)}, {@code AROUND (metres)},
     * {@code AROUND (id, metres)} and {@code ENTITY (id)}.
     */
    public static Geofence read(String text) {
        String bare = text.strip();
        Matcher call = CALL.matcher(bare);
        if (!call.matches()) {
            if (BARE_ID.matcher(bare).matches()) {
                throw new IllegalArgumentException("expected an area; for the area of an entity, write ENTITY (" + bare
                        + "), and for its surroundings, write AROUND (" + bare + ", meters)");
            }
            if (FORM.matcher(bare).lookingAt()) {
                throw new IllegalArgumentException(
                        "expected CIRCLE (lon lat, meters), ENVELOPE (west, east, north, south),"
                                + " AROUND (meters), AROUND (id, meters) or ENTITY (id), and nothing after it");
            }
            return new Polygons(GeometryRules.canonical(geometry(bare)));
        }
        String arguments = call.group(2).strip();
        return switch (call.group(1).toUpperCase(Locale.ROOT)) {
            case "CIRCLE" -> {
                double[] numbers = numbers(arguments, "CIRCLE (lon lat, meters)", 2, 1);
                yield new Circle(new Location(numbers[0], numbers[1]), numbers[2]);
            }
            case "ENVELOPE" -> envelope(numbers(arguments, "ENVELOPE (west, east, north, south)", 1, 1, 1, 1));
            case "AROUND" -> around(arguments);
            default -> new Geofence.OfEntity(EntityId.of(arguments));
        };
    }

    /** Parses the arguments of {@code AROUND}. The radius follows the last comma, because an id may contain commas. */
    private static Geofence around(String arguments) {
        int comma = arguments.lastIndexOf(',');
        double metres = numbers(arguments.substring(comma + 1), "AROUND (meters) or AROUND (id, meters)", 1)[0];
        if (comma < 0) {
            return new Geofence.Around(metres);
        }
        EntityId entity = EntityId.of(arguments.substring(0, comma).strip());
        String[] words = SPACES.split(entity.value(), -1);
        if (words.length == 2 && Stream.of(words).allMatch(Decimals::isDecimal)) {
            throw new IllegalArgumentException(
                    "expected AROUND (id, meters); for a circle around a fixed point, use CIRCLE (lon lat, meters)");
        }
        return new Geofence.AroundEntity(entity, metres);
    }

    /**
     * Returns the canonical text of a geofence, which {@link #read} parses to an equal geofence. Equal geofences have
     * the same text. The geofence must be of a kind that {@link #read} returns.
     */
    public static String write(Geofence geofence) {
        return switch (geofence) {
            case Circle(Location center, double metres) ->
                "CIRCLE (" + Decimals.format(center.lon()) + " " + Decimals.format(center.lat()) + ", "
                        + Decimals.format(metres) + ")";
            case Geofence.Around around -> "AROUND (" + Decimals.format(around.metres()) + ")";
            case Geofence.Resolved resolved -> resolved.canonicalText();
            case Area area -> GeometryCodec.writeWkt(((Polygons) area).geometry());
        };
    }

    /**
     * Converts west, east, north and south bounds to polygons. The box crosses the antimeridian if west is greater than
     * east (RFC 7946 §5.2).
     */
    private static Polygons envelope(double[] bounds) {
        Location northWest = new Location(bounds[0], bounds[2]);
        Location southEast = new Location(bounds[1], bounds[3]);
        double west = northWest.lon();
        double east = southEast.lon() + (southEast.lon() < west ? 360 : 0);
        if (northWest.lat() <= southEast.lat() || west == east) {
            throw new IllegalArgumentException(
                    "ENVELOPE (west, east, north, south) is empty: expected north > south and west ≠ east");
        }
        List<Geometry> parts = new ArrayList<>();
        if (west < 180) {
            parts.add(FACTORY.toGeometry(new Envelope(west, Math.min(east, 180), bounds[2], bounds[3])));
        }
        if (east > 180) {
            parts.add(FACTORY.toGeometry(new Envelope(-180, southEast.lon(), bounds[2], bounds[3])));
        }
        // Segments longer than 180° are split, because they would be read as going the short way around.
        return new Polygons(GeometryRules.canonical(Densifier.densify(FACTORY.buildGeometry(parts), 180)));
    }

    /**
     * Parses the arguments of a form such as {@code CIRCLE (lon lat, metres)} into a flat array.
     *
     * @param counts the expected count of numbers in each comma-separated part
     */
    private static double[] numbers(String arguments, String form, int... counts) {
        List<String[]> parts = Stream.of(arguments.split(",", -1))
                .map(part -> SPACES.split(part.strip(), -1))
                .toList();
        if (!Arrays.equals(parts.stream().mapToInt(part -> part.length).toArray(), counts)
                || !parts.stream().flatMap(Stream::of).allMatch(Decimals::isDecimal)) {
            throw new IllegalArgumentException("expected " + form);
        }
        return parts.stream().flatMap(Stream::of).mapToDouble(Decimals::parse).toArray();
    }

    /** Parses a location: {@code POINT (lon lat)}, a GeoJSON Point, or {@code geo:lat,lon[;u=metres]} (RFC 5870). */
    public static Location readLocation(String text) {
        return readReported(text).location();
    }

    /**
     * Parses a location like {@link #readLocation}, and also returns the accuracy if the text is a geo URI with one.
     */
    public static ReportedLocation readReported(String text) {
        String bare = limited(text).strip();
        if (bare.regionMatches(true, 0, "geo:", 0, "geo:".length())) {
            return geoUri(bare);
        }
        Matcher plain = PLAIN_POINT.matcher(bare);
        if (plain.matches()) {
            return new ReportedLocation(
                    new Location(Double.parseDouble(plain.group(1)), Double.parseDouble(plain.group(2))));
        }
        if (!bare.startsWith("{") && !bare.toUpperCase(Locale.ROOT).contains("POINT")) {
            throw new IllegalArgumentException("expected POINT (lon lat), a GeoJSON Point or geo:lat,lon");
        }
        if (geometry(bare) instanceof Point point && !point.isEmpty()) {
            return new ReportedLocation(new Location(point.getX(), point.getY()));
        }
        throw new IllegalArgumentException("expected a point");
    }

    private static ReportedLocation geoUri(String text) {
        Matcher uri = GEO_URI.matcher(text);
        if (!uri.matches()
                || !IntStream.rangeClosed(1, uri.groupCount())
                        .mapToObj(uri::group)
                        .allMatch(number -> number == null || Decimals.isDecimal(number))) {
            throw new IllegalArgumentException("expected geo:lat,lon[;u=meters] in WGS 84");
        }
        return new ReportedLocation(
                new Location(Decimals.parse(uri.group(2)), Decimals.parse(uri.group(1))),
                uri.group(4) == null ? 0 : Float.parseFloat(uri.group(4)),
                OptionalLong.empty());
    }

    /**
     * Parses the payload of a PUBLISH to {@code hereabouts/location}. The payload is a location that
     * {@link #readLocation} accepts, an OwnTracks message, or empty to clear the location.
     *
     * @return empty for an OwnTracks message that is not of type {@code location}, or that has
     *     {@linkplain Location#isNoFix no fix}
     */
    public static Optional<Report> readReport(String payload) {
        if (payload.isEmpty()) {
            return Optional.of(new Report(null));
        }
        JsonNode json = payload.strip().startsWith("{") ? json(limited(payload)) : MissingNode.getInstance();
        if (!json.has("_type")) {
            return Optional.of(new Report(readReported(payload)));
        }
        if (!json.path("_type").asText().equals("location")) {
            return Optional.empty();
        }
        JsonNode seconds = json.path("tst");
        if (!json.path("lon").isNumber()
                || !json.path("lat").isNumber()
                || !(seconds.isMissingNode() || (seconds.isNumber() && Math.abs(seconds.doubleValue()) < 1e15))) {
            throw new IllegalArgumentException("expected numbers in lon, lat and tst");
        }
        var location =
                new Location(json.path("lon").doubleValue(), json.path("lat").doubleValue());
        if (location.isNoFix()) {
            return Optional.empty();
        }
        return Optional.of(new Report(new ReportedLocation(
                location,
                json.path("acc").floatValue(),
                seconds.isNumber()
                        ? OptionalLong.of(Math.round(seconds.doubleValue() * 1_000))
                        : OptionalLong.empty())));
    }

    private static Geometry geometry(String text) {
        return text.startsWith("{") ? GeometryCodec.readFeatures(json(text)) : GeometryCodec.readEwkt(text);
    }

    private static JsonNode json(String text) {
        try {
            return JsonMappers.STRICT.readTree(text);
        } catch (JsonProcessingException e) {
            throw new IllegalArgumentException(
                    "malformed JSON"
                            + (e.getLocation() == null
                                    ? ""
                                    : " at column " + e.getLocation().getColumnNr()),
                    e);
        }
    }

    private static String limited(String text) {
        int bytes = text.getBytes(StandardCharsets.UTF_8).length;
        if (bytes > MAX_BYTES) {
            throw new IllegalArgumentException("has " + bytes + " bytes, the limit is " + MAX_BYTES);
        }
        return text;
    }
}
