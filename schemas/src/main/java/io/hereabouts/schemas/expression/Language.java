package io.hereabouts.schemas.expression;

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
import dev.cel.common.ast.CelMutableExpr;
import dev.cel.common.ast.CelMutableExprConverter;
import dev.cel.common.navigation.CelNavigableAst;
import dev.cel.common.navigation.CelNavigableExpr;
import dev.cel.common.types.CelType;
import dev.cel.common.types.ListType;
import dev.cel.common.types.MapType;
import dev.cel.common.types.OpaqueType;
import dev.cel.common.types.SimpleType;
import dev.cel.common.values.NullValue;
import dev.cel.extensions.CelExtensions;
import dev.cel.extensions.CelStringExtensions;
import dev.cel.parser.CelStandardMacro;
import dev.cel.runtime.CelEvaluationException;
import dev.cel.runtime.CelFunctionBinding;
import dev.cel.runtime.CelFunctionOverload;
import dev.cel.runtime.CelRuntime;
import dev.cel.runtime.CelStandardFunctions;
import dev.cel.runtime.CelVariableResolver;
import io.hereabouts.model.text.Spelling;
import io.hereabouts.schemas.expression.ContentFilter.Verdict;
import java.time.ZoneId;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Predicate;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * The compiler for the subset of CEL that users may write. An instance is configured with one set of variables and one
 * result type. The subset has no comprehensions and only small, constant regular expressions, so evaluation takes time
 * in proportion to the size of the variables. Thread-safe.
 */
final class Language {

    /** The maximum length of an expression, in characters. */
    static final int MAX_LENGTH = 2_048;

    /** The maximum size of a variable, in bytes or characters. An evaluation that reads a larger variable fails. */
    static final int MAX_SIZE = 64 << 10;

    /**
     * The maximum number of values in a variable. Many small values are expensive, because CEL visits all elements of a
     * list or map whenever an expression uses it.
     */
    static final int MAX_VALUES = 8_192;

    static final CelType STRING_MAP = MapType.create(SimpleType.STRING, SimpleType.STRING);

    /** The id of a node that a {@link Rewrite} has made. CEL resolves its function or variable by the name alone. */
    static final long UNCHECKED = 0;

    private static final int MAX_DEPTH = 32;
    private static final int MAX_QUOTED = 20;
    private static final int MAX_PATTERN_LENGTH = 256;

    /** The limit on the product of a pattern's repetition counts, because RE2 unrolls repetitions. */
    private static final int MAX_REPETITIONS = 1_000;

    /** The limit on the RE2 instructions of all patterns in an expression. Each can run for every input character. */
    private static final int MAX_INSTRUCTIONS = 256;

    /**
     * The limit on non-ASCII character ranges in case-insensitive patterns. To ignore case, RE2 visits every character
     * of a range, which takes milliseconds for a wide range.
     */
    private static final int MAX_FOLDED_RANGES = 8;

    private static final Pattern IGNORE_CASE = Pattern.compile("\\(\\?[msU]*i");
    private static final Pattern WIDE_RANGE = Pattern.compile("-(?:\\\\?\\P{ASCII}|\\\\x\\{)");

    /** The limit on {@link EvaluationCost#passes}. It allows the largest pattern together with many comparisons. */
    private static final int MAX_PASSES = 2 * MAX_INSTRUCTIONS;

    /** The passes that {@code replace} is charged. It takes that long if it finds a match at every character. */
    private static final int REPLACE_PASSES = 8;

    /** The approximate time of the slowest step: one instruction of a regular expression on one character. */
    private static final int NANOS_PER_STEP = 20;

    /** Changes what a valid expression computes, without changing its text or its cost. */
    interface Rewrite {
        /** Returns the new root. The argument {@code root} is a copy of the checked tree, and may be changed. */
        CelMutableExpr apply(CelAbstractSyntaxTree checked, CelMutableExpr root);
    }

    /**
     * A compiled expression.
     *
     * @param passes see {@link EvaluationCost#passes}
     * @param identifiers the names of the variables and types that the expression uses
     */
    record Compiled(
            CelRuntime.Program program,
            long passes,
            CelType resultType,
            Set<String> identifiers,
            CelAbstractSyntaxTree tree) {

        /**
         * Returns the constant keys that the expression reads from a variable, as in {@code variable.key} and {@code
         * variable['key']}. A test with {@code has} does not count.
         */
        Set<String> keysRead(String variable) {
            return nodesOf(tree)
                    .flatMap(node -> keyReadFrom(variable, node).stream())
                    .collect(Collectors.toUnmodifiableSet());
        }

        /** Returns the {@link #keysRead}, and the keys that the expression tests with {@code has} or {@code in}. */
        Set<String> keysUsed(String variable) {
            Stream<String> tested = nodesOf(tree)
                    .map(CelExpr::selectOrDefault)
                    .filter(select -> select.operand().identOrDefault().name().equals(variable))
                    .map(CelExpr.CelSelect::field);
            Stream<String> sought = callsOf("@in", tree).stream()
                    .filter(call -> call.args().get(1).identOrDefault().name().equals(variable))
                    .map(call -> call.args().get(0).constantOrDefault())
                    .filter(key -> key.getKind() == CelConstant.Kind.STRING_VALUE)
                    .map(CelConstant::stringValue);
            return Stream.concat(keysRead(variable).stream(), Stream.concat(tested, sought))
                    .collect(Collectors.toUnmodifiableSet());
        }

        /** Returns whether the expression tests a variable for a key, with {@code has} or {@code in}. */
        boolean testsKeysOf(String variable) {
            return nodesOf(tree)
                    .anyMatch(node -> node.selectOrDefault().testOnly()
                            ? node.select().operand().identOrDefault().name().equals(variable)
                            : node.callOrDefault().function().equals("@in")
                                    && node.call()
                                            .args()
                                            .get(1)
                                            .identOrDefault()
                                            .name()
                                            .equals(variable));
        }

        /** Evaluates a Boolean expression. */
        Verdict test(CelVariableResolver variables) {
            try {
                return program.eval(variables) instanceof Boolean holds
                        ? (holds ? Verdict.TRUE : Verdict.FALSE)
                        : Verdict.FAILED;
            } catch (CelEvaluationException e) {
                return Verdict.FAILED;
            }
        }

        /** Estimates the maximum CPU time of an evaluation whose largest variable has {@code size} bytes. */
        long worstCaseNanos(int size) {
            return NANOS_PER_STEP * passes * size;
        }
    }

    private static final Pattern STRING = Pattern.compile("([\"'])(?:\\\\.|(?!\\1).)*+\\1");

    private static final Pattern UNDECLARED = Pattern.compile("undeclared reference to '(\\w+)'");

    /** The beginnings of the parser's messages, which go on to list the tokens of CEL's grammar. */
    private static final Pattern SYNTAX_ERROR = Pattern.compile(
            "mismatched input|extraneous input|no viable alternative|token recognition error|missing \\S+ at");

    /** Operators of SQL and other languages, each with the CEL operator that has the same meaning. */
    private static final Map<String, String> FOREIGN_OPERATORS =
            Map.of("=", "==", "===", "==", "<>", "!=", "=>", ">=", "=<", "<=", "and", "&&", "or", "||", "not", "!");

    private static final Pattern OPERATOR_OR_NAME = Pattern.compile("[=!<>]+|[\\w.]+");

    private static final Set<String> TIME_ZONES = ZoneId.getAvailableZoneIds();
    private static final Pattern UTC_OFFSET = Pattern.compile("[+-]?\\d{1,2}:\\d\\d");

    private static final Pattern REPETITION = Pattern.compile("\\{(?:\\d*,)?(\\d+),?}");

    /**
     * The operators for a double and an integer. CEL has no arithmetic on mixed types, and JSON numbers are doubles, so
     * {@code payload.n * 2} would fail without these.
     */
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

    /**
     * The functions of CEL's string extension that take linear time within the limits of {@link #checkStringFunctions}.
     */
    private static final CelStringExtensions STRING_FUNCTIONS = CelExtensions.strings(
            CelStringExtensions.Function.SPLIT,
            CelStringExtensions.Function.REPLACE,
            CelStringExtensions.Function.SUBSTRING,
            CelStringExtensions.Function.TRIM,
            CelStringExtensions.Function.LOWER_ASCII,
            CelStringExtensions.Function.UPPER_ASCII);

    private static final Set<Object> TRUE = Set.of(true, 1.0, "1", "t", "true", "True", "TRUE");
    private static final Set<Object> FALSE = Set.of(false, 0.0, "0", "f", "false", "False", "FALSE");

    private final String input;
    private final Set<String> variables;
    private final Cel cel;

    /**
     * Creates a compiler for expressions with these variables and this result type.
     *
     * @param input what the variables describe, such as {@code a message}; used in error messages
     */
    Language(String input, Map<String, CelType> variables, CelType resultType) {
        CelBuilder builder = functions().setResultType(resultType);
        variables.forEach(builder::addVar);
        this.input = input;
        this.variables = Set.copyOf(variables.keySet());
        this.cel = builder.build();
    }

    private static CelBuilder functions() {
        CelBuilder cel = CelFactory.plannerCelBuilder()
                .setOptions(CelOptions.current()
                        .enableHeterogeneousNumericComparisons(true)
                        .maxExpressionCodePointSize(MAX_LENGTH)
                        .maxParseRecursionDepth(MAX_DEPTH)
                        .build())
                .addCompilerLibraries(STRING_FUNCTIONS)
                .addRuntimeLibraries(STRING_FUNCTIONS)
                .setStandardMacros(CelStandardMacro.HAS)
                .setStandardFunctions(CelStandardFunctions.newBuilder()
                        .excludeFunctions(
                                CelStandardFunctions.StandardFunction.CONTAINS,
                                CelStandardFunctions.StandardFunction.BOOL)
                        .build())
                .addFunctionBindings(QuotedNumbers.FUNCTIONS)
                .addFunctionBindings(CelFunctionBinding.fromOverloads(
                        "contains",
                        CelFunctionBinding.from("contains_string", String.class, String.class, Substrings::contains)));
        cel.addFunctionDeclarations(CelFunctionDecl.newFunctionDeclaration(
                        "lookup",
                        CelOverloadDecl.newGlobalOverload(
                                "lookup",
                                SimpleType.DYN,
                                ListType.create(SimpleType.DYN),
                                SimpleType.STRING,
                                SimpleType.DYN)))
                .addFunctionBindings(CelFunctionBinding.from(
                        "lookup",
                        List.of(List.class, String.class, Object.class),
                        arguments -> lookup((List<?>) arguments[0], (String) arguments[1], arguments[2])));
        cel.addFunctionDeclarations(CelFunctionDecl.newFunctionDeclaration(
                        "position",
                        CelOverloadDecl.newGlobalOverload(
                                "position", SimpleType.DYN, MapType.create(SimpleType.DYN, SimpleType.DYN))))
                .addFunctionBindings(CelFunctionBinding.from("position", Map.class, DecodedPosition::in));
        cel.addFunctionDeclarations(CelFunctionDecl.newFunctionDeclaration(
                        "bool",
                        CelOverloadDecl.newGlobalOverload("double_to_bool", SimpleType.BOOL, SimpleType.DOUBLE)))
                .addFunctionBindings(CelFunctionBinding.fromOverloads(
                        "bool",
                        CelFunctionBinding.from("bool_to_bool", Boolean.class, Language::toBoolean),
                        CelFunctionBinding.from("string_to_bool", String.class, Language::toBoolean),
                        CelFunctionBinding.from("double_to_bool", Double.class, Language::toBoolean)));
        // If only the overload for maps matches, the checker infers from payload['speed'] > 50 that the value is an
        // integer, and the comparison fails for a JSON number. With this second match, the type of the value is dyn.
        cel.addFunctionDeclarations(CelFunctionDecl.newFunctionDeclaration(
                "_[_]",
                CelOverloadDecl.newGlobalOverload(
                        "index_json", SimpleType.DYN, OpaqueType.create("json"), SimpleType.DYN)));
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
        return cel;
    }

    /** CEL's {@code bool}, which here also accepts a number, because many devices write a Boolean as 0 or 1. */
    private static boolean toBoolean(Object value) throws CelEvaluationException {
        if (!TRUE.contains(value) && !FALSE.contains(value)) {
            throw new CelEvaluationException("bool() expects true, false, 1 or 0, which may be in a string");
        }
        return TRUE.contains(value);
    }

    /**
     * Returns the first object of a list whose member {@code key} is this string, number or Boolean, or is one of the
     * strings in this list; or else null. A number also equals a text that quotes it.
     */
    private static Object lookup(List<?> list, String key, Object value) {
        boolean isScalar = value instanceof String || value instanceof Number || value instanceof Boolean;
        Predicate<Object> isWanted = QuotedNumbers.equalTo(value);
        Set<String> names = new TreeSet<>();
        if (value instanceof List<?> several) {
            several.stream().filter(String.class::isInstance).forEach(name -> names.add((String) name));
        }
        for (Object element : isScalar || !names.isEmpty() ? list : List.of()) {
            Object member = element instanceof Map<?, ?> object ? object.get(key) : null;
            if (member != null
                    && (isScalar ? isWanted.test(member) : member instanceof String name && names.contains(name))) {
                return element;
            }
        }
        return NullValue.NULL_VALUE;
    }

    /**
     * Compiles an expression, and checks it against all limits.
     *
     * @throws IllegalArgumentException if the expression is invalid or exceeds a limit; the message names the column
     */
    Compiled compile(String expression) {
        return compile(expression, (checked, root) -> root);
    }

    /** Compiles an expression like {@link #compile(String)}, and rewrites it after {@link QuotedNumbers} has. */
    Compiled compile(String expression, Rewrite rewrite) {
        if (expression.length() > MAX_LENGTH) {
            throw invalid(-1, "has " + expression.length() + " characters, the limit is " + MAX_LENGTH);
        }
        // Comments are rejected because line breaks in a user property arrive as spaces, so a comment would swallow all
        // following lines.
        int comment = withoutStrings(expression).indexOf("//");
        if (comment >= 0) {
            throw invalid(comment, "comments are not supported");
        }
        try {
            CelAbstractSyntaxTree tree = cel.compile(expression).getAst();
            callsOf("duration", tree).forEach(call -> lastLiteral(call, tree.getSource()));
            checkStringFunctions(tree);
            checkTimeZones(tree);
            Map<CelExpr.CelCall, Integer> instructionsOfCall = checkPatterns(tree);
            long passes = EvaluationCost.of(
                            tree,
                            call -> call.function().equals("replace")
                                    ? REPLACE_PASSES
                                    : instructionsOfCall.getOrDefault(call, 1))
                    .passes();
            if (passes > MAX_PASSES) {
                throw invalid(
                        0,
                        "the expression may read " + input + " " + passes + " times, the limit is " + MAX_PASSES
                                + "; join fewer values with +, or use shorter patterns");
            }
            CelRuntime.Program program = cel.createProgram(rewritten(tree, rewrite));
            return new Compiled(program, passes, tree.getResultType(), identifiersOf(tree), tree);
        } catch (CelValidationException e) {
            rejectForeignOperators(expression);
            CelIssue first = e.getErrors().get(0);
            String message = first.getMessage();
            throw invalid(
                    first.getSourceLocation().getColumn(),
                    SYNTAX_ERROR.matcher(message).lookingAt()
                            ? syntaxError(first, expression)
                            : withSuggestion(message, expression));
        } catch (CelEvaluationException e) {
            throw new IllegalArgumentException(e.getMessage(), e);
        }
    }

    private static CelAbstractSyntaxTree rewritten(CelAbstractSyntaxTree tree, Rewrite rewrite) {
        CelMutableExpr root = CelMutableExprConverter.fromCelExpr(tree.getExpr());
        new QuotedNumbers(tree).rewrite(root);
        return CelAbstractSyntaxTree.newCheckedAst(
                CelMutableExprConverter.fromMutableExpr(rewrite.apply(tree, root)),
                tree.getSource(),
                tree.getReferenceMap(),
                tree.getTypeMap());
    }

    private static String syntaxError(CelIssue issue, String expression) {
        String line = expression
                .lines()
                .skip(Math.max(0, issue.getSourceLocation().getLine() - 1))
                .findFirst()
                .orElse("");
        int[] rest = line.codePoints()
                .skip(Math.max(0, issue.getSourceLocation().getColumn()))
                .takeWhile(each -> !Character.isWhitespace(each))
                .limit(MAX_QUOTED)
                .toArray();
        if (rest.length == 0) {
            return "the expression is incomplete; expected a value, a name or a closing bracket";
        }
        return issue.getMessage().startsWith("token") && (rest[0] == '\'' || rest[0] == '"')
                ? "the string has no closing quote, or has an invalid escape sequence"
                : "'" + new String(rest, 0, rest.length) + "' is not expected here";
    }

    /** Replaces each string literal with spaces, so that the remaining text keeps its columns. */
    private static String withoutStrings(String expression) {
        return STRING.matcher(expression)
                .replaceAll(literal -> " ".repeat(literal.group().length()));
    }

    /** Throws if an expression has an operator such as {@code =}, because CEL's own message does not name the fix. */
    private static void rejectForeignOperators(String expression) {
        Matcher token = OPERATOR_OR_NAME.matcher(withoutStrings(expression));
        while (token.find()) {
            String meant = FOREIGN_OPERATORS.get(token.group().toLowerCase(Locale.ROOT));
            if (meant != null) {
                throw invalid(token.start(), "'" + token.group() + "' is not an operator; use " + meant);
            }
        }
    }

    /**
     * Adds a suggestion to CEL's message about an unknown name: a variable with a similar name, or else a field such as
     * {@code payload.speed} for {@code speed}. Other messages are returned unchanged.
     */
    private String withSuggestion(String message, String expression) {
        Matcher undeclared = UNDECLARED.matcher(message);
        if (!undeclared.lookingAt()) {
            return message;
        }
        String name = undeclared.group(1);
        if (Pattern.compile("\\b" + name + "\\s*\\(").matcher(expression).find()) {
            return undeclared.group() + ", which is not a supported function";
        }
        Set<String> sorted = new TreeSet<>(variables);
        String container = variables.contains("payload") ? "payload." : "properties.";
        Optional<String> meant = Optional.of("user_" + name)
                .filter(variables::contains)
                .or(() -> Spelling.nearest(name, sorted))
                .or(() -> name.equals("payload") ? Optional.of("properties") : Optional.of(container + name));
        return undeclared.group() + Spelling.didYouMean(meant) + "; the variables are " + String.join(", ", sorted);
    }

    /**
     * Describes the values that a valid expression reads; see {@link Operands}. The expression is parsed again,
     * because syntax trees are too large to keep for such a rare request.
     */
    String describeOperands(String expression, CelVariableResolver values) {
        return Operands.describe(syntaxTree(expression).getExpr(), variables, values);
    }

    /** Describes the types of the values that a valid expression reads, like {@link #describeOperands}. */
    String describeOperandTypes(String expression, CelVariableResolver values) {
        return Operands.describeTypes(syntaxTree(expression).getExpr(), variables, values);
    }

    /** Returns the string literals that a valid expression compares with {@code ==}. Parses the expression again. */
    List<String> comparedStrings(String expression) {
        return callsOf("_==_", syntaxTree(expression)).stream()
                .flatMap(call -> call.args().stream())
                .map(CelExpr::constantOrDefault)
                .filter(constant -> constant.getKind() == CelConstant.Kind.STRING_VALUE)
                .map(CelConstant::stringValue)
                .toList();
    }

    private CelAbstractSyntaxTree syntaxTree(String validExpression) {
        try {
            return cel.parse(validExpression).getAst();
        } catch (CelValidationException e) {
            throw new IllegalArgumentException(e.getMessage(), e);
        }
    }

    private static Stream<CelExpr> nodesOf(CelAbstractSyntaxTree tree) {
        return CelNavigableAst.fromAst(tree).getRoot().allNodes().map(CelNavigableExpr::expr);
    }

    private static Optional<String> keyReadFrom(String variable, CelExpr node) {
        if (node.getKind() == CelExpr.ExprKind.Kind.SELECT) {
            CelExpr.CelSelect select = node.select();
            return !select.testOnly()
                            && select.operand().identOrDefault().name().equals(variable)
                    ? Optional.of(select.field())
                    : Optional.empty();
        }
        CelExpr.CelCall call = node.callOrDefault();
        return call.function().equals("_[_]")
                        && call.args().get(0).identOrDefault().name().equals(variable)
                ? Optional.of(call.args().get(1).constantOrDefault())
                        .filter(key -> key.getKind() == CelConstant.Kind.STRING_VALUE)
                        .map(CelConstant::stringValue)
                : Optional.empty();
    }

    private static Set<String> identifiersOf(CelAbstractSyntaxTree tree) {
        return CelNavigableAst.fromAst(tree)
                .getRoot()
                .allNodes()
                .filter(node -> node.getKind() == CelExpr.ExprKind.Kind.IDENT)
                // A leading dot selects the root scope, so .payload is the variable payload.
                .map(node -> node.expr().ident().name().replace(".", ""))
                .collect(Collectors.toUnmodifiableSet());
    }

    private static List<CelExpr.CelCall> callsOf(String function, CelAbstractSyntaxTree tree) {
        return CelNavigableAst.fromAst(tree)
                .getRoot()
                .allNodes()
                .map(node -> node.expr().callOrDefault())
                .filter(call -> call.function().equals(function))
                .toList();
    }

    private record Literal(String text, int column) {}

    /**
     * Returns the last argument of a call, and rejects the expression unless that argument is a string literal. Parsing
     * a pattern or a duration takes more than linear time, so neither may come from a message.
     */
    private static Literal lastLiteral(CelExpr.CelCall call, CelSource source) {
        return literal(call, call.args().size() - 1, source);
    }

    private static Literal literal(CelExpr.CelCall call, int index, CelSource source) {
        CelExpr argument = call.args().get(index);
        int column = source.getPositionsMap().getOrDefault(argument.id(), 0);
        if (argument.constantOrDefault().getKind() != CelConstant.Kind.STRING_VALUE) {
            throw invalid(column, "the argument of " + call.function() + " must be a string literal");
        }
        return new Literal(argument.constant().stringValue(), column);
    }

    /**
     * Rejects calls of {@code split} and {@code replace} that could be expensive. A long search string could take
     * quadratic time, and nested replacements could grow a string exponentially.
     */
    private static void checkStringFunctions(CelAbstractSyntaxTree tree) {
        callsOf("split", tree).forEach(call -> searchString(call, tree.getSource()));
        for (CelExpr.CelCall call : callsOf("replace", tree)) {
            Literal search = searchString(call, tree.getSource());
            Literal replacement = literal(call, 1, tree.getSource());
            if (replacement.text.length() > search.text.length()) {
                throw invalid(replacement.column, "a replacement must not be longer than the text that it replaces");
            }
        }
    }

    /** Rejects a misspelled time zone, with which a function such as {@code getHours} would fail for every message. */
    private static void checkTimeZones(CelAbstractSyntaxTree tree) {
        nodesOf(tree)
                .map(CelExpr::callOrDefault)
                .filter(call -> call.function().startsWith("get") && call.args().size() == 1)
                .filter(call -> call.args().get(0).getKind() == CelExpr.ExprKind.Kind.CONSTANT)
                .map(call -> lastLiteral(call, tree.getSource()))
                .filter(zone -> !TIME_ZONES.contains(zone.text)
                        && !UTC_OFFSET.matcher(zone.text).matches())
                .findFirst()
                .ifPresent(zone -> {
                    throw invalid(zone.column, "expected a time zone such as 'Europe/Berlin' or '+01:00'");
                });
    }

    private static Literal searchString(CelExpr.CelCall call, CelSource source) {
        Literal search = literal(call, 0, source);
        if (search.text.isEmpty() || search.text.length() > Substrings.SHORT_SUBSTRING) {
            throw invalid(
                    search.column,
                    "the first argument of " + call.function() + " must have 1 to " + Substrings.SHORT_SUBSTRING
                            + " characters");
        }
        return search;
    }

    /**
     * Checks the regular expressions against the limits, and returns the number of RE2 instructions for each call of
     * {@code matches}.
     */
    private static Map<CelExpr.CelCall, Integer> checkPatterns(CelAbstractSyntaxTree tree) {
        Map<CelExpr.CelCall, Integer> instructionsOfCall = new HashMap<>();
        long foldedRanges = 0;
        int instructions = 0;
        for (CelExpr.CelCall call : callsOf("matches", tree)) {
            Literal pattern = lastLiteral(call, tree.getSource());
            if (IGNORE_CASE.matcher(pattern.text).find()) {
                foldedRanges += WIDE_RANGE.matcher(pattern.text).results().count();
            }
            if (foldedRanges > MAX_FOLDED_RANGES) {
                throw invalid(
                        pattern.column,
                        "patterns with (?i) may have at most " + MAX_FOLDED_RANGES + " character ranges beyond ASCII");
            }
            instructions +=
                    instructionsOfCall.computeIfAbsent(call, same -> checkPattern(pattern.text, pattern.column));
            if (instructions > MAX_INSTRUCTIONS) {
                throw invalid(
                        pattern.column,
                        "the patterns of matches have " + instructions + " RE2 instructions, the limit is "
                                + MAX_INSTRUCTIONS);
            }
        }
        return instructionsOfCall;
    }

    /** Checks the length and the repetition counts of a pattern, and returns its number of RE2 instructions. */
    private static int checkPattern(String pattern, int column) {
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

    /**
     * Creates the exception for an invalid expression.
     *
     * @param column the column, counted from 0; negative if it is unknown
     */
    private static IllegalArgumentException invalid(int column, String why) {
        return new IllegalArgumentException((column < 0 ? "" : "column " + (column + 1) + ": ") + why);
    }
}
