package io.hereabouts.bridge.runtime;

import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Queue;
import java.util.concurrent.ThreadFactory;
import java.util.concurrent.TimeUnit;
import org.apache.kafka.clients.producer.BufferExhaustedException;
import org.apache.kafka.common.errors.TimeoutException;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The records that wait for a Kafka producer to find the brokers again. When no broker answers, a producer discards its
 * metadata and asks the bootstrap servers for new addresses. Until they answer, it accepts no record without blocking.
 * A thread, which runs only while records wait, offers them to the producer in their order. Thread-safe.
 */
final class WaitingRecords {

    private static final Logger LOG = LoggerFactory.getLogger(WaitingRecords.class);
    private static final long RETRY_MILLIS = 20;

    /** A record that the producer has not accepted yet. */
    interface Write {
        /** Returns the memory that the record takes while it waits. */
        int bytes();

        /** Offers the record to the producer, and returns false if the record must wait longer. */
        boolean offer();

        void fail(Exception failure);
    }

    private record Waiting(Write write, long sinceNanos) {}

    private final long maxBytes;
    private final Duration timeout;
    private final ThreadFactory threads;
    private final Queue<Waiting> queue = new ArrayDeque<>();
    private long bytes;
    private volatile boolean isEmpty = true;

    /** @param timeout the time after which a record fails if it still waits */
    WaitingRecords(long maxBytes, Duration timeout, ThreadFactory threads) {
        this.maxBytes = maxBytes;
        this.timeout = timeout;
        this.threads = threads;
    }

    /** Returns whether the producer has accepted all records, so that a new record would overtake none. */
    boolean isEmpty() {
        return isEmpty;
    }

    /** Adds a record, or fails it if the buffer limit is reached. */
    void add(Write write) {
        if (!enqueue(write)) {
            write.fail(new BufferExhaustedException("No Kafka broker answers, and " + maxBytes + " bytes wait"));
        }
    }

    private synchronized boolean enqueue(Write write) {
        if (bytes + write.bytes() > maxBytes) {
            return false;
        }
        bytes += write.bytes();
        queue.add(new Waiting(write, System.nanoTime()));
        if (isEmpty) {
            isEmpty = false;
            Waiting first = queue.element();
            threads.newThread(() -> drain(first)).start();
        }
        return true;
    }

    private void drain(Waiting first) {
        for (Waiting next = first; next != null; next = removeFirst()) {
            try {
                offerUntilTimeout(next);
            } catch (RuntimeException e) {
                LOG.error("The callback of a Kafka record has failed", e);
            }
        }
    }

    private void offerUntilTimeout(Waiting waiting) {
        while (System.nanoTime() - waiting.sinceNanos() < timeout.toNanos()) {
            if (waiting.write().offer()) {
                return;
            }
            try {
                Thread.sleep(RETRY_MILLIS);
            } catch (InterruptedException e) {
                waiting.write().fail(e);
                return;
            }
        }
        waiting.write().fail(new TimeoutException("No Kafka broker has answered for " + timeout.toMillis() + " ms"));
    }

    /** Removes the first record, and returns the next one. */
    private synchronized @Nullable Waiting removeFirst() {
        bytes -= queue.remove().write().bytes();
        if (queue.isEmpty()) {
            isEmpty = true;
            notifyAll();
        }
        return queue.peek();
    }

    /** Blocks until no record waits, for at most {@code limit}, and returns what is left of that time. */
    synchronized Duration awaitEmpty(Duration limit) {
        long end = System.nanoTime() + limit.toNanos();
        try {
            while (!isEmpty && end - System.nanoTime() > 0) {
                TimeUnit.NANOSECONDS.timedWait(this, end - System.nanoTime());
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
        return Duration.ofNanos(Math.max(0, end - System.nanoTime()));
    }
}
