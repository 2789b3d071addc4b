package io.hereabouts.bridge.filter;

import dev.cel.bundle.Cel;
import dev.cel.bundle.CelBuilder;
import dev.cel.bundle.CelFactory;
import dev.cel.common.CelAbstractSyntaxTree;
import dev.cel.common.CelFunctionDecl;
import dev.cel.common.CelIssue;
import dev.cel.common.CelOptions;
import dev.cel.common.CelOverloadDecl;
import dev.cel.common.CelSource;
import dev.cel.common.CelValidationException;
import dev.cel.common.ast.CelConstant;
import dev.cel.common.ast.CelExpr;
import dev.cel.common.navigation.CelNavigableAst;
import dev.cel.common.navigation.CelNavigableExpr;
import dev.cel.common.types.MapType;
import dev.cel.common.types.SimpleType;
import dev.cel.parser.CelStandardMacro;
import dev.cel.runtime.CelEvaluationException;
import dev.cel.runtime.CelFunctionBinding;
import dev.cel.runtime.CelFunctionOverload;
import dev.cel.runtime.CelRuntime;
import java.util.Map;
import java.util.regex.Pattern;

/** The part of CEL that a {@link ContentFilter} may use. Thread-safe. */
final class Language {

    private static final int MAX_DEPTH = 32;
    private static final int MAX_PATTERN_LENGTH = 256;

    /** Of the product of a pattern's repetition counts, which RE2 unrolls. */
    private static final int MAX_REPETITIONS = 1_000;

    /** Of the instructions of all patterns of an expression; each may run for every character of the subject. */
    private static final int MAX_INSTRUCTIONS = 256;

    private static final Pattern STRING = Pattern.compile("([\"'])(?:\\\\.|(?!\\1).)*+\\1");

    private static final Pattern REPETITION = Pattern.compile("\\{(?:\\d*,)?(\\d+),?}");

    /** CEL has no arithmetic on mixed numbers, and those of JSON are doubles: {@code payload.n * 2} would fail. */
    private static final Map<String, CelFunctionOverload.Binary<Double, Double>> ARITHMETIC = Map.of(
            "_+_",
            Double::sum,
            "_-_",
            (a, b) -> a - b,
            "_*_",
            (a, b) -> a * b,
            "_/_",
            (a, b) -> a / b,
            "_%_",
            (a, b) -> a % b);

    private static final Cel CEL = environment();

    private Language() {}

    private static Cel environment() {
        CelBuilder cel = CelFactory.plannerCelBuilder()
                .setOptions(CelOptions.current()
                        .enableHeterogeneousNumericComparisons(true)
                        .maxExpressionCodePointSize(ContentFilter.MAX_LENGTH)
                        .maxParseRecursionDepth(MAX_DEPTH)
                        .build())
                .setStandardMacros(CelStandardMacro.HAS)
                .addVar("topic", SimpleType.STRING)
                .addVar("entity", SimpleType.STRING)
                .addVar("properties", MapType.create(SimpleType.STRING, SimpleType.STRING))
                .addVar("payload", SimpleType.DYN)
                .setResultType(SimpleType.BOOL);
        ARITHMETIC.forEach((operator, function) -> cel.addFunctionDeclarations(CelFunctionDecl.newFunctionDeclaration(
                        operator,
                        CelOverloadDecl.newGlobalOverload(
                                operator + "double_int", SimpleType.DOUBLE, SimpleType.DOUBLE, SimpleType.INT),
                        CelOverloadDecl.newGlobalOverload(
                                operator + "int_double", SimpleType.DOUBLE, SimpleType.INT, SimpleType.DOUBLE)))
                .addFunctionBindings(CelFunctionBinding.fromOverloads(
                        operator,
                        CelFunctionBinding.from(
                                operator + "double_int",
                                Double.class,
                                Long.class,
                                (a, b) -> function.apply(a, b.doubleValue())),
                        CelFunctionBinding.from(
                                operator + "int_double",
                                Long.class,
                                Double.class,
                                (a, b) -> function.apply(a.doubleValue(), b)))));
        return cel.build();
    }

    /** See {@link ContentFilter#compile}. */
    static CelRuntime.Program compile(String expression) {
        // line breaks in a user property arrive as spaces, so it would take all later lines with it
        int comment = STRING.matcher(expression)
                .replaceAll(literal -> " ".repeat(literal.group().length()))
                .indexOf("//");
        if (comment >= 0) {
            throw invalid(comment, "comments are not supported");
        }
        try {
            CelAbstractSyntaxTree tree = CEL.compile(expression).getAst();
            int instructions = CelNavigableAst.fromAst(tree)
                    .getRoot()
                    .allNodes()
                    .map(CelNavigableExpr::expr)
                    .filter(node -> node.callOrDefault().function().equals("matches"))
                    .mapToInt(call -> checkPattern(
                            call.call().args().get(call.call().args().size() - 1), tree.getSource()))
                    .sum();
            if (instructions > MAX_INSTRUCTIONS) {
                throw invalid(
                        0,
                        "the patterns of matches have " + instructions + " RE2 instructions, the limit is "
                                + MAX_INSTRUCTIONS);
            }
            return CEL.createProgram(tree);
        } catch (CelValidationException e) {
            CelIssue first = e.getErrors().get(0);
            throw invalid(first.getSourceLocation().getColumn(), first.getMessage());
        } catch (CelEvaluationException e) {
            throw new IllegalArgumentException(e.getMessage(), e);
        }
    }

    /** Returns how many instructions it has. */
    private static int checkPattern(CelExpr argument, CelSource source) {
        int column = source.getPositionsMap().getOrDefault(argument.id(), 0);
        if (argument.constantOrDefault().getKind() != CelConstant.Kind.STRING_VALUE) {
            throw invalid(column, "the pattern of matches must be a string literal");
        }
        String pattern = argument.constant().stringValue();
        double repetitions = REPETITION
                .matcher(pattern)
                .results()
                .mapToDouble(count -> Math.max(1, Double.parseDouble(count.group(1))))
                .reduce(1, (a, b) -> a * b);
        if (pattern.length() > MAX_PATTERN_LENGTH || repetitions > MAX_REPETITIONS) {
            throw invalid(
                    column,
                    "a pattern has at most " + MAX_PATTERN_LENGTH
                            + " characters, and repetition counts whose product is at most " + MAX_REPETITIONS);
        }
        try {
            return com.google.re2j.Pattern.compile(pattern).programSize();
        } catch (com.google.re2j.PatternSyntaxException e) {
            throw invalid(column, e.getDescription());
        }
    }

    /** @param column from 0; negative if it is unknown */
    private static IllegalArgumentException invalid(int column, String why) {
        return new IllegalArgumentException((column < 0 ? "" : "column " + (column + 1) + ": ") + why);
    }
}
