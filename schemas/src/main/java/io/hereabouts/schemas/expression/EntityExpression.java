package io.hereabouts.schemas.expression;

import dev.cel.common.types.CelType;
import dev.cel.common.types.SimpleType;
import dev.cel.runtime.CelEvaluationException;
import java.util.Map;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * A compiled CEL expression over an entity of the world model. The variables are {@code id}, a string, and
 * {@code properties}, a map of strings. The language and its limits are those of a {@link ContentFilter}. Immutable and
 * thread-safe. Two instances of a class are equal if their expressions are equal.
 */
public abstract sealed class EntityExpression permits EntityFilter, EntityNumber {

    final Language.Compiled compiled;
    private final Language language;
    private final String expression;

    EntityExpression(Language language, String expression) {
        this.language = language;
        this.expression = expression;
        this.compiled = language.compile(expression);
    }

    static Language language(CelType resultType) {
        return new Language(
                "an entity", Map.of("id", SimpleType.STRING, "properties", Language.STRING_MAP), resultType);
    }

    public final String expression() {
        return expression;
    }

    /** Returns the value for an entity; null if the evaluation fails. */
    final @Nullable Object valueFor(String id, Map<String, String> properties) {
        try {
            return compiled.program().eval(variables(id, properties));
        } catch (CelEvaluationException e) {
            return null;
        }
    }

    /**
     * Describes the values that the expression reads in an entity, such as {@code properties.tier is "silver"}, for
     * diagnostics. Takes about a millisecond. Returns an empty string if the expression reads no variable.
     */
    public final String describeOperands(String id, Map<String, String> properties) {
        Map<String, ?> variables = variables(id, properties);
        return language.describeOperands(expression, name -> Optional.ofNullable(variables.get(name)));
    }

    /** Returns how many times one evaluation may read the entity's id or properties, from 0 to 512. */
    public final long passes() {
        return compiled.passes();
    }

    private static Map<String, ?> variables(String id, Map<String, String> properties) {
        return size(properties) > Language.MAX_SIZE ? Map.of("id", id) : Map.of("id", id, "properties", properties);
    }

    static long size(Map<String, String> properties) {
        long characters = 0;
        for (Map.Entry<String, String> property : properties.entrySet()) {
            characters += property.getKey().length() + property.getValue().length();
        }
        return Math.max(characters, (long) properties.size() * (Language.MAX_SIZE / Language.MAX_VALUES));
    }

    @Override
    public final boolean equals(@Nullable Object other) {
        return other instanceof EntityExpression that
                && language.equals(that.language)
                && expression.equals(that.expression);
    }

    @Override
    public final int hashCode() {
        return expression.hashCode();
    }

    @Override
    public final String toString() {
        return expression;
    }
}
