package io.hereabouts.router;

import org.jspecify.annotations.Nullable;

/**
 * The name of the Kafka topic for the deliveries of one edge, and the cached results of the last checks of whether that
 * Kafka topic exists, and of its size limit. Thread-safe.
 */
final class EdgeTopic {

    /**
     * The value of {@code max.message.bytes}.
     *
     * @param readAt the {@link System#nanoTime} at which the value was read
     */
    record Limit(long bytes, long readAt) {}

    private final String name;
    private volatile @Nullable Limit limit;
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

    /** Returns the size limit of the Kafka topic, or null if it has never been read. */
    @Nullable
    Limit limit() {
        return limit;
    }

    void limit(Limit read) {
        limit = read;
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
