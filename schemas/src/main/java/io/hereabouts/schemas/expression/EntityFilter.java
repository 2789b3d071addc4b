package io.hereabouts.schemas.expression;

import dev.cel.common.types.CelType;
import dev.cel.common.types.SimpleType;
import dev.cel.runtime.CelEvaluationException;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * A compiled stage filter: a Boolean CEL expression over an entity of the world model, such as {@code properties.tier
 * == 'gold'}. The variables are {@code id}, a string, and {@code properties}, a map of strings. The language and its
 * limits are those of a {@link ContentFilter}. Immutable and thread-safe. Two filters are equal if their expressions
 * are equal.
 */
public final class EntityFilter {

    static final Map<String, CelType> VARIABLES = Map.of("id", SimpleType.STRING, "properties", Language.STRING_MAP);

    private static final Language LANGUAGE = new Language("an entity", VARIABLES, SimpleType.BOOL);

    private final String expression;
    private final Language.Compiled compiled;

    private EntityFilter(String expression) {
        this.expression = expression;
        this.compiled = LANGUAGE.compile(expression);
    }

    /**
     * Compiles an expression, which takes about a millisecond.
     *
     * @throws IllegalArgumentException if the expression is invalid or exceeds a limit; the message names the column
     */
    public static EntityFilter compile(String expression) {
        return new EntityFilter(expression);
    }

    public String expression() {
        return expression;
    }

    /**
     * Returns whether an entity passes the filter. Returns false if the evaluation fails, for example because a
     * property is missing. The evaluation also fails if it reads {@code properties}, and the entity has more than 8,192
     * properties or more than 65,536 characters in them.
     */
    public boolean test(String id, Map<String, String> properties) {
        try {
            return compiled.program().eval(variables(id, properties)) instanceof Boolean holds && holds;
        } catch (CelEvaluationException e) {
            return false;
        }
    }

    /**
     * Describes the values that the filter reads in an entity, such as {@code properties.tier is "silver"}, for
     * diagnostics. Takes about a millisecond. Returns an empty string if the filter reads no variable.
     */
    public String describeOperands(String id, Map<String, String> properties) {
        Map<String, ?> variables = variables(id, properties);
        return LANGUAGE.describeOperands(expression, name -> Optional.ofNullable(variables.get(name)));
    }

    public Set<String> propertiesRead() {
        return compiled.propertiesRead();
    }

    /** Returns the string literals that the filter compares with {@code ==}. Takes about a millisecond. */
    public List<String> comparedStrings() {
        return LANGUAGE.comparedStrings(expression);
    }

    static Map<String, ?> variables(String id, Map<String, String> properties) {
        return size(properties) > Language.MAX_SIZE ? Map.of("id", id) : Map.of("id", id, "properties", properties);
    }

    /** Returns how many times one {@link #test} may read the entity's id or properties, from 0 to 512. */
    public long passes() {
        return compiled.passes();
    }

    /** Estimates the maximum CPU time of {@link #test} for this entity, in nanoseconds. */
    public long worstCaseNanos(String id, Map<String, String> properties) {
        return compiled.worstCaseNanos((int) Math.min(Language.MAX_SIZE, Math.max(id.length(), size(properties))));
    }

    static long size(Map<String, String> properties) {
        long characters = 0;
        for (Map.Entry<String, String> property : properties.entrySet()) {
            characters += property.getKey().length() + property.getValue().length();
        }
        return Math.max(characters, (long) properties.size() * (Language.MAX_SIZE / Language.MAX_VALUES));
    }

    @Override
    public boolean equals(@Nullable Object other) {
        return other instanceof EntityFilter that && expression.equals(that.expression);
    }

    @Override
    public int hashCode() {
        return expression.hashCode();
    }

    @Override
    public String toString() {
        return expression;
    }
}
