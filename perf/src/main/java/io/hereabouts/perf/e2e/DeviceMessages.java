package io.hereabouts.perf.e2e;

import io.hereabouts.perf.harness.Measurement;
import io.hereabouts.perf.harness.Result;
import io.netty.buffer.ByteBuf;
import java.nio.ByteBuffer;
import java.util.function.IntPredicate;
import java.util.stream.IntStream;
import org.HdrHistogram.Histogram;

/**
 * The delivery accounting of the messages to or from {@link DeviceLoad}. The messages of each device are numbered, so
 * two counters for each device detect every loss, duplicate and change of order. The testkit's guarantees store each
 * message, which is too expensive for millions. Thread-safe.
 */
final class DeviceMessages {
    private static final int PAYLOAD_BYTES = 100;

    private final int[] published;
    private final int[] received;
    private final Histogram micros = new Histogram(3);
    private long delivered;
    private long duplicates;
    private long unexpected;

    DeviceMessages(int devices) {
        published = new int[devices];
        received = new int[devices];
    }

    /** Returns the payload of a device's next message, which is due at this {@link System#nanoTime}. */
    synchronized byte[] next(int device, long dueNanos) {
        return ByteBuffer.allocate(PAYLOAD_BYTES)
                .putInt(device)
                .putInt(published[device]++)
                .putLong(dueNanos)
                .array();
    }

    /** Records a message that has arrived at a client which expects only the messages of the given devices. */
    synchronized void received(ByteBuf payload, IntPredicate expectedDevices) {
        int device = payload.readInt();
        int number = payload.readInt();
        if (!expectedDevices.test(device)) {
            unexpected++;
        } else if (number < received[device]) {
            duplicates++;
        } else {
            unexpected += number > received[device] ? 1 : 0;
            received[device] = number + 1;
            delivered++;
            micros.recordValue((System.nanoTime() - payload.readLong()) / 1_000);
        }
    }

    synchronized boolean hasLastArrived(int device) {
        return received[device] == published[device];
    }

    /** Returns the latencies since the previous call, in microseconds. */
    synchronized Histogram takeLatencies() {
        Histogram taken = micros.copy();
        micros.reset();
        return taken;
    }

    /** Adds the invariants that all messages of the given devices have arrived in order. QoS 1 allows duplicates. */
    synchronized void report(String name, IntStream devices, Result.Builder result) {
        result.invariant(
                        name + " delivered",
                        devices.mapToLong(device -> published[device]).sum(),
                        delivered)
                .invariant(name + " after a gap, or misrouted", 0, unexpected)
                .figure(Measurement.single(name + " delivered again", "", (double) duplicates));
    }
}
