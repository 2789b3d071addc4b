package io.hereabouts.console.world;

import com.fasterxml.jackson.annotation.JsonInclude;
import com.fasterxml.jackson.databind.JsonNode;
import io.hereabouts.console.http.Request;
import io.hereabouts.model.entity.Category;
import io.hereabouts.model.entity.EntityId;
import io.hereabouts.model.entity.EntityProperties;
import io.hereabouts.model.entity.PhysicalEntity;
import io.hereabouts.runtime.http.HttpStatusException;
import io.hereabouts.runtime.http.QueryParameters;
import io.hereabouts.schemas.geometry.GeometryCodec;
import io.hereabouts.schemas.record.JsonProperties;
import io.hereabouts.world.importing.ValidatedGeometry;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SortedSet;
import java.util.TreeSet;
import java.util.function.UnaryOperator;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import org.locationtech.jts.geom.Geometry;

/**
 * An entity or a bare geometry as a GeoJSON Feature, with the foreign members {@code categories} and {@code name}.
 *
 * @param name the display name, which is derived from the properties
 */
public record EntityFeature(
        String type,
        @Nullable String id,
        @JsonInclude(JsonInclude.Include.NON_NULL) @Nullable String name,
        @Nullable Geometry geometry,
        List<String> categories,
        Map<String, String> properties) {

    /**
     * The members that a Feature in a request may have. Other members are rejected, because they would not be stored.
     * {@code name} and {@code bbox} are accepted but ignored, because they are derived values.
     */
    private static final List<String> MEMBERS =
            List.of("type", "id", "name", "geometry", "categories", "properties", "bbox");

    public static EntityFeature of(PhysicalEntity entity) {
        return new EntityFeature(
                "Feature",
                entity.id().value(),
                entity.properties().displayName().orElse(null),
                entity.hasGeometry() ? entity.geometry() : null,
                entity.categories().stream().map(Category::path).toList(),
                entity.properties().sorted());
    }

    public static EntityFeature of(Geometry geometry) {
        return new EntityFeature("Feature", null, null, geometry, List.of(), Map.of());
    }

    /**
     * Converts a GeoJSON Feature into an entity, by the same rules as an import.
     *
     * @throws HttpStatusException 400 if the Feature is invalid, or if any part of it cannot be stored
     */
    static PhysicalEntity read(EntityId id, JsonNode feature) {
        require(feature.path("type").asText().equals("Feature"), "type: expected 'Feature'");
        requireOnly(MEMBERS, feature);
        require(
                !feature.hasNonNull("id") || feature.get("id").asText().equals(id.value()),
                "id: expected '" + id + "', as in the path");
        require(feature.has("geometry"), "geometry: is missing; null makes a moving entity");
        // 'world export' writes the categories among the properties, so they are accepted there too.
        JsonNode categories =
                feature.has("categories") ? feature.get("categories") : feature.at("/properties/categories");
        return new PhysicalEntity(
                id, geometry(feature.get("geometry")), categories(categories), properties(feature.path("properties")));
    }

    /**
     * Returns a function that copies an entity, and replaces each of {@code geometry}, {@code categories} and {@code
     * properties} if the body has that member.
     *
     * @throws HttpStatusException 400 if the body has any other member, or if any part of it cannot be stored
     */
    static UnaryOperator<PhysicalEntity> patch(JsonNode body) {
        require(body.isObject(), "body: expected one JSON object");
        requireOnly(List.of("geometry", "categories", "properties"), body);
        Optional<Geometry> geometry = Optional.ofNullable(body.get("geometry")).map(geoJson -> geometry(geoJson));
        Optional<SortedSet<Category>> categories =
                Optional.ofNullable(body.get("categories")).map(list -> categories(list));
        Optional<EntityProperties> properties =
                Optional.ofNullable(body.get("properties")).map(object -> properties(object));
        return entity -> new PhysicalEntity(
                entity.id(),
                geometry.orElse(entity.geometry()),
                categories.orElse(entity.categories()),
                properties.orElse(entity.properties()));
    }

    private static Geometry geometry(JsonNode geoJson) {
        return geoJson.isNull()
                ? PhysicalEntity.NO_GEOMETRY
                : Request.parsed("geometry", () -> ValidatedGeometry.ofSent(GeometryCodec.readGeoJson(geoJson)))
                        .geometry();
    }

    private static SortedSet<Category> categories(JsonNode list) {
        require(
                list.isArray() && !list.isEmpty() && list.valueStream().allMatch(JsonNode::isTextual),
                "categories: expected a list of at least one string");
        return Request.parsed(
                "categories",
                () -> list.valueStream()
                        .map(each -> Category.of(each.asText()))
                        .collect(Collectors.toCollection(TreeSet::new)));
    }

    private static EntityProperties properties(JsonNode object) {
        require(object.isObject() || object.isNull() || object.isMissingNode(), "properties: expected an object");
        Map<String, String> given = JsonProperties.texts(object);
        EntityProperties kept = new EntityProperties(given);
        given.forEach((name, value) -> require(
                kept.values().containsKey(name) || value.isEmpty() || name.equals(EntityProperties.CATEGORIES),
                "properties." + name + ": has a control character, or exceeds the limits of an entity"));
        return kept;
    }

    private static void requireOnly(List<String> members, JsonNode object) {
        object.fieldNames().forEachRemaining(name -> {
            if (!members.contains(name)) {
                throw QueryParameters.unknown("field", name, members);
            }
        });
    }

    private static void require(boolean holds, String otherwise) {
        if (!holds) {
            throw new HttpStatusException(400, otherwise);
        }
    }
}
