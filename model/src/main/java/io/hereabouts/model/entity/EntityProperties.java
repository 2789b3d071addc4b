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
 * What is known of a physical entity besides its geometry and categories, such as its name: texts by property name. An
 * entity is not refused for a property that cannot be kept; the property is left out. That happens to:
 *
 * <ul>
 *   <li>an empty name or value;
 *   <li>text with a control character other than tab and line break, or with a surrogate without its other half;
 *   <li>the name {@value #CATEGORIES}, which means the entity's categories wherever both are written together;
 *   <li>what does not fit into {@value #MAX_PROPERTIES} properties and {@value #MAX_CHARACTERS} characters, names included, when
 *       taken in the order of names.
 * </ul>
 *
 * <p>Immutable.
 *
 * @param values by name, in no order
 */
public record EntityProperties(Map<String, String> values) {

    /** The name of the entity's categories wherever they are written together with its properties. */
    public static final String CATEGORIES = "categories";

    /** None at all. */
    public static final EntityProperties NONE = new EntityProperties(Map.of());

    private static final int MAX_PROPERTIES = 256;
    private static final int MAX_CHARACTERS = 16_384;

    private static final List<String> NAMING_PROPERTIES = List.of("name", "title", "label");

    /** A key with a colon, such as OpenStreetMap's {@code source:alt_name}, is about something else than the entity. */
    private static final Pattern COMPOUND_NAME = Pattern.compile("[^:]*(?:[ _-](?i:name)|\\p{Ll}Name)");

    public EntityProperties {
        Map<String, String> kept = new HashMap<>();
        int characters = 0;
        for (Map.Entry<String, String> property : new TreeMap<>(values).entrySet()) {
            int length = property.getKey().length() + property.getValue().length();
            if (kept.size() < MAX_PROPERTIES && characters + length <= MAX_CHARACTERS && isKept(property)) {
                kept.put(property.getKey(), property.getValue());
                characters += length;
            }
        }
        // less than half the memory of a sorted map
        values = Map.copyOf(kept);
    }

    private static boolean isKept(Map.Entry<String, String> property) {
        return !property.getKey().equals(CATEGORIES) && isText(property.getKey()) && isText(property.getValue());
    }

    private static boolean isText(String text) {
        return !text.isEmpty()
                && text.chars().noneMatch(c -> Character.isISOControl(c) && c != '\t' && c != '\n' && c != '\r')
                && Utf16.unpairedSurrogate(text) < 0;
    }

    /**
     * The text by which an entity is shown to people. It is the value of the first of these properties, whatever their
     * case: {@code name}, {@code title}, {@code label}, and one whose last word is "name", such as {@code stop_name} or
     * {@code siteName}. Of several properties of that last kind, the first in the order of names counts.
     *
     * @return empty if there is no such property
     */
    public Optional<String> displayName() {
        if (values.containsKey("name")) {
            return Optional.of(values.get("name"));
        }
        return values.keySet().stream()
                .filter(key -> precedence(key) >= 0)
                .min(Comparator.comparingInt(EntityProperties::precedence).thenComparing(Comparator.naturalOrder()))
                .map(values::get);
    }

    /** The lower the result, the better the property names an entity; -1 if it does not name one. */
    private static int precedence(String key) {
        String lower = key.toLowerCase(Locale.ROOT);
        if (NAMING_PROPERTIES.contains(lower)) {
            return NAMING_PROPERTIES.indexOf(lower);
        }
        return lower.endsWith("name") && COMPOUND_NAME.matcher(key).matches() ? NAMING_PROPERTIES.size() : -1;
    }

    /** In the order of names. */
    public SortedMap<String, String> sorted() {
        return new TreeMap<>(values);
    }
}
