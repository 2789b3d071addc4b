package io.hereabouts.schemas.expression;

import dev.cel.common.types.CelKind;
import dev.cel.common.types.SimpleType;
import dev.cel.runtime.CelEvaluationException;
import java.util.EnumSet;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * A CEL expression that computes a number from a payload of the latest state, such as {@code payload.free}. It has the
 * variables of {@link ContentFilter#ofState}. Immutable and thread-safe.
 */
public final class StateNumber {

    private static final Language LANGUAGE = new Language(
            "a message", Variables.typesWith(Map.of(Variables.PROPERTIES, Language.STRING_MAP)), SimpleType.DYN);
    private static final Set<CelKind> KINDS = EnumSet.of(CelKind.DYN, CelKind.INT, CelKind.DOUBLE, CelKind.BOOL);

    private final String expression;
    private final Language.Compiled compiled;

    /**
     * Compiles an expression.
     *
     * @throws IllegalArgumentException if the expression is invalid, has another type, or exceeds a limit
     */
    public StateNumber(String expression) {
        this.expression = expression;
        this.compiled = LANGUAGE.compile(expression, (checked, root) -> new QuotedNumbers(checked).asNumber(root));
        if (!KINDS.contains(compiled.resultType().kind())) {
            throw new IllegalArgumentException("expected a number or a boolean but found '"
                    + compiled.resultType().name() + "'; convert a text with double(…)");
        }
    }

    /** Returns a finite number, or 0 or 1 for a boolean. Returns NaN for any other result, and after a failure. */
    public double evaluate(ContentFilter.Input input) {
        try {
            Object value = compiled.program().eval(input.variables);
            if (value instanceof Boolean flag) {
                return flag ? 1 : 0;
            }
            return value instanceof Number number && Double.isFinite(number.doubleValue())
                    ? number.doubleValue()
                    : Double.NaN;
        } catch (CelEvaluationException e) {
            return Double.NaN;
        }
    }

    /** Returns how often an evaluation may read the message. */
    public long passes() {
        return compiled.passes();
    }

    /** Says why {@link #evaluate} has failed, as in {@code payload.free is a string}. The text reveals no value. */
    public String describeFailure(ContentFilter.Input input) {
        return input.describeTypes(LANGUAGE, expression, compiled);
    }

    public boolean readsTopic() {
        return compiled.identifiers().contains("topic");
    }

    public boolean readsProperties() {
        return compiled.identifiers().contains(Variables.PROPERTIES);
    }

    @Override
    public boolean equals(@Nullable Object other) {
        return other instanceof StateNumber that && expression.equals(that.expression);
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
