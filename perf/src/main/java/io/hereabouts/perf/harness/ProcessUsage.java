package io.hereabouts.perf.harness;

import com.sun.management.UnixOperatingSystemMXBean;
import io.hereabouts.testkit.process.ChildProcess;
import java.io.IOException;
import java.lang.management.ManagementFactory;
import java.lang.management.MemoryType;
import java.util.Map;

/**
 * What one of the {@link Processes} holds at a moment.
 *
 * @param heapBytes that a full collection has left
 * @param threads of Java, daemons included
 * @param fileHandles open files, sockets and pipes
 */
public record ProcessUsage(long heapBytes, long threads, long fileHandles) {

    /** Asks the process, which stands still for a full collection. */
    public static ProcessUsage of(ChildProcess process) throws MeasurementException, InterruptedException {
        try {
            Map<String, String> reply = process.ask();
            return new ProcessUsage(
                    Long.parseLong(reply.get("heap")),
                    Long.parseLong(reply.get("threads")),
                    Long.parseLong(reply.get("files")));
        } catch (IOException e) {
            throw new MeasurementException("cannot sample " + process, e);
        }
    }

    public double heapMebibytes() {
        return heapBytes / (double) (1 << 20);
    }

    /** The reply of a child. */
    static Map<String, Long> ofThisProcess() {
        System.gc();
        // not the present usage, which includes what busy threads have allocated since
        long heap = ManagementFactory.getMemoryPoolMXBeans().stream()
                .filter(pool -> pool.getType() == MemoryType.HEAP)
                .mapToLong(pool -> pool.getCollectionUsage().getUsed())
                .sum();
        long threads = ManagementFactory.getThreadMXBean().getThreadCount();
        long files = ManagementFactory.getPlatformMXBean(UnixOperatingSystemMXBean.class)
                .getOpenFileDescriptorCount();
        return Map.of("heap", heap, "threads", threads, "files", files);
    }
}
