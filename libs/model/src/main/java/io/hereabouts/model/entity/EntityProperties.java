package io.hereabouts.model.entity;

import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.regex.Pattern;

/**
 * The named text attributes of a physical entity, such as {@code name=Main Street}. Immutable.
 *
 * <p>An invalid property does not make the entity invalid. The constructor omits these properties without an error:
 *
 * <ul>
 *   <li>a property whose name or value is empty;
 *   <li>a property that contains an unpaired surrogate, or a control character other than tab and line break;
 *   <li>the property {@value #CATEGORIES}, because that name is reserved for the entity's categories;
 *   <li>properties that exceed the limit of {@value #MAX_PROPERTIES} properties or of {@value #MAX_CHARACTERS}
 *       characters for all names and values. Properties are counted in the order of their names.
 * </ul>
 *
 * @param values the values by property name, unordered
 */
public record EntityProperties(Map<String, String> values) {

    /**
     * The reserved property name for an entity's categories, in formats that store categories and properties together.
     */
    public static final String CATEGORIES = "categories";

    public static final EntityProperties NONE = new EntityProperties(Map.of());

    private static final int MAX_PROPERTIES = 256;

    /** The maximum length of all names and values together. */
    public static final int MAX_CHARACTERS = 16_384;

    private static final Pattern CONTROLS = Pattern.compile("[\\p{Cc}&&[^\\t\\n\\r]]++");

    private static final List<String> NAMING_PROPERTIES = List.of("name", "title", "label");

    /**
     * Matches keys whose last word is "name", such as {@code stop_name} and {@code siteName}. Keys with a colon are
     * excluded, because a key such as OpenStreetMap's {@code source:alt_name} does not name the entity itself.
     */
    private static final Pattern COMPOUND_NAME = Pattern.compile("[^:]*(?:[ _-](?i:name)|\\p{Ll}Name)");

    /** Matches keys that usually name the entity's surroundings or owner, or give a secondary name. */
    private static final Pattern SECONDARY_NAME = Pattern.compile("(?i)(city|town|district|county|region|province|state"
            + "|country|street|agency|operator|owner|alt|old|file)[ _-]?name");

    public EntityProperties {
        // Map.copyOf needs less than half the memory of a sorted map.
        values = Map.copyOf(areAllKept(values) ? values : kept(values));
    }

    /** Like the constructor, but a control character in a value becomes a space, so that the value is not omitted. */
    public static EntityProperties withSpacesForControls(Map<String, String> values) {
        EntityProperties plain = new EntityProperties(values);
        if (plain.values.size() == values.size()) {
            return plain;
        }
        Map<String, String> spaced = new HashMap<>();
        values.forEach((name, value) -> {
            if (!value.isEmpty() && !plain.values.containsKey(name)) {
                spaced.put(name, CONTROLS.matcher(value).replaceAll(" ").strip());
            }
        });
        if (spaced.isEmpty()) {
            return plain;
        }
        spaced.putAll(plain.values);
        return new EntityProperties(spaced);
    }

    private static boolean areAllKept(Map<String, String> values) {
        long characters = 0;
        for (Map.Entry<String, String> property : values.entrySet()) {
            characters += property.getKey().length() + property.getValue().length();
            if (characters > MAX_CHARACTERS || !isKept(property)) {
                return false;
            }
        }
        return values.size() <= MAX_PROPERTIES;
    }

    private static Map<String, String> kept(Map<String, String> values) {
        Map<String, String> kept = new HashMap<>();
        int characters = 0;
        for (Map.Entry<String, String> property : new TreeMap<>(values).entrySet()) {
            int length = property.getKey().length() + property.getValue().length();
            if (kept.size() < MAX_PROPERTIES && characters + length <= MAX_CHARACTERS && isKept(property)) {
                kept.put(property.getKey(), property.getValue());
                characters += length;
            }
        }
        return kept;
    }

    private static boolean isKept(Map.Entry<String, String> property) {
        return !property.getKey().equals(CATEGORIES) && isText(property.getKey()) && isText(property.getValue());
    }

    private static boolean isText(String text) {
        for (int i = 0; i < text.length(); i++) {
            char c = text.charAt(i);
            if (Character.isISOControl(c) && c != '\t' && c != '\n' && c != '\r') {
                return false;
            }
        }
        return !text.isEmpty() && Utf16.unpairedSurrogate(text) < 0;
    }

    /**
     * Returns the name under which the entity is shown to people.
     *
     * <p>The result is the value of the first of these properties that exists, ignoring case: {@code name},
     * {@code title}, {@code label}, or a property whose last word is "name", such as {@code stop_name} or
     * {@code siteName}. Among several properties of that last kind, the first key in sort order is used, but keys
     * such as {@code city_name} and {@code owner_name} come last. A property that is only white space is ignored.
     *
     * @return empty if there is no such property
     */
    public Optional<String> displayName() {
        String name = values.getOrDefault("name", "");
        if (!name.isBlank()) {
            return Optional.of(name);
        }
        return values.keySet().stream()
                .filter(key ->
                        precedence(key) >= 0 && !values.getOrDefault(key, "").isBlank())
                .min(Comparator.comparingInt(EntityProperties::precedence).thenComparing(Comparator.naturalOrder()))
                .map(values::get);
    }

    /** Ranks a property as a source of the display name. Returns 0 for the best, and -1 if the property is no name. */
    private static int precedence(String key) {
        String lower = key.toLowerCase(Locale.ROOT);
        if (NAMING_PROPERTIES.contains(lower)) {
            return NAMING_PROPERTIES.indexOf(lower);
        }
        if (!lower.endsWith("name") || !COMPOUND_NAME.matcher(key).matches()) {
            return -1;
        }
        return NAMING_PROPERTIES.size() + (SECONDARY_NAME.matcher(key).matches() ? 1 : 0);
    }

    /** Returns a copy of the properties, sorted by name. */
    public SortedMap<String, String> sorted() {
        return new TreeMap<>(values);
    }
}
