package io.hereabouts.runtime.settings;

import com.fasterxml.jackson.core.JsonParser;
import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.core.JsonStreamContext;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.node.ObjectNode;
import com.fasterxml.jackson.dataformat.yaml.YAMLMapper;
import io.hereabouts.model.text.Spelling;
import io.hereabouts.runtime.settings.InvalidDocumentException.DocumentProblem;
import io.hereabouts.schemas.json.JsonMappers;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.yaml.snakeyaml.error.MarkedYAMLException;
import org.yaml.snakeyaml.scanner.ScannerException;

/**
 * An object in a YAML or JSON document, which the caller reads key by key. An invalid value does not stop the reading:
 * it is recorded as a problem with its line and path, and the caller gets an empty result. The user therefore sees all
 * problems at once. A null value counts as absent. Not thread-safe.
 */
public final class StrictObject {

    private static final int MAX_QUOTED_CHARACTERS = 60;

    // No lines are recorded below a longer path, because each value there would cost a copy of that path.
    private static final int MAX_PATH_CHARACTERS = 400;
    private static final int MAX_PATH_DEPTH = 10;

    /**
     * The state that all objects of one document share.
     *
     * @param lines the line number at which each path begins, counted from 1
     * @param problems the error messages that have been recorded so far, by line number
     */
    private record Source(boolean isJson, Map<String, Integer> lines, Map<Integer, Set<DocumentProblem>> problems) {}

    private final String path;
    private final ObjectNode node;
    private final Source file;
    private final Set<String> requested = new HashSet<>();

    private StrictObject(String path, JsonNode node, Source file) {
        this.path = path;
        this.node = (ObjectNode) node;
        this.file = file;
    }

    /**
     * Parses a YAML document, and converts it with a reader function. Messages about syntax errors and wrong types do
     * not quote the document, because it may contain secrets.
     *
     * @param keys the expected top-level keys, for the error message if the document is not a mapping
     * @param reader converts the root object; it may return null only if it has recorded a problem
     * @throws InvalidDocumentException if the syntax is invalid, or if the reader has recorded any problem
     */
    public static <T> T readYaml(String text, String keys, Function<StrictObject, @Nullable T> reader)
            throws InvalidDocumentException {
        return read(text, /* isJson= */ false, keys, reader);
    }

    /**
     * Parses a JSON document, and converts it like {@link #readYaml}. Error messages quote invalid values, so the
     * document must not contain secrets.
     */
    public static <T> T readJson(String text, String keys, Function<StrictObject, @Nullable T> reader)
            throws InvalidDocumentException {
        return read(text, /* isJson= */ true, keys, reader);
    }

    private static <T> T read(String text, boolean isJson, String keys, Function<StrictObject, @Nullable T> reader)
            throws InvalidDocumentException {
        ObjectMapper mapper = isJson
                ? JsonMappers.STRICT
                : YAMLMapper.builder()
                        .enable(JsonParser.Feature.STRICT_DUPLICATE_DETECTION)
                        .build();
        Source file = new Source(isJson, new HashMap<>(), new TreeMap<>());
        JsonNode root;
        try (JsonParser tokens = mapper.createParser(text)) {
            root = mapper.readTree(text);
            while (tokens.nextToken() != null) {
                int line = tokens.currentTokenLocation().getLineNr();
                String path = pathOf(tokens.getParsingContext());
                file.lines.putIfAbsent(path, line);
                if (path.length() > MAX_PATH_CHARACTERS
                        || tokens.getParsingContext().getNestingDepth() > MAX_PATH_DEPTH) {
                    tokens.skipChildren();
                }
            }
        } catch (JsonProcessingException e) {
            // The indented lines of the parser's message quote the document, which may contain secrets.
            String reason = e.getOriginalMessage()
                    .lines()
                    .filter(line -> !line.isEmpty() && !line.startsWith(" "))
                    .collect(Collectors.joining(": "));
            throw new InvalidDocumentException(lineOf(e, text), (isJson ? "malformed JSON: " : "") + reason);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
        if (!root.isObject()) {
            throw new InvalidDocumentException("expected " + anObject(file) + " with " + keys);
        }
        T result = reader.apply(new StrictObject("", root, file));
        if (!file.problems.isEmpty()) {
            throw new InvalidDocumentException(
                    file.problems.values().stream().flatMap(Set::stream).toList());
        }
        return Objects.requireNonNull(result);
    }

    /** Jackson locates a syntax error of YAML at the last valid token, which can be many lines before the error. */
    private static @Nullable Integer lineOf(JsonProcessingException error, String text) {
        return switch (error.getCause()) {
            // The context is the beginning of a token that never ends, such as a text without its closing quote.
            case ScannerException yaml
            when yaml.getContextMark() != null -> yaml.getContextMark().getLine() + 1;
            // At the end of the text, a bracket is missing after the last valid token.
            case MarkedYAMLException yaml
            when yaml.getProblemMark() != null
                    && yaml.getProblemMark().getIndex() < text.codePointCount(0, text.length()) ->
                yaml.getProblemMark().getLine() + 1;
            case null, default ->
                error.getLocation() == null ? null : error.getLocation().getLineNr();
        };
    }

    private static String anObject(Source file) {
        return file.isJson ? "an object" : "a mapping";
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

    /**
     * Returns the path of this object in the document, such as {@code publish[0].location}. The path of the root is
     * empty.
     */
    public String path() {
        return path;
    }

    /**
     * Records an error message about the value of a key or, if the key is an empty string, about this object as a
     * whole. The line number and the path are added to the message.
     */
    public void problem(String key, String what) {
        int line = file.lines().getOrDefault(at(key), file.lines().getOrDefault(path, 1));
        file.problems()
                .computeIfAbsent(line, first -> new LinkedHashSet<>())
                .add(new DocumentProblem(line, at(key), at(key) + ": " + what));
    }

    private void wrongValue(String key, String expected, JsonNode found) {
        String text = found.toString();
        String brief = text.length() <= MAX_QUOTED_CHARACTERS ? text : text.substring(0, MAX_QUOTED_CHARACTERS) + "...";
        problem(key, "expected " + expected + (file.isJson ? ", found " + brief : ""));
    }

    /** Records a problem for each of the keys that is absent, and returns this object. */
    public StrictObject require(String... keys) {
        Stream.of(keys).filter(key -> !has(key)).forEach(key -> problem(key, "is missing"));
        return this;
    }

    /**
     * Records a problem if the list or object under a key has more than {@code max} entries. The key then counts as
     * absent, so that no time is spent on the entries. Returns this object.
     */
    public StrictObject limitSize(String key, int max) {
        if (node.path(key).size() > max) {
            problem(key, "has " + node.path(key).size() + " entries, expected at most " + max);
            node.remove(key);
        }
        return this;
    }

    /** Adds default values: copies each member of the given JSON object whose key this object lacks. */
    public void addDefaults(String json) {
        try {
            JsonMappers.PLAIN.readTree(json).forEachEntry(node::putIfAbsent);
        } catch (JsonProcessingException e) {
            throw new IllegalArgumentException(e);
        }
    }

    /**
     * Returns the value of a key if it is {@code defaultWord} or one of {@code otherWords}. Returns {@code defaultWord}
     * if the key is absent. Any other value is recorded as a problem, and also gives {@code defaultWord}.
     */
    public String oneOf(String key, String defaultWord, String... otherWords) {
        Set<String> allowed = new TreeSet<>(List.of(otherWords));
        allowed.add(defaultWord);
        JsonNode found = get(key);
        if (found != null && !allowed.contains(found.asText())) {
            wrongValue(key, "one of " + String.join(" ", allowed), found);
            return defaultWord;
        }
        return found == null ? defaultWord : found.asText();
    }

    /**
     * Converts the text of a key with a parser. Returns empty if the key is absent, or if the parser throws an
     * {@link IllegalArgumentException}, which is recorded as a problem.
     */
    public <T> Optional<T> parsed(String key, Function<String, T> parser) {
        return text(key).flatMap(text -> attempt(key, () -> parser.apply(text)));
    }

    /**
     * Converts each text in the list under a key with a parser. If the parser throws an
     * {@link IllegalArgumentException}, a problem is recorded and that text is left out.
     */
    public <T> List<T> allParsed(String key, Function<String, T> parser) {
        return texts(key).stream()
                .flatMap(text -> attempt(key, () -> parser.apply(text)).stream())
                .toList();
    }

    /**
     * Computes a value. If the supplier throws an {@link IllegalArgumentException}, records its message as a problem
     * with the given key, and returns empty.
     */
    public <T> Optional<T> attempt(String key, Supplier<T> value) {
        try {
            return Optional.of(value.get());
        } catch (IllegalArgumentException e) {
            problem(key, String.valueOf(e.getMessage()));
            return Optional.empty();
        }
    }

    /** Returns the text of a key or, if its value is an object, that object as JSON. */
    public Optional<String> textOrJson(String key) {
        JsonNode found = get(key);
        return found != null && found.isObject() ? Optional.of(found.toString()) : text(key);
    }

    /** Returns the text of a key or, if its value is a number, that number as text. */
    public Optional<String> textOrNumber(String key) {
        JsonNode found = get(key);
        return found != null && found.isNumber() ? Optional.of(found.asText()) : text(key);
    }

    private String at(String key) {
        return join(path, key);
    }

    private static String join(String path, String key) {
        return path.isEmpty() ? key : key.isEmpty() ? path : path + "." + key;
    }

    private @Nullable JsonNode get(String key) {
        requested.add(key);
        JsonNode found = node.get(key);
        return found == null || found.isNull() ? null : found;
    }

    /** Returns whether this object has a value other than null for a key. */
    public boolean has(String key) {
        return get(key) != null;
    }

    /** Returns whether the value of a key is an object that has the key {@code inner}. */
    public boolean hasObjectWith(String key, String inner) {
        JsonNode found = get(key);
        return found != null && found.hasNonNull(inner);
    }

    /** Returns whether the value of a key is an object. Another type is not recorded as a problem. */
    public boolean isObject(String key) {
        JsonNode found = get(key);
        return found != null && found.isObject();
    }

    /** Returns whether the value of a key is a text. Another type is not recorded as a problem. */
    public boolean isText(String key) {
        JsonNode found = get(key);
        return found != null && found.isTextual();
    }

    /** Returns whether the value of a key is the given text. A different value is not recorded as a problem. */
    public boolean is(String key, String word) {
        JsonNode found = get(key);
        return found != null && found.isTextual() && found.textValue().equals(word);
    }

    /**
     * Returns the text of a key, or empty if the key is absent. An empty text or a value of another type is recorded as
     * a problem. In YAML, numbers and Booleans count as text, because strings need no quotation marks there.
     */
    public Optional<String> text(String key) {
        JsonNode found = get(key);
        if (found == null) {
            return Optional.empty();
        }
        if (file.isJson
                ? !found.isTextual() || found.asText().isEmpty()
                : found.asText().isBlank()) {
            wrongValue(key, "text", found);
            return Optional.empty();
        }
        return Optional.of(found.asText());
    }

    /** Returns the Boolean value of a key; false if the key is absent. */
    public boolean flag(String key) {
        JsonNode found = get(key);
        if (found != null && !found.isBoolean()) {
            wrongValue(key, "true or false", found);
        }
        return found != null && found.booleanValue();
    }

    /**
     * Returns the text of a required key. If the key is missing or invalid, records a problem and returns an empty
     * string.
     */
    public String needed(String key) {
        return require(key).text(key).orElse("");
    }

    /**
     * Returns the texts in the list under a key, or an empty list if the key is absent. A single text counts as a list
     * of one element. An empty list in the document is recorded as a problem.
     */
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
            wrongValue(key, "a list of strings", found);
            return texts;
        }
        for (int i = 0; i < found.size(); i++) {
            if (found.get(i).isTextual() && !found.get(i).textValue().isEmpty()) {
                texts.add(found.get(i).textValue());
            } else {
                wrongValue(key + "[" + i + "]", "text", found.get(i));
            }
        }
        return texts;
    }

    /** Returns whether the value of a key is {@code []}, which {@link #texts} refuses. */
    public boolean isEmptyList(String key) {
        JsonNode found = get(key);
        return found != null && found.isArray() && found.isEmpty();
    }

    /** Returns the {@link #texts} of a key without duplicates, in their order in the document. */
    public Set<String> words(String key) {
        return new LinkedHashSet<>(texts(key));
    }

    public Optional<StrictObject> object(String key) {
        return Optional.ofNullable(get(key)).flatMap(found -> child(key, found));
    }

    private Optional<StrictObject> child(String key, JsonNode value) {
        if (!value.isObject()) {
            wrongValue(key, anObject(file), value);
            return Optional.empty();
        }
        return Optional.of(new StrictObject(at(key), value, file));
    }

    /** Returns the members of the object under a key, by name. Each member must be an object too. */
    public Map<String, StrictObject> objectsByName(String key) {
        Map<String, StrictObject> all = new LinkedHashMap<>();
        object(key)
                .ifPresent(outer -> outer.node.forEachEntry(
                        (name, value) -> outer.child(name, value).ifPresent(inner -> all.put(name, inner))));
        return all;
    }

    public List<StrictObject> list(String key) {
        JsonNode found = get(key);
        List<StrictObject> all = new ArrayList<>();
        if (found == null) {
            return all;
        }
        if (!found.isArray()) {
            wrongValue(key, "a list", found);
            return all;
        }
        for (int i = 0; i < found.size(); i++) {
            child(key + "[" + i + "]", found.get(i)).ifPresent(all::add);
        }
        return all;
    }

    /** Returns the keys of this object, in the order of the document. */
    public List<String> keys() {
        return node.propertyStream().map(Map.Entry::getKey).toList();
    }

    public String json() {
        return String.valueOf(node);
    }

    /** Records a problem for each key that the caller has not asked for. Call it after reading this object. */
    public void refuseUnknownKeys() {
        node.fieldNames().forEachRemaining(name -> {
            if (!requested.contains(name)) {
                problem(
                        name,
                        "unknown key, expected " + String.join(", ", new TreeSet<>(requested))
                                + Spelling.didYouMean(Spelling.nearest(name, new TreeSet<>(requested))));
            }
        });
    }
}
