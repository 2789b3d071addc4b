package io.hereabouts.bridge.cluster;

import io.hereabouts.bridge.runtime.CompactedTopicWriter;
import io.hereabouts.cluster.lease.EdgeRegistry;
import io.hereabouts.model.interest.EdgeId;
import io.hereabouts.schemas.avro.EdgeLease;
import io.hereabouts.schemas.json.JsonMappers;
import io.hereabouts.schemas.kafka.Keys;
import io.hereabouts.schemas.kafka.Partitions;
import io.hereabouts.schemas.record.Framing;
import java.net.InetAddress;
import java.net.UnknownHostException;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.time.InstantSource;
import java.util.Map;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * Writes an edge's lease to the Kafka topic {@code edges}. Each write is a heartbeat, which shows other processes that
 * the edge is alive. The lease also contains the edge's host, its HTTP address, its version of the rules, and its
 * progress in a partition expansion. Confined to the edge loop.
 */
final class Lease {

    private static final int MAX_REFUSAL_CHARACTERS = 400;

    private final byte[] key;
    private final CompactedTopicWriter edges;
    private final InstantSource clock;
    private final String host = hostName();
    private final String run;
    private String http = "";
    private int generation;
    private int ready;
    private long rulesVersion;
    private String rulesRefusal = "";
    private @Nullable Long renewedAt;
    private boolean lost;
    private boolean stopped;
    private boolean ended;

    /**
     * Creates a lease without writing it to Kafka.
     *
     * @param generation the generation to which the edge publishes, and in which its interests are active
     * @param run identifies this process among all processes that have ever had the edge id
     */
    Lease(EdgeId edge, int generation, CompactedTopicWriter edges, InstantSource clock, String run) {
        this.key = Keys.lease(edge);
        this.edges = edges;
        this.clock = clock;
        this.generation = generation;
        this.ready = generation;
        this.run = run;
    }

    /** Encodes the current state of the lease as a value for the Kafka topic {@code edges}. */
    public byte[] record() {
        return Framing.encode(new EdgeLease(host, generation, ready, run, http, rulesVersion, rulesRefusal, stopped));
    }

    /**
     * Writes the lease to Kafka again as a heartbeat, unless {@link #lose}, {@link #stop} or {@link #end} was called.
     */
    public void renew() {
        if (lost || ended) {
            return;
        }
        long now = clock.millis();
        edges.put(Partitions.partitionOf(key, 1), key, record(), /* user= */ null, () -> renewedAt = now);
    }

    /** Marks the lease as lost. After that, this object writes nothing more to the Kafka topic {@code edges}. */
    public void lose() {
        lost = true;
    }

    /** Records in the lease that the edge publishes to this generation, and no longer writes to earlier generations. */
    public void writesTo(int newGeneration) {
        if (generation != newGeneration) {
            generation = newGeneration;
            renew();
        }
    }

    /** Publishes the {@code host:port} at which the edge answers HTTP requests. */
    public void advertise(String address) {
        http = address;
        renew();
    }

    /** Records in the lease which version of the rules the edge uses, and why it has refused newer rules, if it has. */
    public void usesRules(long version, String refusal) {
        String brief = refusal.substring(0, Math.min(refusal.length(), MAX_REFUSAL_CHARACTERS));
        if (rulesVersion != version || !rulesRefusal.equals(brief)) {
            rulesVersion = version;
            rulesRefusal = brief;
            renew();
        }
    }

    /** Writes the {@link EdgeRegistry#zoneErrors} beside the lease, because they must outlast it. */
    void storeZoneErrors(Map<String, Long> errors) {
        if (!lost) {
            byte[] json = JsonMappers.PLAIN.valueToTree(errors).toString().getBytes(StandardCharsets.UTF_8);
            edges.put(/* partition= */ 0, EdgeRegistry.zoneErrorsKey(), json, /* user= */ null, () -> {});
        }
    }

    /** Records in the lease that all interests of the edge are active in this generation. */
    public void readyFor(int newGeneration) {
        if (ready != newGeneration) {
            ready = newGeneration;
            renew();
        }
    }

    /** Returns whether the lease already states that the edge's interests are active in this generation. */
    public boolean isReadyFor(int someGeneration) {
        return ready == someGeneration;
    }

    /** Returns the age of the last heartbeat that Kafka has acknowledged; empty if there is none. */
    public Optional<Duration> age(long now) {
        Long at = renewedAt;
        return at == null ? Optional.empty() : Optional.of(Duration.ofMillis(Math.max(0, now - at)));
    }

    /** Writes a last heartbeat, which says that the edge has stopped. */
    public void stop() {
        stopped = true;
        renew();
        ended = true;
    }

    /** Deletes the lease from Kafka, unless it was lost. */
    public void end() {
        if (lost) {
            return;
        }
        ended = true;
        edges.put(Partitions.partitionOf(key, 1), key, null, /* user= */ null, () -> {});
    }

    public void retry() {
        if (!lost) {
            edges.retry();
        }
    }

    /** Returns whether Kafka has acknowledged all writes of the lease. Always true once the lease is lost. */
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
