package io.hereabouts.testkit.fuzz;

import com.sun.management.ThreadMXBean;
import java.lang.management.ManagementFactory;
import java.time.Duration;

/**
 * The limits on the CPU time and the memory that one hostile input may cost in a test. Both are measured for the
 * calling thread. The allocated bytes are the same on every machine, so their limit can be tight. The same work takes
 * up to three times the CPU time on a slow or shared processor, so that limit must be at least six times what a fast
 * machine needs. A test also needs JUnit's {@code @Timeout} for code that never returns.
 *
 * @param cpuTime the maximum CPU time for one input
 * @param allocatedBytes the maximum heap memory that one input may allocate, including garbage
 */
public record InputLimits(Duration cpuTime, long allocatedBytes) {

    private static final ThreadMXBean THREADS = (ThreadMXBean) ManagementFactory.getThreadMXBean();

    /** While Jazzer searches for new inputs, it traces every comparison, so the code may take this much longer. */
    private static final int SLOWDOWN = Boolean.getBoolean("jazzer.hooks") ? 3 : 1;

    /**
     * Runs the code that handles one input. If the code exceeds a limit, it runs once more, because the first run may
     * have loaded and instrumented classes.
     *
     * @throws AssertionError if the second run exceeds a limit too
     */
    public void check(Runnable handling) {
        if (allows(measure(handling))) {
            return;
        }
        Usage usage = measure(handling);
        if (!allows(usage)) {
            throw new AssertionError("One input took " + usage + ", which exceeds " + this);
        }
    }

    private record Usage(Duration cpuTime, long allocatedBytes) {}

    private boolean allows(Usage usage) {
        return usage.cpuTime.compareTo(cpuTime.multipliedBy(SLOWDOWN)) <= 0 && usage.allocatedBytes <= allocatedBytes;
    }

    private static Usage measure(Runnable handling) {
        long nanos = THREADS.getCurrentThreadCpuTime();
        long bytes = THREADS.getCurrentThreadAllocatedBytes();
        handling.run();
        return new Usage(
                Duration.ofNanos(THREADS.getCurrentThreadCpuTime() - nanos),
                THREADS.getCurrentThreadAllocatedBytes() - bytes);
    }
}
