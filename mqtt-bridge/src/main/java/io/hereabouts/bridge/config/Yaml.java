package io.hereabouts.bridge.config;

import com.fasterxml.jackson.core.JsonParser;
import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.core.JsonStreamContext;
import com.fasterxml.jackson.core.StreamReadFeature;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.dataformat.yaml.YAMLFactory;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Function;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * A mapping of a YAML file that is read key by key. Problems are collected with their lines and paths while reading
 * goes on; a key that nobody asked for is a problem, too. Not thread-safe.
 */
public final class Yaml {

    private static final ObjectMapper YAML = new ObjectMapper(YAMLFactory.builder()
            .enable(StreamReadFeature.STRICT_DUPLICATE_DETECTION)
            .build());

    /** @param lines where each path begins, from 1 */
    private record Source(Map<String, Integer> lines, Set<String> problems) {}

    private final String path;
    private final @Nullable JsonNode node;
    private final Source file;
    private final Set<String> requested = new HashSet<>();

    private Yaml(String path, @Nullable JsonNode node, Source file) {
        this.path = path;
        this.node = node;
        this.file = file;
    }

    /**
     * Reads a whole file.
     *
     * @param keys the main ones, for the message if the file is no mapping
     * @throws InvalidFileException with line and reason of everything that is wrong
     */
    public static <T> T read(String text, String keys, Function<Yaml, T> reader) throws InvalidFileException {
        Source file = new Source(new HashMap<>(), new LinkedHashSet<>());
        JsonNode root;
        try (JsonParser tokens = YAML.createParser(text)) {
            root = YAML.readTree(text);
            while (tokens.nextToken() != null) {
                file.lines()
                        .putIfAbsent(
                                pathOf(tokens.getParsingContext()),
                                tokens.currentTokenLocation().getLineNr());
            }
        } catch (JsonProcessingException e) {
            // the indented lines quote the file, which may have secrets
            throw new InvalidFileException(
                    (e.getLocation() == null ? "" : "line " + e.getLocation().getLineNr() + ": ")
                            + e.getOriginalMessage()
                                    .lines()
                                    .filter(line -> !line.isEmpty() && !line.startsWith(" "))
                                    .collect(Collectors.joining(": ")));
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
        if (!root.isObject()) {
            throw new InvalidFileException("expected a mapping with " + keys);
        }
        T read = reader.apply(new Yaml("", root, file));
        if (!file.problems().isEmpty()) {
            throw new InvalidFileException(String.join("; ", file.problems()));
        }
        return read;
    }

    private static String pathOf(JsonStreamContext context) {
        if (context.inRoot()) {
            return "";
        }
        String parent = pathOf(context.getParent());
        if (!context.hasPathSegment()) {
            return parent;
        }
        return context.inArray()
                ? parent + "[" + context.getCurrentIndex() + "]"
                : join(parent, context.getCurrentName());
    }

    public String path() {
        return path;
    }

    public void problem(String key, String what) {
        int line = file.lines().getOrDefault(at(key), file.lines().getOrDefault(path, 1));
        file.problems().add("line " + line + ": " + at(key) + ": " + what);
    }

    /** The parsed text under a key; an {@link IllegalArgumentException} of the parser is a problem. */
    public <T> Optional<T> parsed(String key, Function<String, T> parser) {
        return text(key).flatMap(text -> valid(key, text, parser));
    }

    /** As {@link #parsed}, for {@link #texts}. */
    public <T> List<T> allParsed(String key, Function<String, T> parser) {
        return texts(key).stream()
                .flatMap(text -> valid(key, text, parser).stream())
                .toList();
    }

    private <T> Optional<T> valid(String key, String text, Function<String, T> parser) {
        try {
            return Optional.of(parser.apply(text));
        } catch (IllegalArgumentException e) {
            problem(key, String.valueOf(e.getMessage()));
            return Optional.empty();
        }
    }

    /** As {@link #text}, but a mapping is taken too, as JSON. */
    public Optional<String> textOrJson(String key) {
        JsonNode found = get(key);
        return found != null && found.isObject() ? Optional.of(found.toString()) : text(key);
    }

    private String at(String key) {
        return join(path, key);
    }

    private static String join(String path, String key) {
        return path.isEmpty() ? key : key.isEmpty() ? path : path + "." + key;
    }

    private @Nullable JsonNode get(String key) {
        requested.add(key);
        JsonNode found = node == null ? null : node.get(key);
        return found == null || found.isNull() ? null : found;
    }

    public boolean has(String key) {
        return get(key) != null;
    }

    /** True if the value is this word. */
    public boolean is(String key, String word) {
        JsonNode found = get(key);
        return found != null && found.isTextual() && found.textValue().equals(word);
    }

    public Optional<String> text(String key) {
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
    public boolean flag(String key) {
        JsonNode found = get(key);
        if (found != null && !found.isBoolean()) {
            problem(key, "expected true or false");
        }
        return found != null && found.booleanValue();
    }

    /** As {@link #text}; it is a problem if the value is missing. */
    public String needed(String key) {
        if (!has(key)) {
            problem(key, "is missing");
        }
        return text(key).orElse("");
    }

    /** The texts of a list; a single text counts as a list of one. */
    public List<String> texts(String key) {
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

    public Set<String> words(String key) {
        return new LinkedHashSet<>(texts(key));
    }

    /** The mapping under a key. */
    public Optional<Yaml> mapping(String key) {
        JsonNode found = get(key);
        if (found == null) {
            return Optional.empty();
        }
        if (!found.isObject()) {
            problem(key, "expected a mapping");
            return Optional.empty();
        }
        return Optional.of(new Yaml(at(key), found, file));
    }

    /** The entries of the mapping under a key, by name; each has to be a mapping itself. */
    public Map<String, Yaml> mappings(String key) {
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
    public List<Yaml> list(String key) {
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
                all.add(new Yaml(at(key) + "[" + i + "]", found.get(i), file));
            } else {
                problem(key + "[" + i + "]", "expected a mapping");
            }
        }
        return all;
    }

    /** The mapping as JSON. */
    public String json() {
        return String.valueOf(node);
    }

    /** Adds a problem for each key that nobody asked for. To be called last. */
    public void done() {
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
