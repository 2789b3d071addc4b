package io.hereabouts.resolver.filters;

import java.lang.management.ManagementFactory;
import java.lang.management.ThreadMXBean;
import java.time.Duration;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.LongStream;

/**
 * A detector of stuck threads, for the liveness check. A thread is stuck if it is deadlocked, or has used too much CPU
 * time since it last reported progress. A thread that waits for Kafka or PostGIS uses no CPU time, so an outage never
 * counts as stuck. That is intended, because a restart would not help in an outage. Thread-safe.
 */
public final class ThreadWatchdog {

    private static final ThreadMXBean THREADS = ManagementFactory.getThreadMXBean();

    private record Progress(long nanoTime, long cpuNanos) {
        static Progress now() {
            return new Progress(System.nanoTime(), THREADS.getCurrentThreadCpuTime());
        }
    }

    private final Duration limit;
    private final Map<Thread, Progress> watched = new ConcurrentHashMap<>();

    /**
     * Creates a watchdog that watches no thread yet.
     *
     * @param limit the CPU time that a thread may use without reporting progress
     */
    public ThreadWatchdog(Duration limit) {
        this.limit = limit;
    }

    /** Runs a task on the calling thread, and watches that thread until the task ends. */
    public void watch(Runnable task) {
        watched.put(Thread.currentThread(), Progress.now());
        try {
            task.run();
        } finally {
            watched.remove(Thread.currentThread());
        }
    }

    /** Reports that the calling thread has made progress. Does nothing if the thread is not watched. */
    public void progress() {
        watched.replace(Thread.currentThread(), Progress.now());
    }

    /** Returns a message that names a stuck thread and the cause, or empty if no watched thread is stuck. */
    public Optional<String> stuck() {
        return watched.entrySet().stream()
                .flatMap(each -> problem(each.getKey(), each.getValue()).stream())
                .findFirst();
    }

    private Optional<String> problem(Thread thread, Progress last) {
        if (System.nanoTime() - last.nanoTime <= limit.toNanos()) {
            return Optional.empty();
        }
        if (THREADS.getThreadCpuTime(thread.threadId()) - last.cpuNanos > limit.toNanos()) {
            return Optional.of(
                    "Thread " + thread.getName() + " is stuck: no progress in " + limit.toMillis() + " ms of CPU time");
        }
        long[] deadlocked = THREADS.findDeadlockedThreads();
        return deadlocked != null && LongStream.of(deadlocked).anyMatch(id -> id == thread.threadId())
                ? Optional.of("Thread " + thread.getName() + " is stuck in a deadlock")
                : Optional.empty();
    }
}
