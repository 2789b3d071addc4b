package io.hereabouts.rules;

import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.hereabouts.runtime.settings.InvalidDocumentException;
import io.hereabouts.runtime.settings.StrictObject;
import io.hereabouts.schemas.json.JsonMappers;
import java.io.StringReader;
import java.io.UncheckedIOException;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import org.yaml.snakeyaml.DumperOptions;
import org.yaml.snakeyaml.Yaml;
import org.yaml.snakeyaml.error.Mark;
import org.yaml.snakeyaml.error.YAMLException;
import org.yaml.snakeyaml.nodes.CollectionNode;
import org.yaml.snakeyaml.nodes.MappingNode;
import org.yaml.snakeyaml.nodes.Node;
import org.yaml.snakeyaml.nodes.SequenceNode;

/**
 * The text of a document of rules, in which single rules can be set and removed. It need not be a valid
 * {@link RuleSet}.
 *
 * <p>An edit replaces only the lines of its rule, so the comments and the layout of the rest stay. If the rules of a
 * key are written in YAML's flow style, all of them are written anew. So is the whole document, if it is JSON.
 * Immutable.
 */
public final class RulesText {

    /** The only key whose rules are a list. The name of such a rule is its topic pattern. */
    private static final String PUBLISH = "publish";

    private static final int MAX_LINE = 120;

    /** A member of a mapping, or an element of a sequence. An element begins with its value. */
    private record Entry(Node first, Node value) {}

    private final String text;
    private final ObjectNode tree;

    private RulesText(String text, ObjectNode tree) {
        this.text = text;
        this.tree = tree;
    }

    /**
     * Reads a document in YAML or JSON. An empty text is a document without rules.
     *
     * @throws InvalidDocumentException if the text is malformed, is too large, or is not a mapping
     */
    public static RulesText of(String text) throws InvalidDocumentException {
        if (text.isEmpty()) {
            return new RulesText(text, JsonMappers.PLAIN.createObjectNode());
        }
        String yaml = DocumentLimits.checked(text);
        try {
            return new RulesText(yaml, (ObjectNode)
                    JsonMappers.PLAIN.readTree(StrictObject.readYaml(yaml, "keys", StrictObject::json)));
        } catch (JsonProcessingException e) {
            throw new UncheckedIOException(e);
        }
    }

    /** Returns the keys and values of the document, without its comments. */
    public ObjectNode json() {
        return tree.deepCopy();
    }

    public boolean has(String key, String name) {
        return indexOf(key, name) >= 0;
    }

    /** Returns the line, counted from 1, in which a rule begins. Returns 1 if there is no such rule. */
    public int lineOf(String key, String name) {
        return root().filter(root -> has(key, name))
                .flatMap(root -> section(root, key))
                .flatMap(section -> at(entries(section.value()), indexOf(key, name)))
                .map(rule -> rule.first().getStartMark().getLine() + 1)
                .orElse(1);
    }

    /**
     * Returns the text in which a rule is replaced, or is added as the last of its key. A publish rule gets its name as
     * its {@code topic}, unless it has one. With another topic, it is renamed and keeps its place.
     */
    public String with(String key, String name, ObjectNode rule) {
        return edit(
                key,
                name,
                key.equals(PUBLISH)
                        ? JsonMappers.PLAIN
                                .createObjectNode()
                                .put("topic", name)
                                .setAll(rule)
                        : rule);
    }

    /** Returns the text without a rule. */
    public String without(String key, String name) {
        return has(key, name) ? edit(key, name, null) : text;
    }

    /** Keeps the layout if the result then means the same as a document that is written anew. */
    private String edit(String key, String name, @Nullable JsonNode rule) {
        ObjectNode edited = json();
        JsonNode rules = editedRules(key, name, rule);
        edited.set(key, rules);
        String anew = edited.propertyStream()
                .map(each -> writeSection("", each.getKey(), each.getValue()))
                .collect(Collectors.joining());
        return root().filter(RulesText::isBlock)
                .map(root -> splice(root, key, name, rule, rules))
                .filter(spliced -> meanTheSame(spliced, anew))
                .orElse(anew);
    }

    private JsonNode editedRules(String key, String name, @Nullable JsonNode rule) {
        if (!key.equals(PUBLISH)) {
            ObjectNode rules =
                    tree.get(key) instanceof ObjectNode old ? old.deepCopy() : JsonMappers.PLAIN.createObjectNode();
            return rule == null ? rules.without(name) : rules.set(name, rule);
        }
        ArrayNode rules = tree.get(key) instanceof ArrayNode old ? old.deepCopy() : JsonMappers.PLAIN.createArrayNode();
        int index = indexOf(key, name);
        if (index >= 0) {
            rules.remove(index);
        }
        return rule == null ? rules : rules.insert(index < 0 ? rules.size() : index, rule);
    }

    private String splice(Node root, String key, String name, @Nullable JsonNode rule, JsonNode rules) {
        String indent = " ".repeat(root.getStartMark().getColumn());
        Optional<Entry> section = section(root, key);
        if (section.isEmpty()) {
            return replace(text.length(), text.length(), writeSection(indent, key, rules));
        }
        List<Entry> entries = entries(section.get().value());
        if (!isBlock(section.get().value()) || rules.isEmpty()) {
            return replace(startOf(section.get()), endOf(section.get()), writeSection(indent, key, rules));
        }
        Optional<Entry> old = at(entries, indexOf(key, name));
        Entry place = old.orElse(entries.getLast());
        String ruleIndent = " ".repeat(section.get().value().getStartMark().getColumn());
        return replace(
                old.isPresent() ? startOf(place) : endOf(place),
                endOf(place),
                rule == null ? "" : writeRule(ruleIndent, rules.isArray() ? null : name, rule));
    }

    private String replace(int from, int to, String lines) {
        String before = text.substring(0, from);
        String lineBreak = text.contains("\r\n") ? "\r\n" : "\n";
        return before
                + (before.isEmpty() || before.endsWith("\n") ? "" : lineBreak)
                + lines.replace("\n", lineBreak)
                + text.substring(to);
    }

    private static boolean meanTheSame(String one, String other) {
        try {
            return of(one).tree.equals(of(other).tree);
        } catch (InvalidDocumentException e) {
            return false;
        }
    }

    private int indexOf(String key, String name) {
        JsonNode rules = tree.path(key);
        if (!key.equals(PUBLISH)) {
            return namesOf(rules).indexOf(name);
        }
        return rules.isArray()
                ? rules.valueStream()
                        .map(rule -> rule.path("topic").asText())
                        .toList()
                        .indexOf(name)
                : -1;
    }

    private static List<String> namesOf(JsonNode object) {
        return object.propertyStream().map(Map.Entry::getKey).toList();
    }

    /** Returns the nodes of the document, which know their places in the text; empty if SnakeYAML cannot build them. */
    private Optional<Node> root() {
        try {
            return Optional.ofNullable(new Yaml().compose(new StringReader(text)));
        } catch (YAMLException e) {
            return Optional.empty();
        }
    }

    private Optional<Entry> section(Node root, String key) {
        return at(entries(root), namesOf(tree).indexOf(key));
    }

    private static Optional<Entry> at(List<Entry> entries, int index) {
        return index < 0 || index >= entries.size() ? Optional.empty() : Optional.of(entries.get(index));
    }

    private static List<Entry> entries(Node node) {
        return switch (node) {
            case MappingNode mapping ->
                mapping.getValue().stream()
                        .map(member -> new Entry(member.getKeyNode(), member.getValueNode()))
                        .toList();
            case SequenceNode sequence ->
                sequence.getValue().stream()
                        .map(element -> new Entry(element, element))
                        .toList();
            default -> List.of();
        };
    }

    private static boolean isBlock(Node node) {
        return node instanceof CollectionNode<?> collection
                && collection.getFlowStyle() == DumperOptions.FlowStyle.BLOCK;
    }

    /** Returns the index at which the first line of an entry begins. */
    private int startOf(Entry entry) {
        return text.lastIndexOf('\n', indexAt(entry.first().getStartMark()) - 1) + 1;
    }

    /** Returns the index after the last line of an entry. The mark of a block would include the comments after it. */
    private int endOf(Entry entry) {
        if (isBlock(entry.value())) {
            List<Entry> inner = entries(entry.value());
            return endOf(inner.getLast());
        }
        int lineBreak = text.indexOf('\n', indexAt(entry.value().getEndMark()) - 1);
        return lineBreak < 0 ? text.length() : lineBreak + 1;
    }

    private int indexAt(Mark mark) {
        return text.offsetByCodePoints(0, mark.getIndex());
    }

    private static String writeSection(String indent, String key, JsonNode rules) {
        if (rules.isEmpty()) {
            return indent + flow(key) + ": " + flow(rules) + "\n";
        }
        StringBuilder lines = new StringBuilder(indent + flow(key) + ":\n");
        if (rules.isArray()) {
            rules.forEach(rule -> lines.append(writeRule(indent + "  ", null, rule)));
        } else {
            rules.forEachEntry((name, rule) -> lines.append(writeRule(indent + "  ", name, rule)));
        }
        return lines.toString();
    }

    /**
     * Writes a rule in one line if it fits, and otherwise with a line for each of its keys.
     *
     * @param name null for an element of a list
     */
    private static String writeRule(String indent, @Nullable String name, JsonNode rule) {
        String head = indent + (name == null ? "-" : flow(name) + ":");
        String line = head + " " + flow(rule);
        if (line.length() <= MAX_LINE || !rule.isObject() || rule.isEmpty()) {
            return line + "\n";
        }
        String next = "\n" + indent + "  ";
        return rule.propertyStream()
                .map(each -> flow(each.getKey()) + ": " + flow(each.getValue()))
                .collect(Collectors.joining(next, head + (name == null ? " " : next), "\n"));
    }

    /** Writes a value in one line. It is written as the element of a list, so that a text gets the quotes it needs. */
    private static String flow(Object value) {
        DumperOptions options = new DumperOptions();
        options.setDefaultFlowStyle(DumperOptions.FlowStyle.FLOW);
        options.setSplitLines(false);
        options.setWidth(Integer.MAX_VALUE);
        options.setNonPrintableStyle(DumperOptions.NonPrintableStyle.ESCAPE);
        String list = new Yaml(options)
                .dump(Collections.singletonList(JsonMappers.PLAIN.convertValue(value, Object.class)))
                .strip();
        return list.substring(1, list.length() - 1);
    }
}
