package io.hereabouts.bridge.cluster;

import static io.hereabouts.runtime.ops.MonotonicClock.MONOTONIC;

import io.hereabouts.bridge.config.EdgeConfig;
import io.hereabouts.bridge.publish.PublicationWriter;
import io.hereabouts.bridge.runtime.EdgeLifecycle;
import io.hereabouts.bridge.runtime.EdgeLoop;
import io.hereabouts.bridge.subscription.Interests;
import io.hereabouts.runtime.kafka.GenerationsTopic;
import io.hereabouts.schemas.kafka.Generation;
import io.hereabouts.schemas.kafka.Generations;
import io.hereabouts.schemas.kafka.TopicCatalogue;
import java.time.Duration;
import java.util.concurrent.TimeoutException;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Switches an edge to the next generation of Kafka topics during a partition expansion, unnoticed by its clients.
 *
 * <p>The switch has three steps. First, the edge reports in its lease when all its interests are active in both
 * generations. Second, a record in the Kafka topic {@code generations} instructs the edge to publish to the new
 * generation. Third, the edge reports in its lease when its writes to the old generation have ended.
 */
final class GenerationChange implements AutoCloseable {

    private static final Logger LOG = LoggerFactory.getLogger(GenerationChange.class);

    private static final Duration START_TIMEOUT = Duration.ofSeconds(30);

    private final EdgeLoop loop;
    private final TopicCatalogue topics;
    private final PublicationWriter writer;
    private final Interests interests;
    private final Lease lease;

    private volatile boolean closing;
    private Generations known;

    private GenerationChange(
            EdgeConfig config,
            EdgeLoop loop,
            Generations known,
            PublicationWriter writer,
            Interests interests,
            Lease lease) {
        this.loop = loop;
        this.topics = config.topics();
        this.known = known;
        this.writer = writer;
        this.interests = interests;
        this.lease = lease;
    }

    /** Starts following the Kafka topic {@code generations}; see {@link ClusterMember#followGenerations}. */
    static Supplier<Generations> follow(
            EdgeLifecycle lifecycle,
            EdgeConfig config,
            EdgeLoop loop,
            Lease lease,
            Generations known,
            PublicationWriter writer,
            Interests interests)
            throws InterruptedException {
        GenerationChange change = new GenerationChange(config, loop, known, writer, interests, lease);
        try {
            GenerationsTopic topic = lifecycle.own(GenerationsTopic.follow(
                    config.kafka(), config.clientId("generations"), config.topics(), START_TIMEOUT, change::changed));
            lifecycle.own(change);
            lifecycle.health().watch(topic);
            loop.every(EdgeLoop.TICK, change::tick);
            return topic::now;
        } catch (TimeoutException e) {
            throw new IllegalStateException("Edge " + config.edge() + ": " + e.getMessage(), e);
        }
    }

    /**
     * Applies a new record of the Kafka topic {@code generations} to the subscriptions and the publication writer. Only
     * one thread may call this method, which can block on Kafka.
     */
    private void changed(Generations now) {
        Generation published = now.published();
        boolean switches = !published.equals(writer.generation());
        // The edge waits for the new generation's Kafka topic "publications" only when it has to publish there. Until
        // then, an operator can abort the expansion, which deletes that Kafka topic.
        if (switches) {
            awaitTopic(topics.at(published).publications());
        }
        if (closing) {
            return;
        }
        loop.execute(() -> {
            known = now;
            interests.generations(now.all().stream().map(Generation::number).toList(), MONOTONIC.millis());
        });
        if (switches) {
            LOG.info("Switched publications to {}", published);
            var _ = writer.switchTo(topics.at(published)).thenRunAsync(() -> lease.writesTo(published.number()), loop);
        }
    }

    /**
     * Records in the lease that this edge is ready for the next generation, once all its interests are active in that
     * generation. Must be called on the edge loop.
     */
    private void tick() {
        int next = known.next().orElse(known.current()).number();
        // The lease is tested first, because areActiveIn scans all requests and is needed only during an expansion.
        if (!lease.isReadyFor(next) && interests.areActiveIn(next)) {
            lease.readyFor(next);
        }
    }

    private void awaitTopic(String topic) {
        try {
            while (!closing && !writer.fetchMetadata(topic)) {
                LOG.warn("Waiting for Kafka topic {}", topic);
            }
        } catch (InterruptedException e) {
            closing = true;
            Thread.currentThread().interrupt();
        }
    }

    @Override
    public void close() {
        closing = true;
    }
}
