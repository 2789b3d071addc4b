package io.hereabouts.schemas.geometry;

import com.fasterxml.jackson.core.JsonGenerator;
import com.fasterxml.jackson.databind.JsonNode;
import io.hereabouts.model.text.Decimals;
import java.io.IOException;
import java.io.StringReader;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.function.Function;
import java.util.function.IntFunction;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.locationtech.jts.geom.Coordinate;
import org.locationtech.jts.geom.CoordinateXY;
import org.locationtech.jts.geom.Geometry;
import org.locationtech.jts.geom.GeometryCollection;
import org.locationtech.jts.geom.GeometryFactory;
import org.locationtech.jts.geom.LineString;
import org.locationtech.jts.geom.LinearRing;
import org.locationtech.jts.geom.Point;
import org.locationtech.jts.geom.Polygon;
import org.locationtech.jts.geom.PrecisionModel;
import org.locationtech.jts.io.ParseException;
import org.locationtech.jts.io.WKTReader;
import org.locationtech.jts.io.WKTWriter;

/**
 * Reads and writes geometries as WKT (OGC 06-103r4 §7) and GeoJSON (RFC 7946 §3.1), in WGS 84 lon/lat. The {@code read}
 * methods accept untrusted input, but check only its syntax. Use {@link io.hereabouts.model.entity.GeometryRules} to
 * check that the result is valid. Stateless.
 */
public final class GeometryCodec {

    /** The maximum nesting depth, which bounds the recursion of the parsers. The WKT of a MULTIPOLYGON has 3 levels. */
    private static final int MAX_DEPTH = 32;

    private static final GeometryFactory FACTORY = new GeometryFactory();
    private static final Pattern SRID = Pattern.compile("^\\s*SRID\\s*=\\s*(\\d+)\\s*;", Pattern.CASE_INSENSITIVE);

    /**
     * Matches a token that begins like a number. Such tokens are checked first, because JTS would accept Java-specific
     * forms such as {@code 13d} and {@code 0x1p3}.
     */
    private static final Pattern NUMBER = Pattern.compile("[\\d+.-][\\w+.-]*+");

    /**
     * A precision model that makes the WKT writer keep all digits. By default the writer rounds to 16 decimal places,
     * which changes coordinates near 0°.
     */
    private static final PrecisionModel EVERY_DIGIT = new PrecisionModel() {
        private static final long serialVersionUID = 1L;

        @Override
        public int getMaximumSignificantDigits() {
            return 40;
        }
    };

    private GeometryCodec() {}

    /**
     * Parses exactly one geometry in WKT, and keeps its Z and M values.
     *
     * @throws IllegalArgumentException if the text is malformed; the message gives the reason
     */
    public static Geometry readWkt(String wkt) {
        int depth = 0;
        for (int i = 0; i < wkt.length(); i++) {
            char c = wkt.charAt(i);
            if (c == '#') {
                // JTS would skip the rest of the line as a comment, and closing parentheses in that comment could hide
                // the real depth from this check.
                throw new IllegalArgumentException("not WKT: unexpected '#' at column " + (i + 1));
            }
            depth += c == '(' ? 1 : c == ')' ? -1 : 0;
            if (depth > MAX_DEPTH) {
                throw new IllegalArgumentException("nested deeper than " + MAX_DEPTH);
            }
        }
        try {
            for (Matcher number = NUMBER.matcher(wkt); number.find(); ) {
                if (!Decimals.isDecimal(number.group())) {
                    throw new ParseException("'" + number.group() + "' is not a number");
                }
            }
            StringReader text = new StringReader(wkt);
            Geometry geometry = new WKTReader().read(text);
            for (int c = text.read(); c >= 0; c = text.read()) {
                if (!Character.isWhitespace(c)) {
                    throw new ParseException("unexpected text after the geometry");
                }
            }
            return geometry;
        } catch (IOException | ParseException | RuntimeException e) {
            // RuntimeException is included because WKTReader fails an assertion on some malformed positions.
            throw new IllegalArgumentException("not WKT: " + e.getMessage(), e);
        }
    }

    /** Parses WKT like {@link #readWkt}, but also accepts the prefix {@code SRID=4326;} that PostGIS writes. */
    public static Geometry readEwkt(String ewkt) {
        Matcher srid = SRID.matcher(ewkt);
        if (!srid.find()) {
            return readWkt(ewkt);
        }
        if (!srid.group(1).equals("4326")) {
            throw new IllegalArgumentException("SRID " + srid.group(1) + " is not lon/lat WGS 84, which is 4326");
        }
        return readWkt(ewkt.substring(srid.end()));
    }

    /** Returns the WKT of a geometry in two dimensions, without rounding its coordinates. */
    public static String writeWkt(Geometry geometry) {
        WKTWriter writer = new WKTWriter(2);
        writer.setPrecisionModel(EVERY_DIGIT);
        return writer.write(geometry);
    }

    /**
     * Parses a GeoJSON geometry. Numbers after the longitude and latitude of a position are ignored. A missing
     * coordinate is an error, whereas JTS's reader would use 0.
     *
     * @throws IllegalArgumentException if the geometry is malformed; the message gives the reason
     */
    public static Geometry readGeoJson(JsonNode node) {
        return geometry(node, 0);
    }

    /**
     * Parses GeoJSON like {@link #readGeoJson}, but also accepts features. Returns the geometry of a Feature, and a
     * collection of the geometries of a FeatureCollection.
     */
    public static Geometry readFeatures(JsonNode node) {
        String type = node.path("type").asText();
        if (!type.equals("FeatureCollection")) {
            return readGeoJson(type.equals("Feature") ? node.path("geometry") : node);
        }
        List<Geometry> parts = new ArrayList<>();
        node.path("features").forEach(feature -> parts.add(readGeoJson(feature.path("geometry"))));
        return FACTORY.createGeometryCollection(parts.toArray(Geometry[]::new));
    }

    private static Geometry geometry(JsonNode node, int depth) {
        if (!node.isObject()) {
            throw new IllegalArgumentException(node.isNull() ? "geometry is null" : "geometry is not an object");
        }
        String type = node.path("type").asText();
        JsonNode list = node.path(type.equals("GeometryCollection") ? "geometries" : "coordinates");
        if (!list.isArray()) {
            throw new IllegalArgumentException("geometry '" + type + "' has no list of coordinates");
        }
        return switch (type) {
            case "Point" -> FACTORY.createPoint(position(list));
            case "LineString" -> line(list);
            case "Polygon" -> polygon(list);
            case "MultiPoint" -> FACTORY.createMultiPointFromCoords(positions(list));
            case "MultiLineString" ->
                FACTORY.createMultiLineString(parts(list, GeometryCodec::line, LineString[]::new));
            case "MultiPolygon" -> FACTORY.createMultiPolygon(parts(list, GeometryCodec::polygon, Polygon[]::new));
            case "GeometryCollection" -> {
                if (depth == MAX_DEPTH) {
                    throw new IllegalArgumentException("nested deeper than " + MAX_DEPTH);
                }
                yield FACTORY.createGeometryCollection(parts(list, part -> geometry(part, depth + 1), Geometry[]::new));
            }
            default -> throw new IllegalArgumentException("unknown geometry type '" + type + "'");
        };
    }

    private static LineString line(JsonNode list) {
        Coordinate[] positions = positions(list);
        if (positions.length == 1) {
            throw new IllegalArgumentException("line has one position, expected at least two");
        }
        return FACTORY.createLineString(positions);
    }

    private static Polygon polygon(JsonNode rings) {
        if (!rings.isArray()) {
            throw new IllegalArgumentException("polygon is not a list of rings");
        }
        if (rings.isEmpty()) {
            return FACTORY.createPolygon();
        }
        LinearRing[] holes = new LinearRing[rings.size() - 1];
        for (int i = 1; i < rings.size(); i++) {
            holes[i - 1] = ring(rings.get(i));
        }
        return FACTORY.createPolygon(ring(rings.get(0)), holes);
    }

    private static LinearRing ring(JsonNode list) {
        Coordinate[] positions = positions(list);
        if (positions.length < 4) {
            throw new IllegalArgumentException("ring has " + positions.length
                    + " positions, expected at least four, of which the last repeats the first");
        }
        Coordinate first = positions[0];
        if (!first.equals2D(positions[positions.length - 1])) {
            throw new IllegalArgumentException("ring is not closed, it begins at " + first.x + " " + first.y);
        }
        return FACTORY.createLinearRing(positions);
    }

    private static Coordinate[] positions(JsonNode list) {
        if (!list.isArray()) {
            throw new IllegalArgumentException("expected a list of positions");
        }
        return parts(list, GeometryCodec::position, Coordinate[]::new);
    }

    private static Coordinate position(JsonNode node) {
        if (!node.isArray() || !isFinite(node.path(0)) || !isFinite(node.path(1))) {
            String text = node.toString();
            throw new IllegalArgumentException("expected a position [lon, lat], found "
                    + (text.length() > 60 ? text.substring(0, 57) + "..." : text));
        }
        return new CoordinateXY(node.get(0).doubleValue(), node.get(1).doubleValue());
    }

    private static boolean isFinite(JsonNode node) {
        return node.isNumber() && Double.isFinite(node.doubleValue());
    }

    private static <T> T[] parts(JsonNode list, Function<JsonNode, T> part, IntFunction<T[]> array) {
        T[] parts = array.apply(list.size());
        Arrays.setAll(parts, i -> part.apply(list.get(i)));
        return parts;
    }

    /** Writes a geometry as GeoJSON (RFC 7946 §3.1) in two dimensions, without rounding its coordinates. */
    public static void writeGeoJson(Geometry geometry, JsonGenerator json) throws IOException {
        boolean mixed = geometry.getGeometryType().equals(Geometry.TYPENAME_GEOMETRYCOLLECTION);
        json.writeStartObject();
        json.writeStringField("type", geometry.getGeometryType());
        json.writeFieldName(mixed ? "geometries" : "coordinates");
        if (geometry instanceof GeometryCollection) {
            json.writeStartArray();
            for (int i = 0; i < geometry.getNumGeometries(); i++) {
                if (mixed) {
                    writeGeoJson(geometry.getGeometryN(i), json);
                } else {
                    writeCoordinates(geometry.getGeometryN(i), json);
                }
            }
            json.writeEndArray();
        } else {
            writeCoordinates(geometry, json);
        }
        json.writeEndObject();
    }

    private static void writeCoordinates(Geometry geometry, JsonGenerator json) throws IOException {
        if (geometry instanceof Point) {
            writePosition(geometry.getCoordinate(), json);
        } else if (geometry instanceof Polygon polygon) {
            json.writeStartArray();
            writePositions(polygon.getExteriorRing(), json);
            for (int i = 0; i < polygon.getNumInteriorRing(); i++) {
                writePositions(polygon.getInteriorRingN(i), json);
            }
            json.writeEndArray();
        } else {
            writePositions(geometry, json);
        }
    }

    private static void writePositions(Geometry line, JsonGenerator json) throws IOException {
        json.writeStartArray();
        for (Coordinate c : line.getCoordinates()) {
            writePosition(c, json);
        }
        json.writeEndArray();
    }

    private static void writePosition(Coordinate c, JsonGenerator json) throws IOException {
        json.writeStartArray();
        json.writeNumber(c.x);
        json.writeNumber(c.y);
        json.writeEndArray();
    }
}
