package io.hereabouts.schemas.expression;

import dev.cel.common.types.CelKind;
import dev.cel.common.types.CelType;
import dev.cel.common.types.SimpleType;
import dev.cel.runtime.CelEvaluationException;
import java.util.EnumSet;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * A CEL expression that computes a number from an entity of the world model, such as {@code double(properties.radius)}.
 * The variables are those of an {@link EntityFilter}. Immutable and thread-safe. Two instances are equal if their
 * expressions are equal.
 */
public final class EntityNumber {

    /**
     * The limit on {@link EvaluationCost#passes}. It is low because the expression runs for up to a million entities.
     */
    private static final int MAX_PASSES = 64;

    private static final Language LANGUAGE = new Language("an entity", EntityFilter.VARIABLES, SimpleType.DYN);
    private static final Set<CelKind> NUMBER_KINDS = EnumSet.of(CelKind.DYN, CelKind.INT, CelKind.DOUBLE);

    private final String expression;
    private final Language.Compiled compiled;

    private EntityNumber(String expression) {
        this.expression = expression;
        this.compiled = LANGUAGE.compile(expression);
    }

    /**
     * Compiles an expression, which takes about a millisecond.
     *
     * @throws IllegalArgumentException if the expression is invalid, has another type, or exceeds a limit
     */
    public static EntityNumber compile(String expression) {
        EntityNumber number = new EntityNumber(expression);
        CelType type = number.compiled.resultType();
        if (!NUMBER_KINDS.contains(type.kind())) {
            throw new IllegalArgumentException("expected a number but found '" + type.name()
                    + "'; convert a property as in double(properties.radius)");
        }
        if (number.compiled.passes() > MAX_PASSES) {
            throw new IllegalArgumentException("the expression may read an entity " + number.compiled.passes()
                    + " times, the limit is " + MAX_PASSES);
        }
        return number;
    }

    /** Returns the number for an entity; NaN if the evaluation fails, for example because a property is missing. */
    public double evaluate(String id, Map<String, String> properties) {
        try {
            return compiled.program().eval(EntityFilter.variables(id, properties)) instanceof Number number
                    ? number.doubleValue()
                    : Double.NaN;
        } catch (CelEvaluationException e) {
            return Double.NaN;
        }
    }

    /** Describes the values that the expression reads in an entity; see {@link EntityFilter#describeOperands}. */
    public String describeOperands(String id, Map<String, String> properties) {
        Map<String, ?> variables = EntityFilter.variables(id, properties);
        return LANGUAGE.describeOperands(expression, name -> Optional.ofNullable(variables.get(name)));
    }

    @Override
    public boolean equals(@Nullable Object other) {
        return other instanceof EntityNumber that && expression.equals(that.expression);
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
