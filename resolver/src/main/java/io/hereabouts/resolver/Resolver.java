package io.hereabouts.resolver;

import io.hereabouts.resolver.expiry.EdgeExpiry;
import io.hereabouts.resolver.filters.FilterMetrics;
import io.hereabouts.resolver.world.WorldModel;
import io.hereabouts.resolver.world.feed.EntitiesFeed;
import io.hereabouts.runtime.kafka.PerGeneration;
import io.hereabouts.runtime.kafka.TopicAdmin;
import io.hereabouts.runtime.ops.HealthCheck;
import io.hereabouts.schemas.kafka.Generation;
import io.hereabouts.schemas.kafka.TopicCatalogue;
import io.hereabouts.schemas.kafka.TopicCatalogue.TopicSpec;
import io.micrometer.core.instrument.MeterRegistry;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.ExecutionException;

/**
 * Turns the interests that edges hold into spatial filters for routers, and replies to each request. Several resolvers
 * of one group divide the neighborhoods among themselves and take over from each other: whatever one of them was doing
 * when it was killed, the next one finishes. While a next generation of {@code filters} is being prepared, a resolver
 * writes both generations.
 */
public final class Resolver implements AutoCloseable, HealthCheck {

    private final PerGeneration<ResolverLoop> loops;

    private Resolver(PerGeneration<ResolverLoop> loops) {
        this.loops = loops;
    }

    /**
     * Checks the Kafka topics and starts a resolver. The caller has to close the world, after the resolver.
     *
     * @param config the generation of its topics does not matter
     * @throws IllegalStateException naming every topic that is missing or has a wrong number of partitions
     */
    public static Resolver launch(ResolverConfig config, WorldModel world, MeterRegistry meters)
            throws InterruptedException {
        return launch(config, world, Optional.empty(), meters);
    }

    /**
     * As above.
     *
     * @param feed of the world, if it has one; a request for a neighborhood waits until the feed has applied what was
     *     written before it
     */
    public static Resolver launch(
            ResolverConfig config, WorldModel world, Optional<EntitiesFeed> feed, MeterRegistry meters)
            throws InterruptedException {
        FilterMetrics metrics = new FilterMetrics(meters);
        EdgeExpiry.registerCounters(meters);
        return new Resolver(PerGeneration.start(
                "hereabouts-resolver", config.kafka(), config.topics(), new PerGeneration.Parts<>() {
                    @Override
                    public ResolverLoop start(Generation generation, boolean isCurrent) throws InterruptedException {
                        return Resolver.start(config.at(generation), world, feed, meters, metrics);
                    }

                    @Override
                    public void becomeCurrent(ResolverLoop loop) {
                        loop.becomeCurrent();
                    }
                }));
    }

    private static ResolverLoop start(
            ResolverConfig config,
            WorldModel world,
            Optional<EntitiesFeed> feed,
            MeterRegistry meters,
            FilterMetrics metrics)
            throws InterruptedException {
        TopicCatalogue topics = config.topics();
        int interestPartitions = 0;
        List<String> problems = new ArrayList<>();
        try (TopicAdmin admin = new TopicAdmin(config.kafka(), topics)) {
            for (TopicSpec topic : topics.fixed()) {
                int expected = topic.partitions();
                int found = admin.partitionsOf(topic.name()).orElse(0);
                if (topic.name().equals(topics.interests())) {
                    interestPartitions = found;
                }
                if (List.of(topics.interests(), topics.filters(), topics.deadLetters(), topics.edges())
                                .contains(topic.name())
                        && found != expected) {
                    problems.add(topic.name() + " " + topics.wrongPartitions(topic, found));
                }
            }
        } catch (ExecutionException e) {
            throw new IllegalStateException("Kafka at " + config.kafka().bootstrapServers() + ": " + e.getCause(), e);
        }
        if (!problems.isEmpty()) {
            throw new IllegalStateException(String.join("; ", problems)
                    + "; see 'hereabouts topics check', create with 'hereabouts topics init'");
        }
        ResolverLoop loop = new ResolverLoop(config, world, feed, meters, metrics, interestPartitions);
        loop.start();
        return loop;
    }

    /**
     * Waits until this resolver has restored the partitions that its group assigned to it, if any.
     *
     * @return false if it has not within {@code atMost}
     */
    public boolean awaitReady(Duration atMost) throws InterruptedException {
        ResolverLoop loop = loops.current();
        // a partition expansion may end meanwhile
        return loop.awaitReady(atMost) || (!loops.current().equals(loop) && awaitReady(atMost));
    }

    @Override
    public Optional<String> dead() {
        return loops.dead();
    }

    /**
     * Not ready before it has restored its partitions, and while Kafka or one of the topics it follows cannot be read.
     */
    @Override
    public List<String> notReady() {
        return loops.notReady();
    }

    /** Flushes its writes, commits its offsets and leaves the group. */
    @Override
    public void close() {
        loops.close();
    }
}
