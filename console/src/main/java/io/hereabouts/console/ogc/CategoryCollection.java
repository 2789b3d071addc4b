package io.hereabouts.console.ogc;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.TextNode;
import io.hereabouts.model.entity.Category;
import io.hereabouts.model.entity.EntityProperties;
import io.hereabouts.model.entity.PhysicalEntity;
import java.util.ArrayList;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.OptionalLong;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.locationtech.jts.geom.Envelope;

/**
 * The OGC collection of the entities in one top-level category, such as {@code road}, in one world version. Its
 * features have the same properties that {@code world export} writes. The collection shares the entity objects with the
 * world index, and adds two references for each entity. Thread-safe.
 */
final class CategoryCollection extends FeatureCollection {

    /**
     * The category names that cannot be used as a collection id: the id of the {@link StateCollection}, and the names
     * that cannot be a segment of a URL (RFC 3986, 5.2.4).
     */
    private static final Set<String> RESERVED = Set.of(StateCollection.ID, ".", "..");

    /**
     * The suffix that turns a reserved category name into a collection id. A category cannot contain a plus sign, so
     * the result never collides with another category.
     */
    private static final String SUFFIX = "+world";

    private final String category;
    private final List<PhysicalEntity> entities = new ArrayList<>();
    private final List<String> ids = new ArrayList<>();
    private final Envelope extent = new Envelope();
    private @Nullable Fields fields;

    private CategoryCollection(String category) {
        this.category = category;
    }

    /**
     * Returns a collection for each top-level category, by the collection's id. Runs in linear time.
     *
     * @param entities all entities of the world model, sorted by id
     */
    static SortedMap<String, FeatureCollection> allOf(Iterable<PhysicalEntity> entities) {
        SortedMap<String, CategoryCollection> byId = new TreeMap<>();
        for (PhysicalEntity entity : entities) {
            entity.categories().stream()
                    .map(Category::topLevel)
                    .distinct()
                    .forEach(top -> byId.computeIfAbsent(idOf(top), id -> new CategoryCollection(top))
                            .add(entity));
        }
        return Collections.unmodifiableSortedMap(byId);
    }

    private static String idOf(String category) {
        return RESERVED.contains(category) ? category + SUFFIX : category;
    }

    private void add(PhysicalEntity entity) {
        entities.add(entity);
        ids.add(entity.id().value());
        extent.expandToInclude(entity.geometry().getEnvelopeInternal());
    }

    @Override
    String id() {
        return idOf(category);
    }

    @Override
    String description() {
        return "The entities of the world model in the category " + category;
    }

    @Override
    int size() {
        return entities.size();
    }

    @Override
    Stream<Item> from(String id) {
        int found = Collections.binarySearch(ids, id);
        return entities.subList(found < 0 ? -found - 1 : found, entities.size()).stream()
                .map(entity -> new Item(
                        entity.id().value(), entity.geometry(), OptionalLong.empty(), () -> properties(entity)));
    }

    @Override
    Envelope extent() {
        return extent.copy();
    }

    @Override
    synchronized Fields fields() {
        if (fields == null) {
            fields = new Fields(Map.of(EntityProperties.CATEGORIES, Fields.Type.TEXT_LIST), from(""));
        }
        return fields;
    }

    /**
     * Returns no fields. They would be needed only to convert values, and all properties in the world model are already
     * strings.
     */
    @Override
    Fields knownFields() {
        return new Fields(Map.of(), Stream.empty());
    }

    private static Map<String, JsonNode> properties(PhysicalEntity entity) {
        Map<String, JsonNode> properties = new LinkedHashMap<>();
        ArrayNode categories = JsonNodeFactory.instance.arrayNode();
        entity.categories().forEach(category -> categories.add(category.path()));
        properties.put(EntityProperties.CATEGORIES, categories);
        Map<String, String> values = entity.properties().sorted();
        values.forEach((name, value) -> {
            String column = name;
            if (Fields.isReserved(name)) {
                do {
                    column = "properties." + column;
                } while (values.containsKey(column));
            }
            properties.put(column, TextNode.valueOf(value));
        });
        return properties;
    }
}
