package io.hereabouts.bridge.cluster;

import io.hereabouts.bridge.runtime.CompactedTopicWriter;
import io.hereabouts.model.interest.EdgeId;
import io.hereabouts.schemas.avro.EdgeLease;
import io.hereabouts.schemas.kafka.Keys;
import io.hereabouts.schemas.kafka.Partitions;
import io.hereabouts.schemas.record.Framing;
import java.net.InetAddress;
import java.net.UnknownHostException;
import java.time.Clock;
import java.time.Duration;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * The lease of an edge: records in Kafka that the edge is alive, and on which host. Owned by the edge's thread.
 */
final class Lease {

    private final byte[] key;
    private final CompactedTopicWriter edges;
    private final Clock clock;
    private final String host = hostName();
    private final String run;
    private String http = "";
    private int generation;
    private int ready;
    private @Nullable Long renewedAt;
    private boolean lost;
    private boolean ended;

    /**
     * A lease that is not in Kafka yet.
     *
     * @param generation that the edge writes publications to, and in which its interests are active
     * @param run identifies this process among all that have or had the edge's id
     */
    Lease(EdgeId edge, int generation, CompactedTopicWriter edges, Clock clock, String run) {
        this.key = Keys.lease(edge);
        this.edges = edges;
        this.clock = clock;
        this.generation = generation;
        this.ready = generation;
        this.run = run;
    }

    /** What is written into {@code edges} now. */
    public byte[] record() {
        return Framing.encode(new EdgeLease(host, generation, ready, run, http));
    }

    /** Renews the lease, unless it is lost or was given up. */
    public void renew() {
        if (lost || ended) {
            return;
        }
        long now = clock.millis();
        edges.put(Partitions.partitionOf(key, 1), key, record(), /* user= */ null, () -> renewedAt = now);
    }

    /** The lease is lost: nothing more is written under its key. */
    public void lose() {
        lost = true;
    }

    /** The edge writes publications to this generation, and Kafka has acknowledged all that it wrote to others. */
    public void writesTo(int newGeneration) {
        if (generation != newGeneration) {
            generation = newGeneration;
            renew();
        }
    }

    /** The edge answers HTTP requests at this {@code host:port}. */
    public void advertise(String address) {
        http = address;
        renew();
    }

    /** All interests of the edge are active in this generation. */
    public void readyFor(int newGeneration) {
        if (ready != newGeneration) {
            ready = newGeneration;
            renew();
        }
    }

    /** Whether this is the generation that it last reported as {@linkplain #readyFor ready}. */
    public boolean isReadyFor(int someGeneration) {
        return ready == someGeneration;
    }

    /** The age of the last acknowledged heartbeat; empty if there is none. */
    public Optional<Duration> age(long now) {
        Long at = renewedAt;
        return at == null ? Optional.empty() : Optional.of(Duration.ofMillis(Math.max(0, now - at)));
    }

    /** Gives the lease up. */
    public void end() {
        if (lost) {
            return;
        }
        ended = true;
        edges.put(Partitions.partitionOf(key, 1), key, null, /* user= */ null, () -> {});
    }

    /** Retries the writes that failed. */
    public void retry() {
        if (!lost) {
            edges.retry();
        }
    }

    /** True if Kafka has acknowledged the latest writes. */
    public boolean isStored() {
        return lost || edges.unacknowledged() == 0;
    }

    private static String hostName() {
        try {
            return InetAddress.getLocalHost().getHostName();
        } catch (UnknownHostException e) {
            return "unknown";
        }
    }
}
