package io.hereabouts.connect;

import io.hereabouts.runtime.ops.Dependency;
import io.hereabouts.runtime.ops.HealthCheck;
import java.util.List;
import java.util.concurrent.CompletionStage;

/** A running sink or source. It retries through outages, and delivers at least once. Thread-safe. */
public interface Connector extends HealthCheck, AutoCloseable {

    /** What it connects, in one line for people. */
    String summary();

    /** What it needs besides Kafka. */
    List<Dependency> dependencies();

    /** Completed with the reason if it ends by itself, because retrying cannot help. */
    CompletionStage<String> end();

    /** Acknowledges what Kafka has, and stops. The next connector of the same id goes on from there. */
    @Override
    void close();
}
