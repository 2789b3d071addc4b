package io.hereabouts.cli;

import com.sun.management.OperatingSystemMXBean;
import io.hereabouts.runtime.ops.DaemonThreads;
import java.lang.management.GarbageCollectorMXBean;
import java.lang.management.ManagementFactory;
import java.lang.management.ThreadMXBean;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import java.util.concurrent.TimeUnit;

/**
 * Ends the process when it does little but collect garbage. With a nearly full heap, a JVM can do that for hours
 * without an {@link OutOfMemoryError}, while it still answers health checks.
 *
 * <p>A period counts as <em>thrashing</em> if collections ran for most of it, and if the application's threads got only
 * a small share of the process's CPU time. The second condition spares a busy process with a concurrent collector, such
 * as ZGC, which can run all the time beside the application. Not thread-safe.
 */
final class GarbageCollectionWatchdog {

    /** The time of thrashing after which the process ends. Periods without thrashing are subtracted. */
    static final Duration LIMIT = Duration.ofSeconds(30);

    private static final int SAMPLES_PER_LIMIT = 6;
    private static final double MIN_COLLECTING_SHARE = 0.8;
    private static final double MAX_APPLICATION_SHARE = 0.2;

    /**
     * The counters of the JVM at one moment, all in nanoseconds.
     *
     * @param threadCpu the CPU time of each application thread, by its id
     */
    record Sample(long time, long collecting, long processCpu, Map<Long, Long> threadCpu) {

        static Sample take() {
            ThreadMXBean threads = ManagementFactory.getThreadMXBean();
            Map<Long, Long> threadCpu = new HashMap<>();
            for (long id : threads.getAllThreadIds()) {
                threadCpu.put(id, threads.getThreadCpuTime(id));
            }
            long processCpu =
                    ((OperatingSystemMXBean) ManagementFactory.getOperatingSystemMXBean()).getProcessCpuTime();
            long millis = ManagementFactory.getGarbageCollectorMXBeans().stream()
                    .mapToLong(GarbageCollectorMXBean::getCollectionTime)
                    .sum();
            return new Sample(System.nanoTime(), TimeUnit.MILLISECONDS.toNanos(millis), processCpu, threadCpu);
        }

        boolean hasThrashedSince(Sample before) {
            long applicationCpu = threadCpu.entrySet().stream()
                    .mapToLong(each -> Math.max(0, each.getValue() - before.threadCpu.getOrDefault(each.getKey(), 0L)))
                    .sum();
            return collecting - before.collecting > MIN_COLLECTING_SHARE * (time - before.time)
                    && applicationCpu < MAX_APPLICATION_SHARE * (processCpu - before.processCpu);
        }
    }

    private final long limitNanos;
    private Sample last;
    private long thrashingNanos;

    GarbageCollectionWatchdog(Duration limit, Sample first) {
        this.limitNanos = limit.toNanos();
        this.last = first;
    }

    /** Watches this JVM on a background thread until the process ends. */
    static void start(Duration limit) {
        DaemonThreads.named("hereabouts-gc-watchdog")
                .newThread(() -> watch(limit))
                .start();
    }

    private static void watch(Duration limit) {
        long interval = limit.toNanos() / SAMPLES_PER_LIMIT;
        try {
            // Short commands end before the first sample, and so do not pay for loading the management classes.
            TimeUnit.NANOSECONDS.sleep(interval);
            String message = "Terminating because the process has done little but collect garbage for "
                    + limit.toSeconds() + " s. Its heap of "
                    + (Runtime.getRuntime().maxMemory() >> 20)
                    + " MB is too small; raise -Xmx in HEREABOUTS_JAVA_OPTS.";
            var watchdog = new GarbageCollectionWatchdog(limit, Sample.take());
            do {
                TimeUnit.NANOSECONDS.sleep(interval);
            } while (!watchdog.reachesLimitWith(Sample.take()));
            System.err.println(message);
            Runtime.getRuntime().halt(OutOfMemoryExit.CODE);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }

    /** Adds the next sample, and returns whether the process must end. */
    boolean reachesLimitWith(Sample sample) {
        // The JVM counts a collection only when it has ended, so a period lasts at least until then.
        if (sample.collecting != last.collecting) {
            long elapsed = sample.time - last.time;
            // One long pause does not reach the limit, because the machine may have been suspended in a collection.
            thrashingNanos = sample.hasThrashedSince(last)
                    ? thrashingNanos + Math.min(elapsed, limitNanos / 3)
                    : Math.max(0, thrashingNanos - elapsed);
            last = sample;
        }
        return thrashingNanos >= limitNanos;
    }
}
