package io.hereabouts.schemas.record;

import org.apache.kafka.clients.consumer.ConsumerRecord;

/**
 * Signals that a record has a schema id of Hereabouts that this process cannot read. The record is not damaged, and
 * another release can read it. A reader must therefore neither delete the record nor take it for absent.
 */
public final class UnknownSchemaException extends UndecodableException {

    private static final long serialVersionUID = 1L;

    private final int id;

    UnknownSchemaException(int id, String cause) {
        super("another release of Hereabouts has written it with schema id " + id + ", which " + cause);
        this.id = id;
    }

    /** Records no stack trace, because an edge keeps one exception for each unreadable record of a session. */
    @Override
    public synchronized Throwable fillInStackTrace() {
        return this;
    }

    public int id() {
        return id;
    }

    /** Calls {@link #stop(String)} with the position of a Kafka record. */
    public IllegalStateException stop(ConsumerRecord<?, ?> record) {
        return stop("offset " + record.offset() + " of " + record.topic() + "-" + record.partition());
    }

    /**
     * Returns the exception that stops a reader which would lose messages if it went on without the record.
     *
     * @param record names the record, such as "offset 7 of hereabouts.generations-0"
     */
    public IllegalStateException stop(String record) {
        return new IllegalStateException(
                "Cannot read " + record + ": " + getMessage()
                        + ". The record is kept; see 'Unknown schemas' in the guide to upgrading",
                this);
    }
}
