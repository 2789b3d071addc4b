package io.hereabouts.bridge.cluster;

import static io.hereabouts.runtime.ops.MonotonicClock.MONOTONIC;

import io.hereabouts.bridge.config.EdgeConfig;
import io.hereabouts.bridge.devices.Devices;
import io.hereabouts.bridge.publish.PublicationWriter;
import io.hereabouts.bridge.runtime.CompactedTopicWriter;
import io.hereabouts.bridge.runtime.EdgeLifecycle;
import io.hereabouts.bridge.runtime.EdgeLoop;
import io.hereabouts.bridge.runtime.EdgeMetrics;
import io.hereabouts.bridge.runtime.EdgeProducer;
import io.hereabouts.bridge.runtime.RunId;
import io.hereabouts.bridge.subscription.Interests;
import io.hereabouts.cluster.lease.EdgesLog;
import io.hereabouts.schemas.kafka.Generations;
import java.time.Duration;
import java.util.Locale;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Makes an edge a member of the cluster. It acquires and renews the lease, which is the edge's exclusive claim to its
 * edge id. If the lease is lost, it fences the edge, which then stops.
 */
public final class ClusterMember {

    private static final Logger LOG = LoggerFactory.getLogger(ClusterMember.class);
    private static final Duration FLUSH_TIMEOUT = Duration.ofSeconds(5);
    private static final int HEALTH_TIMEOUT_MILLIS = 2_000;
    private static final int MISSED_HEARTBEATS = 3;

    private final EdgeLifecycle lifecycle;
    private final EdgeConfig config;
    private final EdgeLoop loop;
    private final Lease lease;
    private final LeaseWatch watch;

    private final boolean isNew;
    private final long joinedAt;

    private volatile boolean hasCreatedTopic;
    private volatile boolean hasListened;
    private volatile boolean isVacant;

    private ClusterMember(
            EdgeLifecycle lifecycle,
            EdgeConfig config,
            EdgeLoop loop,
            Lease lease,
            LeaseWatch watch,
            boolean isNew,
            long joinedAt) {
        this.joinedAt = joinedAt;
        this.isNew = isNew;
        this.lifecycle = lifecycle;
        this.config = config;
        this.loop = loop;
        this.lease = lease;
        this.watch = watch;
    }

    /**
     * Reads the Kafka topic {@code generations}, and checks that the Kafka topics of the current generation exist with
     * the expected number of partitions, and with no setting that endangers data.
     *
     * @throws IllegalStateException naming each Kafka topic that is missing or wrong
     */
    public static Generations checkTopics(EdgeConfig config) throws InterruptedException {
        return KafkaTopics.check(config);
    }

    /**
     * Acquires the lease of the edge id, schedules its renewal, and creates the Kafka topic for the edge's deliveries.
     *
     * @param interestsFlushed tests on the edge loop whether Kafka has acknowledged all writes of interests. A stopping
     *     edge deletes its lease only after that.
     * @throws IllegalStateException if another live process holds the lease
     */
    public static ClusterMember join(
            EdgeLifecycle lifecycle,
            EdgeConfig config,
            RunId run,
            EdgeLoop loop,
            EdgeMetrics metrics,
            EdgeProducer producer,
            Generations generations,
            BooleanSupplier interestsFlushed)
            throws InterruptedException {
        Lease lease = new Lease(
                config.edge(),
                generations.published().number(),
                new CompactedTopicWriter(producer, config.topics().edges(), loop),
                MONOTONIC,
                run.value());
        lifecycle.fencing().onFenced(loop, lease::lose);
        lifecycle.fencing().onLoopFailure(producer::abandon);
        EdgesLog log = lifecycle.own(new EdgesLog(config.kafka(), config.clientId("lease"), config.topics()));
        String predecessor = LeaseClaim.take(log, config.edge(), lease.record());
        long joinedAt = log.registry().now();
        LeaseWatch watch = lifecycle.own(LeaseWatch.start(
                log, config.edge(), run.value(), predecessor, () -> loop.execute(lease::renew), (loss, reason) -> {
                    if (loss == LeaseWatch.Loss.SUPERSEDED) {
                        // The records under this edge id now belong to another process, so pending writes must stop.
                        producer.abandon();
                    }
                    metrics.leaseLost(loss.name().toLowerCase(Locale.ROOT));
                    LOG.error("{}; stopping this edge", reason);
                    lifecycle.fencing().fence(reason);
                }));
        ClusterMember member =
                new ClusterMember(lifecycle, config, loop, lease, watch, predecessor.isEmpty(), joinedAt);
        lifecycle.own(() -> member.leave(interestsFlushed));
        lifecycle.afterStart(() -> member.hasListened = true);
        lifecycle.health().watch(watch.health());
        lifecycle.health().checkReadiness(member::checkLease);
        lifecycle.afterStart(() -> loop.execute(lease::renew));
        loop.every(config.tuning().heartbeat(), lease::renew);
        loop.every(config.tuning().retry(), lease::retry);
        member.hasCreatedTopic = KafkaTopics.create(config.kafka(), config.topics(), config.edge());
        return member;
    }

    /** Returns when the edge acquired its lease, by Kafka's clock and in milliseconds since 1970. */
    public long joinedAt() {
        return joinedAt;
    }

    /** Reports that no session depends on the stopping edge, which may therefore leave the cluster for good. */
    public void vacate() {
        isVacant = true;
    }

    /**
     * Deletes the lease when the edge stops, unless the edge still has sessions. In that case the lease stays, so that
     * the sessions' deliveries are kept for {@code edge.expiry}. A new edge that never accepted clients also deletes
     * the Kafka topic for its deliveries, unless somebody else has created that topic.
     */
    private void leave(BooleanSupplier interestsFlushed) throws InterruptedException {
        // The LeaseWatch is closed first, because it would mistake this edge's own deletion of the lease for a loss.
        watch.close();
        boolean neverServed = isNew && !hasListened;
        if (neverServed && hasCreatedTopic && !lifecycle.fencing().isFenced()) {
            KafkaTopics.delete(config, FLUSH_TIMEOUT);
        }
        long start = System.nanoTime();
        if (!loop.await(interestsFlushed, FLUSH_TIMEOUT)) {
            return;
        }
        if (neverServed || isVacant) {
            loop.execute(lease::end);
            var _ = loop.await(lease::isStored, FLUSH_TIMEOUT.minusNanos(System.nanoTime() - start));
        } else {
            loop.execute(lease::stop);
            // This waits only until the producer has the record. The producer sends it before it closes.
            var _ = loop.await(lease::isStored, Duration.ZERO);
        }
    }

    /**
     * Starts following the Kafka topic {@code generations}, so that the edge switches to the new Kafka topics during a
     * partition expansion.
     *
     * @param known the generations with which {@code writer} and {@code subscriptions} were created
     * @return a thread-safe supplier of the latest generations
     */
    public Supplier<Generations> followGenerations(Generations known, PublicationWriter writer, Interests interests)
            throws InterruptedException {
        return GenerationChange.follow(lifecycle, config, loop, lease, known, writer, interests);
    }

    /**
     * Keeps the lease up to date with the version of the rules that the edge uses, and shares with the other edges in
     * which zones the rules' local times are.
     */
    public void reportRules(Devices devices) {
        Runnable report =
                () -> lease.usesRules(devices.version(), devices.refusal().orElse(""));
        loop.execute(report);
        loop.every(EdgeLoop.TICK, report);
        Runnable share = () -> devices.zoneErrors()
                .exchange(watch.zoneErrors(), devices.current())
                .ifPresent(lease::storeZoneErrors);
        loop.execute(share);
        loop.every(config.tuning().heartbeat(), share);
    }

    /** Publishes the {@code host:port} of the edge's HTTP endpoint in its lease. Thread-safe. */
    public void advertise(String http) {
        loop.execute(() -> lease.advertise(http));
    }

    /**
     * Returns why the edge is not ready if Kafka has not acknowledged its lease recently. The check runs on the edge
     * loop, so it also reports a loop that is stuck.
     */
    private Optional<String> checkLease() {
        return loop.submit(this::staleLease)
                .completeOnTimeout(
                        Optional.of("the edge loop has not responded within " + HEALTH_TIMEOUT_MILLIS + " ms"),
                        HEALTH_TIMEOUT_MILLIS,
                        TimeUnit.MILLISECONDS)
                .join();
    }

    private Optional<String> staleLease() {
        Optional<Duration> age = lease.age(MONOTONIC.millis());
        if (age.isEmpty()) {
            return Optional.of("the edge's lease is not in Kafka yet");
        }
        Duration limit = config.tuning().heartbeat().multipliedBy(MISSED_HEARTBEATS);
        return age.filter(old -> old.compareTo(limit) > 0)
                .map(old -> "Kafka has not acknowledged its lease for " + old.toSeconds() + " s");
    }
}
