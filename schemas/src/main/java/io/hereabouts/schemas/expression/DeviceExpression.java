package io.hereabouts.schemas.expression;

import com.fasterxml.jackson.databind.JsonNode;
import dev.cel.common.types.CelKind;
import dev.cel.common.types.CelType;
import dev.cel.common.types.SimpleType;
import dev.cel.runtime.CelEvaluationException;
import java.util.EnumSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Function;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * A CEL expression in a mapping, such as {@code payload.pos.split(',')[0]}. The variables are {@code topic},
 * {@code clientid}, {@code username}, {@code arrival} (when an edge has received the message, in seconds since 1970),
 * {@code payload} (the decoded payload), {@code text} (the payload as a string),
 * {@code item} (an element of a list or an object in the payload), {@code key} (the item's key in that object),
 * {@code event_time} (the time that the mapping has read) and {@code kafka} (the key and the timestamp of a record).
 * The language is that of a {@link ContentFilter}. Immutable and thread-safe.
 */
public final class DeviceExpression {

    private static final Map<String, CelType> VARIABLES = Map.of(
            "topic", SimpleType.STRING,
            "clientid", SimpleType.STRING,
            "username", SimpleType.STRING,
            "arrival", SimpleType.DOUBLE,
            "payload", SimpleType.DYN,
            "text", SimpleType.STRING,
            "item", SimpleType.DYN,
            "key", SimpleType.STRING,
            "event_time", SimpleType.STRING,
            "kafka", SimpleType.DYN);

    private static final Language CONDITIONS = new Language("a message", VARIABLES, SimpleType.BOOL);
    private static final Language VALUES = new Language("a message", VARIABLES, SimpleType.DYN);

    private static final Set<CelKind> SCALAR_KINDS =
            EnumSet.of(CelKind.DYN, CelKind.STRING, CelKind.INT, CelKind.DOUBLE, CelKind.TIMESTAMP);

    private static final Pattern ERROR_PREFIX = Pattern.compile("^evaluation error[^ :]*( at <input>:\\d+)?: ");

    // Work is counted in steps. A step is one pass over one character, and takes at most about 20 ns.
    private static final int STEPS_PER_VALUE = Language.MAX_SIZE / Language.MAX_VALUES;
    private static final int STEPS_PER_CHARACTER_OF_SOURCE = 4;
    private static final int STEPS_PER_FAILURE = 1_000;

    /** Signals that an expression has no result for a message. The exception's text may quote the payload. */
    public static final class FailedException extends Exception {
        private FailedException(String reason) {
            super(reason, null, /* enableSuppression= */ false, /* writableStackTrace= */ false);
        }
    }

    /** The work that all expressions together may do for one message. Not thread-safe. */
    public static final class Budget {
        /** The reason for a user why a rule has stopped. */
        public static final String EXHAUSTED =
                "the rule reads too much of this message; send shorter lists, or do not search a list for each item";

        private long steps;

        /** @param steps the allowed work; a step is one pass over one character, and takes at most about 20 ns */
        public Budget(long steps) {
            this.steps = steps;
        }

        /** Returns whether the budget is used up, so that every further evaluation fails. */
        public boolean isExhausted() {
            return steps < 0;
        }

        /** Counts work that takes about as long as one pass over this many characters. */
        public void charge(long characters) {
            steps -= characters;
        }
    }

    /** Aborts an evaluation from inside CEL's interpreter. */
    private static final class ExhaustedException extends RuntimeException {}

    private final String expression;
    private final Language.Compiled compiled;

    /** Not null if the expression only selects a value. That value is not converted, so a 64-bit id stays exact. */
    private final @Nullable VariablePath plain;

    /**
     * The parts of {@code payload} that the expression can read. CEL gets no others, because it visits all of a value
     * before it applies an index. {@code payload[0].bt + item.t} would otherwise read a whole list for each item.
     */
    private final List<VariablePath> ofPayload;

    private DeviceExpression(String expression, Language.Compiled compiled) {
        this.expression = expression;
        this.compiled = compiled;
        List<VariablePath> all = VariablePath.allIn(compiled.tree());
        this.plain =
                all.stream().filter(VariablePath::isWholeExpression).findAny().orElse(null);
        this.ofPayload =
                all.stream().filter(one -> one.variable().equals("payload")).toList();
    }

    /**
     * Compiles a Boolean expression.
     *
     * @throws IllegalArgumentException if the expression is invalid or exceeds a limit; the message names the column
     */
    public static DeviceExpression condition(String expression) {
        return new DeviceExpression(expression, CONDITIONS.compile(expression));
    }

    /**
     * Compiles an expression with a result of any type. If the result is a sum of fields, quoted numbers are added.
     * Throws like {@link #condition}.
     */
    public static DeviceExpression value(String expression) {
        return new DeviceExpression(expression, VALUES.compile(expression, (checked, root) -> {
            QuotedNumbers.preferAdding(root);
            return root;
        }));
    }

    /** Compiles an expression whose result is a string, a number or a timestamp. Throws like {@link #condition}. */
    public static DeviceExpression scalar(String expression) {
        DeviceExpression value = new DeviceExpression(expression, VALUES.compile(expression));
        CelType type = value.compiled.resultType();
        if (!SCALAR_KINDS.contains(type.kind())) {
            throw new IllegalArgumentException(
                    "column 1: expected a string, a number or a timestamp but found '" + type.name() + "'");
        }
        return value;
    }

    /** Returns the names of the variables that the expression reads. */
    public Set<String> variables() {
        return compiled.identifiers().stream().filter(VARIABLES::containsKey).collect(Collectors.toSet());
    }

    /** Returns whether the expression reads a variable whose value differs from item to item. */
    public boolean dependsOnItem() {
        Set<String> read = compiled.identifiers();
        return read.contains("item") || read.contains("key") || read.contains("event_time");
    }

    /** Returns the constant keys that the expression reads from {@code payload}. A test with {@code has} reads none. */
    public Set<String> payloadKeys() {
        return compiled.keysRead("payload");
    }

    /**
     * Evaluates the expression. A timestamp becomes a string in the format of RFC 3339, and a number that is not finite
     * becomes null. An expression that only selects a value, such as {@code item.id}, gives a missing node if the value
     * is absent.
     *
     * @param variables returns the value of a variable by its name, or a missing node if the variable has no value
     * @throws FailedException if, for example, the payload lacks a field, or the budget is exhausted
     */
    public JsonNode evaluate(Function<String, JsonNode> variables, Budget budget) throws FailedException {
        budget.charge((long) STEPS_PER_CHARACTER_OF_SOURCE * expression.length());
        if (plain != null) {
            return plain.in(variables.apply(plain.variable()));
        }
        long passes = Math.max(1, compiled.passes());
        JsonValues values = new JsonValues(characters -> {
            budget.charge(passes * (STEPS_PER_VALUE + characters));
            if (budget.isExhausted()) {
                throw new ExhaustedException();
            }
        });
        try {
            return JsonValues.toJson(compiled.program()
                    .eval(name -> Optional.of(variables.apply(name))
                            .filter(value -> !value.isMissingNode())
                            .map(value -> values.toCel(
                                    name.equals("payload") ? VariablePath.prune(value, ofPayload) : value))));
        } catch (CelEvaluationException | ExhaustedException e) {
            budget.charge(STEPS_PER_FAILURE);
            throw new FailedException(
                    budget.isExhausted()
                            ? Budget.EXHAUSTED
                            : ERROR_PREFIX
                                    .matcher(String.valueOf(e.getMessage()))
                                    .replaceFirst(""));
        }
    }

    @Override
    public String toString() {
        return expression;
    }
}
