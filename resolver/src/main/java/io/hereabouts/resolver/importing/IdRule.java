package io.hereabouts.resolver.importing;

import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Where an entity's id comes from. Immutable.
 *
 * @param property the property or column, or null for the feature's own id
 * @param prefix put before it, such as {@code district/}; may be empty
 * @param numbered true if the id is the feature's number in its file, from 1; needs a prefix and no property
 */
public record IdRule(@Nullable String property, String prefix, boolean numbered) {

    public IdRule {
        if (numbered && property != null) {
            throw new IllegalArgumentException("ids are numbered or come from a property, not both");
        }
        if (numbered && prefix.isEmpty()) {
            throw new IllegalArgumentException(
                    "numbered ids need a prefix (--id-prefix), or the entities of two files would replace each other");
        }
    }

    /** Not numbered. */
    public IdRule(@Nullable String property, String prefix) {
        this(property, prefix, false);
    }

    /** The {@code id} member of a GeoJSON Feature. */
    public static IdRule ofFeature() {
        return new IdRule(null, "");
    }

    /** A property or column. */
    public static IdRule ofProperty(String property) {
        return new IdRule(property, "");
    }

    /** The same id with something put before it. */
    public IdRule withPrefix(String before) {
        return new IdRule(property, before, numbered);
    }

    /** True if the id is the one that the format gives the feature. */
    public boolean takesFeatureId() {
        return property == null && !numbered;
    }

    /** The id, or null if the feature has none. */
    @Nullable
    String apply(long number, @Nullable String featureId, Map<String, String> properties) {
        if (numbered) {
            return prefix + number;
        }
        String id = property == null ? featureId : properties.get(property);
        return id == null || id.isEmpty() ? null : prefix + id;
    }

    /** What the feature's properties say besides its id. */
    Map<String, String> others(Map<String, String> properties) {
        if (property == null || !properties.containsKey(property)) {
            return properties;
        }
        Map<String, String> others = new HashMap<>(properties);
        others.remove(property);
        return others;
    }

    /** The prefix, if there is one. */
    public List<String> prefixes() {
        return prefix.isEmpty() ? List.of() : List.of(prefix);
    }

    /** Why a feature has no id, for messages. */
    String whyNone() {
        return property == null
                ? "the feature has none; use --id PROPERTY or --number-ids"
                : "property '" + property + "' is missing or empty";
    }
}
