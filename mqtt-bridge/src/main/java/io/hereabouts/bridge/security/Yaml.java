package io.hereabouts.bridge.security;

import com.fasterxml.jackson.databind.JsonNode;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * A mapping of the security file that is read key by key. Problems are collected with their paths while reading goes
 * on; a key that nobody asked for is a problem, too. Not thread-safe.
 */
final class Yaml {

    private final String path;
    private final @Nullable JsonNode node;
    private final List<String> problems;
    private final Set<String> requested = new HashSet<>();

    private Yaml(String path, @Nullable JsonNode node, List<String> problems) {
        this.path = path;
        this.node = node;
        this.problems = problems;
    }

    /** The whole file; what is wrong is added to {@code problems}. */
    static Yaml of(JsonNode root, List<String> problems) {
        return new Yaml("", root.isObject() ? root : null, problems);
    }

    String path() {
        return path;
    }

    void problem(String key, String what) {
        problems.add(at(key) + ": " + what);
    }

    private String at(String key) {
        return path.isEmpty() ? key : key.isEmpty() ? path : path + "." + key;
    }

    private @Nullable JsonNode get(String key) {
        requested.add(key);
        JsonNode found = node == null ? null : node.get(key);
        return found == null || found.isNull() ? null : found;
    }

    boolean has(String key) {
        return get(key) != null;
    }

    /** True if the value is this word. */
    boolean is(String key, String word) {
        JsonNode found = get(key);
        return found != null && found.isTextual() && found.textValue().equals(word);
    }

    Optional<String> text(String key) {
        JsonNode found = get(key);
        if (found == null) {
            return Optional.empty();
        }
        if (!found.isValueNode() || found.asText().isBlank()) {
            problem(key, "expected a text");
            return Optional.empty();
        }
        return Optional.of(found.asText());
    }

    /** False if it is missing. */
    boolean flag(String key) {
        JsonNode found = get(key);
        if (found != null && !found.isBoolean()) {
            problem(key, "expected true or false");
        }
        return found != null && found.booleanValue();
    }

    /** As {@link #text}; it is a problem if the value is missing. */
    String needed(String key) {
        if (!has(key)) {
            problem(key, "is missing");
        }
        return text(key).orElse("");
    }

    /** The texts of a list; a single text counts as a list of one. */
    List<String> texts(String key) {
        JsonNode found = get(key);
        List<String> texts = new ArrayList<>();
        if (found == null) {
            return texts;
        }
        if (found.isTextual()) {
            return List.of(found.textValue());
        }
        if (!found.isArray() || found.isEmpty()) {
            problem(key, "expected a list of texts");
            return texts;
        }
        for (int i = 0; i < found.size(); i++) {
            if (found.get(i).isTextual() && !found.get(i).textValue().isEmpty()) {
                texts.add(found.get(i).textValue());
            } else {
                problem(key + "[" + i + "]", "expected a text");
            }
        }
        return texts;
    }

    Set<String> words(String key) {
        return new LinkedHashSet<>(texts(key));
    }

    /** The mapping under a key. */
    Optional<Yaml> mapping(String key) {
        JsonNode found = get(key);
        if (found == null) {
            return Optional.empty();
        }
        if (!found.isObject()) {
            problem(key, "expected a mapping");
            return Optional.empty();
        }
        return Optional.of(new Yaml(at(key), found, problems));
    }

    /** The entries of the mapping under a key, by name; each has to be a mapping itself. */
    Map<String, Yaml> mappings(String key) {
        Map<String, Yaml> all = new LinkedHashMap<>();
        mapping(key).ifPresent(outer -> {
            if (outer.node != null) {
                outer.node.fieldNames().forEachRemaining(name -> outer.mapping(name)
                        .ifPresentOrElse(inner -> all.put(name, inner), () -> {
                            if (!outer.has(name)) {
                                outer.problem(name, "expected a mapping");
                            }
                        }));
            }
        });
        return all;
    }

    /** The mappings of a list. */
    List<Yaml> list(String key) {
        JsonNode found = get(key);
        List<Yaml> all = new ArrayList<>();
        if (found == null) {
            return all;
        }
        if (!found.isArray()) {
            problem(key, "expected a list");
            return all;
        }
        for (int i = 0; i < found.size(); i++) {
            if (found.get(i).isObject()) {
                all.add(new Yaml(at(key) + "[" + i + "]", found.get(i), problems));
            } else {
                problem(key + "[" + i + "]", "expected a mapping");
            }
        }
        return all;
    }

    /** The mapping as JSON. */
    String json() {
        return String.valueOf(node);
    }

    /** Adds a problem for each key that nobody asked for. To be called last. */
    void done() {
        if (node != null) {
            node.fieldNames().forEachRemaining(name -> {
                if (!requested.contains(name)) {
                    problem(
                            name,
                            "is no key here, expected one of "
                                    + requested.stream().sorted().toList());
                }
            });
        }
    }
}
