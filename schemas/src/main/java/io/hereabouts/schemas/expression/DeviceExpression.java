package io.hereabouts.schemas.expression;

import dev.cel.common.types.CelKind;
import dev.cel.common.types.CelType;
import dev.cel.common.types.SimpleType;
import dev.cel.runtime.CelEvaluationException;
import java.nio.ByteBuffer;
import java.util.EnumSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * A CEL expression in a device rule, such as {@code payload.pos.split(',')[0]}. The variables are {@code topic},
 * {@code clientid}, {@code username}, {@code payload} (the payload as JSON) and {@code text} (the payload as a string).
 * The language and its limits are those of a {@link ContentFilter}. Immutable and thread-safe.
 */
public final class DeviceExpression {

    private static final Map<String, CelType> VARIABLES = Map.of(
            "topic", SimpleType.STRING,
            "clientid", SimpleType.STRING,
            "username", SimpleType.STRING,
            "payload", SimpleType.DYN,
            "text", SimpleType.STRING);

    private static final Language CONDITIONS = new Language("a message", VARIABLES, SimpleType.BOOL);
    private static final Language VALUES = new Language("a message", VARIABLES, SimpleType.DYN);

    private static final Set<CelKind> VALUE_KINDS =
            EnumSet.of(CelKind.DYN, CelKind.STRING, CelKind.INT, CelKind.DOUBLE, CelKind.TIMESTAMP);

    private static final Pattern ERROR_PREFIX = Pattern.compile("^evaluation error[^ :]*( at <input>:\\d+)?: ");

    /** Signals that an expression has no result for an MQTT message. The exception's text may quote the payload. */
    public static final class FailedException extends Exception {
        private FailedException(String reason) {
            super(reason, null, /* enableSuppression= */ false, /* writableStackTrace= */ false);
        }
    }

    private final String expression;
    private final Language.Compiled compiled;

    private DeviceExpression(String expression, Language language) {
        this.expression = expression;
        this.compiled = language.compile(expression);
    }

    /**
     * Compiles a Boolean expression.
     *
     * @throws IllegalArgumentException if the expression is invalid or exceeds a limit; the message names the column
     */
    public static DeviceExpression condition(String expression) {
        return new DeviceExpression(expression, CONDITIONS);
    }

    /**
     * Compiles an expression whose result is a string, a number or a timestamp.
     *
     * @throws IllegalArgumentException if the expression is invalid or exceeds a limit; the message names the column
     */
    public static DeviceExpression value(String expression) {
        DeviceExpression value = new DeviceExpression(expression, VALUES);
        CelType type = value.compiled.resultType();
        if (!VALUE_KINDS.contains(type.kind())) {
            throw new IllegalArgumentException(
                    "column 1: expected a string, a number or a timestamp but found '" + type.name() + "'");
        }
        return value;
    }

    /**
     * Evaluates the expression. A result that comes from the payload can have any type of JSON, so callers must check
     * the type. Scalar results are a {@link Boolean}, {@link String}, {@link Long}, {@link Double} or
     * {@link java.time.Instant}.
     *
     * @throws FailedException if, for example, the payload is not JSON or lacks a field
     */
    public Object evaluate(Input message) throws FailedException {
        try {
            return compiled.program().eval(message::find);
        } catch (CelEvaluationException e) {
            throw new FailedException(
                    message.lacking != null
                            ? message.lacking
                            : ERROR_PREFIX
                                    .matcher(String.valueOf(e.getMessage()))
                                    .replaceFirst(""));
        } finally {
            message.lacking = null;
        }
    }

    @Override
    public String toString() {
        return expression;
    }

    /** One MQTT message as the input of device expressions. The payload is parsed at most once. Not thread-safe. */
    public static final class Input {

        private final Variables message;
        private final ByteBuffer payload;
        private final String client;
        private final String user;

        /**
         * The reason why a variable had no value in the current evaluation. CEL's own error only names the variable.
         */
        private @Nullable String lacking;

        /**
         * Creates the input for one message.
         *
         * @param payload a buffer whose remaining bytes are the payload; the buffer is not changed
         * @param user an empty string if the client has no user name
         */
        public Input(String topic, ByteBuffer payload, String client, String user) {
            this.message = new Variables(topic, "", List.of(), payload);
            this.payload = payload;
            this.client = client;
            this.user = user;
        }

        private Optional<Object> find(String name) {
            Optional<Object> value =
                    switch (name) {
                        case "clientid" -> Optional.of(client);
                        case "username" -> Optional.of(user);
                        default -> message.find(name);
                    };
            if (value.isEmpty() && VARIABLES.containsKey(name)) {
                lacking = payload.remaining() > Language.MAX_SIZE
                        ? "the payload is larger than 64 KiB"
                        : "the payload is not JSON, or has too many values";
            }
            return value;
        }
    }
}
