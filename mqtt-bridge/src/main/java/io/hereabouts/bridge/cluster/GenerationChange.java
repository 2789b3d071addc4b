package io.hereabouts.bridge.cluster;

import io.hereabouts.bridge.publish.PublicationWriter;
import io.hereabouts.bridge.runtime.EdgeLoop;
import io.hereabouts.bridge.runtime.EdgeRuntime;
import io.hereabouts.bridge.subscription.Subscriptions;
import io.hereabouts.runtime.kafka.GenerationsTopic;
import io.hereabouts.schemas.kafka.Generation;
import io.hereabouts.schemas.kafka.Generations;
import io.hereabouts.schemas.kafka.TopicCatalogue;
import java.time.Clock;
import java.time.Duration;
import java.util.concurrent.TimeoutException;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Switches the edge from one generation of Kafka topics to the next, transparently to clients. While there are two,
 * interests have to be active in both, and the lease reports when all of them are. When the generations say so,
 * publications go to the new one, and the lease reports when Kafka has acknowledged all that were sent to the old one.
 */
final class GenerationChange implements AutoCloseable {

    private static final Logger LOG = LoggerFactory.getLogger(GenerationChange.class);

    private static final Duration START_TIMEOUT = Duration.ofSeconds(30);

    private final EdgeLoop loop;
    private final TopicCatalogue topics;
    private final PublicationWriter writer;
    private final Subscriptions subscriptions;
    private final Lease lease;
    private final Clock clock;

    private volatile boolean closing;
    private Generations known;

    private GenerationChange(
            EdgeRuntime runtime,
            Generations known,
            PublicationWriter writer,
            Subscriptions subscriptions,
            Lease lease) {
        this.loop = runtime.loop();
        this.topics = runtime.config().topics();
        this.known = known;
        this.writer = writer;
        this.subscriptions = subscriptions;
        this.lease = lease;
        this.clock = runtime.clock();
    }

    /** See {@link ClusterMember#followGenerations}. */
    static Supplier<Generations> follow(
            EdgeRuntime runtime, Lease lease, Generations known, PublicationWriter writer, Subscriptions subscriptions)
            throws InterruptedException {
        GenerationChange change = new GenerationChange(runtime, known, writer, subscriptions, lease);
        try {
            GenerationsTopic topic = runtime.own(GenerationsTopic.follow(
                    runtime.config().kafka(),
                    runtime.clientId("generations"),
                    runtime.config().topics(),
                    START_TIMEOUT,
                    change::changed));
            runtime.own(change);
            runtime.watch(topic);
            runtime.every(EdgeRuntime.TICK, change::tick);
            return topic::now;
        } catch (TimeoutException e) {
            throw new IllegalStateException("Edge " + runtime.config().edge() + ": " + e.getMessage(), e);
        }
    }

    /** Adopts these generations from now on. To be called by one thread, which may have to wait for Kafka. */
    private void changed(Generations now) {
        Generation published = now.published();
        boolean switches = !published.equals(writer.generation());
        // not earlier: a generation that is only being prepared may have been taken back by now
        if (switches) {
            awaitTopic(topics.at(published).publications());
        }
        if (closing) {
            return;
        }
        loop.execute(() -> {
            known = now;
            subscriptions.generations(now.all().stream().map(Generation::number).toList(), clock.millis());
        });
        if (switches) {
            LOG.info("Switched publications to {}", published);
            var unused =
                    writer.switchTo(topics.at(published)).thenRunAsync(() -> lease.writesTo(published.number()), loop);
        }
    }

    /**
     * Reports in the lease that the next generation is ready for this edge, once all interests are active in it. To be
     * called on the edge's thread.
     */
    private void tick() {
        int next = known.next().orElse(known.current()).number();
        // nearly always it has said so, and need not go through all interests
        if (!lease.isReadyFor(next) && subscriptions.areActiveIn(next)) {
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
