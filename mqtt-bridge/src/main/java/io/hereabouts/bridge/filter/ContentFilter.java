package io.hereabouts.bridge.filter;

import dev.cel.runtime.CelEvaluationException;
import dev.cel.runtime.CelVariableResolver;
import io.hereabouts.bridge.runtime.LruCache;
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
    public static final int MAX_LENGTH = 2_048;

    /** What an expression says of a message. */
    public enum Verdict {
        TRUE,
        FALSE,
        /** The payload is not JSON, lacks a field or has another type there: it counts as false. */
        FAILED
    }

    /** Characters of all cached expressions. Compiling takes a millisecond, and a fleet uses the same few. */
    private static final int CACHED_CHARACTERS = 100_000;

    /** What an entry weighs besides its text: the program of even the shortest expression takes most of a kilobyte. */
    private static final int ENTRY_CHARACTERS = 200;

    private static final LruCache<String, ContentFilter> CACHE =
            new LruCache<>(CACHED_CHARACTERS, (text, filter) -> ENTRY_CHARACTERS + text.length());

    /** About the time for one instruction of a regular expression and one character, which is the slowest step. */
    private static final int NANOS_PER_STEP = 20;

    private final String expression;
    private final Language.Compiled compiled;
    private final boolean readsPayload;

    /** Compiles the expression without the cache; see {@link #compile}. */
    ContentFilter(String expression) {
        this.expression = expression;
        this.compiled = Language.compile(expression);
        this.readsPayload = expression.contains("payload");
    }

    /** @throws IllegalArgumentException saying what is wrong, and in which column */
    public static ContentFilter compile(String expression) {
        ContentFilter filter;
        synchronized (CACHE) {
            filter = CACHE.get(expression);
        }
        if (filter == null) {
            filter = new ContentFilter(expression);
            synchronized (CACHE) {
                CACHE.put(expression, filter);
            }
        }
        return filter;
    }

    public String expression() {
        return expression;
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
         * For one thread.
         *
         * @param entity empty if it has none
         * @param payload its remaining bytes; not changed
         */
        public Input(String topic, String entity, List<UserProperty> properties, ByteBuffer payload) {
            this.variables = new Variables(topic, entity, properties, payload);
        }

        /**
         * Parses the payload now if the filter may need it: that time is the publisher's doing, and serves all filters.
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
            return verdicts.containsKey(filter) ? 0 : NANOS_PER_STEP * filter.compiled.passes() * size();
        }

        public Verdict test(ContentFilter filter) {
            return verdicts.computeIfAbsent(filter, absent -> absent.evaluate(variables));
        }
    }
}
