package io.hereabouts.router;

/**
 * The name of the Kafka topic for the deliveries of one edge, and the cached result of the last check of whether that
 * Kafka topic exists. Thread-safe.
 */
final class EdgeTopic {

    private final String name;
    private volatile boolean exists;

    /**
     * The {@link System#nanoTime} at which a check last found the Kafka topic missing. Valid only if {@code missed} is
     * true.
     */
    private volatile long missedAt;

    private volatile boolean missed;

    EdgeTopic(String name) {
        this.name = name;
    }

    String name() {
        return name;
    }

    boolean exists() {
        return exists;
    }

    void seen() {
        exists = true;
        missed = false;
    }

    void missing(long now) {
        missedAt = now;
        missed = true;
        exists = false;
    }

    void forgetMiss() {
        missed = false;
    }

    boolean wasMissedSince(long time) {
        return missed && missedAt - time > 0;
    }
}
