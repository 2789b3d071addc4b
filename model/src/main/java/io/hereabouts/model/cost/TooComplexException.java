package io.hereabouts.model.cost;

/** A geometric operation would exceed its {@link WorkBudget}. Prepared geometries stay usable after this exception. */
public final class TooComplexException extends IllegalArgumentException {

    private static final long serialVersionUID = 1L;

    /** @param message what is too complex and what was expected, fit for a reason string */
    public TooComplexException(String message) {
        super(message);
    }
}
