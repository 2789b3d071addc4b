package io.hereabouts.bridge.runtime;

import io.hereabouts.runtime.ops.Causes;
import java.time.Duration;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * Detects that a Kafka producer has failed for good. After a fatal error, an idempotent producer throws an exception
 * for every record. It throws the same exception during an error from which it recovers at once, so only the duration
 * tells the two apart. Thread-safe.
 */
final class ProducerFailure {

    static final Duration FATAL_AFTER = Duration.ofSeconds(10);

    private record Rejections(long firstNanos, long lastNanos, Exception cause) {}

    private volatile @Nullable Rejections rejections;

    void accepted() {
        if (rejections != null) {
            rejections = null;
        }
    }

    void rejected(Exception cause, long nowNanos) {
        Rejections before = rejections;
        rejections = new Rejections(before == null ? nowNanos : before.firstNanos(), nowNanos, cause);
    }

    /** Returns the reason if only a new producer can write again. */
    Optional<String> fatal() {
        return Optional.ofNullable(rejections)
                .filter(all -> all.lastNanos() - all.firstNanos() >= FATAL_AFTER.toNanos())
                .map(all -> "a Kafka producer has failed for good: " + Causes.rootOf(all.cause()));
    }
}
