package io.hereabouts.rules.device;

import com.fasterxml.jackson.databind.JsonNode;
import io.hereabouts.model.text.Decimals;

/** A JSON Pointer or CEL expression with which a mapping extracts one value from its input. Immutable. */
final class RuleValue {

    /** The magnitude (2^53) from which a double cannot represent every integer. */
    private static final double FIRST_INEXACT = 0x1p53;

    interface Reader {
        JsonNode read(Evaluation evaluation) throws MissingValueException;
    }

    private final String source;
    private final Reader reader;

    RuleValue(String source, Reader reader) {
        this.source = source;
        this.reader = reader;
    }

    /** Extracts a value of any type but null. */
    JsonNode json(Evaluation evaluation) throws MissingValueException {
        JsonNode value = jsonOrNull(evaluation);
        if (value.isNull()) {
            throw noValue(source);
        }
        return value;
    }

    /** Extracts a value of any type, including the JSON null with which a payload removes a field. */
    JsonNode jsonOrNull(Evaluation evaluation) throws MissingValueException {
        JsonNode value = reader.read(evaluation);
        if (value.isMissingNode()) {
            throw noValue(source);
        }
        return value;
    }

    /** Returns whether the value is absent, null or an empty string. */
    boolean isEmpty(Evaluation evaluation) {
        try {
            return "".equals(json(evaluation).textValue());
        } catch (MissingValueException e) {
            return true;
        }
    }

    /** Extracts a finite number. Also accepts a number in a string, such as {@code " 13.4 "}. */
    double number(Evaluation evaluation) throws MissingValueException {
        JsonNode value = scalar(evaluation);
        String text = value.isTextual() || value.isFloat() ? value.asText().strip() : "";
        double number = value.isNumber() ? value.doubleValue() : Double.NaN;
        if (Decimals.isDecimal(text)) {
            number = Double.parseDouble(text);
        }
        if (!Double.isFinite(number)) {
            throw new MissingValueException(source + " is not a number");
        }
        return number;
    }

    /** Extracts a non-empty string, a number or a timestamp, as text. A double is written without an exponent. */
    String text(Evaluation evaluation) throws MissingValueException {
        return text(scalar(evaluation));
    }

    /**
     * Extracts a part of an entity id or a topic name. Rejects a double that is too large to be exact, because two
     * devices could otherwise get the same id.
     */
    String identifier(Evaluation evaluation) throws MissingValueException {
        JsonNode value = scalar(evaluation);
        if (value.isDouble() && Math.abs(value.doubleValue()) >= FIRST_INEXACT) {
            throw new MissingValueException(source + " is too large for a double; select an integer without computing");
        }
        return text(value);
    }

    private JsonNode scalar(Evaluation evaluation) throws MissingValueException {
        JsonNode value = json(evaluation);
        if (!value.isNumber() && !value.isTextual() && !value.isBinary()) {
            throw noValue(source);
        }
        evaluation.budget.charge(value.isNumber() ? 0 : value.asText().length());
        return value;
    }

    private String text(JsonNode value) throws MissingValueException {
        if (value.isDouble()
                ? !Double.isFinite(value.doubleValue())
                : value.asText().isEmpty()) {
            throw noValue(source);
        }
        return value.isDouble() ? Decimals.format(value.doubleValue()) : value.asText();
    }

    static MissingValueException noValue(String source) {
        return new MissingValueException(source + " has no value");
    }

    @Override
    public String toString() {
        return source;
    }
}
