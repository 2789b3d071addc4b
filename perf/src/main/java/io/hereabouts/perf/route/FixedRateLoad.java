package io.hereabouts.perf.route;

import java.util.List;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.AtomicReference;
import java.util.concurrent.locks.LockSupport;
import org.apache.kafka.clients.producer.Producer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.jspecify.annotations.Nullable;

/**
 * Sends Kafka records at a fixed rate on its own thread, without waiting for acknowledgements (open loop). Records that
 * could not be sent on time are sent as soon as possible.
 */
final class FixedRateLoad implements AutoCloseable {

    private static final long STEP_NANOS = 2_000_000;

    private final Producer<byte[], byte[]> producer;
    private final List<ProducerRecord<byte[], byte[]>> records;
    private final double perNano;
    private final AtomicLong sent = new AtomicLong();
    private final AtomicLong acknowledged = new AtomicLong();
    private final AtomicReference<@Nullable Exception> failure = new AtomicReference<>();
    private final Thread thread = new Thread(this::run, "perf-load");
    private final long begin = System.nanoTime();
    private volatile boolean over;

    private FixedRateLoad(Producer<byte[], byte[]> producer, List<ProducerRecord<byte[], byte[]>> records, int rate) {
        this.producer = producer;
        this.records = records;
        this.perNano = rate / 1e9;
    }

    /**
     * Starts sending, until the load is closed or a write fails.
     *
     * @param records the records to send in turn, repeatedly
     * @param rate the total number of records per second
     */
    static FixedRateLoad start(
            Producer<byte[], byte[]> producer, List<ProducerRecord<byte[], byte[]>> records, int rate) {
        FixedRateLoad load = new FixedRateLoad(producer, records, rate);
        load.thread.start();
        return load;
    }

    private void run() {
        long n = 0;
        while (!over && failure.get() == null) {
            long due = due();
            for (; n < due && !over; n++) {
                var _ = producer.send(records.get((int) (n % records.size())), (ack, failed) -> {
                    if (failed == null) {
                        acknowledged.incrementAndGet();
                    } else {
                        failure.compareAndSet(null, failed);
                    }
                });
                sent.lazySet(n + 1);
            }
            LockSupport.parkNanos(STEP_NANOS);
        }
    }

    /** Returns the number of records that should have been sent by now, according to the rate. */
    long due() {
        return (long) ((System.nanoTime() - begin) * perNano);
    }

    /** Returns the number of records that have been passed to the producer. */
    long sent() {
        return sent.get();
    }

    /** Returns the number of records that Kafka has acknowledged. */
    long acknowledged() {
        return acknowledged.get();
    }

    /** Returns the exception of the first failed write, which ends the load, or null if no write has failed. */
    @Nullable
    Exception failure() {
        return failure.get();
    }

    /** Stops sending, and waits until every sent record has been acknowledged or has failed. */
    @Override
    public void close() {
        over = true;
        try {
            thread.join();
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
        producer.flush();
    }
}
