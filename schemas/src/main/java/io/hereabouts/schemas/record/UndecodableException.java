package io.hereabouts.schemas.record;

/** Signals that a key, value or header of a Kafka record is malformed. The message says what was expected and found. */
public sealed class UndecodableException extends Exception permits UnknownSchemaException {

    private static final long serialVersionUID = 1L;

    public UndecodableException(String message) {
        super(message);
    }
}
