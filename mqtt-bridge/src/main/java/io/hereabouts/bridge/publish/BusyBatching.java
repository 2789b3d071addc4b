package io.hereabouts.bridge.publish;

import com.sun.management.OperatingSystemMXBean;
import io.hereabouts.bridge.runtime.EdgeLifecycle;
import io.hereabouts.runtime.ops.DaemonThreads;
import java.lang.management.ManagementFactory;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Executor;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.function.DoubleSupplier;

/**
 * Holds back the writes of QoS 0 while the machine has no free core, so that they form larger batches. A request costs
 * Kafka, the router and the edge about as much CPU time as a hundred messages, so larger batches raise the throughput
 * of a busy machine. With free cores they would only add latency. The producer cannot do this itself, because its
 * {@code linger.ms} is fixed.
 *
 * <p>A write of QoS 1 or 2 is never held back, because its publisher may be waiting for the acknowledgement. Such a
 * write takes the held writes along, so all writes keep their order. Thread-safe.
 */
public final class BusyBatching implements AutoCloseable {

    /** The number of writes between two readings of the CPU load, which is averaged since the previous reading. */
    static final int WRITES_PER_READING = 8_192;

    /** Holding back ends when it has collected fewer writes than this, because it then saves too little. */
    static final int MIN_HELD = 64;

    private static final double BUSY_LOAD = 0.8;
    private static final long HOLD_MILLIS = 16;

    private final DoubleSupplier cpuLoad;
    private final Executor afterHold;
    private final List<Runnable> held = new ArrayList<>();
    private int writesSinceReading;
    private boolean isHolding;
    private boolean isClosed;

    /**
     * @param cpuLoad returns the share of all cores that was in use since the previous call, from 0 to 1
     * @param afterHold runs a task when the time for holding back has passed
     */
    BusyBatching(DoubleSupplier cpuLoad, Executor afterHold) {
        this.cpuLoad = cpuLoad;
        this.afterHold = afterHold;
    }

    /** Creates an instance that follows the load of the machine, or of the container if that has a CPU limit. */
    public static BusyBatching start(EdgeLifecycle lifecycle, String threadName) {
        ScheduledExecutorService timer = Executors.newSingleThreadScheduledExecutor(DaemonThreads.named(threadName));
        lifecycle.own(timer::shutdownNow);
        var system = (OperatingSystemMXBean) ManagementFactory.getOperatingSystemMXBean();
        return lifecycle.own(new BusyBatching(system::getCpuLoad, task -> {
            var unused = timer.schedule(task, HOLD_MILLIS, TimeUnit.MILLISECONDS);
        }));
    }

    /**
     * Runs a write now or later, but before all writes that are submitted after this call has returned.
     *
     * @param write passes a record to the producer; must neither block nor throw. A write of QoS 0 may run on any
     *     thread that calls this class, while this object's lock is held. It must therefore not take a lock that a
     *     caller may hold.
     */
    void submit(int qos, Runnable write) {
        if (!tryHold(qos, write)) {
            write.run();
        }
    }

    private synchronized boolean tryHold(int qos, Runnable write) {
        if (qos == 0 && ++writesSinceReading == WRITES_PER_READING) {
            writesSinceReading = 0;
            isHolding = cpuLoad.getAsDouble() >= BUSY_LOAD;
        }
        if (qos > 0 || !isHolding || isClosed) {
            release();
            return false;
        }
        if (held.isEmpty()) {
            afterHold.execute(this::release);
        }
        held.add(write);
        return true;
    }

    private synchronized void release() {
        if (!held.isEmpty()) {
            isHolding &= held.size() >= MIN_HELD;
            List<Runnable> writes = List.copyOf(held);
            held.clear();
            writes.forEach(Runnable::run);
        }
    }

    /** Runs the held writes. Later writes run at once. */
    @Override
    public synchronized void close() {
        isClosed = true;
        release();
    }
}
