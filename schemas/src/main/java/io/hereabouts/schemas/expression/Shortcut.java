package io.hereabouts.schemas.expression;

import dev.cel.common.ast.CelConstant;
import dev.cel.common.ast.CelExpr;
import dev.cel.runtime.CelVariableResolver;
import java.util.Map;
import java.util.function.BiPredicate;
import org.jspecify.annotations.Nullable;

/**
 * Evaluates the most common kind of expression several times faster than CEL's interpreter: comparisons of fields and
 * constants, joined by {@code &&} and {@code ||}. Everything else is left to the interpreter, including all errors and
 * all comparisons of different types. Immutable and thread-safe.
 */
@FunctionalInterface
interface Shortcut {

    Shortcut NONE = variables -> null;

    /** Returns the value of the expression; null if the interpreter must evaluate it. */
    @Nullable
    Object evaluate(CelVariableResolver variables);

    static Shortcut of(CelExpr expression) {
        return switch (expression.getKind()) {
            case CONSTANT -> constant(expression.constant());
            case IDENT -> variable(expression.ident().name());
            case SELECT -> expression.select().testOnly() ? NONE : field(expression.select());
            case CALL -> expression.call().args().size() == 2 ? binary(expression.call()) : NONE;
            default -> NONE;
        };
    }

    private static Shortcut constant(CelConstant constant) {
        Object value =
                switch (constant.getKind()) {
                    case BOOLEAN_VALUE -> constant.booleanValue();
                    case STRING_VALUE -> constant.stringValue();
                    case DOUBLE_VALUE -> constant.doubleValue();
                    case INT64_VALUE -> exactDouble(constant.int64Value());
                    default -> null;
                };
        return variables -> value;
    }

    private static @Nullable Double exactDouble(long integer) {
        return Math.abs((double) integer) < 0x1p53 ? Double.valueOf((double) integer) : null;
    }

    private static Shortcut variable(String name) {
        return variables -> variables.find(name).orElse(null);
    }

    private static Shortcut field(CelExpr.CelSelect select) {
        Shortcut parent = of(select.operand());
        String name = select.field();
        return variables -> parent.evaluate(variables) instanceof Map<?, ?> map ? map.get(name) : null;
    }

    private static Shortcut binary(CelExpr.CelCall call) {
        Shortcut left = of(call.args().get(0));
        Shortcut right = of(call.args().get(1));
        return switch (call.function()) {
            case "_&&_" -> logical(left, right, /* decisive= */ false);
            case "_||_" -> logical(left, right, /* decisive= */ true);
            case "_==_" -> equality(left, right, /* ifEqual= */ true);
            case "_!=_" -> equality(left, right, /* ifEqual= */ false);
            case "_<_" -> order(left, right, (a, b) -> a < b);
            case "_<=_" -> order(left, right, (a, b) -> a <= b);
            case "_>_" -> order(left, right, (a, b) -> a > b);
            case "_>=_" -> order(left, right, (a, b) -> a >= b);
            default -> NONE;
        };
    }

    /** @param decisive the value of the left operand that makes the right operand irrelevant */
    private static Shortcut logical(Shortcut left, Shortcut right, boolean decisive) {
        return variables -> {
            if (!(left.evaluate(variables) instanceof Boolean first)) {
                return null;
            }
            return first == decisive ? first : right.evaluate(variables) instanceof Boolean second ? second : null;
        };
    }

    private static Shortcut equality(Shortcut left, Shortcut right, boolean ifEqual) {
        return variables -> {
            Object a = left.evaluate(variables);
            Object b = right.evaluate(variables);
            if (a instanceof Double x && b instanceof Double y) {
                return (x.doubleValue() == y.doubleValue()) == ifEqual;
            }
            if ((a instanceof String && b instanceof String) || (a instanceof Boolean && b instanceof Boolean)) {
                return a.equals(b) == ifEqual;
            }
            return null;
        };
    }

    private static Shortcut order(Shortcut left, Shortcut right, BiPredicate<Double, Double> holds) {
        return variables ->
                (left.evaluate(variables) instanceof Double a && right.evaluate(variables) instanceof Double b)
                        ? holds.test(a, b)
                        : null;
    }
}
