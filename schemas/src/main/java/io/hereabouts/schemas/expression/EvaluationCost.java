package io.hereabouts.schemas.expression;

import dev.cel.common.CelAbstractSyntaxTree;
import dev.cel.common.ast.CelExpr;
import dev.cel.common.navigation.CelNavigableAst;
import dev.cel.common.navigation.CelNavigableExpr;
import dev.cel.common.types.CelKind;
import java.util.EnumSet;
import java.util.Set;
import java.util.function.ToIntFunction;

/**
 * An upper bound on the work of evaluating a CEL expression, computed from its syntax tree. Every function of the
 * {@link Language} takes time in proportion to the size of its arguments, and no variable is larger than the message.
 * For example, {@code topic + topic == 'a'} makes four passes: two to concatenate and two to compare.
 *
 * @param passes how often the expression may read a value as large as the message
 * @param resultSize the largest size of the result, as a multiple of the size of the message
 */
record EvaluationCost(long passes, long resultSize) {

    private static final Set<CelKind> FIXED_SIZE = EnumSet.of(
            CelKind.BOOL, CelKind.INT, CelKind.UINT, CelKind.DOUBLE, CelKind.TIMESTAMP, CelKind.DURATION, CelKind.TYPE);

    /** @param passesOfCall how often a function reads its arguments */
    static EvaluationCost of(CelAbstractSyntaxTree tree, ToIntFunction<CelExpr.CelCall> passesOfCall) {
        return of(CelNavigableAst.fromAst(tree).getRoot(), tree, passesOfCall);
    }

    private static EvaluationCost of(
            CelNavigableExpr node, CelAbstractSyntaxTree tree, ToIntFunction<CelExpr.CelCall> passesOfCall) {
        long passes = 0;
        long size = node.getKind() == CelExpr.ExprKind.Kind.IDENT ? 1 : 0;
        for (CelNavigableExpr child : node.children().toList()) {
            EvaluationCost operand = of(child, tree, passesOfCall);
            passes += operand.passes;
            size += operand.resultSize;
        }
        passes += switch (node.getKind()) {
            case CALL -> size * passesOfCall.applyAsInt(node.expr().call());
            case IDENT, SELECT -> 0;
            default -> size;
        };
        boolean hasFixedSize =
                FIXED_SIZE.contains(tree.getTypeOrThrow(node.id()).kind());
        return new EvaluationCost(passes, hasFixedSize ? 0 : size);
    }
}
