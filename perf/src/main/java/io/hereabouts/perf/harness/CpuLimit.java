package io.hereabouts.perf.harness;

import io.hereabouts.testkit.process.ChildProcess;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;

/**
 * Limits each of several processes to a share of one core until it is closed, without needing privileges. A process
 * that has used more CPU time than its share gets SIGSTOP, and gets SIGCONT when enough time has passed. All threads of
 * the process count, and an idle process cannot save its share for later.
 */
public final class CpuLimit implements AutoCloseable {

    /** The resolution with which Linux reports the CPU time of a process. */
    private static final long TICK_NANOS = TimeUnit.MILLISECONDS.toNanos(10);

    private final List<CompletableFuture<Void>> limiters;
    private volatile boolean closed;

    /** Starts to limit each process to {@code percent} of a core, from 1 to 100. */
    public CpuLimit(List<ChildProcess> processes, int percent) {
        limiters = processes.stream()
                .map(process -> CompletableFuture.runAsync(
                        () -> limit(process, percent), task -> new Thread(task, "perf-cpu-limit").start()))
                .toList();
    }

    private void limit(ChildProcess process, int percent) {
        long used = process.cpuTime().toNanos();
        long resumeAt = System.nanoTime();
        while (!closed && process.isAlive()) {
            resumeAt = Math.max(resumeAt, System.nanoTime() - TICK_NANOS);
            LockSupport.parkNanos(TICK_NANOS);
            long before = used;
            used = process.cpuTime().toNanos();
            resumeAt += (used - before) * 100 / percent;
            if (resumeAt > System.nanoTime()) {
                process.pause();
                LockSupport.parkNanos(resumeAt - System.nanoTime());
                process.resume();
            }
        }
    }

    /** Waits until all processes run freely again. */
    @Override
    public void close() {
        closed = true;
        CompletableFuture.allOf(limiters.toArray(CompletableFuture<?>[]::new)).join();
    }
}
