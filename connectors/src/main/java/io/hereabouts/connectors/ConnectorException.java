package io.hereabouts.connectors;

/**
 * Thrown if a user's Kafka topic or schema registry cannot be used. The message is meant for the user: it names the
 * Kafka topic or the registry, the cause and, where possible, the remedy.
 */
public final class ConnectorException extends Exception {

    private static final long serialVersionUID = 1L;

    public ConnectorException(String message) {
        super(message);
    }
}
