package io.hereabouts.schemas.expression;

import com.google.common.cache.Cache;
import com.google.common.cache.CacheBuilder;
import dev.cel.common.types.SimpleType;
import dev.cel.runtime.CelEvaluationException;
import dev.cel.runtime.CelVariableResolver;
import io.hereabouts.schemas.avro.UserProperty;
import java.nio.ByteBuffer;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * A Boolean CEL expression over {@code topic}, {@code entity}, {@code properties} and {@code payload}. It has no
 * comprehensions and only small, constant regular expressions. An expression that could read a message more than 512
 * times does not compile, so evaluation takes time in proportion to the size of the message.
 * Immutable and thread-safe; equal if the expressions are.
 */
public final class ContentFilter {

    /** The longest expression, in characters. */
    public static final int MAX_LENGTH = Language.MAX_LENGTH;

    /** The result of evaluating an expression on a message. */
    public enum Verdict {
        TRUE,
        FALSE,
        /** The payload is not JSON, or a field is missing or has the wrong type. The filter then counts as false. */
        FAILED
    }

    /** The capacity of the cache in characters. Compiling takes a millisecond, and many clients use the same filter. */
    private static final int CACHED_CHARACTERS = 100_000;

    /** The fixed weight of a cache entry. Even the shortest expression compiles to nearly a kilobyte. */
    private static final int ENTRY_CHARACTERS = 200;

    private static final Cache<String, ContentFilter> CACHE = CacheBuilder.newBuilder()
            .concurrencyLevel(1)
            .maximumWeight(CACHED_CHARACTERS)
            .weigher((String text, ContentFilter filter) -> ENTRY_CHARACTERS + text.length())
            .build();

    private static final Language LANGUAGE = new Language("a message", Variables.TYPES, SimpleType.BOOL);

    private final String expression;
    private final Language.Compiled compiled;
    private final boolean readsPayload;

    /** Compiles the expression without the cache; see {@link #compile}. */
    ContentFilter(String expression) {
        this.expression = expression;
        this.compiled = LANGUAGE.compile(expression);
        this.readsPayload = compiled.identifiers().contains("payload");
    }

    /**
     * Compiles an expression, or takes it from a cache.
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

    public String expression() {
        return expression;
    }

    /** Whether the expression uses the variable {@code properties}. A field or a key with that name does not count. */
    public boolean readsProperties() {
        return compiled.identifiers().contains("properties");
    }

    Verdict evaluate(CelVariableResolver message) {
        try {
            return compiled.program().eval(message) instanceof Boolean holds
                    ? (holds ? Verdict.TRUE : Verdict.FALSE)
                    : Verdict.FAILED;
        } catch (CelEvaluationException e) {
            return Verdict.FAILED;
        }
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

    /** A message as filters see it. Its payload is parsed once, on demand, and each expression is evaluated once. */
    public static final class Input {

        private final Variables variables;
        private final Map<ContentFilter, Verdict> verdicts = new HashMap<>(2);

        /**
         * Creates the input for use by one thread.
         *
         * @param entity an empty string if the message has no entity
         * @param payload its remaining bytes are the payload; the buffer is not changed
         */
        public Input(String topic, String entity, List<UserProperty> properties, ByteBuffer payload) {
            this.variables = new Variables(topic, entity, properties, payload);
        }

        /**
         * Parses the payload now if the filter may need it. That keeps the time for parsing, which depends on the
         * publisher and serves all filters, out of one subscriber's CPU quota.
         */
        public void prepare(ContentFilter filter) {
            if (filter.readsPayload) {
                var unused = variables.find("payload");
            }
        }

        /** The size of the largest variable in bytes, at most 64 KiB. Each JSON value counts as at least 8 bytes. */
        public int size() {
            return variables.size();
        }

        /** An estimate of the most CPU time that {@link #test} can take, in nanoseconds. */
        public long worstCaseNanos(ContentFilter filter) {
            return verdicts.containsKey(filter) ? 0 : filter.compiled.worstCaseNanos(size());
        }

        /**
         * Tells people which values the filter reads in this message, such as {@code payload.speed is 57}. Takes about
         * a millisecond. The text is empty if the filter reads nothing.
         */
        public String describeOperands(ContentFilter filter) {
            return filter.readsPayload && variables.find("payload").isEmpty()
                    ? variables.payloadProblem()
                    : LANGUAGE.describeOperands(filter.expression, variables);
        }

        public Verdict test(ContentFilter filter) {
            return verdicts.computeIfAbsent(filter, absent -> absent.evaluate(variables));
        }
    }
}
