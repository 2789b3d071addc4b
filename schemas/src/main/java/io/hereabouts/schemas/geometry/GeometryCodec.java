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
 * Reads and writes geometries as WKT (OGC 06-103r4 §7) and GeoJSON (RFC 7946 §3.1), in lon/lat WGS 84. Readers take
 * untrusted input and check its syntax only: {@link io.hereabouts.model.entity.GeometryRules} decides validity. No
 * state.
 */
public final class GeometryCodec {

    /** Bounds the recursion of the readers; the WKT of a MULTIPOLYGON has 3 levels. */
    private static final int MAX_DEPTH = 32;

    private static final GeometryFactory FACTORY = new GeometryFactory();
    private static final Pattern SRID = Pattern.compile("^\\s*SRID\\s*=\\s*(\\d+)\\s*;", Pattern.CASE_INSENSITIVE);

    /** A word that begins like a number. JTS would read it as Java does, also {@code 13d} and {@code 0x1p3}. */
    private static final Pattern NUMBER = Pattern.compile("[\\d+.-][\\w+.-]*+");

    /** Makes the writer keep all digits; by default it rounds to 16 decimals, which near 0° is another place. */
    private static final PrecisionModel EVERY_DIGIT = new PrecisionModel() {
        private static final long serialVersionUID = 1L;

        @Override
        public int getMaximumSignificantDigits() {
            return 40;
        }
    };

    private GeometryCodec() {}

    /**
     * Reads exactly one geometry in WKT; Z and M are kept.
     *
     * @throws IllegalArgumentException saying what is wrong
     */
    public static Geometry readWkt(String wkt) {
        int depth = 0;
        for (int i = 0; i < wkt.length(); i++) {
            char c = wkt.charAt(i);
            if (c == '#') {
                // JTS would skip the rest of the line, in which closing parentheses could hide the real depth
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
                    throw new ParseException("something follows the geometry");
                }
            }
            return geometry;
        } catch (IOException | ParseException | RuntimeException e) {
            // WKTReader answers some malformed positions with an assertion of its own
            throw new IllegalArgumentException("not WKT: " + e.getMessage(), e);
        }
    }

    /** As {@link #readWkt}, but accepts the {@code SRID=4326;} that PostGIS writes in front. */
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

    /** The WKT of a geometry in two dimensions, with every digit. */
    public static String writeWkt(Geometry geometry) {
        WKTWriter writer = new WKTWriter(2);
        writer.setPrecisionModel(EVERY_DIGIT);
        return writer.write(geometry);
    }

    /**
     * Reads a GeoJSON geometry; what a position has beyond lon and lat is ignored. Unlike JTS' reader, it does not take
     * a missing number for 0.
     *
     * @throws IllegalArgumentException saying what is wrong
     */
    public static Geometry readGeoJson(JsonNode node) {
        return geometry(node, 0);
    }

    /** As {@link #readGeoJson}; a Feature stands for its geometry, a FeatureCollection for the collection of those. */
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
            throw new IllegalArgumentException("ring has " + positions.length + " positions, expected at least four");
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
        if (!node.isArray()
                || node.size() < 2
                || !node.get(0).isNumber()
                || !node.get(1).isNumber()) {
            String text = node.toString();
            throw new IllegalArgumentException("expected a position [lon, lat], found "
                    + (text.length() > 60 ? text.substring(0, 57) + "..." : text));
        }
        return new CoordinateXY(node.get(0).doubleValue(), node.get(1).doubleValue());
    }

    private static <T> T[] parts(JsonNode list, Function<JsonNode, T> part, IntFunction<T[]> array) {
        T[] parts = array.apply(list.size());
        Arrays.setAll(parts, i -> part.apply(list.get(i)));
        return parts;
    }

    /** Writes a geometry of RFC 7946 §3.1 in two dimensions, with every digit. */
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
