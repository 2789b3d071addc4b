package io.hereabouts.schemas.expression;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.MissingNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import dev.cel.common.CelAbstractSyntaxTree;
import dev.cel.common.ast.CelMutableExpr;
import dev.cel.common.navigation.CelNavigableMutableExpr;
import dev.cel.common.types.CelType;
import dev.cel.common.types.SimpleType;
import dev.cel.runtime.CelVariableResolver;
import io.hereabouts.schemas.avro.UserProperty;
import io.hereabouts.schemas.expression.ContentFilter.Verdict;
import java.nio.ByteBuffer;
import java.time.Instant;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * A Boolean CEL expression that raises or clears an alarm, such as {@code payload.speed > double(geofence.limit)}. The
 * variables are those of a {@link ContentFilter}, {@code text} (the payload as a string), {@code time} (the time of the
 * message), {@code properties} (those of its entity) and {@code geofence} (the properties of a geofence). To evaluate a
 * condition, call {@link Input#test}. Immutable and thread-safe. Two conditions are equal if their expressions are
 * equal.
 */
public final class AlarmCondition {

    /** The limit on the sum of the {@link #passes} of all alarms, so that all of them can test a small message. */
    public static final int MAX_TOTAL_PASSES = 1_024;

    private static final String GEOFENCE = "geofence";
    private static final String TIME = "time";

    /** The payload as it was sent. It stands for {@code payload} wherever the expression reads no field's value. */
    private static final String SENT = "@sent";

    private static final Language LANGUAGE = new Language("a message", variables(), SimpleType.BOOL);

    private final String expression;
    private final Language.Compiled compiled;
    private final boolean readsGeofence;
    private final List<VariablePath> payloadPaths;
    private final Set<String> fields;
    private final Set<String> fieldsRead;

    private AlarmCondition(String expression) {
        this.expression = expression;
        this.compiled = LANGUAGE.compile(expression, AlarmCondition::askingTheSentPayload);
        this.fields = compiled.keysUsed("payload");
        this.fieldsRead = compiled.keysRead("payload");
        this.readsGeofence = compiled.identifiers().contains(GEOFENCE);
        this.payloadPaths = VariablePath.allIn(compiled.tree()).stream()
                .filter(path -> path.variable().equals("payload"))
                .toList();
    }

    private static CelMutableExpr askingTheSentPayload(CelAbstractSyntaxTree checked, CelMutableExpr root) {
        Set<Long> ids = VariablePath.otherThanFieldReads("payload", checked);
        List<CelMutableExpr> nodes = CelNavigableMutableExpr.fromExpr(root)
                .allNodes()
                .map(CelNavigableMutableExpr::expr)
                .filter(node -> ids.contains(node.id()))
                .toList();
        for (CelMutableExpr node : nodes) {
            node.ident().setName(SENT);
            node.setId(Language.UNCHECKED);
        }
        return root;
    }

    private static Map<String, CelType> variables() {
        return Variables.typesWith(Map.of(
                "text",
                SimpleType.STRING,
                TIME,
                SimpleType.TIMESTAMP,
                Variables.USER_PROPERTIES,
                Language.STRING_MAP,
                Variables.PROPERTIES,
                Language.STRING_MAP,
                GEOFENCE,
                Language.STRING_MAP));
    }

    /**
     * Compiles an expression, which takes about a millisecond.
     *
     * @throws IllegalArgumentException if the expression is invalid or exceeds a limit; the message names the column
     */
    public static AlarmCondition compile(String expression) {
        return new AlarmCondition(expression);
    }

    /** Returns whether the expression uses the variable {@code geofence}. */
    public boolean readsGeofence() {
        return readsGeofence;
    }

    /** Returns whether the expression uses the variable {@code properties}. */
    public boolean readsProperties() {
        return compiled.identifiers().contains(Variables.PROPERTIES);
    }

    public boolean readsUserProperties() {
        return compiled.identifiers().contains(Variables.USER_PROPERTIES);
    }

    public boolean readsTime() {
        return compiled.identifiers().contains(TIME);
    }

    public boolean readsTopic() {
        return compiled.identifiers().contains("topic");
    }

    /** Returns whether the expression reads the topic name but not the payload, so that the topic name is the value. */
    public boolean readsTopicAsValue() {
        return readsTopic() && Collections.disjoint(compiled.identifiers(), Set.of("payload", "text"));
    }

    /**
     * Returns whether this condition concerns another kind of message than the other condition does. That is so if it
     * reads the topic name, or only fields of the payload that the other condition does not read.
     */
    public boolean concernsOtherMessagesThan(AlarmCondition other) {
        return readsTopic() || (!fields.isEmpty() && Collections.disjoint(fields, other.fields()));
    }

    /** Returns the top-level fields of the payload that the expression reads or tests. */
    public Set<String> fields() {
        return fields;
    }

    /** Returns the properties of a geofence that the expression reads; none if it tests which properties exist. */
    public Set<String> requiredProperties() {
        return compiled.testsKeysOf(GEOFENCE) ? Set.of() : compiled.keysRead(GEOFENCE);
    }

    /** Returns how many times one test may read the message, from 1 to 512. */
    public long passes() {
        return Math.max(1, compiled.passes());
    }

    @Override
    public boolean equals(@Nullable Object other) {
        return other instanceof AlarmCondition that && expression.equals(that.expression);
    }

    /** Returns the hash code of the expression's text, which is the same in every process. */
    @Override
    public int hashCode() {
        return expression.hashCode();
    }

    @Override
    public String toString() {
        return expression;
    }

    /**
     * The work that all tests of one message or one state may cause, in passes times bytes. It takes at most about
     * 40 ms, and suffices for {@link #MAX_TOTAL_PASSES} over 2 KiB, and for 32 passes over the largest message. A test
     * that does not fit fails, and leaves the budget to cheaper tests. Not thread-safe.
     */
    public static final class Budget {

        private long left = MAX_TOTAL_PASSES * 2_048L;
        private int skippedTests;

        /** Returns the number of tests that have failed because they did not fit into the budget. */
        public int skippedTests() {
            return skippedTests;
        }
    }

    /**
     * A message or a value of the state, prepared for testing against all alarms. The payload is parsed at most once.
     * Not thread-safe.
     */
    public static final class Input {

        /** The size in bytes that a smaller message is charged for, because each evaluation has a fixed cost. */
        private static final int MIN_CHARGED_SIZE = 64;

        private final Variables message;
        private final long time;
        private final Budget budget;

        /** The source of the fields that the message lacks; null if the message is tested by itself. */
        private final @Nullable Input latest;

        /**
         * Creates the input for one message, with a {@link Budget} of its own.
         *
         * @param payload a buffer whose remaining bytes are the payload; the buffer is not changed
         * @param time the time of the message, in milliseconds since 1970
         * @param entityProperties is asked only if a condition reads them; {@link #test} passes its exceptions on
         */
        public Input(
                String topic,
                String entity,
                List<UserProperty> userProperties,
                ByteBuffer payload,
                long time,
                Supplier<Map<String, String>> entityProperties) {
            this(new Variables(topic, entity, userProperties, payload, entityProperties), time, new Budget(), null);
        }

        /**
         * Creates the input for a value of the latest state.
         *
         * @param time the present, in milliseconds since 1970
         */
        public Input(ContentFilter.Input value, long time, Budget budget) {
            this(value.variables, time, budget, null);
        }

        private Input(Variables message, long time, Budget budget, @Nullable Input latest) {
            this.message = message;
            this.time = time;
            this.budget = budget;
            this.latest = latest;
        }

        /** Returns an input for other values of the same entity, with the same time and the same budget. */
        public Input withPayload(String topic, ByteBuffer payload) {
            return new Input(message.ofSameEntity(topic, payload), time, budget, null);
        }

        /**
         * Returns this message, with the top-level fields that it lacks taken from another input. {@code has} and
         * {@code in} still ask this message.
         */
        public Input completedBy(Input latestValues) {
            return new Input(message, time, budget, latestValues);
        }

        /** Returns whether the payload has one of a condition's fields, and lacks another whose value is read. */
        public boolean hasOnlySomeFieldsOf(AlarmCondition condition) {
            return condition.fields.size() > 1
                    && condition.fields.stream().anyMatch(this::has)
                    && !condition.fieldsRead.stream().allMatch(this::has);
        }

        /** Returns whether the payload has a value that a condition reads, and that an earlier message lacks. */
        public boolean completes(Input earlier, AlarmCondition condition) {
            return condition.fieldsRead.stream().anyMatch(field -> has(field) && !earlier.has(field));
        }

        private boolean has(String field) {
            return !field(field).isMissingNode();
        }

        private JsonNode field(String name) {
            return json().orElse(MissingNode.getInstance()).path(name);
        }

        /**
         * Evaluates a condition on this message.
         *
         * @param geofence the properties of the geofence; empty for an alarm without a collection
         */
        public Verdict test(AlarmCondition condition, Map<String, String> geofence) {
            long cost = cost(condition, geofence);
            if (cost > budget.left) {
                budget.skippedTests++;
                return Verdict.FAILED;
            }
            budget.left -= cost;
            return condition.compiled.test(with(condition, geofence));
        }

        private long cost(AlarmCondition condition, Map<String, String> geofence) {
            long size = Math.max(message.size(), condition.readsGeofence ? EntityExpression.size(geofence) : 0);
            size += latest == null ? 0 : latest.message.size();
            if (condition.readsProperties()) {
                // The variable gets its value here, because CEL would turn an exception into a failed test.
                var _ = message.find(Variables.PROPERTIES);
                size = Math.max(size, EntityExpression.size(message.entityProperties()));
            }
            return condition.passes() * Math.max(MIN_CHARGED_SIZE, size);
        }

        /** Returns whether a {@link #test} has failed because it did not fit into the budget. */
        public boolean hasSkippedTests() {
            return budget.skippedTests > 0;
        }

        /** Returns whether the payload has {@code null} in place of a value that the condition reads. */
        public boolean removesValueOf(AlarmCondition condition) {
            for (VariablePath path : condition.payloadPaths) {
                if (json().filter(path::endsAtNullIn).isPresent()
                        || (path.steps().isEmpty() && message.isNonFinite())) {
                    return true;
                }
            }
            return false;
        }

        private CelVariableResolver with(AlarmCondition condition, Map<String, String> geofence) {
            Optional<Object> completed = latest == null ? Optional.empty() : Optional.of(fieldsFor(condition, latest));
            return name -> switch (name) {
                case "payload" -> completed.isPresent() ? completed : message.find(name);
                case SENT -> message.find("payload");
                case GEOFENCE -> Optional.of(geofence);
                case TIME -> Optional.of(Instant.ofEpochMilli(time));
                default -> message.find(name);
            };
        }

        private Object fieldsFor(AlarmCondition condition, Input latestValues) {
            ObjectNode values = JsonNodeFactory.instance.objectNode();
            for (String name : condition.fields) {
                JsonNode value = has(name) ? field(name) : latestValues.field(name);
                if (!value.isMissingNode()) {
                    values.set(name, value);
                }
            }
            return Variables.VALUES.toCel(values);
        }

        /**
         * Says why the last {@link #test} has failed, as in {@code payload.sped is missing}. The text contains no value
         * of the message or of the geofence. Takes about a millisecond.
         */
        public String describeFailure(AlarmCondition condition, Map<String, String> geofence) {
            if (cost(condition, geofence) > budget.left && hasSkippedTests()) {
                return "the message is too large for so many tests";
            }
            return condition.compiled.identifiers().contains("payload") && json().isEmpty()
                    ? message.payloadProblem()
                    : LANGUAGE.describeOperandTypes(condition.expression, with(condition, geofence));
        }

        /**
         * Returns the parsed payload, which the caller must not change. Returns empty if the payload is not JSON, or
         * has more than 64 KiB or 8,192 values.
         */
        public Optional<JsonNode> json() {
            return message.payloadTree();
        }
    }
}
