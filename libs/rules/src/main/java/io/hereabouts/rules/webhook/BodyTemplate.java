package io.hereabouts.rules.webhook;

import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import com.fasterxml.jackson.databind.node.TextNode;
import com.samskivert.mustache.Mustache;
import com.samskivert.mustache.MustacheException;
import com.samskivert.mustache.Template;
import io.hereabouts.model.text.Spelling;
import io.hereabouts.schemas.json.JsonMappers;
import java.io.Writer;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The template of the body of a webhook's requests. It is either a text in Mustache, or a JSON object whose strings are
 * such texts. The JSON is written after the strings have been filled in, so no value of an event can change its
 * structure.
 *
 * <p>A section is a condition and never a loop, and there are no partials. The cost of a body is therefore bounded by
 * the lengths of the template and of the result. Immutable.
 */
public final class BodyTemplate {

    public static final String JSON_TYPE = "application/json";

    static final int MAX_CHARACTERS = 8_192;

    /** The maximum number of characters that all Mustache texts of a template produce together. */
    static final int MAX_RENDERED_CHARACTERS = 262_144;

    private static final Pattern JSON_OBJECT = Pattern.compile("\\s*\\{\\s*[\"}]");

    /** JMustache compiles such a name, but fails when it renders it. */
    private static final Pattern ONLY_DOTS = Pattern.compile("\\.{2,}");

    private static final Mustache.Compiler MUSTACHE = Mustache.compiler()
            .escapeHTML(false)
            .defaultValue("")
            .withCollector(new JsonMembers())
            .withFormatter(value -> value instanceof TextNode text ? text.textValue() : value.toString());

    private static final List<String> EVENT_MEMBERS = List.of(
            "event",
            "entity",
            "geofence",
            "collection",
            "properties",
            "rule",
            "time",
            "since",
            "until",
            "payload",
            "location",
            "initial",
            "distance",
            "reason",
            "replayed",
            "late",
            "neverHeard");

    /** The names that a template can use outside a section. */
    private static final List<String> MEMBERS = Stream.concat(EVENT_MEMBERS.stream(), EventWording.VARIABLES.stream())
            .toList();

    private final JsonNode shape;
    private final Map<String, Template> templates = new HashMap<>();
    private final Set<String> usedNames = new HashSet<>();

    private BodyTemplate(JsonNode shape) {
        this.shape = shape;
        compile(shape);
    }

    /**
     * Parses a template. It is JSON if it begins like a JSON object, and plain text otherwise.
     *
     * @throws IllegalArgumentException if the template is too long or malformed, or names a member that no event has
     */
    public static BodyTemplate parse(String text) {
        if (text.length() > MAX_CHARACTERS) {
            throw new IllegalArgumentException(
                    "has " + text.length() + " characters, expected at most " + MAX_CHARACTERS);
        }
        try {
            return new BodyTemplate(
                    JSON_OBJECT.matcher(text).lookingAt()
                            ? JsonMappers.SINGLE_VALUE.readTree(text)
                            : new TextNode(text));
        } catch (JsonProcessingException e) {
            throw new IllegalArgumentException(
                    "is malformed JSON; a tag such as {{entity}} must be inside a string: " + e.getOriginalMessage(),
                    e);
        }
    }

    private void compile(JsonNode node) {
        node.forEach(this::compile);
        if (node.isTextual()) {
            try {
                Template template = MUSTACHE.compile(node.textValue());
                template.visit(new UsedNames());
                template.visit(new KnownMembers());
                templates.put(node.textValue(), template);
            } catch (MustacheException | IndexOutOfBoundsException e) {
                throw new IllegalArgumentException("is not a Mustache template: " + e.getMessage(), e);
            }
        }
    }

    /** Returns whether the template has a variable of {@link EventWording}, which the event itself lacks. */
    public boolean usesWording() {
        return EventWording.VARIABLES.stream().anyMatch(usedNames::contains);
    }

    boolean usesLink() {
        return usedNames.contains(EventWording.LINK);
    }

    public String contentType() {
        return shape.isTextual() ? "text/plain; charset=utf-8" : JSON_TYPE;
    }

    /**
     * Returns the body for an event. A tag for a member that this event lacks gives an empty text.
     *
     * @throws IllegalArgumentException if the body would be too long
     */
    public String render(JsonNode event) {
        JsonNode body = fill(shape, event, new BoundedWriter());
        return body.isTextual() ? body.textValue() : body.toString();
    }

    private JsonNode fill(JsonNode node, JsonNode event, BoundedWriter out) {
        if (node.isObject()) {
            ObjectNode filled = JsonMappers.SINGLE_VALUE.createObjectNode();
            node.forEachEntry((name, value) -> filled.set(name, fill(value, event, out)));
            return filled;
        }
        if (node.isArray()) {
            ArrayNode filled = JsonMappers.SINGLE_VALUE.createArrayNode();
            node.forEach(element -> filled.add(fill(element, event, out)));
            return filled;
        }
        Template template = templates.get(node.textValue());
        if (template == null) {
            return node;
        }
        int start = out.text.length();
        template.execute(event, out);
        return new TextNode(out.text.substring(start));
    }

    @Override
    public boolean equals(@Nullable Object other) {
        return other instanceof BodyTemplate template && shape.equals(template.shape);
    }

    @Override
    public int hashCode() {
        return shape.hashCode();
    }

    private static final class BoundedWriter extends Writer {
        private final StringBuilder text = new StringBuilder();

        @Override
        public void write(char[] characters, int offset, int length) {
            if (text.length() + length > MAX_RENDERED_CHARACTERS) {
                throw new IllegalArgumentException("the body has more than " + MAX_RENDERED_CHARACTERS + " characters");
            }
            text.append(characters, offset, length);
        }

        @Override
        public void flush() {}

        @Override
        public void close() {}
    }

    /** Gives templates the members and elements of JSON values. JMustache would otherwise call Java methods. */
    private static final class JsonMembers implements Mustache.Collector {
        private static final Pattern INDEX = Pattern.compile("\\d{1,9}");

        /** Iterates only over the empty list by which JMustache represents the absent value of a section. */
        @Override
        public @Nullable Iterator<?> toIterator(Object value) {
            return value instanceof List<?> absent ? absent.iterator() : null;
        }

        @Override
        public Mustache.VariableFetcher createFetcher(Object context, String name) {
            return JsonMembers::member;
        }

        private static Object member(Object context, String name) {
            if (!(context instanceof JsonNode node)) {
                return Template.NO_FETCHER_FOUND;
            }
            JsonNode member =
                    node.isArray() && INDEX.matcher(name).matches() ? node.get(Integer.parseInt(name)) : node.get(name);
            if (member == null || member.isNull()) {
                return Template.NO_FETCHER_FOUND;
            }
            return member.isBoolean() ? member.booleanValue() : member;
        }

        @Override
        public <K, V> Map<K, V> createFetcherCache() {
            return new ConcurrentHashMap<>();
        }
    }

    /** Refuses misspelled names. Inside a section, a name can also be a member of the section's value. */
    private static final class KnownMembers extends NoPartials {
        @Override
        public void visitVariable(String name) {
            String member = name.split("\\.", 2)[0];
            if (!name.equals(".") && !MEMBERS.contains(member)) {
                throw new IllegalArgumentException("has {{" + name + "}}, but no event has the member '" + member + "'"
                        + Spelling.didYouMean(Spelling.nearest(member, MEMBERS)));
            }
        }

        @Override
        public boolean visitSection(String name) {
            visitVariable(name);
            return false;
        }

        @Override
        public boolean visitInvertedSection(String name) {
            visitVariable(name);
            return true;
        }
    }

    /** Collects the names of all tags, including those inside sections. */
    private final class UsedNames extends NoPartials {
        @Override
        public void visitVariable(String name) {
            if (ONLY_DOTS.matcher(name).matches()) {
                throw new IllegalArgumentException("has {{" + name + "}}, expected the name of a member, or {{.}}");
            }
            usedNames.add(name);
        }

        @Override
        public boolean visitSection(String name) {
            visitVariable(name);
            return true;
        }

        @Override
        public boolean visitInvertedSection(String name) {
            return visitSection(name);
        }
    }

    private static class NoPartials implements Mustache.Visitor {
        @Override
        public void visitText(String text) {}

        @Override
        public void visitVariable(String name) {}

        @Override
        public boolean visitSection(String name) {
            return true;
        }

        @Override
        public boolean visitInvertedSection(String name) {
            return true;
        }

        @Override
        public boolean visitBlock(String name) {
            return true;
        }

        @Override
        public boolean visitParent(String name) {
            return visitInclude(name);
        }

        @Override
        public boolean visitInclude(String name) {
            throw new IllegalArgumentException("includes the template '" + name + "', but partials are not supported");
        }
    }
}
