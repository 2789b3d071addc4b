package io.hereabouts.world.importing;

import com.fasterxml.jackson.databind.JsonNode;
import io.hereabouts.schemas.geometry.GeometryCodec;
import io.hereabouts.schemas.record.JsonProperties;
import io.hereabouts.table.Ids;
import io.hereabouts.table.ReferenceSystem;
import java.util.Map;
import java.util.Set;
import org.locationtech.jts.geom.Geometry;

/**
 * The conversion of a parsed GeoJSON Feature (RFC 7946 §3.2) to a {@link RawFeature}. A bare geometry is accepted as a
 * Feature too. Stateless.
 */
final class GeoJsonFeature {

    private static final Set<String> GEOMETRY_TYPES = Set.of(
            "Point", "MultiPoint", "LineString", "MultiLineString", "Polygon", "MultiPolygon", "GeometryCollection");

    private GeoJsonFeature() {}

    static boolean isGeometry(String type) {
        return GEOMETRY_TYPES.contains(type);
    }

    static boolean isFeatureOrGeometry(JsonNode node) {
        String type = node.path("type").asText();
        return type.equals("Feature") || (isGeometry(type) && (node.has("coordinates") || node.has("geometries")));
    }

    /** Converts a Feature. Its coordinates are in {@code system}, unless the Feature names another system. */
    static RawFeature read(String position, JsonNode node, ReferenceSystem system) {
        JsonNode named = node.path("id");
        String id = named.isNumber()
                ? Ids.canonical(JsonProperties.text(named))
                : named.isValueNode() && !named.isNull() ? JsonProperties.text(named) : null;
        Map<String, String> properties = JsonProperties.texts(node.path("properties"));
        // An entity cannot have a property without a name, so it must not be guessed as the id either.
        properties.remove("");
        boolean isBare = isGeometry(node.path("type").asText());
        if (!isBare && !node.path("type").asText().equals("Feature")) {
            return RawFeature.bad(position, id, properties, "expected a Feature");
        }
        if (!isBare && !node.hasNonNull("geometry")) {
            return RawFeature.without(
                    RawFeature.Kind.NO_GEOMETRY,
                    position,
                    id,
                    properties,
                    node.has("geometry") ? "geometry is null" : "no geometry");
        }
        try {
            return RawFeature.of(position, id, properties, geometry(node, system));
        } catch (IllegalArgumentException e) {
            return RawFeature.bad(position, id, properties, String.valueOf(e.getMessage()));
        }
    }

    /**
     * Returns a geometry, or the geometry of a Feature, in longitude and latitude.
     *
     * @throws IllegalArgumentException if the geometry is malformed, or cannot be converted
     */
    static Geometry geometry(JsonNode node, ReferenceSystem inherited) {
        JsonNode geometry = node.path("type").asText().equals("Feature") ? node.path("geometry") : node;
        // PostGIS's ST_AsGeoJSON writes the member "crs" into the geometry, so both places are checked.
        JsonNode crs = geometry.path("crs").isObject() ? geometry.path("crs") : node.path("crs");
        String name = crs.isObject() ? ReferenceSystem.nameIn(crs) : null;
        ReferenceSystem system = name == null
                ? inherited
                : ReferenceSystem.named(name)
                        .orElseThrow(() -> new IllegalArgumentException(ReferenceSystem.whyUnknown(name)));
        return system.toLonLat(GeometryCodec.readGeoJson(geometry));
    }
}
