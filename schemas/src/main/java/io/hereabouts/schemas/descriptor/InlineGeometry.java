package io.hereabouts.schemas.descriptor;

import com.fasterxml.jackson.databind.JsonNode;
import io.hereabouts.model.entity.Antimeridian;
import io.hereabouts.model.entity.GeometryRules;
import io.hereabouts.model.neighborhood.InvalidDescriptorException;
import io.hereabouts.model.neighborhood.Reference;
import io.hereabouts.schemas.geometry.GeometryCodec;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.locationtech.jts.geom.CoordinateFilter;
import org.locationtech.jts.geom.CoordinateXY;
import org.locationtech.jts.geom.Geometry;
import org.locationtech.jts.geom.GeometryCollection;
import org.locationtech.jts.geom.GeometryFactory;
import org.locationtech.jts.geom.TopologyException;

/**
 * Reads geometries inside a descriptor: checks them, drops Z and M, and normalises them so that equal ones have equal
 * text.
 */
final class InlineGeometry {

    /** Degrees that are taken for 0: about a tenth of a nanometre. */
    private static final double EPSILON = 1e-15;

    private InlineGeometry() {}

    static Reference fromWkt(JsonNode node, String path) throws InvalidDescriptorException {
        if (!node.isTextual()) {
            throw new InvalidDescriptorException(path, "expected WKT, found " + DescriptorParser.brief(node));
        }
        try {
            return canonical(GeometryCodec.readWkt(node.textValue()), path);
        } catch (IllegalArgumentException e) {
            throw new InvalidDescriptorException(path, String.valueOf(e.getMessage()));
        }
    }

    static Reference fromGeoJson(JsonNode node, String path) throws InvalidDescriptorException {
        if (!node.isObject()) {
            throw new InvalidDescriptorException(
                    path, "expected a GeoJSON geometry, found " + DescriptorParser.brief(node));
        }
        try {
            return canonical(geometryOf(node), path);
        } catch (IllegalArgumentException e) {
            throw new InvalidDescriptorException(path, "not a GeoJSON geometry: " + e.getMessage());
        }
    }

    /** A Feature stands for its geometry, and a FeatureCollection for the collection of its Features' geometries. */
    private static Geometry geometryOf(JsonNode node) {
        String type = node.path("type").asText();
        if (!type.equals("FeatureCollection")) {
            return GeometryCodec.readGeoJson(type.equals("Feature") ? node.path("geometry") : node);
        }
        List<Geometry> parts = new ArrayList<>();
        node.path("features").forEach(feature -> parts.add(GeometryCodec.readGeoJson(feature.path("geometry"))));
        return new GeometryFactory().createGeometryCollection(parts.toArray(Geometry[]::new));
    }

    private static Reference canonical(Geometry sent, String path) throws InvalidDescriptorException {
        sent.apply((CoordinateFilter) c -> c.setCoordinate(new CoordinateXY(snapToZero(c.x), snapToZero(c.y))));
        sent.geometryChanged();
        Geometry geometry = cut(Antimeridian.snapped(sent), path);
        Optional<String> problem = GeometryRules.problem(geometry);
        if (problem.isPresent()) {
            throw new InvalidDescriptorException(path, problem.get());
        }
        return new Reference.ToGeometry(GeometryCodec.writeWkt(geometry.norm()));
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
    private static double snapToZero(double degrees) {
        return Math.abs(degrees) < EPSILON ? 0 : degrees;
    }
}
