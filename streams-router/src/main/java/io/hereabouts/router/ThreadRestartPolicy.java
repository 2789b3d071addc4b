package io.hereabouts.router;

import io.hereabouts.runtime.ops.Causes;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Deque;
import org.apache.kafka.clients.consumer.InvalidOffsetException;
import org.apache.kafka.clients.consumer.LogTruncationException;
import org.apache.kafka.common.errors.RetriableException;

/**
 * Decides whether a stream thread that has died is replaced. Normally it is, because most causes are transient. The
 * router stops instead if a new thread would fail in the same way, or after more than three failures within a minute. A
 * supervisor can then see that the router is down.
 *
 * <p>If several threads die within 10 s, each at most once, they count as one failure. A retriable error of Kafka,
 * such as an expired batch, does not count at all. Not thread-safe.
 */
final class ThreadRestartPolicy {

    private static final int CAUSES = 3;
    private static final Duration WITHIN = Duration.ofMinutes(1);
    private static final Duration SAME_TIME = Duration.ofSeconds(10);

    private final int threads;
    private final String publications;

    /** The {@link System#nanoTime} at which each failure of the last minute began, oldest first. */
    private final Deque<Long> recent = new ArrayDeque<>();

    private int diedOfLast;

    /** Creates the policy for a router that reads the named Kafka topic {@code publications}. */
    ThreadRestartPolicy(int threads, String publications) {
        this.publications = publications;
        this.threads = threads;
    }

    /**
     * Records the death of a stream thread. Returns true if the thread should be replaced, and false if the router
     * should stop.
     *
     * @param nanos the current {@link System#nanoTime}
     */
    boolean shouldReplace(Throwable cause, long nanos) {
        for (Throwable t = cause; t != null; t = t.getCause()) {
            if ((t instanceof InvalidOffsetException && !isTruncationOfPublications(t)) || t instanceof Error) {
                return false;
            }
        }
        if (Causes.isCausedBy(cause, RetriableException.class)) {
            return true;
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

    /**
     * Kafka Streams can meet a truncation while it commits, outside the poll in which {@link SkippingConsumer} handles
     * it. A new thread finds the truncation in its first poll.
     */
    private boolean isTruncationOfPublications(Throwable cause) {
        return cause instanceof LogTruncationException truncated
                && truncated.partitions().stream().allMatch(each -> each.topic().equals(publications));
    }
}
