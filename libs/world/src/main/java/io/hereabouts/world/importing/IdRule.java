package io.hereabouts.world.importing;

import io.hereabouts.model.entity.Category;
import io.hereabouts.model.entity.PhysicalEntity;
import io.hereabouts.table.Ids;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * The rule that derives an entity id from a feature of an imported file. Immutable.
 *
 * @param property the property or column that contains the id; null to use the feature's own id or its number
 * @param prefix the text that is put before each id, such as {@code district/}; may be empty
 * @param numbered true if the id is the feature's position in the file, counted from 1; requires a prefix and no
 *     property
 * @param assigned whole ids that take precedence over the rule, by the position of the feature, counted from 0. The rule
 *     applies to null elements and beyond the end of the list. An empty string means that the id is unknown. The list
 *     is not copied, and must not be modified.
 */
public record IdRule(@Nullable String property, String prefix, boolean numbered, List<@Nullable String> assigned) {

    private static final int MAX_LISTED_PROPERTIES = 50;

    public IdRule {
        if (numbered && property != null) {
            throw new IllegalArgumentException("ids are numbered or come from a property, not both");
        }
        if (numbered && prefix.isEmpty()) {
            throw new IllegalArgumentException(
                    "numbered ids need a prefix (--id-prefix), or the entities of two files would replace each other");
        }
    }

    /** Creates a rule without assigned ids. */
    public IdRule(@Nullable String property, String prefix, boolean numbered) {
        this(property, prefix, numbered, List.of());
    }

    /** Creates a rule that reads ids from the features instead of numbering them. */
    public IdRule(@Nullable String property, String prefix) {
        this(property, prefix, false);
    }

    /** Returns the rule that uses the feature's own id, such as the {@code id} member of a GeoJSON Feature. */
    public static IdRule ofFeature() {
        return new IdRule(null, "");
    }

    /** Returns a rule that reads the id from the given property or column. */
    public static IdRule ofProperty(String property) {
        return new IdRule(property, "");
    }

    public IdRule withPrefix(String before) {
        return new IdRule(property, before, numbered, assigned);
    }

    public IdRule withAssigned(List<@Nullable String> ids) {
        return new IdRule(property, prefix, numbered, ids);
    }

    /** Returns true if this rule uses the feature's own id, and neither a property nor the feature's number. */
    public boolean takesFeatureId() {
        return property == null && !numbered;
    }

    /**
     * Returns the entity id of a feature, including the prefix, or null if the feature has no id.
     *
     * @param number the position of the feature in its file, counted from 1
     */
    @Nullable
    String apply(long number, @Nullable String featureId, Map<String, String> properties) {
        String kept = number <= assigned.size() ? assigned.get((int) number - 1) : null;
        if (kept != null) {
            return kept.isEmpty() ? null : kept;
        }
        if (numbered) {
            return prefix + number;
        }
        String id = property == null ? featureId : properties.get(property);
        return id == null || id.isEmpty() ? null : prefix + (property == null ? id : Ids.canonical(id));
    }

    /**
     * Returns the properties without the property {@code id}, if the entity id is taken from it. GIS tools would
     * mistake that property for the entity id. A property with any other name is kept, because filters and labels may
     * use it.
     */
    Map<String, String> withoutId(Map<String, String> properties) {
        if (!"id".equals(property)) {
            return properties;
        }
        Map<String, String> others = new HashMap<>(properties);
        others.remove(property);
        return others;
    }

    /**
     * Returns the id that a table gives today if version 4.2.0 has stored its cell as it was written: {@code gate/12}
     * for {@code gate/12.0} or {@code "gate/ 12"}. Returns any other id as it is.
     *
     * @param prefixes the id prefixes of the imported files
     */
    public static String respelled(String storedId, Collection<String> prefixes) {
        int start = 0;
        for (String prefix : prefixes) {
            start = storedId.startsWith(prefix) ? Math.max(start, prefix.length()) : start;
        }
        return storedId.substring(0, start)
                + Ids.canonical(storedId.substring(start).strip());
    }

    /**
     * Returns an imported entity with the id of a stored entity that has {@linkplain #respelled another spelling} of its
     * id. Returns empty if they have no top-level category in common, and are therefore different places.
     */
    public static Optional<PhysicalEntity> withIdOf(PhysicalEntity stored, PhysicalEntity imported) {
        return imported.categories().stream().anyMatch(each -> stored.isA(Category.of(each.topLevel())))
                ? Optional.of(new PhysicalEntity(
                        stored.id(), imported.geometry(), imported.categories(), imported.properties()))
                : Optional.empty();
    }

    /** Returns a list that contains the prefix, or an empty list if there is no prefix. */
    public List<String> prefixes() {
        return prefix.isEmpty() ? List.of() : List.of(prefix);
    }

    /** Returns the part of an error message that explains why this rule finds no id in a feature. */
    String whyNone(Map<String, String> properties) {
        String reason = property == null
                ? "the feature has none; use --id PROPERTY or --number-ids"
                : "property '" + property + "' is missing or empty";
        String names = properties.keySet().stream()
                .sorted()
                .limit(MAX_LISTED_PROPERTIES)
                .collect(Collectors.joining(", "));
        boolean isKnown = property != null && properties.containsKey(property);
        return isKnown || names.isEmpty() ? reason : reason + "; its properties are: " + names;
    }
}
