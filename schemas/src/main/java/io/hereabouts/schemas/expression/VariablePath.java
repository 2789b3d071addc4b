package io.hereabouts.schemas.expression;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.ObjectNode;
import dev.cel.common.CelAbstractSyntaxTree;
import dev.cel.common.ast.CelConstant;
import dev.cel.common.ast.CelExpr;
import dev.cel.common.navigation.CelNavigableAst;
import dev.cel.common.navigation.CelNavigableExpr;
import io.hereabouts.schemas.json.NonFiniteNumbers;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;

/**
 * A variable in an expression, with the constant keys and indexes that follow it, as in {@code payload[0].bt}.
 *
 * @param steps a {@link String} for each key, and an {@link Integer} for each index
 * @param isWholeExpression whether the expression consists only of this selection
 */
record VariablePath(String variable, List<Object> steps, boolean isWholeExpression) {

    /** Returns the selection for each occurrence of a variable in an expression. */
    static List<VariablePath> allIn(CelAbstractSyntaxTree tree) {
        return CelNavigableAst.fromAst(tree)
                .getRoot()
                .allNodes()
                .filter(node -> node.getKind() == CelExpr.ExprKind.Kind.IDENT)
                .map(VariablePath::startingAt)
                .toList();
    }

    private static VariablePath startingAt(CelNavigableExpr variable) {
        List<Object> steps = new ArrayList<>();
        CelNavigableExpr node = variable;
        for (Optional<Object> step = stepAfter(node); step.isPresent(); step = stepAfter(node)) {
            steps.add(step.get());
            node = node.parent().orElseThrow();
        }
        boolean isWhole =
                node.parent().isEmpty() && !node.expr().selectOrDefault().testOnly();
        return new VariablePath(variable.expr().ident().name().replace(".", ""), List.copyOf(steps), isWhole);
    }

    private static Optional<Object> stepAfter(CelNavigableExpr operand) {
        CelExpr parent = operand.parent().map(CelNavigableExpr::expr).orElse(CelExpr.ofNotSet(0));
        if (parent.getKind() == CelExpr.ExprKind.Kind.SELECT) {
            return Optional.of(parent.select().field());
        }
        if (!parent.callOrDefault().function().equals("_[_]")) {
            return Optional.empty();
        }
        CelConstant index = parent.call().args().get(1).constantOrDefault();
        return switch (index.getKind()) {
            case STRING_VALUE -> Optional.of(index.stringValue());
            case INT64_VALUE -> Optional.of(Math.clamp(index.int64Value(), -1, Integer.MAX_VALUE));
            default -> Optional.empty();
        };
    }

    /**
     * Returns the ids of the nodes at which an expression uses a variable otherwise than by reading a named field, as
     * in {@code has(payload.a.b)} and {@code size(payload)}.
     */
    static Set<Long> otherThanFieldReads(String variable, CelAbstractSyntaxTree tree) {
        return CelNavigableAst.fromAst(tree)
                .getRoot()
                .allNodes()
                .filter(node -> node.getKind() == CelExpr.ExprKind.Kind.IDENT)
                .filter(node -> startingAt(node).variable.equals(variable) && !readsField(node))
                .map(CelNavigableExpr::id)
                .collect(Collectors.toSet());
    }

    private static boolean readsField(CelNavigableExpr variable) {
        CelNavigableExpr node = variable;
        while (stepAfter(node).isPresent()) {
            node = node.parent().orElseThrow();
        }
        return stepAfter(variable).filter(String.class::isInstance).isPresent()
                && !node.expr().selectOrDefault().testOnly();
    }

    /** Returns the selected part of the variable's value, or a missing node. */
    JsonNode in(JsonNode value) {
        JsonNode node = value;
        for (Object step : steps) {
            node = child(node, step);
        }
        return node;
    }

    /**
     * Returns whether the selected part of the variable's value is null, or lies within a part that is null. A device
     * that quotes its numbers sends {@code "nan"} instead.
     */
    boolean endsAtNullIn(JsonNode value) {
        JsonNode node = value;
        for (int index = 0; index < steps.size() && !node.isNull(); index++) {
            node = child(node, steps.get(index));
        }
        return node.isNull()
                || (node.isTextual() && NonFiniteNumbers.isWord(StandardCharsets.UTF_8.encode(node.textValue())));
    }

    private static JsonNode child(JsonNode node, Object step) {
        return step instanceof Integer index ? node.path(index) : node.path((String) step);
    }

    /** Returns a copy of a value without the parts that none of the selections reaches. */
    static JsonNode prune(JsonNode node, List<VariablePath> selections) {
        return prune(node, selections, 0);
    }

    private static JsonNode prune(JsonNode node, List<VariablePath> selections, int depth) {
        Map<Object, List<VariablePath>> byStep = new HashMap<>();
        for (VariablePath selection : selections) {
            if (selection.steps.size() == depth || !node.isContainerNode()) {
                return node;
            }
            Object step = selection.steps.get(depth);
            if (!child(node, step).isMissingNode()) {
                byStep.computeIfAbsent(step, first -> new ArrayList<>()).add(selection);
            }
        }
        ObjectNode object = JsonNodeFactory.instance.objectNode();
        ArrayNode array = JsonNodeFactory.instance.arrayNode();
        byStep.forEach((step, further) -> {
            JsonNode kept = prune(child(node, step), further, depth + 1);
            if (step instanceof Integer index) {
                while (array.size() <= index) {
                    array.addNull();
                }
                array.set(index, kept);
            } else {
                object.set((String) step, kept);
            }
        });
        return node.isArray() ? array : object;
    }
}
