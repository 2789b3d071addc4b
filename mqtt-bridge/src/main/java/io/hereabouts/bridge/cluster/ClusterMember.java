package io.hereabouts.bridge.cluster;

import io.hereabouts.bridge.config.EdgeConfig;
import io.hereabouts.bridge.publish.PublicationWriter;
import io.hereabouts.bridge.runtime.CompactedTopicWriter;
import io.hereabouts.bridge.runtime.EdgeProducers;
import io.hereabouts.bridge.runtime.EdgeRuntime;
import io.hereabouts.bridge.subscription.Subscriptions;
import io.hereabouts.runtime.kafka.EdgesLog;
import io.hereabouts.schemas.kafka.Generations;
import java.time.Duration;
import java.util.Locale;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** An edge's membership of the cluster: takes the lease of its id, renews it, and fences the edge when it is lost. */
public final class ClusterMember {

    private static final Logger LOG = LoggerFactory.getLogger(ClusterMember.class);
    private static final Duration FLUSH_TIMEOUT = Duration.ofSeconds(5);
    private static final int HEALTH_TIMEOUT_MILLIS = 2_000;
    private static final int MISSED_HEARTBEATS = 3;

    private final EdgeRuntime runtime;
    private final Lease lease;
    private final LeaseWatch watch;

    private final boolean isNew;

    private volatile boolean hasListened;

    private ClusterMember(EdgeRuntime runtime, Lease lease, LeaseWatch watch, boolean isNew) {
        this.isNew = isNew;
        this.runtime = runtime;
        this.lease = lease;
        this.watch = watch;
    }

    /**
     * Reads the generations, and checks that the Kafka topics of the current one exist with their partitions.
     *
     * @throws IllegalStateException naming each topic that is not as it should be
     */
    public static Generations checkTopics(EdgeConfig config) throws InterruptedException {
        return KafkaTopics.check(config);
    }

    /**
     * Takes the lease, and creates the edge's own Kafka topic.
     *
     * @throws IllegalStateException if another process has the lease
     */
    public static ClusterMember join(EdgeRuntime runtime, EdgeProducers producers, Generations generations)
            throws InterruptedException {
        EdgeConfig config = runtime.config();
        Lease lease = new Lease(
                config.edge(),
                generations.published().number(),
                new CompactedTopicWriter(producers.control(), config.topics().edges(), runtime.loop()),
                runtime.clock(),
                runtime.runId());
        runtime.onFenced(lease::lose);
        runtime.onFailure(producers.control()::abandon);
        EdgesLog log = runtime.own(new EdgesLog(config.kafka(), runtime.clientId("lease"), config.topics()));
        String predecessor = LeaseClaim.take(log, config.edge(), lease.record());
        LeaseWatch watch = runtime.own(LeaseWatch.start(
                log,
                config.edge(),
                runtime.runId(),
                predecessor,
                () -> runtime.loop().execute(lease::renew),
                (loss, reason) -> {
                    if (loss == LeaseWatch.Loss.SUPERSEDED) {
                        // what Kafka has under this id belongs to another process now
                        producers.control().abandon();
                    }
                    runtime.metrics().leaseLost(loss.name().toLowerCase(Locale.ROOT));
                    LOG.error("{}; stopping this edge", reason);
                    runtime.fence(reason);
                }));
        ClusterMember member = new ClusterMember(runtime, lease, watch, predecessor.isEmpty());
        runtime.own(member::leave);
        runtime.afterStart(() -> member.hasListened = true);
        runtime.watch(watch.health());
        runtime.checkReadiness(member::checkLease);
        runtime.afterStart(() -> runtime.loop().execute(lease::renew));
        runtime.every(config.timing().heartbeat(), lease::renew);
        runtime.every(config.timing().retry(), lease::retry);
        KafkaTopics.create(config.kafka(), config.topics(), config.edge());
        return member;
    }

    /**
     * While sessions depend on the edge the lease stays, so that what comes for them is kept for {@code edge.expiry}. A
     * new edge that never listened has no sessions, and leaves neither lease nor Kafka topic.
     */
    private void leave() throws InterruptedException {
        // first: it would take the end of the lease for a loss
        watch.close();
        boolean neverServed = isNew && !hasListened;
        if (neverServed && !runtime.isFenced()) {
            KafkaTopics.delete(runtime.config(), FLUSH_TIMEOUT);
        }
        long start = System.nanoTime();
        if (runtime.await(runtime::isFlushed, FLUSH_TIMEOUT) && (neverServed || runtime.isVacant())) {
            runtime.loop().execute(lease::end);
            var unused = runtime.await(lease::isStored, FLUSH_TIMEOUT.minusNanos(System.nanoTime() - start));
        }
    }

    /**
     * Takes the edge through each partition expansion from now on.
     *
     * @param known the generations with which the writer and the subscriptions began
     * @return the latest generations, for any thread
     */
    public Supplier<Generations> followGenerations(
            Generations known, PublicationWriter writer, Subscriptions subscriptions) throws InterruptedException {
        return GenerationChange.follow(runtime, lease, known, writer, subscriptions);
    }

    /** Publishes the {@code host:port} of the edge's HTTP endpoint in its lease. For any thread. */
    public void advertise(String http) {
        runtime.loop().execute(() -> lease.advertise(http));
    }

    /** Asks on the edge's thread, which also shows that the thread makes progress. */
    private Optional<String> checkLease() {
        return runtime.loop()
                .submit(this::staleLease)
                .completeOnTimeout(
                        Optional.of("the edge's thread has not responded within " + HEALTH_TIMEOUT_MILLIS + " ms"),
                        HEALTH_TIMEOUT_MILLIS,
                        TimeUnit.MILLISECONDS)
                .join();
    }

    private Optional<String> staleLease() {
        Optional<Duration> age = lease.age(runtime.now());
        if (age.isEmpty()) {
            return Optional.of("its lease is not in Kafka yet");
        }
        Duration limit = runtime.config().timing().heartbeat().multipliedBy(MISSED_HEARTBEATS);
        return age.filter(old -> old.compareTo(limit) > 0)
                .map(old -> "Kafka has not acknowledged its lease for " + old.toSeconds() + " s");
    }
}
