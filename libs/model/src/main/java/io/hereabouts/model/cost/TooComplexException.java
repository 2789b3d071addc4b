package io.hereabouts.model.cost;

/**
 * Signals that a geometric operation would exceed its {@link WorkBudget}. Prepared geometries stay usable after this
 * exception.
 */
public final class TooComplexException extends IllegalArgumentException {

    private static final long serialVersionUID = 1L;

    /**
     * Creates the exception with a message that can be sent to a client as an MQTT Reason String.
     *
     * @param message names the input that is too complex, and what was expected
     */
    public TooComplexException(String message) {
        super(message);
    }
}
