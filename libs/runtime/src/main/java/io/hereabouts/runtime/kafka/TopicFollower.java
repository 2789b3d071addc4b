package io.hereabouts.runtime.kafka;

import io.hereabouts.runtime.ops.CriticalThreads;
import io.hereabouts.runtime.ops.HealthCheck;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.consumer.LogTruncationException;
import org.apache.kafka.clients.consumer.OffsetOutOfRangeException;
import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.errors.InterruptException;
import org.apache.kafka.common.errors.WakeupException;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Reads Kafka topics continuously on a background thread, as Kafka Connect's {@code KafkaBasedLog} does. The follower
 * takes ownership of a {@link TopicReader} and continues at the reader's position. After {@link #start}, only the
 * follower's thread may use the reader. The thread is named after the reader's client id. Thread-safe.
 *
 * <p>Failures are handled as follows:
 *
 * <ul>
 *   <li>After a {@link KafkaException}, or 10 s without a successful fetch, the follower reports that it is not ready,
 *       and retries. The {@code OutageLog} of the process logs the outage.
 *   <li>If the task neither polls nor returns for 30 s, the follower reports that it is not ready.
 *   <li>A position that is out of range is reset to the beginning of the partition, or to the end if the reader started
 *       at the end.
 *   <li>A log truncation stops the process, because the task's state contains records that Kafka no longer has.
 *   <li>Any other exception ends the thread, and {@linkplain CriticalThreads stops the process}. The task may have
 *       handled only some records of its last poll, so continuing would skip the others.
 * </ul>
 */
public final class TopicFollower implements HealthCheck, AutoCloseable {

    /** The work that the follower's thread repeats until the follower is closed. */
    @FunctionalInterface
    public interface Task {

        /**
         * Polls the reader once and handles the records. May also reassign the reader and do periodic work. The records
         * must be handled or kept before the next request to Kafka, because they are not read again if it fails.
         */
        void poll() throws InterruptedException;

        /**
         * Called after {@link #poll} has thrown a {@link KafkaException}, and after any offsets that were out of range
         * have been reset. An exception from this method stops the process.
         */
        default void onError(RuntimeException error) {}

        /**
         * Called once on the follower's thread just before the thread ends, while the reader is still open.
         *
         * @param cause the failure that ended the thread, or null if the follower was closed
         */
        default void onStop(@Nullable Throwable cause) {}
    }

    private static final Logger LOG = LoggerFactory.getLogger(TopicFollower.class);
    private static final Duration OUTAGE_AFTER = Duration.ofSeconds(10);
    private static final int OUTAGE_PERIODS_PER_STALL = 3;
    private static final Duration RETRY_BACKOFF = Duration.ofMillis(200);
    private static final Duration INTERRUPT_AFTER = Duration.ofSeconds(1);
    private static final Duration CLOSE_TIMEOUT = Duration.ofSeconds(30);

    private final TopicReader reader;
    private final Task task;
    private final Duration outageAfter;
    private final Thread thread;
    private final CompletableFuture<String> death = new CompletableFuture<>();

    private volatile @Nullable String outage;

    private volatile boolean closing;
    private boolean stopped;

    /** Creates a follower that runs the task repeatedly after {@link #start} is called. */
    public TopicFollower(TopicReader reader, Task task) {
        this(reader, task, OUTAGE_AFTER);
    }

    TopicFollower(TopicReader reader, Task task, Duration outageAfter) {
        this.reader = reader;
        this.task = task;
        this.outageAfter = outageAfter;
        this.thread = new Thread(this::run, reader.clientId());
        thread.setDaemon(true);
    }

    /** Creates a follower that passes each record to a callback after {@link #start} is called. */
    public static TopicFollower of(TopicReader reader, Consumer<ConsumerRecord<byte[], byte[]>> onRecord) {
        return new TopicFollower(reader, () -> reader.poll().forEach(onRecord));
    }

    /**
     * Starts the background thread, and returns at once. To load the existing records before continuing, call
     * {@link TopicReader#readToEnd} before this method.
     */
    public void start() {
        thread.start();
    }

    /** Aborts the task's current or next blocking call to Kafka. The follower then runs the task again. */
    public void wakeup() {
        reader.consumer().wakeup();
    }

    /** Returns a stage that completes with the reason if an exception ends the follower's thread. */
    public CompletionStage<String> death() {
        return death.minimalCompletionStage();
    }

    @Override
    public Optional<String> dead() {
        return Optional.ofNullable(death.getNow(null));
    }

    @Override
    public List<String> notReady() {
        return Optional.ofNullable(outage).or(this::stalled).stream().toList();
    }

    /** Returns a message if the thread is stuck in its task or in a call to Kafka. */
    public Optional<String> stalled() {
        return thread.isAlive()
                ? reader.stalls().stalled(outageAfter.multipliedBy(OUTAGE_PERIODS_PER_STALL))
                : Optional.empty();
    }

    private void run() {
        Throwable cause = null;
        try {
            while (!closing) {
                reader.stalls().progress();
                pollOnce();
            }
        } catch (InterruptedException | RuntimeException | Error e) {
            if (!closing) {
                cause = e;
                death.complete(CriticalThreads.died(e));
            }
        } finally {
            markStopped();
            // The interrupt flag is cleared so that an interrupt from close() does not abort the task's onStop().
            Thread.interrupted();
            try (reader) {
                task.onStop(cause);
            }
        }
    }

    private void pollOnce() throws InterruptedException {
        try {
            task.poll();
            trackOutage();
        } catch (WakeupException e) {
            LOG.trace("{} was woken up", thread.getName());
        } catch (InterruptException e) {
            throw e;
        } catch (LogTruncationException e) {
            throw new IllegalStateException(
                    "Kafka has lost the last records of " + e.partitions() + ", which this process has already read;"
                            + " start the process again, and see 'Log truncation' in the operations guide",
                    e);
        } catch (KafkaException e) {
            if (!closing) {
                recover(e);
            }
        }
    }

    private void recover(KafkaException error) throws InterruptedException {
        if (error instanceof OffsetOutOfRangeException outOfRange) {
            LOG.warn("{} resets its offsets; records may be missing: {}", thread.getName(), error.getMessage());
            reader.resetOffsets(outOfRange.partitions());
        } else {
            beginOutage(error.toString());
        }
        task.onError(error);
        TimeUnit.MILLISECONDS.sleep(RETRY_BACKOFF.toMillis());
    }

    private void trackOutage() {
        Duration unanswered = reader.unansweredFor();
        if (unanswered.compareTo(outageAfter) > 0) {
            beginOutage("no successful fetch for " + outageAfter.toSeconds() + " s");
        } else if (unanswered.isZero() && outage != null) {
            LOG.debug("{} reads {} again", thread.getName(), reader.topics());
            outage = null;
        }
    }

    private void beginOutage(String cause) {
        String message = thread.getName() + " cannot read " + reader.topics() + ": " + cause;
        if (outage == null) {
            LOG.debug("{}; retrying", message);
        }
        outage = message;
    }

    private synchronized void markStopped() {
        stopped = true;
    }

    private synchronized void interruptUnlessStopped() {
        if (!stopped) {
            thread.interrupt();
        }
    }

    /**
     * Stops the thread and closes the reader. A task that is still busy after 1 s is interrupted. This method then
     * waits up to 30 s for the thread to end, unless it is called on that thread.
     */
    @Override
    public void close() {
        if (closing) {
            return;
        }
        closing = true;
        if (thread.getState() == Thread.State.NEW) {
            markStopped();
            reader.close();
        } else if (!thread.equals(Thread.currentThread())) {
            wakeup();
            awaitThread();
        }
    }

    private void awaitThread() {
        try {
            thread.join(INTERRUPT_AFTER.toMillis());
            interruptUnlessStopped();
            thread.join(CLOSE_TIMEOUT.toMillis());
            if (thread.isAlive()) {
                LOG.warn("Thread {} did not stop within {} s", thread.getName(), CLOSE_TIMEOUT.toSeconds());
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }
}
