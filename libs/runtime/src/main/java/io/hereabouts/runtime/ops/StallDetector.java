package io.hereabouts.runtime.ops;

import java.time.Duration;
import java.util.Optional;

/**
 * Detects that a thread no longer gets through its loop, for a readiness check. The thread may be waiting for another
 * service, so a stall does not fail the liveness check. Thread-safe.
 */
public final class StallDetector {

    /** The usual limit, which is far longer than one pass of a busy loop. */
    public static final Duration LIMIT = Duration.ofSeconds(30);

    private final String thread;
    private volatile long progressAt = System.nanoTime();

    /** Creates a detector for the thread with this name. The creation counts as progress. */
    public StallDetector(String thread) {
        this.thread = thread;
    }

    /** Reports that the thread has completed a pass of its loop, even if there was nothing to do. */
    public void progress() {
        progressAt = System.nanoTime();
    }

    /** Returns a message if the thread has not reported progress within the limit. */
    public Optional<String> stalled(Duration limit) {
        return System.nanoTime() - progressAt > limit.toNanos()
                ? Optional.of("Thread " + thread + " has made no progress for " + limit.toSeconds() + " s")
                : Optional.empty();
    }
}
