package io.hereabouts.schemas.expression;

import com.google.common.cache.Cache;
import com.google.common.cache.CacheBuilder;
import dev.cel.common.types.SimpleType;
import io.hereabouts.schemas.avro.UserProperty;
import java.nio.ByteBuffer;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * A compiled content filter: a Boolean CEL expression that a message must satisfy, such as {@code payload.speed > 50}.
 * The variables are {@code topic}, {@code entity}, {@code user_properties} and {@code payload}. To evaluate a filter,
 * call {@link Input#test}. Immutable and thread-safe. Two filters are equal if their expressions are equal.
 *
 * <p>Evaluation takes time in proportion to the size of the message. To guarantee that, the language has no
 * comprehensions and only small, constant regular expressions. An expression that could read a message more than 512
 * times does not compile.
 */
public final class ContentFilter {

    /** The maximum length of an expression, in characters. */
    public static final int MAX_LENGTH = Language.MAX_LENGTH;

    public enum Verdict {
        TRUE,
        FALSE,
        /**
         * The evaluation failed, and the message does not pass. For example, the payload is not JSON, or a field is
         * missing or has the wrong type.
         */
        FAILED
    }

    /**
     * The capacity of the cache of compiled filters, in characters. The cache exists because compiling takes a
     * millisecond, and many clients use the same filter.
     */
    private static final int CACHED_CHARACTERS = 100_000;

    /** The weight, in characters, added to each cache entry. Even the shortest expression compiles to nearly 1 kB. */
    private static final int ENTRY_CHARACTERS = 200;

    private static final Cache<String, ContentFilter> CACHE = CacheBuilder.newBuilder()
            .concurrencyLevel(1)
            .maximumWeight(CACHED_CHARACTERS)
            .weigher((String text, ContentFilter filter) -> ENTRY_CHARACTERS + text.length())
            .build();

    /** Matches a comment, a string, a selected field with the end of its operand, or a name. */
    private static final Pattern TOKEN = Pattern.compile("""
            (?sx) //[^\\n]*
            | (\"{3}|'{3}|["'])(?:\\\\.|(?!\\1).)*+\\1
            | (?<=[\\w)\\]}"'])\\s*\\.\\s*\\w+
            | \\w+
            """);

    private static final Language OF_MESSAGES = languageWith(Variables.USER_PROPERTIES);
    private static final Language OF_STATES = languageWith(Variables.PROPERTIES);

    private final String expression;
    private final Language language;
    private final Language.Compiled compiled;
    private final boolean readsPayload;

    /** Compiles the expression without the cache; see {@link #compile}. */
    ContentFilter(String expression) {
        this(expression, OF_MESSAGES);
    }

    private ContentFilter(String expression, Language language) {
        this.expression = expression;
        this.language = language;
        this.compiled = language.compile(expression);
        this.readsPayload = compiled.identifiers().contains("payload");
    }

    private static Language languageWith(String map) {
        return new Language("a message", Variables.typesWith(Map.of(map, Language.STRING_MAP)), SimpleType.BOOL);
    }

    /**
     * Compiles a filter for the latest state, which stores no user properties. The filter has the variable
     * {@code properties} instead, for the properties of the entity in the world model.
     *
     * @throws IllegalArgumentException if the expression is invalid or exceeds a limit; the message names the column
     */
    public static ContentFilter ofState(String expression) {
        return new ContentFilter(expression, OF_STATES);
    }

    /**
     * Compiles an expression, or returns the cached result of an earlier compilation.
     *
     * @throws IllegalArgumentException if the expression is invalid or exceeds a limit; the message names the column
     */
    public static ContentFilter compile(String expression) {
        ContentFilter filter = CACHE.getIfPresent(expression);
        if (filter == null) {
            filter = new ContentFilter(expression);
            CACHE.put(expression, filter);
        }
        return filter;
    }

    /**
     * Compiles the expression of a stored subscription, like {@link #compile}. Up to version 3.0.0, the variable
     * {@code user_properties} was named {@code properties}, so that name is replaced first.
     *
     * @throws IllegalArgumentException if the expression is invalid or exceeds a limit
     */
    public static ContentFilter ofStored(String expression) {
        return compile(TOKEN.matcher(expression)
                .replaceAll(token -> token.group().equals(Variables.PROPERTIES) ? Variables.USER_PROPERTIES : "$0"));
    }

    public String expression() {
        return expression;
    }

    /** Returns whether the expression uses the variable {@code properties}. A field of that name does not count. */
    public boolean readsProperties() {
        return compiled.identifiers().contains(Variables.PROPERTIES);
    }

    /** Returns how often an evaluation may read the message. */
    public long passes() {
        return compiled.passes();
    }

    public boolean readsUserProperties() {
        return compiled.identifiers().contains(Variables.USER_PROPERTIES);
    }

    /** Returns whether the expression uses the variable {@code topic}. A field of that name does not count. */
    public boolean readsTopic() {
        return compiled.identifiers().contains("topic");
    }

    @Override
    public boolean equals(@Nullable Object other) {
        return other instanceof ContentFilter that && expression.equals(that.expression);
    }

    @Override
    public int hashCode() {
        return expression.hashCode();
    }

    @Override
    public String toString() {
        return expression;
    }

    /**
     * One message, prepared for testing against many filters. The payload is parsed at most once, when a filter needs
     * it, and each distinct filter is evaluated only once. Not thread-safe.
     */
    public static final class Input {

        final Variables variables;
        private final Map<ContentFilter, Verdict> verdicts = new HashMap<>(2);
        private final boolean passesIfFailed;

        /**
         * Creates the input for one message.
         *
         * @param entity an empty string if the message has no entity
         * @param payload a buffer whose remaining bytes are the payload; the buffer is not changed. If the payload is
         *     unknown and therefore null, the message passes each filter that is not false without the payload.
         */
        public Input(String topic, String entity, List<UserProperty> properties, @Nullable ByteBuffer payload) {
            this.passesIfFailed = payload == null;
            this.variables =
                    new Variables(topic, entity, properties, payload == null ? ByteBuffer.allocate(0) : payload);
        }

        /**
         * Creates the input for a payload of the latest state, with the properties of its entity.
         *
         * @param payload null if the payload is not known
         */
        public Input(String topic, String entity, Map<String, String> properties, @Nullable ByteBuffer payload) {
            this.passesIfFailed = false;
            this.variables = payload == null
                    ? new Variables(topic, entity, List.of(), ByteBuffer.allocate(0), () -> properties).withoutText()
                    : new Variables(topic, entity, List.of(), payload, () -> properties);
        }

        /**
         * Parses the payload now if the filter may need it. Call this method before timing {@link #test}, so that one
         * subscriber's CPU quota is not charged for parsing, which depends on the publisher and serves all filters.
         */
        public void prepare(ContentFilter filter) {
            if (filter.readsPayload) {
                var _ = variables.find("payload");
            }
        }

        /**
         * Returns the size of the largest variable in bytes, capped at 64 KiB. Each JSON value counts as at least 8
         * bytes.
         */
        public int size() {
            return variables.size();
        }

        /**
         * Estimates the maximum CPU time of {@link #test} in nanoseconds; 0 if the filter has already been evaluated.
         */
        public long worstCaseNanos(ContentFilter filter) {
            return verdicts.containsKey(filter) ? 0 : filter.compiled.worstCaseNanos(size());
        }

        /**
         * Describes the values that the filter reads in this message, such as {@code payload.speed is 57}, for
         * diagnostics. Takes about a millisecond. Returns an empty string if the filter reads no variable.
         */
        public String describeOperands(ContentFilter filter) {
            return filter.readsPayload && variables.find("payload").isEmpty()
                    ? variables.payloadProblem()
                    : filter.language.describeOperands(filter.expression, variables);
        }

        /** Describes the operands of a filter as {@link #describeOperands} does, but reveals no value. */
        public String describeTypes(ContentFilter filter) {
            return describeTypes(filter.language, filter.expression, filter.compiled);
        }

        String describeTypes(Language language, String expression, Language.Compiled compiled) {
            return compiled.identifiers().contains("payload")
                            && variables.find("payload").isEmpty()
                    ? variables.payloadProblem()
                    : language.describeOperandTypes(expression, variables);
        }

        /** Evaluates a filter on this message, or returns the result of an earlier evaluation of an equal filter. */
        public Verdict test(ContentFilter filter) {
            Verdict verdict = verdicts.computeIfAbsent(filter, absent -> absent.compiled.test(variables));
            return passesIfFailed && verdict == Verdict.FAILED ? Verdict.TRUE : verdict;
        }
    }
}
