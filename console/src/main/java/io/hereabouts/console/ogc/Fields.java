package io.hereabouts.console.ogc;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.ObjectNode;
import java.util.Comparator;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.Stream;

/**
 * The names and types of the properties in a collection, which a GIS tool shows as the columns of a table. Immutable.
 *
 * <p>QGIS derives the columns from the first ten features, and ignores all other properties. GDAL does the same unless
 * it finds a JSON Schema. A collection therefore offers a {@link #schema}, and the first feature of its first page has
 * every property, with null for the missing values.
 */
final class Fields {

    /**
     * The maximum number of discovered fields. A limit is needed because devices choose the field names in their
     * payloads. This one stays below the 2,000 columns that a GeoPackage allows.
     */
    private static final int MAX_FIELDS = 1_900;

    private static final int MAX_NAME_LENGTH = 256;

    /** The number of names that are counted during a scan. Beyond it, the half with the fewest votes is forgotten. */
    private static final int MAX_CANDIDATES = 20_000;

    private record Candidate(Type type, double votes) {

        Candidate plus(Candidate other) {
            return new Candidate(type == other.type ? type : Type.TEXT, votes + other.votes);
        }
    }

    enum Type {
        TEXT,
        NUMBER,
        BOOLEAN,
        TIME,
        TEXT_LIST;

        static Type of(JsonNode value) {
            return switch (value.getNodeType()) {
                case NUMBER -> NUMBER;
                case BOOLEAN -> BOOLEAN;
                case ARRAY -> TEXT_LIST;
                default -> TEXT;
            };
        }
    }

    private final Map<String, Type> types;

    /**
     * Discovers the fields by scanning all features. A property whose values have different types gets the type
     * {@code TEXT}.
     *
     * <p>If there are too many names, those with the most votes are kept. Each feature has one vote, which is divided
     * among its properties, so a device with thousands of names cannot displace the few names of another device.
     *
     * @param fixed the fields that the collection always has; they come first
     */
    Fields(Map<String, Type> fixed, Stream<FeatureCollection.Item> items) {
        Map<String, Candidate> found = new HashMap<>();
        items.forEach(item -> {
            Map<String, JsonNode> properties = item.properties().get();
            properties.forEach((name, value) -> {
                if (!fixed.containsKey(name) && name.length() <= MAX_NAME_LENGTH) {
                    found.merge(name, new Candidate(Type.of(value), 1.0 / properties.size()), Candidate::plus);
                }
            });
            if (found.size() > MAX_CANDIDATES) {
                keepBest(found, MAX_CANDIDATES / 2);
            }
        });
        keepBest(found, MAX_FIELDS);
        this.types = new LinkedHashMap<>(fixed);
        new TreeMap<>(found).forEach((name, candidate) -> types.put(name, candidate.type()));
    }

    private static void keepBest(Map<String, Candidate> found, int count) {
        found.entrySet().stream()
                .sorted(Comparator.comparingDouble((Map.Entry<String, Candidate> each) ->
                                -each.getValue().votes())
                        .thenComparing(Map.Entry::getKey))
                .skip(count)
                .map(Map.Entry::getKey)
                .toList()
                .forEach(found::remove);
    }

    /**
     * Returns whether GIS tools use this column name themselves, so that a property with this name must be renamed. The
     * tools show the entity id in {@code id}, and a GeoPackage stores the row number in {@code fid} and the geometry in
     * {@code geom}.
     */
    static boolean isReserved(String name) {
        return name.equalsIgnoreCase("id") || name.equalsIgnoreCase("fid") || name.equalsIgnoreCase("geom");
    }

    /**
     * Returns the {@code properties} object of a feature. The value of a {@code TEXT} field is converted to a string.
     *
     * @param complete whether to add null for each field that the feature does not have
     */
    ObjectNode write(Map<String, JsonNode> values, boolean complete) {
        ObjectNode properties = JsonNodeFactory.instance.objectNode();
        if (complete) {
            types.keySet().forEach(properties::putNull);
        }
        values.forEach((name, value) ->
                properties.set(name, types.get(name) == Type.TEXT ? properties.textNode(value.asText()) : value));
        return properties;
    }

    /** Returns the JSON Schema of a GeoJSON Feature with these fields, in the dialect of OpenAPI 3.0. */
    ObjectNode schema() {
        ObjectNode feature = JsonNodeFactory.instance.objectNode().put("type", "object");
        ObjectNode properties = feature.putObject("properties")
                .putObject("properties")
                .put("type", "object")
                .putObject("properties");
        types.forEach((name, type) -> {
            // A name with a slash is left out, because GDAL would read it as a path. GDAL still finds such a field in
            // the first feature.
            if (!name.contains("/")) {
                describe(type, properties.putObject(name).put("nullable", true));
            }
        });
        return feature;
    }

    private static void describe(Type type, ObjectNode schema) {
        switch (type) {
            case TEXT -> schema.put("type", "string");
            case NUMBER -> schema.put("type", "number");
            case BOOLEAN -> schema.put("type", "boolean");
            case TIME -> schema.put("type", "string").put("format", "date-time");
            case TEXT_LIST -> schema.put("type", "array").putObject("items").put("type", "string");
        }
    }
}
