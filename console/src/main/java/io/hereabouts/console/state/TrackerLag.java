package io.hereabouts.console.state;

import io.hereabouts.runtime.kafka.ConsumerGroups;
import io.hereabouts.runtime.kafka.ConsumerGroups.Trackers;
import io.hereabouts.runtime.kafka.GenerationsTopic;
import io.hereabouts.runtime.kafka.KafkaConnection;
import io.hereabouts.runtime.kafka.KafkaPing;
import io.hereabouts.schemas.kafka.TopicCatalogue;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.locks.Lock;
import java.util.concurrent.locks.ReentrantLock;
import org.apache.kafka.clients.admin.Admin;
import org.jspecify.annotations.Nullable;

/**
 * Finds out whether trackers run, and how many publications they have not processed yet. Kafka is asked only while
 * queries come, and at most once a second. Thread-safe.
 */
final class TrackerLag implements AutoCloseable {

    private static final Duration MAX_AGE = Duration.ofSeconds(1);
    private static final Duration TIMEOUT = Duration.ofSeconds(2);

    private final KafkaConnection kafka;
    private final TopicCatalogue topics;
    private final Admin admin;
    private final Lock asking = new ReentrantLock();

    // The remaining fields are guarded by the lock.
    private Optional<Trackers> last = Optional.empty();
    private long expiresNanos = System.nanoTime();

    /** Opened by the first query, because the console has to start without Kafka. */
    private @Nullable GenerationsTopic generations;

    TrackerLag(KafkaConnection kafka, TopicCatalogue topics) {
        this.kafka = kafka;
        this.topics = topics;
        this.admin = Admin.create(KafkaPing.withShortTimeouts(kafka, "hereabouts-console-trackers"));
    }

    /** Returns a status that is at most a second old; empty if Kafka does not answer, which takes a few seconds. */
    Optional<Trackers> status() throws InterruptedException {
        asking.lockInterruptibly();
        try {
            if (System.nanoTime() - expiresNanos >= 0) {
                last = ask();
                // While Kafka is down, most queries should not have to wait for another timeout.
                expiresNanos = System.nanoTime() + MAX_AGE.toNanos() * (last.isPresent() ? 1 : 10);
            }
            return last;
        } finally {
            asking.unlock();
        }
    }

    private Optional<Trackers> ask() throws InterruptedException {
        try {
            if (generations == null) {
                generations =
                        GenerationsTopic.follow(kafka, "hereabouts-console-generations", topics, TIMEOUT, change -> {});
            }
            TopicCatalogue current = topics.at(generations.now().current());
            return Optional.of(new ConsumerGroups(admin).trackers(current));
        } catch (ExecutionException | TimeoutException e) {
            return Optional.empty();
        }
    }

    @Override
    public void close() {
        admin.close(Duration.ZERO);
        asking.lock();
        try {
            if (generations != null) {
                generations.close();
            }
        } finally {
            asking.unlock();
        }
    }
}
