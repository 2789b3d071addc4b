package io.hereabouts.rules.store;

import io.hereabouts.runtime.kafka.KafkaConnection;
import io.hereabouts.runtime.kafka.TopicFollower;
import io.hereabouts.runtime.kafka.TopicReader;
import io.hereabouts.runtime.ops.HealthCheck;
import io.hereabouts.schemas.descriptor.DescriptorLimits;
import io.hereabouts.schemas.kafka.TopicCatalogue;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.Consumer;
import org.apache.kafka.clients.consumer.OffsetOutOfRangeException;
import org.apache.kafka.common.KafkaException;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Supplies a process with the stored rules, and follows their changes on a background thread. If the Kafka topic is
 * deleted and created again, the rules in use stay until a new version is stored. Thread-safe.
 */
public final class RulesFollower implements HealthCheck, AutoCloseable {

    private static final Logger LOG = LoggerFactory.getLogger(RulesFollower.class);

    private final TopicReader reader;
    private final DescriptorLimits limits;
    private final Consumer<String> counter;
    private final TopicFollower follower;
    private final List<Runnable> listeners = new CopyOnWriteArrayList<>();
    private RulesLog log = new RulesLog();
    private volatile RulesInUse current = RulesInUse.NONE;
    private volatile List<RulesVersion> versions = List.of();

    /**
     * Reads the Kafka topic {@code rules} to its end, and starts following it.
     *
     * @param counter is called with {@code applied} or {@code refused} for each new version, for a metric
     * @throws KafkaException if the Kafka topic cannot be read. Its content never causes an exception.
     */
    public RulesFollower(
            KafkaConnection kafka,
            String clientId,
            TopicCatalogue topics,
            DescriptorLimits limits,
            Consumer<String> counter) {
        this.limits = limits;
        this.counter = counter;
        this.reader = TopicReader.open(TopicReader.longPolling(kafka.consumer(clientId)));
        this.follower = new TopicFollower(reader, new Following());
        try {
            reader.assign(topics.rules()).readToEnd(log::apply);
            if (log.newest().number() > 0) {
                choose();
            }
        } catch (RuntimeException e) {
            follower.close();
            throw e;
        }
        follower.start();
    }

    public RulesInUse current() {
        return current;
    }

    /** Returns the kept versions, newest first. They need not be valid. */
    public List<RulesVersion> versions() {
        return versions;
    }

    /** Returns the rules of a version, or empty if the version is invalid for this process. */
    public Optional<RulesInUse> parse(RulesVersion version) {
        return Optional.of(RulesInUse.NONE.next(List.of(version), limits))
                .filter(rules -> rules.refusal().isEmpty());
    }

    /** Adds a listener, which is called on the background thread after a new version was applied or refused. */
    public void onChange(Runnable listener) {
        listeners.add(listener);
    }

    private void choose() {
        versions = log.versions();
        RulesInUse next = current.next(versions, limits);
        current = next;
        long number = next.version().number();
        next.refusal()
                .ifPresentOrElse(
                        why -> LOG.error("Using version {} of the rules, because {}", number, why),
                        () -> LOG.info("Using version {} of the rules", number));
        counter.accept(next.refusal().isPresent() ? "refused" : "applied");
        listeners.forEach(Runnable::run);
    }

    private final class Following implements TopicFollower.Task {
        @Override
        public void poll() {
            RulesVersion before = log.newest();
            reader.poll().forEach(log::apply);
            if (!log.newest().equals(before)) {
                choose();
            }
        }

        @Override
        public void onError(RuntimeException error) {
            if (error instanceof OffsetOutOfRangeException) {
                log = new RulesLog();
            }
        }
    }

    @Override
    public Optional<String> dead() {
        return follower.dead();
    }

    @Override
    public List<String> notReady() {
        return follower.notReady();
    }

    @Override
    public void close() {
        follower.close();
    }
}
