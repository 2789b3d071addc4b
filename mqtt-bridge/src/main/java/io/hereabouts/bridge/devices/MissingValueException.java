package io.hereabouts.bridge.devices;

/** A message lacks a value that a rule asks for. That is common, so the exception has no stack trace. */
final class MissingValueException extends Exception {

    private static final int MAX_LENGTH = 300;

    private final boolean isRejection;

    /** @param reason is shortened, because it may quote the payload */
    MissingValueException(String reason) {
        this(reason, /* isRejection= */ false);
    }

    private MissingValueException(String reason, boolean isRejection) {
        super(
                reason.length() <= MAX_LENGTH ? reason : reason.substring(0, MAX_LENGTH) + "...",
                null,
                /* enableSuppression= */ false,
                /* writableStackTrace= */ false);
        this.isRejection = isRejection;
    }

    /** Creates the exception for a value that the rule rejects, in contrast to a value that is absent. */
    static MissingValueException rejection(String reason) {
        return new MissingValueException(reason, /* isRejection= */ true);
    }

    boolean isRejection() {
        return isRejection;
    }

    String reason() {
        return String.valueOf(getMessage());
    }
}
