package io.hereabouts.resolver;

import io.hereabouts.cluster.state.Positions;
import io.hereabouts.resolver.expiry.EdgeExpiry;
import io.hereabouts.resolver.filters.FilterMetrics;
import io.hereabouts.runtime.kafka.PerGeneration;
import io.hereabouts.runtime.kafka.TopicAdmin;
import io.hereabouts.runtime.ops.HealthCheck;
import io.hereabouts.schemas.kafka.Generation;
import io.hereabouts.schemas.kafka.TopicCatalogue;
import io.hereabouts.schemas.kafka.TopicCatalogue.TopicSpec;
import io.hereabouts.world.RecentPositions;
import io.hereabouts.world.WorldModel;
import io.hereabouts.world.feed.EntitiesFeed;
import io.micrometer.core.instrument.MeterRegistry;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.ExecutionException;
import java.util.stream.Stream;

/**
 * The service that turns the interests of edges into spatial filters for routers, and replies to each request of an
 * edge. It reads the Kafka topic {@code interests} and writes the Kafka topic {@code filters}.
 *
 * <p>The resolvers of one consumer group divide the neighborhoods among themselves. If a resolver is killed, another
 * resolver takes over its neighborhoods and finishes its work. While a partition expansion prepares the next generation
 * of {@code filters}, a resolver writes both generations.
 */
public final class Resolver implements AutoCloseable, HealthCheck {

    /** How long the first resolutions that need a position wait until the Kafka topic {@code state} has been read. */
    private static final Duration POSITIONS_TIMEOUT = Duration.ofSeconds(5);

    private final PerGeneration<ResolverLoop> loops;
    private final Positions positions;

    private Resolver(PerGeneration<ResolverLoop> loops, Positions positions) {
        this.loops = loops;
        this.positions = positions;
    }

    /**
     * Checks the Kafka topics and starts a resolver. The caller must close the world model after closing the resolver.
     *
     * @param config the settings; its generation of the Kafka topics is ignored, because the resolver looks that up in
     *     Kafka
     * @throws IllegalStateException if a Kafka topic is missing or has the wrong number of partitions; the message
     *     names every such topic
     */
    public static Resolver launch(ResolverConfig config, WorldModel world, MeterRegistry meters)
            throws InterruptedException {
        return launch(config, world, Optional.empty(), meters);
    }

    /**
     * Starts a resolver like {@link #launch(ResolverConfig, WorldModel, MeterRegistry)}, for a world model that may be
     * loaded from Kafka.
     *
     * @param feed the feed that loads the world model from the Kafka topic {@code entities}, if there is one. A request
     *     for a neighborhood waits up to 30 s until the feed has applied all change sets that were committed before the
     *     request.
     */
    public static Resolver launch(
            ResolverConfig config, WorldModel world, Optional<EntitiesFeed> feed, MeterRegistry meters)
            throws InterruptedException {
        FilterMetrics metrics = new FilterMetrics(meters);
        EdgeExpiry.registerCounters(meters);
        Positions positions = Positions.following(
                config.kafka(), config.topics(), "hereabouts-resolver-positions", config.positionMaxAge(), meters);
        RecentPositions recent = new RecentPositions(positions, POSITIONS_TIMEOUT);
        var parts = new PerGeneration.Parts<ResolverLoop>() {
            @Override
            public ResolverLoop start(Generation generation, boolean isCurrent) throws InterruptedException {
                return Resolver.start(config.at(generation), world, recent, feed, meters, metrics);
            }

            @Override
            public void becomeCurrent(ResolverLoop loop) {
                loop.becomeCurrent();
            }
        };
        try {
            return new Resolver(
                    PerGeneration.start("hereabouts-resolver", config.kafka(), config.topics(), parts), positions);
        } catch (InterruptedException | RuntimeException e) {
            positions.close();
            throw e;
        }
    }

    private static ResolverLoop start(
            ResolverConfig config,
            WorldModel world,
            RecentPositions positions,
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
        ResolverLoop loop = new ResolverLoop(config, world, positions, feed, meters, metrics, interestPartitions);
        loop.start();
        return loop;
    }

    /**
     * Waits until this resolver has joined its consumer group and restored the state of the assigned partitions, if
     * any.
     *
     * @return false if the timeout elapsed first, or if the resolver has stopped
     */
    public boolean awaitReady(Duration atMost) throws InterruptedException {
        ResolverLoop loop = loops.current();
        // A partition expansion may replace the current loop during the wait. In that case, wait for the new loop.
        return loop.awaitReady(atMost) || (!loops.current().equals(loop) && awaitReady(atMost));
    }

    @Override
    public Optional<String> dead() {
        return loops.dead().or(positions::dead);
    }

    /**
     * Returns the reasons why this resolver is not ready, or an empty list if it is ready. A resolver is not ready
     * until it has restored its partitions, and while it cannot reach Kafka or read a Kafka topic that it follows.
     */
    @Override
    public List<String> notReady() {
        return Stream.concat(loops.notReady().stream(), positions.notReady().stream())
                .toList();
    }

    /** Flushes the pending writes, commits the offsets and leaves the consumer group. */
    @Override
    public void close() {
        loops.close();
        positions.close();
    }
}
