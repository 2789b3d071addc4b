package io.hereabouts.rules.device;

import org.jspecify.annotations.Nullable;

/**
 * Thrown when a message lacks a value that a publish rule needs. That is common, so the exception has no stack trace.
 */
final class MissingValueException extends Exception {

    private static final int MAX_LENGTH = 300;

    private final boolean isRejection;
    private final boolean isInvalid;

    /**
     * Creates the exception for a value that is absent.
     *
     * @param reason is truncated to 300 characters, because it may quote the payload
     */
    MissingValueException(String reason) {
        this(reason, /* isRejection= */ false, /* isInvalid= */ false);
    }

    private MissingValueException(String reason, boolean isRejection, boolean isInvalid) {
        super(shortened(reason), null, /* enableSuppression= */ false, /* writableStackTrace= */ false);
        this.isRejection = isRejection;
        this.isInvalid = isInvalid;
    }

    /** Creates the exception for a value that is not absent, but that the rule rejects, such as the position 0,0. */
    static MissingValueException rejection(String reason) {
        return new MissingValueException(reason, /* isRejection= */ true, /* isInvalid= */ false);
    }

    /**
     * Returns a copy of this exception for a value that is wrong, unlike the position 0,0 of a device without a fix.
     */
    MissingValueException asInvalid() {
        return new MissingValueException(reason(), isRejection, /* isInvalid= */ true);
    }

    static String shortened(@Nullable String reason) {
        String text = String.valueOf(reason);
        return text.length() <= MAX_LENGTH ? text : text.substring(0, MAX_LENGTH) + "...";
    }

    boolean isRejection() {
        return isRejection;
    }

    boolean isInvalid() {
        return isInvalid;
    }

    String reason() {
        return String.valueOf(getMessage());
    }
}
