package io.hereabouts.rules.device;

import com.fasterxml.jackson.core.JsonPointer;
import com.fasterxml.jackson.databind.node.TextNode;
import io.hereabouts.model.text.Template;
import io.hereabouts.schemas.expression.DeviceExpression;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.regex.Pattern;

/**
 * Parses the values of one mapping, and checks that they use only the variables that its input has. Each method throws
 * an {@link IllegalArgumentException} for an invalid text. Not thread-safe.
 */
final class Scope {

    /** The limit on the placeholders in a template, each of which can be an expression that runs for every item. */
    private static final int MAX_PLACEHOLDERS = 16;

    private static final Pattern SPACES = Pattern.compile("\\s+");

    /** A template, or one of its placeholders. */
    interface Text {
        String of(Evaluation evaluation) throws MissingValueException;
    }

    private final Set<String> variables;
    private final List<String> wildcards;
    private final Set<String> payloadKeys = new HashSet<>();
    private final Set<String> readVariables = new HashSet<>();

    /** @param wildcards the names of the wildcards in the topic pattern of a publish rule */
    Scope(Set<String> variables, List<String> wildcards) {
        this.variables = new TreeSet<>(variables);
        this.wildcards = wildcards;
    }

    void declare(String variable) {
        variables.add(variable);
    }

    /** Returns the top-level keys of the payload that the values parsed so far read. */
    Set<String> payloadKeys() {
        return Set.copyOf(payloadKeys);
    }

    /** Returns whether a value parsed so far reads a variable. */
    boolean isRead(String variable) {
        return readVariables.contains(variable);
    }

    DeviceExpression condition(String source) {
        return checked(DeviceExpression.condition(source));
    }

    /** Parses a JSON Pointer, or an expression that gives a string, a number or a timestamp. */
    RuleValue scalar(String source) {
        return parse(source, DeviceExpression::scalar);
    }

    /** Parses a {@link #scalar}, or a template such as <code>{/date} {/hour}</code> for a time in several values. */
    RuleValue time(String source) {
        if (!source.startsWith("{") || !source.endsWith("}")) {
            return scalar(source);
        }
        Text parts = template(source, sample -> {}, value -> value::text);
        return new RuleValue(
                source,
                evaluation ->
                        TextNode.valueOf(SPACES.matcher(parts.of(evaluation)).replaceAll(" ")));
    }

    /** Parses a JSON Pointer, or an expression of any type. */
    RuleValue value(String source) {
        return parse(source, DeviceExpression::value);
    }

    private RuleValue parse(String source, Function<String, DeviceExpression> compiler) {
        if (source.startsWith("/")) {
            JsonPointer pointer = JsonPointer.compile(source);
            payloadKeys.add(pointer.getMatchingProperty());
            return new RuleValue(source, evaluation -> evaluation.payload().at(pointer));
        }
        try {
            DeviceExpression expression = checked(compiler.apply(source));
            return new RuleValue(source, evaluation -> evaluation.evaluate(expression));
        } catch (IllegalArgumentException e) {
            throw new IllegalArgumentException(
                    "expected a JSON Pointer such as /pos/lat, or a CEL expression such as payload.pos.lat: "
                            + e.getMessage(),
                    e);
        }
    }

    private DeviceExpression checked(DeviceExpression expression) {
        for (String name : expression.variables()) {
            if (!variables.contains(name)) {
                throw new IllegalArgumentException("'" + name + "' has no value here"
                        + (name.equals("item") ? ", because it is an element of 'each'" : "") + "; the variables are "
                        + String.join(", ", variables));
            }
        }
        readVariables.addAll(expression.variables());
        payloadKeys.addAll(expression.payloadKeys());
        return expression;
    }

    /**
     * Parses a template for an entity id, such as {@code sensor/{device}}.
     *
     * @param check validates a sample result. If the literal parts were invalid, no input could give a valid result.
     */
    Text template(String source, Consumer<String> check) {
        return template(source, check, value -> value::identifier);
    }

    /**
     * Parses a template for a topic name like {@link #template(String, Consumer)}. An id may contain the wildcards of
     * MQTT, as one in Base64 does, so these are percent-encoded. All other ids stay as they are, even with {@code %}.
     */
    Text topicTemplate(String source, Consumer<String> check) {
        // The check refuses a wildcard in the literal parts.
        Text name = template(source, check);
        return evaluation -> name.of(evaluation).replace("+", "%2B").replace("#", "%23");
    }

    /** Parses a template like {@link #template(String, Consumer)}, whose values become text in another way. */
    Text template(String source, Consumer<String> check, Function<RuleValue, Text> asText) {
        Template template = Template.parse(source);
        if (template.variables().size() > MAX_PLACEHOLDERS) {
            throw new IllegalArgumentException(
                    "has " + template.variables().size() + " variables, expected at most " + MAX_PLACEHOLDERS);
        }
        Map<String, Text> placeholders = new HashMap<>();
        template.variables().forEach(name -> placeholders.put(name, placeholder(name, asText)));
        check.accept(template.fill(name -> "x"));
        return evaluation -> template.fill(name -> {
            String value = Objects.requireNonNull(placeholders.get(name)).of(evaluation);
            evaluation.budget.charge(value.length());
            if (value.isEmpty()) {
                throw RuleValue.noValue("{" + name + "}");
            }
            return value;
        });
    }

    /** Returns whether all placeholders of a valid template are wildcards of the topic pattern. */
    boolean readsOnlyWildcards(String template) {
        return Template.parse(template).variables().stream().allMatch(name -> wildcardIndex(name) >= 0);
    }

    private int wildcardIndex(String name) {
        return wildcards.indexOf(name.replace("...", ""));
    }

    private Text placeholder(String name, Function<RuleValue, Text> asText) {
        int index = wildcardIndex(name);
        if (index >= 0) {
            return evaluation -> evaluation.levels.get(index);
        }
        if (variables.contains(name) && (name.equals("clientid") || name.equals("username"))) {
            return evaluation -> evaluation.input.variable(name).asText();
        }
        try {
            return asText.apply(scalar(name));
        } catch (IllegalArgumentException e) {
            String which = variables.contains("topic") ? ", which is not a variable of the topic; " : "; ";
            throw new IllegalArgumentException("has {" + name + "}" + which + e.getMessage(), e);
        }
    }
}
