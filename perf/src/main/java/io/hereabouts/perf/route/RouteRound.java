package io.hereabouts.perf.route;

import io.hereabouts.perf.harness.Measurement;
import io.hereabouts.perf.harness.MeasurementException;
import java.time.Duration;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import org.apache.kafka.clients.consumer.Consumer;
import org.apache.kafka.common.TopicPartition;

/**
 * The figures of one run of a router over all publications. The first tenth of the publications is not measured, so
 * that joining the consumer group and loading the filters do not count. Both figures are NaN if a round is so small
 * that it was over before the measurement began.
 *
 * @param cpuMicros the CPU time of the stream threads per publication, in microseconds
 * @param recordsPerSecond the publications per second, timed until all output is in Kafka
 */
record RouteRound(double cpuMicros, double recordsPerSecond) {

    private static final Duration STALL = Duration.ofSeconds(60);
    private static final long POLL_NANOS = 500_000;

    /**
     * Measures a router that has just been started, until it has processed all publications and written its output.
     *
     * @param records the number of records that the router must process
     * @param expected the end offsets of the output partitions when all output is written
     * @param ends a consumer that is used only to query end offsets
     */
    static RouteRound measure(
            MeasuredRouter router, long records, Map<TopicPartition, Long> expected, Consumer<byte[], byte[]> ends)
            throws MeasurementException, InterruptedException {
        awaitProcessed(router, records / 10);
        StreamThreads threads = router.threads();
        long fromNanos = System.nanoTime();
        long fromCpu = threads.cpuNanos();
        long from = router.processed();
        awaitProcessed(router, records);
        long cpu = threads.cpuNanos() - fromCpu;
        awaitWritten(router, expected, ends);
        long nanos = System.nanoTime() - fromNanos;
        double measured = from < records ? records - from : Double.NaN;
        return new RouteRound(cpu / 1e3 / measured, measured * 1e9 / nanos);
    }

    static Measurement cpu(String of, List<RouteRound> rounds) {
        return Measurement.each(of + " CPU per record", "µs", rounds, RouteRound::cpuMicros);
    }

    static Measurement rate(String of, List<RouteRound> rounds) {
        return Measurement.each(of + " rate", "records/s", rounds, RouteRound::recordsPerSecond);
    }

    private static void awaitProcessed(MeasuredRouter router, long records)
            throws MeasurementException, InterruptedException {
        long reached = -1;
        long progressed = System.nanoTime();
        while (true) {
            long now = router.processed();
            if (now >= records) {
                return;
            }
            if (now > reached) {
                reached = now;
                progressed = System.nanoTime();
            }
            pause(router, progressed, now + " of " + records + " records are processed");
        }
    }

    private static void awaitWritten(
            MeasuredRouter router, Map<TopicPartition, Long> expected, Consumer<byte[], byte[]> ends)
            throws MeasurementException, InterruptedException {
        Collection<TopicPartition> partitions = expected.keySet();
        long begin = System.nanoTime();
        while (true) {
            Map<TopicPartition, Long> now = ends.endOffsets(partitions);
            if (partitions.stream().allMatch(p -> now.getOrDefault(p, 0L) >= expected.getOrDefault(p, 0L))) {
                return;
            }
            pause(router, begin, "end offsets are " + now + ", expected " + expected);
        }
    }

    private static void pause(MeasuredRouter router, long since, String state)
            throws MeasurementException, InterruptedException {
        router.requireAlive();
        if (System.nanoTime() - since > STALL.toNanos()) {
            throw new MeasurementException("the router stalled: " + state);
        }
        TimeUnit.NANOSECONDS.sleep(POLL_NANOS);
    }
}
