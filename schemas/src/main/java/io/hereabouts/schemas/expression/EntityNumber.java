package io.hereabouts.schemas.expression;

import dev.cel.common.types.CelKind;
import dev.cel.common.types.CelType;
import dev.cel.common.types.SimpleType;
import java.util.EnumSet;
import java.util.Map;
import java.util.Set;

/** An {@link EntityExpression} that computes a number, such as {@code double(properties.radius)}. */
public final class EntityNumber extends EntityExpression {

    /**
     * The limit on {@link EvaluationCost#passes}. It is low because the expression runs for up to a million entities.
     */
    private static final int MAX_PASSES = 64;

    private static final Language LANGUAGE = language(SimpleType.DYN);
    private static final Set<CelKind> NUMBER_KINDS = EnumSet.of(CelKind.DYN, CelKind.INT, CelKind.DOUBLE);

    private EntityNumber(String expression) {
        super(LANGUAGE, expression);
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
        if (number.passes() > MAX_PASSES) {
            throw new IllegalArgumentException(
                    "the expression may read an entity " + number.passes() + " times, the limit is " + MAX_PASSES);
        }
        return number;
    }

    /** Returns the number for an entity; NaN if the evaluation fails, for example because a property is missing. */
    public double evaluate(String id, Map<String, String> properties) {
        return valueFor(id, properties) instanceof Number number ? number.doubleValue() : Double.NaN;
    }
}
