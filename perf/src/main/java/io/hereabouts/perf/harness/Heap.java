package io.hereabouts.perf.harness;

import java.lang.management.ManagementFactory;

/** Measures heap usage. No state. */
public final class Heap {

    private static final int COLLECTIONS = 3;

    private Heap() {}

    /** Bytes that are used after full collections, with their headers, slack and whatever else no formula knows of. */
    public static long used() {
        for (int i = 0; i < COLLECTIONS; i++) {
            System.gc();
        }
        return ManagementFactory.getMemoryMXBean().getHeapMemoryUsage().getUsed();
    }
}
