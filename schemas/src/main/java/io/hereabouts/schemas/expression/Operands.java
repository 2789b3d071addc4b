package io.hereabouts.schemas.expression;

import com.fasterxml.jackson.databind.node.TextNode;
import dev.cel.common.ast.CelConstant;
import dev.cel.common.ast.CelExpr;
import dev.cel.common.navigation.CelNavigableExpr;
import dev.cel.runtime.CelVariableResolver;
import io.hereabouts.model.text.Decimals;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Function;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/** Describes the values that a CEL expression reads, such as {@code payload.speed is 57}, for diagnostics. */
final class Operands {

    private static final int MAX_OPERANDS = 5;
    private static final int MAX_CHARACTERS = 60;
    private static final Pattern IDENTIFIER = Pattern.compile("[A-Za-z_]\\w*");

    /**
     * A variable, field or list element that an expression reads.
     *
     * @param value null if the variable, field or element does not exist
     */
    private record Operand(String path, @Nullable Object value) {

        Operand field(String name) {
            return new Operand(
                    IDENTIFIER.matcher(name).matches() ? path + "." + name : path + "[" + quoted(name) + "]",
                    value instanceof Map<?, ?> map ? map.get(name) : null);
        }

        Operand element(long index) {
            return new Operand(
                    path + "[" + index + "]",
                    value instanceof List<?> list && index >= 0 && index < list.size() ? list.get((int) index) : null);
        }
    }

    private Operands() {}

    /** Describes the first five variables and fields that the expression reads; empty if it reads none. */
    static String describe(CelExpr expression, Set<String> names, CelVariableResolver variables) {
        return describe(expression, names, variables, Operands::text);
    }

    /** Describes the operands as {@link #describe} does, but reveals no value: {@code payload.speed is a string}. */
    static String describeTypes(CelExpr expression, Set<String> names, CelVariableResolver variables) {
        return describe(expression, names, variables, Operands::type);
    }

    private static String describe(
            CelExpr expression,
            Set<String> names,
            CelVariableResolver variables,
            Function<@Nullable Object, String> description) {
        List<Operand> found = new ArrayList<>();
        collect(CelNavigableExpr.fromExpr(expression), names, variables, found);
        return found.stream()
                .map(operand -> operand.path() + " is " + description.apply(operand.value()))
                .distinct()
                .limit(MAX_OPERANDS)
                .collect(Collectors.joining(", "));
    }

    private static void collect(
            CelNavigableExpr node, Set<String> names, CelVariableResolver variables, List<Operand> found) {
        operand(node.expr(), names, variables)
                .ifPresentOrElse(
                        found::add, () -> node.children().forEach(child -> collect(child, names, variables, found)));
    }

    /**
     * Evaluates an expression that is a variable followed only by field names and constant indexes, such as
     * {@code payload.list[0]}. Returns empty for any other expression.
     */
    private static Optional<Operand> operand(CelExpr expression, Set<String> names, CelVariableResolver variables) {
        CelExpr.ExprKind.Kind kind = expression.getKind();
        if (kind == CelExpr.ExprKind.Kind.IDENT) {
            return Optional.of(expression.ident().name().replace(".", ""))
                    .filter(names::contains)
                    .map(name -> new Operand(name, variables.find(name).orElse(null)));
        }
        if (kind == CelExpr.ExprKind.Kind.SELECT) {
            return operand(expression.select().operand(), names, variables)
                    .map(parent -> parent.field(expression.select().field()));
        }
        if (!expression.callOrDefault().function().equals("_[_]")) {
            return Optional.empty();
        }
        CelConstant key = expression.call().args().get(1).constantOrDefault();
        Optional<Operand> parent = operand(expression.call().args().get(0), names, variables);
        if (key.getKind() == CelConstant.Kind.STRING_VALUE) {
            return parent.map(map -> map.field(key.stringValue()));
        }
        return key.getKind() == CelConstant.Kind.INT64_VALUE
                ? parent.map(list -> list.element(key.int64Value()))
                : Optional.empty();
    }

    private static String type(@Nullable Object value) {
        return switch (value) {
            case String _ -> "a string";
            case Double _ -> "a number";
            case Boolean _ -> "a Boolean";
            case null, default -> text(value);
        };
    }

    private static String text(@Nullable Object value) {
        return switch (value) {
            case null -> "missing";
            case String string -> quoted(string);
            case Double number -> Math.abs(number) < 1e15 ? Decimals.format(number) : number.toString();
            case List<?> list -> "a list of length " + list.size();
            case Map<?, ?> _ -> "an object";
            case Boolean flag -> flag.toString();
            default -> "null";
        };
    }

    private static String quoted(String text) {
        boolean isLong = text.codePointCount(0, text.length()) > MAX_CHARACTERS;
        return new TextNode(isLong ? text.substring(0, text.offsetByCodePoints(0, MAX_CHARACTERS)) + "…" : text)
                .toString();
    }
}
