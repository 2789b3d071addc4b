package io.hereabouts.router;

import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Deque;
import org.apache.kafka.clients.consumer.InvalidOffsetException;

/**
 * Decides what to do when a stream thread dies. It is replaced, because most causes are transient. But if threads die
 * again and again, or a new one could do no better, the router gives up, so that something outside sees that it is
 * down. Threads that die at about the same time, each once, count as one death. Time is an argument. Not thread-safe.
 */
final class ThreadRestartPolicy {

    private static final int CAUSES = 3;
    private static final Duration WITHIN = Duration.ofMinutes(1);
    private static final Duration SAME_TIME = Duration.ofSeconds(10);

    private final int threads;

    /** For each cause, when the first thread died of it. */
    private final Deque<Long> recent = new ArrayDeque<>();

    private int diedOfLast;

    ThreadRestartPolicy(int threads) {
        this.threads = threads;
    }

    /**
     * Whether a thread that died should be replaced.
     *
     * @param nanos now, as {@link System#nanoTime}
     */
    boolean shouldReplace(Throwable cause, long nanos) {
        for (Throwable t = cause; t != null; t = t.getCause()) {
            if (t instanceof InvalidOffsetException || t instanceof Error) {
                return false;
            }
        }
        while (!recent.isEmpty() && nanos - recent.getFirst() > WITHIN.toNanos()) {
            recent.removeFirst();
        }
        if (recent.isEmpty() || diedOfLast == threads || nanos - recent.getLast() > SAME_TIME.toNanos()) {
            recent.addLast(nanos);
            diedOfLast = 0;
        }
        diedOfLast++;
        return recent.size() <= CAUSES;
    }
}
