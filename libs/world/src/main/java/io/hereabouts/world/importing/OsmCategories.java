package io.hereabouts.world.importing;

import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.databind.DeserializationFeature;
import com.fasterxml.jackson.databind.MapperFeature;
import com.fasterxml.jackson.databind.json.JsonMapper;
import io.hereabouts.model.entity.Category;
import io.hereabouts.model.text.Template;
import io.hereabouts.schemas.json.JsonMappers;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * A rule that derives categories from OpenStreetMap tags, configured by a mapping in JSON. For each tag of a feature,
 * the first matching rule adds categories. A church that is also tagged as a building therefore gets both categories. A
 * feature that matches no rule is skipped.
 *
 * <pre>{@code
 * {"rules": [
 *   {"keys": ["highway"], "values": ["bus_stop"], "category": "transit/{value}"},
 *   {"keys": ["highway"], "on": ["point"], "category": "traffic/{value}"},
 *   {"keys": ["amenity"], "values": ["parking"], "category": "parking/{parking|lot}"},
 *   {"keys": ["building", "shop"], "category": ["{key}/{value}", "indoor"]}]}
 * }</pre>
 *
 * <p>A rule without {@code values} matches every value. {@code on} restricts a rule to the shapes {@code point},
 * {@code line} or {@code area}.
 *
 * <p>In a category, {@code {key}} and {@code {value}} are replaced by the key and the value of the matched tag. Any
 * other {@code {name}} is replaced by the value of the tag with that name. If the feature has no such tag, the default
 * after {@code |} is used. Without a default, the rule does not match.
 *
 * <p>Values are normalized. Only the first part of a list such as {@code a;b} is used, and it is converted to lower
 * case. Characters other than letters, digits, {@code _}, {@code -} and {@code :} become {@code _}. A tag with the
 * value {@code no} counts as absent. Immutable.
 */
public final class OsmCategories implements CategoryRule {

    private static final JsonMapper JSON = JsonMappers.SINGLE_VALUE
            .rebuild()
            .enable(DeserializationFeature.ACCEPT_SINGLE_VALUE_AS_ARRAY)
            .enable(MapperFeature.ACCEPT_CASE_INSENSITIVE_ENUMS)
            .build();
    private static final Pattern VARIABLE = Pattern.compile("[^|]+(\\|[^|]*)?");
    private static final OsmCategories STANDARD = parse(standardText());
    private static final int MAX_VALUE_LENGTH = 64;

    private final Map<String, List<Rule>> byKey = new HashMap<>();

    private OsmCategories(List<Rule> rules) {
        for (Rule rule : rules) {
            for (String key : rule.keys) {
                byKey.computeIfAbsent(key, _ -> new ArrayList<>()).add(rule);
            }
        }
    }

    /** Returns the default mapping, which is defined in the resource {@code osm-categories.json}. */
    public static OsmCategories standard() {
        return STANDARD;
    }

    /** Returns the JSON text of the default mapping, which users can copy as the basis of a custom mapping. */
    public static String standardText() {
        try (InputStream in = OsmCategories.class.getResourceAsStream("osm-categories.json")) {
            return new String(Objects.requireNonNull(in, "osm-categories.json").readAllBytes(), StandardCharsets.UTF_8);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /**
     * Parses a custom mapping from JSON.
     *
     * @throws IllegalArgumentException if the mapping is invalid; the message names the rule and the problem
     */
    public static OsmCategories parse(String text) {
        Mapping mapping;
        try {
            mapping = JSON.readValue(text, Mapping.class);
        } catch (JsonProcessingException e) {
            throw new IllegalArgumentException("OSM mapping: " + e.getOriginalMessage(), e);
        }
        if (mapping == null || mapping.rules == null || mapping.rules.isEmpty()) {
            throw new IllegalArgumentException("OSM mapping: $.rules: expected at least one rule");
        }
        List<Rule> rules = new ArrayList<>();
        for (int i = 0; i < mapping.rules.size(); i++) {
            try {
                rules.add(mapping.rules.get(i).toRule());
            } catch (IllegalArgumentException e) {
                throw new IllegalArgumentException("OSM mapping: $.rules[" + i + "]." + e.getMessage(), e);
            }
        }
        return new OsmCategories(rules);
    }

    @Override
    public Set<Category> apply(Map<String, String> tags, Shape shape) {
        Set<Category> categories = new TreeSet<>();
        tags.keySet().forEach(key -> {
            List<Rule> rules = byKey.get(key);
            if (rules != null) {
                add(rules, key, tags, shape, categories);
            }
        });
        return categories;
    }

    private static void add(
            List<Rule> rules, String key, Map<String, String> tags, Shape shape, Set<Category> categories) {
        String value = value(tags, key);
        if (value.isEmpty()) {
            return;
        }
        for (Rule rule : rules) {
            if ((rule.values.isEmpty() || rule.values.contains(value))
                    && (rule.shapes.isEmpty() || rule.shapes.contains(shape))) {
                List<String> filled = rule.filled(key, value, tags);
                if (filled != null) {
                    filled.forEach(path -> categories.add(Category.of(path)));
                    return;
                }
            }
        }
    }

    /**
     * Returns the value of a tag, normalized for use as one level of a category. Returns an empty string if the tag is
     * absent or has the value {@code no}.
     */
    private static String value(Map<String, String> tags, String key) {
        String raw = tags.getOrDefault(key, "").toLowerCase(Locale.ROOT);
        int list = raw.indexOf(';');
        String first = (list < 0 ? raw : raw.substring(0, list)).strip();
        if (first.equals("no")) {
            return "";
        }
        StringBuilder level = new StringBuilder(first.length());
        first.codePoints()
                .limit(MAX_VALUE_LENGTH)
                .map(c -> Character.isLetterOrDigit(c) || c == '_' || c == '-' || c == ':' ? c : '_')
                .forEach(level::appendCodePoint);
        return level.toString();
    }

    /**
     * Returns the value of a template variable of the form {@code name} or {@code name|default}, or null if the feature
     * has no such tag and there is no default.
     */
    private static @Nullable String variable(String variable, String key, String value, Map<String, String> tags) {
        int bar = variable.indexOf('|');
        String name = bar < 0 ? variable : variable.substring(0, bar);
        String found = switch (name) {
            case "key" -> key;
            case "value" -> value;
            default -> value(tags, name);
        };
        return !found.isEmpty() ? found : bar < 0 ? null : variable.substring(bar + 1);
    }

    private static Template template(String text) {
        try {
            Template template = Template.parse(text);
            String sample = template.fill(variable -> VARIABLE.matcher(variable).matches() ? "x" : "{");
            if (sample.contains("{") || sample.contains("}")) {
                throw new IllegalArgumentException("has a brace that is not {name} or {name|value}");
            }
            Category.of(sample);
            return template;
        } catch (IllegalArgumentException e) {
            throw new IllegalArgumentException("category: '" + text + "': " + e.getMessage(), e);
        }
    }

    private record Rule(List<String> keys, Set<String> values, Set<Shape> shapes, List<Template> templates) {

        /**
         * Returns this rule's category paths with their variables replaced, or null if a variable needs a tag that the
         * feature does not have.
         */
        @Nullable
        List<String> filled(String key, String value, Map<String, String> tags) {
            List<String> paths = new ArrayList<>(templates.size());
            for (Template template : templates) {
                Optional<String> path = template.tryFill(variable -> variable(variable, key, value, tags));
                if (path.isEmpty()) {
                    return null;
                }
                paths.add(path.get());
            }
            return paths;
        }
    }

    private record Mapping(@Nullable List<Entry> rules) {}

    private record Entry(
            @Nullable List<String> keys,
            @Nullable Set<String> values,
            @Nullable Set<Shape> on,
            @Nullable List<String> category) {

        Rule toRule() {
            if (keys == null || keys.isEmpty()) {
                throw new IllegalArgumentException("keys: expected at least one key");
            }
            if (category == null) {
                throw new IllegalArgumentException("category: missing; use [] to skip the matching features");
            }
            return new Rule(
                    List.copyOf(keys),
                    values == null ? Set.of() : Set.copyOf(values),
                    on == null ? Set.of() : Set.copyOf(on),
                    category.stream().map(OsmCategories::template).toList());
        }
    }
}
