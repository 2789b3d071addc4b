package io.hereabouts.connectors.replay.kafka;

import io.hereabouts.cluster.publish.PublicationSink;
import io.hereabouts.model.entity.EntityId;
import io.hereabouts.runtime.kafka.KafkaConnection;
import io.hereabouts.runtime.ops.DaemonThreads;
import io.hereabouts.schemas.avro.Publication;
import io.hereabouts.schemas.kafka.TopicCatalogue;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.errors.InterruptException;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Forwards publications to another sink, and warns if the world model contains none of the entities of the first
 * publications. In that case, the mapping probably spells the ids differently from the import.
 *
 * <p>The check begins 5 s after the first publication, and considers at most the first 1,000. It reads the whole Kafka
 * topic {@code entities}, so it runs only once, and on a thread of its own. There is no warning if the world model is
 * empty or cannot be read. There is none either if one of the publications has a location, because moving entities such
 * as vehicles need not be in the world model. Not thread-safe.
 */
public final class EntityCheckingSink implements PublicationSink {

    private static final Logger LOG = LoggerFactory.getLogger(EntityCheckingSink.class);

    private static final int SAMPLE_SIZE = 1_000;
    private static final Duration DELAY = Duration.ofSeconds(5);

    private record Sent(String entity, boolean isLocated) {}

    private final PublicationSink sink;
    private final KafkaConnection kafka;
    private final TopicCatalogue topics;
    private final Consumer<String> onWarning;
    private final Queue<Sent> sample = new ConcurrentLinkedQueue<>();
    private final CountDownLatch lastPublicationSent = new CountDownLatch(1);
    private final Thread checker =
            DaemonThreads.named("hereabouts-entity-check").newThread(this::check);
    private int sampled;
    private volatile boolean isCheckComplete;

    /**
     * Wraps a sink.
     *
     * @param sink the destination of the publications, which is closed when this sink is closed
     * @param onWarning receives the warning on another thread, at most once. The text begins in lower case.
     */
    public EntityCheckingSink(
            PublicationSink sink, KafkaConnection kafka, TopicCatalogue topics, Consumer<String> onWarning) {
        this.sink = sink;
        this.kafka = kafka;
        this.topics = topics;
        this.onWarning = onWarning;
    }

    @Override
    public void send(EntityId entity, Publication publication) throws SinkFailedException, InterruptedException {
        sink.send(entity, publication);
        addToSample(entity, /* isLocated= */ publication.getLocation() != null);
    }

    @Override
    public void sendWithoutFix(EntityId entity, Publication publication)
            throws SinkFailedException, InterruptedException {
        sink.sendWithoutFix(entity, publication);
        addToSample(entity, /* isLocated= */ true);
    }

    private void addToSample(EntityId entity, boolean isLocated) {
        if (sampled == SAMPLE_SIZE) {
            return;
        }
        sample.add(new Sent(entity.value(), isLocated));
        sampled++;
        if (sampled == 1) {
            checker.start();
        }
    }

    @Override
    public void awaitCapacity(Consumer<String> onWait) throws SinkFailedException, InterruptedException {
        sink.awaitCapacity(onWait);
    }

    @Override
    public Optional<String> outage() {
        return sink.outage();
    }

    @Override
    public void flush() throws SinkFailedException, InterruptedException {
        sink.flush();
    }

    @Override
    public long acknowledged() {
        return sink.acknowledged();
    }

    @Override
    public Map<String, Long> refused() {
        return sink.refused();
    }

    /**
     * Begins the check if it has not begun yet, and blocks until it has ended. Call this method after the last
     * publication, so that a short run gets its warning too. If the caller is interrupted, the method returns early and
     * leaves the interrupt flag set.
     */
    public void awaitCheck() {
        lastPublicationSent.countDown();
        try {
            checker.join();
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }

    /** Returns whether the entity ids have been checked. Returns false if the check is pending or has failed. */
    public boolean isCheckComplete() {
        return isCheckComplete;
    }

    /** Cancels the check if it has not ended yet, and closes the wrapped sink. */
    @Override
    public void close() {
        checker.interrupt();
        sink.close();
    }

    private void check() {
        try {
            var _ = lastPublicationSent.await(DELAY.toMillis(), TimeUnit.MILLISECONDS);
            List<Sent> first = List.copyOf(sample);
            if (first.stream().noneMatch(Sent::isLocated)) {
                compareWithWorld(first);
            }
            isCheckComplete = true;
        } catch (InterruptedException | InterruptException closed) {
            Thread.currentThread().interrupt();
        } catch (KafkaException e) {
            // This is not an error: publishing does not need the check, and Kafka's ACLs may forbid reading the world
            // model.
            LOG.info("Failed to compare the published ids with Kafka topic {}: {}", topics.entities(), e.getMessage());
        }
    }

    private void compareWithWorld(List<Sent> first) {
        List<String> published = first.stream().map(Sent::entity).toList();
        UnknownEntities.among(published, kafka, topics)
                .filter(UnknownEntities::areAll)
                .ifPresent(unknown -> onWarning.accept("none of the first published entities is in the world model, so"
                        + " they are in no neighborhood. " + unknown.adviceOnMapping()));
    }
}
