package io.hereabouts.rules.device;

import com.fasterxml.jackson.core.JsonPointer;
import com.fasterxml.jackson.databind.JsonNode;
import io.hereabouts.model.text.Decimals;
import io.hereabouts.schemas.expression.DeviceExpression;
import java.time.Instant;

/** A JSON Pointer or CEL expression with which a device rule extracts one value from a message. Immutable. */
final class RuleValue {

    /** The magnitude (2^53) from which a double cannot represent every integer. */
    private static final double FIRST_INEXACT = 0x1p53;

    private interface Reader {
        Object read(DeviceMessage message) throws MissingValueException;
    }

    private final String source;
    private final Reader reader;

    private RuleValue(String source, Reader reader) {
        this.source = source;
        this.reader = reader;
    }

    /**
     * Parses a JSON Pointer if the text begins with a slash, and a CEL expression otherwise.
     *
     * @throws IllegalArgumentException if the expression is invalid
     */
    static RuleValue parse(String source) {
        if (source.startsWith("/")) {
            JsonPointer pointer = JsonPointer.compile(source);
            return new RuleValue(source, message -> scalar(message.at(pointer), source));
        }
        try {
            DeviceExpression expression = DeviceExpression.value(source);
            return new RuleValue(source, message -> message.evaluate(expression));
        } catch (IllegalArgumentException e) {
            throw new IllegalArgumentException(
                    "expected a JSON Pointer such as /pos/lat, or a CEL expression such as payload.pos.lat: "
                            + e.getMessage(),
                    e);
        }
    }

    private static Object scalar(JsonNode found, String source) throws MissingValueException {
        if (found.isNumber()) {
            return found.numberValue();
        }
        if (found.isTextual()) {
            return found.textValue();
        }
        throw noValue(source);
    }

    /** Extracts a finite number from the message. Also accepts a number in a string, such as {@code " 13.4 "}. */
    double number(DeviceMessage message) throws MissingValueException {
        Object value = reader.read(message);
        if (value instanceof String text && Decimals.isDecimal(text.strip())) {
            value = Double.parseDouble(text.strip());
        }
        if (value instanceof Number number && Double.isFinite(number.doubleValue())) {
            return number.doubleValue();
        }
        throw new MissingValueException(source + " is not a number");
    }

    /**
     * Extracts a non-empty string, a number or a timestamp from the message, as text. A number is written without an
     * exponent.
     */
    String text(DeviceMessage message) throws MissingValueException {
        return text(reader.read(message));
    }

    /**
     * Extracts a part of an entity id from the message, as text. Rejects a double that is too large to be exact,
     * because two devices could otherwise get the same id.
     */
    String identifier(DeviceMessage message) throws MissingValueException {
        Object value = reader.read(message);
        if (value instanceof Double number && Math.abs(number) >= FIRST_INEXACT) {
            throw new MissingValueException(source + " is too large for a double; use a JSON Pointer to an integer");
        }
        return text(value);
    }

    private String text(Object value) throws MissingValueException {
        if (value instanceof Double number) {
            if (Double.isFinite(number)) {
                return Decimals.format(number);
            }
        } else if (value instanceof Number || value instanceof Instant) {
            return value.toString();
        } else if (value instanceof String text && !text.isEmpty()) {
            return text;
        }
        throw noValue(source);
    }

    static MissingValueException noValue(String source) {
        return new MissingValueException(source + " has no value");
    }

    @Override
    public String toString() {
        return source;
    }
}
