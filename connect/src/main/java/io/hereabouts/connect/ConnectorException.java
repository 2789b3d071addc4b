package io.hereabouts.connect;

/** A Kafka topic or a schema registry cannot be used; the message names it, the cause and the way out. */
public final class ConnectorException extends Exception {

    private static final long serialVersionUID = 1L;

    ConnectorException(String message) {
        super(message);
    }
}
