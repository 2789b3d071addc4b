package io.hereabouts.rules;

import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.hereabouts.rules.device.CoveredRules;
import io.hereabouts.runtime.settings.InvalidDocumentException;
import io.hereabouts.runtime.settings.StrictObject;
import io.hereabouts.schemas.json.JsonMappers;
import java.io.StringReader;
import java.io.UncheckedIOException;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;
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

    /**
     * A change of one rule.
     *
     * @param index the position of the rule under its key; -1 for a new rule
     * @param before the position of the publish rule that a new one must precede; -1 to add it as the last
     * @param rule null to remove the rule
     */
    private record Change(
            int index, int before, String name, @Nullable JsonNode rule) {}

    /** Lines that replace the characters of the text from one index up to another, which is excluded. */
    private record Splice(int from, int to, String lines) {}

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

    /** Returns the rules that another document lacks, such as {@code alarms.warm} and {@code publish.gps/+}. */
    public List<String> missingFrom(RulesText other) {
        List<String> missing = new ArrayList<>();
        for (String key : namesOf(tree)) {
            Set<String> kept = new HashSet<>(other.namesUnder(key));
            namesUnder(key).stream()
                    .filter(name -> !kept.contains(name))
                    .forEach(name -> missing.add(key + "." + name));
        }
        return missing;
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
     * its {@code topic}, unless it has one. With another topic, it is renamed and keeps its place. If an earlier
     * publish rule would keep it from ever applying, it precedes the first such rule instead.
     */
    public String with(String key, String name, ObjectNode rule) {
        if (!key.equals(PUBLISH)) {
            return edit(key, name, rule);
        }
        ObjectNode named =
                JsonMappers.PLAIN.createObjectNode().put("topic", name).setAll(rule);
        int index = indexOf(key, name);
        List<String> earlier = index < 0 ? namesUnder(key) : namesUnder(key).subList(0, index);
        int before = CoveredRules.firstCovering(earlier, named.path("topic").asText());
        if (before < 0) {
            return edit(key, name, named);
        }
        Change insertion = new Change(/* index= */ -1, before, name, named);
        Change removal = new Change(index, /* before= */ -1, name, null);
        return edit(Map.of(key, index < 0 ? List.of(insertion) : List.of(insertion, removal)));
    }

    /** Returns the text without a rule. */
    public String without(String key, String name) {
        return has(key, name) ? edit(key, name, null) : text;
    }

    /**
     * Returns the text in which all rules of another document are set, as by {@link #with}. A new publish rule
     * precedes the first rule that would keep it from ever applying. The comments of the other document are kept only
     * if this one is empty.
     *
     * @throws InvalidDocumentException if a key of the other document has something else than rules
     */
    public String withAll(RulesText added) throws InvalidDocumentException {
        if (tree.isEmpty()) {
            return added.text;
        }
        Map<String, List<Change>> changes = new LinkedHashMap<>();
        for (Map.Entry<String, JsonNode> section : added.tree.properties()) {
            String key = section.getKey();
            JsonNode rules = section.getValue();
            boolean isList = key.equals(PUBLISH);
            if (!rules.isNull() && !(isList ? rules.isArray() : rules.isObject())) {
                throw new InvalidDocumentException(
                        key + ": expected " + (isList ? "a list of rules" : "a mapping from names to rules"));
            }
            List<String> names = added.namesUnder(key);
            List<String> existing = namesUnder(key);
            for (int i = 0; i < names.size(); i++) {
                String name = names.get(i);
                JsonNode rule = isList ? rules.path(i) : rules.path(name);
                // A second rule with the same topic is added, so that the validation reports it.
                int index = names.indexOf(name) == i ? existing.indexOf(name) : -1;
                if (!rule.equals(
                        isList ? tree.path(key).path(index) : tree.path(key).path(name))) {
                    int before = isList && index < 0 ? CoveredRules.firstCovering(existing, name) : -1;
                    changes.computeIfAbsent(key, _ -> new ArrayList<>()).add(new Change(index, before, name, rule));
                }
            }
        }
        return changes.isEmpty() ? text : edit(changes);
    }

    private String edit(String key, String name, @Nullable JsonNode rule) {
        return edit(Map.of(key, List.of(new Change(indexOf(key, name), /* before= */ -1, name, rule))));
    }

    /** Keeps the layout if the result then means the same as a document that is written anew. */
    private String edit(Map<String, List<Change>> changes) {
        ObjectNode edited = json();
        changes.forEach((key, ofKey) -> edited.set(key, editedRules(key, ofKey)));
        String anew = edited.propertyStream()
                .map(each -> writeSection("", each.getKey(), each.getValue()))
                .collect(Collectors.joining());
        return root().filter(RulesText::isBlock)
                .map(root -> replace(namesOf(edited).stream()
                        .flatMap(key -> splices(root, key, changes.getOrDefault(key, List.of()), edited.path(key)))
                        .toList()))
                .filter(spliced -> meanTheSame(spliced, anew))
                .orElse(anew);
    }

    private JsonNode editedRules(String key, List<Change> changes) {
        if (!key.equals(PUBLISH)) {
            ObjectNode rules =
                    tree.get(key) instanceof ObjectNode old ? old.deepCopy() : JsonMappers.PLAIN.createObjectNode();
            for (Change change : changes) {
                if (change.rule() == null) {
                    rules.remove(change.name());
                } else {
                    rules.set(change.name(), change.rule());
                }
            }
            return rules;
        }
        JsonNode old = tree.get(key) instanceof ArrayNode list ? list : JsonMappers.PLAIN.createArrayNode();
        ArrayNode rules = JsonMappers.PLAIN.createArrayNode();
        for (int i = 0; i <= old.size(); i++) {
            JsonNode kept = old.get(i);
            for (Change change : changes) {
                if (change.index() == i) {
                    kept = change.rule();
                } else if (change.index() < 0 && i == (change.before() < 0 ? old.size() : change.before())) {
                    rules.add(change.rule());
                }
            }
            if (kept != null) {
                rules.add(kept);
            }
        }
        return rules;
    }

    /** @param rules the rules of the key after the changes */
    private Stream<Splice> splices(Node root, String key, List<Change> changes, JsonNode rules) {
        if (changes.isEmpty()) {
            return Stream.empty();
        }
        String indent = " ".repeat(root.getStartMark().getColumn());
        Optional<Entry> section = section(root, key);
        if (section.isEmpty()) {
            return Stream.of(new Splice(text.length(), text.length(), writeSection(indent, key, rules)));
        }
        if (!isBlock(section.get().value()) || rules.isEmpty()) {
            return Stream.of(
                    new Splice(startOf(section.get()), endOf(section.get()), writeSection(indent, key, rules)));
        }
        List<Entry> entries = entries(section.get().value());
        String ruleIndent = " ".repeat(section.get().value().getStartMark().getColumn());
        return changes.stream().map(change -> {
            Optional<Entry> old = at(entries, change.index());
            Entry place =
                    old.orElse(change.before() < 0 ? entries.getLast() : entries.get(Math.max(0, change.before() - 1)));
            JsonNode rule = change.rule();
            return new Splice(
                    old.isPresent() || change.before() == 0 ? startOf(place) : endOf(place),
                    change.before() == 0 ? startOf(place) : endOf(place),
                    rule == null ? "" : writeRule(ruleIndent, rules.isArray() ? null : change.name(), rule));
        });
    }

    /** Insertions at the same index are written in the order of the list. */
    private String replace(List<Splice> splices) {
        String lineBreak = text.contains("\r\n") ? "\r\n" : "\n";
        StringBuilder result = new StringBuilder();
        int copied = 0;
        for (Splice splice : splices.stream()
                .sorted(Comparator.comparingInt(Splice::from).thenComparingInt(Splice::to))
                .toList()) {
            result.append(text, copied, Math.max(copied, splice.from()));
            if (!result.isEmpty() && result.charAt(result.length() - 1) != '\n') {
                result.append(lineBreak);
            }
            result.append(splice.lines().replace("\n", lineBreak));
            copied = splice.to();
        }
        return result.append(text, copied, text.length()).toString();
    }

    private static boolean meanTheSame(String one, String other) {
        try {
            return of(one).tree.equals(of(other).tree);
        } catch (InvalidDocumentException e) {
            return false;
        }
    }

    private int indexOf(String key, String name) {
        return namesUnder(key).indexOf(name);
    }

    private List<String> namesUnder(String key) {
        JsonNode rules = tree.path(key);
        if (!key.equals(PUBLISH)) {
            return namesOf(rules);
        }
        return rules.isArray()
                ? rules.valueStream().map(rule -> rule.path("topic").asText()).toList()
                : List.of();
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
