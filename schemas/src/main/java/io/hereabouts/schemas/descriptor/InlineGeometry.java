package io.hereabouts.schemas.descriptor;

import com.fasterxml.jackson.databind.JsonNode;
import io.hereabouts.model.entity.Antimeridian;
import io.hereabouts.model.entity.GeometryRules;
import io.hereabouts.model.neighborhood.InvalidDescriptorException;
import io.hereabouts.model.neighborhood.Reference;
import java.io.IOException;
import java.io.StringReader;
import java.util.Optional;
import org.locationtech.jts.geom.CoordinateFilter;
import org.locationtech.jts.geom.CoordinateXY;
import org.locationtech.jts.geom.Geometry;
import org.locationtech.jts.geom.GeometryCollection;
import org.locationtech.jts.geom.PrecisionModel;
import org.locationtech.jts.geom.TopologyException;
import org.locationtech.jts.io.ParseException;
import org.locationtech.jts.io.WKTReader;
import org.locationtech.jts.io.WKTWriter;
import org.locationtech.jts.io.geojson.GeoJsonReader;

/**
 * Reads geometries inside a descriptor: checks them, drops Z and M, and normalises them so that equal ones have equal
 * text.
 */
final class InlineGeometry {

    /** How deep parentheses may be nested, since the reader recurses; a MULTIPOLYGON has 3 levels. */
    private static final int MOST_NESTED = 32;

    /** Degrees that are taken for 0: about a tenth of a nanometre. */
    private static final double NOTHING = 1e-15;

    /** Makes the writer keep all digits; by default it rounds to 16 decimals, which near 0° is another place. */
    private static final PrecisionModel EVERY_DIGIT = new PrecisionModel() {
        private static final long serialVersionUID = 1L;

        @Override
        public int getMaximumSignificantDigits() {
            return 40;
        }
    };

    private InlineGeometry() {}

    static Reference fromWkt(JsonNode node, String path) throws InvalidDescriptorException {
        if (!node.isTextual()) {
            throw new InvalidDescriptorException(path, "expected WKT, found " + DescriptorParser.brief(node));
        }
        if (isNestedTooDeep(node.textValue())) {
            throw new InvalidDescriptorException(path, "nested deeper than " + MOST_NESTED);
        }
        try {
            StringReader text = new StringReader(node.textValue());
            Geometry geometry = new WKTReader().read(text);
            for (int c = text.read(); c >= 0; c = text.read()) {
                if (!Character.isWhitespace(c)) {
                    throw new InvalidDescriptorException(path, "not WKT: something follows the geometry");
                }
            }
            return checked(geometry, path);
        } catch (IOException | ParseException | RuntimeException e) {
            // WKTReader answers some malformed positions with an assertion of its own
            throw new InvalidDescriptorException(path, "not WKT: " + e.getMessage());
        }
    }

    private static boolean isNestedTooDeep(String wkt) {
        int depth = 0;
        for (int i = 0; i < wkt.length() && depth <= MOST_NESTED; i++) {
            char c = wkt.charAt(i);
            depth += c == '(' ? 1 : c == ')' ? -1 : 0;
        }
        return depth > MOST_NESTED;
    }

    static Reference fromGeoJson(JsonNode node, String path) throws InvalidDescriptorException {
        if (!node.isObject()) {
            throw new InvalidDescriptorException(
                    path, "expected a GeoJSON geometry, found " + DescriptorParser.brief(node));
        }
        for (JsonNode coordinates : node.findValues("coordinates")) {
            if (!coordinates.isEmpty()) {
                checkPositions(coordinates, path);
            }
        }
        try {
            return checked(new GeoJsonReader().read(node.toString()), path);
        } catch (ParseException | RuntimeException e) {
            // GeoJsonReader answers some malformed coordinates with ClassCastException or NullPointerException
            throw new InvalidDescriptorException(path, "not a GeoJSON geometry: " + e.getMessage());
        }
    }

    /** The reader would take a number that is missing for 0 (RFC 7946 §3.1.1 asks for two or more). */
    private static void checkPositions(JsonNode list, String path) throws InvalidDescriptorException {
        if (list.path(0).isArray()) {
            for (JsonNode part : list) {
                checkPositions(part, path);
            }
        } else if (!list.path(0).isNumber() || !list.path(1).isNumber()) {
            throw new InvalidDescriptorException(
                    path, "expected a position [lon, lat], found " + DescriptorParser.brief(list));
        }
    }

    private static Reference checked(Geometry sent, String path) throws InvalidDescriptorException {
        sent.apply((CoordinateFilter) c -> c.setCoordinate(new CoordinateXY(settled(c.x), settled(c.y))));
        sent.geometryChanged();
        Geometry geometry = cut(sent, path);
        Optional<String> problem = GeometryRules.problem(geometry);
        if (problem.isPresent()) {
            throw new InvalidDescriptorException(path, problem.get());
        }
        WKTWriter writer = new WKTWriter(2);
        writer.setPrecisionModel(EVERY_DIGIT);
        return new Reference.ToGeometry(writer.write(geometry.norm()));
    }

    /** Cuts what crosses the antimeridian there, as an import does; a collection part by part. */
    private static Geometry cut(Geometry geometry, String path) throws InvalidDescriptorException {
        if (geometry.getClass() == GeometryCollection.class) {
            Geometry[] parts = new Geometry[geometry.getNumGeometries()];
            for (int i = 0; i < parts.length; i++) {
                parts[i] = cut(geometry.getGeometryN(i), path);
            }
            return geometry.getFactory().createGeometryCollection(parts);
        }
        if (!Antimeridian.isUncut(geometry)) {
            return geometry;
        }
        try {
            Geometry unrolled = Antimeridian.unrolled(geometry);
            Optional<String> problem = GeometryRules.invalidity(unrolled);
            if (problem.isPresent()) {
                throw new InvalidDescriptorException(path, problem.get());
            }
            return Antimeridian.cut(unrolled);
        } catch (IllegalArgumentException | TopologyException e) {
            throw new InvalidDescriptorException(path, String.valueOf(e.getMessage()));
        }
    }

    /**
     * Turns -0 and what is next to nothing into 0: the first is the same place with another text, the second has a very
     * long text.
     */
    private static double settled(double degrees) {
        return Math.abs(degrees) < NOTHING ? 0 : degrees;
    }
}
