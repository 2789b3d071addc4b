package io.hereabouts.bridge.hivemq.internal;

import com.hivemq.configuration.service.InternalConfigurations;
import com.hivemq.migration.meta.PersistenceType;
import com.sun.management.OperatingSystemMXBean;
import java.lang.management.ManagementFactory;

/**
 * Chooses the databases of HiveMQ's file persistence so that they take little disk space.
 *
 * <p>By default HiveMQ has 64 RocksDB databases for payloads and 64 for retained messages. Each preallocates 4 MiB for
 * its manifest and, at its first write, a log of the size of its memtable; all memtables together are a sixteenth of
 * the machine's memory. HiveMQ has no switch for preallocation. So payloads get few databases with small memtables.
 * Retained messages, whose memtable size is a constant, go to Xodus, which has the sessions and queues already. Both
 * stores hand each write to the operating system before they return.
 *
 * <p>HiveMQ opens its databases before it starts extensions. For a standalone HiveMQ this class is therefore a Java
 * agent, alone in its jar: it must use no other class of ours, and have no nested one.
 */
final class StorageLayout {

    /** Keys are hashed to databases: with other numbers, an existing data directory cannot be read. */
    private static final int DATABASES = 16;

    private static final int PAYLOAD_DATABASES = 4;
    private static final long PAYLOAD_MEMTABLE_BYTES = 4L << 20;

    /** HiveMQ limits Xodus' cache to this share of the heap only if retained messages are in RocksDB. */
    private static final String XODUS_CACHE_PERCENT = "25";

    private StorageLayout() {}

    /** The entry point of the agent. */
    public static void premain(String arguments) {
        apply();
    }

    /** Takes effect for the next HiveMQ that starts in this JVM. */
    static void apply() {
        long memory = ((OperatingSystemMXBean) ManagementFactory.getOperatingSystemMXBean()).getTotalMemorySize();
        InternalConfigurations.PERSISTENCE_BUCKET_COUNT.set(DATABASES);
        InternalConfigurations.PAYLOAD_PERSISTENCE_BUCKET_COUNT.set(PAYLOAD_DATABASES);
        // a divisor of the machine's memory
        InternalConfigurations.PAYLOAD_PERSISTENCE_MEMTABLE_SIZE_PORTION.set(
                (int) Math.max(1, memory / (PAYLOAD_DATABASES * PAYLOAD_MEMTABLE_BYTES)));
        InternalConfigurations.RETAINED_MESSAGE_PERSISTENCE_TYPE.set(PersistenceType.FILE);
        System.getProperties().putIfAbsent("exodus.memoryUsagePercentage", XODUS_CACHE_PERCENT);
    }
}
