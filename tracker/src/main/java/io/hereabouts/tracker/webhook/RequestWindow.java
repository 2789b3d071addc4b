package io.hereabouts.tracker.webhook;

import java.time.Duration;

/**
 * Decides how many of the oldest events of a partition may be in progress at once. The number grows only while the
 * receiver answers quickly. A receiver that handles one request at a time therefore gets no queue in which requests
 * would time out, and a failing receiver gets no further events. Not thread-safe.
 */
final class RequestWindow {

    /** The most requests that one webhook has in progress, unless there are more partitions than this. */
    static final int MAX_REQUESTS = 192;

    private static final Duration QUICK = Duration.ofSeconds(1);

    private final int max;
    private int size = 1;

    /** @param partitions the number of partitions that share {@link #MAX_REQUESTS} */
    RequestWindow(int partitions) {
        this.max = Math.max(1, MAX_REQUESTS / partitions);
    }

    /** Returns the number of events, which is at least 1. */
    int size() {
        return size;
    }

    /**
     * Adapts the size to an attempt that has taken the given time.
     *
     * @param backlog the number of events that wait or are in progress. The size never exceeds it, because quick
     *     answers to a few requests say nothing about many.
     */
    void onAttempt(AttemptOutcome.Kind outcome, Duration took, long backlog) {
        if (outcome == AttemptOutcome.Kind.FAILED) {
            size = 1;
        } else {
            size = Math.clamp(Math.min(backlog, size + (took.compareTo(QUICK) < 0 ? 1 : -1)), 1, max);
        }
    }
}
