package io.hereabouts.bridge.devices;

/** A message lacks a value that a rule asks for. That is common, so the exception has no stack trace. */
final class MissingValueException extends Exception {

    private static final int MAX_LENGTH = 300;

    /** @param reason is shortened, because it may quote the payload */
    MissingValueException(String reason) {
        super(
                reason.length() <= MAX_LENGTH ? reason : reason.substring(0, MAX_LENGTH) + "...",
                null,
                /* enableSuppression= */ false,
                /* writableStackTrace= */ false);
    }

    String reason() {
        return String.valueOf(getMessage());
    }
}
