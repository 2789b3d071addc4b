package io.hereabouts.bridge.loop;

import io.hereabouts.bridge.kafka.Lease;
import io.hereabouts.bridge.kafka.PublicationWriter;
import io.hereabouts.bridge.subscription.Subscriptions;
import io.hereabouts.schemas.kafka.Generation;
import io.hereabouts.schemas.kafka.Generations;
import io.hereabouts.schemas.kafka.TopicCatalogue;
import java.time.Clock;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Takes the edge from one generation of Kafka topics to the next, without any client noticing. While there are two,
 * interests have to be active in both, and the lease says when all of them are. When the generations say so,
 * publications go to the new one, and the lease says when Kafka has all that were sent to the old one.
 */
public final class GenerationChange implements AutoCloseable {

    private static final Logger LOG = LoggerFactory.getLogger(GenerationChange.class);

    private final EdgeLoop loop;
    private final TopicCatalogue topics;
    private final PublicationWriter writer;
    private final Subscriptions subscriptions;
    private final Lease lease;
    private final Clock clock;

    private volatile boolean closing;
    private Generations known;

    /** @param topics as the settings have them; any generation will do */
    public GenerationChange(
            EdgeLoop loop,
            TopicCatalogue topics,
            Generations known,
            PublicationWriter writer,
            Subscriptions subscriptions,
            Lease lease,
            Clock clock) {
        this.loop = loop;
        this.topics = topics;
        this.known = known;
        this.writer = writer;
        this.subscriptions = subscriptions;
        this.lease = lease;
        this.clock = clock;
    }

    /** Adopts these generations from now on. To be called by one thread, which may have to wait for Kafka. */
    public void changed(Generations now) {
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
            LOG.info("publications go to {} from now on", published);
            var unused =
                    writer.switchTo(topics.at(published)).thenRunAsync(() -> lease.writesTo(published.number()), loop);
        }
    }

    /**
     * Reports in the lease that the next generation is ready for this edge, once all interests are active in it. To be
     * called on the edge's thread.
     */
    public void tick() {
        int next = known.next().orElse(known.current()).number();
        // nearly always it has said so, and need not go through all interests
        if (!lease.isReadyFor(next) && subscriptions.areActiveIn(next)) {
            lease.readyFor(next);
        }
    }

    private void awaitTopic(String topic) {
        try {
            while (!closing && !writer.learn(topic)) {
                LOG.warn("waits for the Kafka topic {}", topic);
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
