package io.hereabouts.connectors;

import io.hereabouts.runtime.ops.Dependency;
import io.hereabouts.runtime.ops.HealthCheck;
import java.util.List;
import java.util.concurrent.CompletionStage;

/**
 * A running sink or source. A sink writes the messages of a subscription to a user's Kafka topic, and a source turns
 * the records of a user's Kafka topic, the messages of another MQTT broker, or the items of an HTTP feed into
 * publications. Sinks and sources retry during outages and transfer each message at least once. Thread-safe.
 */
public interface Connector extends HealthCheck, AutoCloseable {

    /** Returns one line for the user that describes this connector, such as its Kafka topic and its consumer group. */
    String summary();

    /**
     * Returns the services other than the Kafka of Hereabouts that this connector needs: another Kafka cluster, the
     * edge of a sink, or the schema registry or the feed of a source.
     */
    List<Dependency> dependencies();

    /**
     * Returns a stage that completes with the reason if the connector stops because of an error that retrying cannot
     * fix.
     */
    CompletionStage<String> end();

    /**
     * Stops the connector, after it has acknowledged or committed the messages that were written to Kafka. The next
     * connector with the same id continues after these messages.
     */
    @Override
    void close();
}
