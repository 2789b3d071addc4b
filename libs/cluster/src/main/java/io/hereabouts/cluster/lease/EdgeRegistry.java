package io.hereabouts.cluster.lease;

import io.hereabouts.model.interest.EdgeId;
import io.hereabouts.schemas.avro.EdgeLease;
import io.hereabouts.schemas.avro.EdgeRemoval;
import io.hereabouts.schemas.avro.UptimeCheckpoint;
import io.hereabouts.schemas.avro.UptimePeriod;
import io.hereabouts.schemas.json.JsonMappers;
import io.hereabouts.schemas.kafka.Keys;
import io.hereabouts.schemas.record.Framing;
import io.hereabouts.schemas.record.UndecodableException;
import io.hereabouts.schemas.record.UnknownSchemaException;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * The leases of all edges and the removals in progress, built by applying the records of the Kafka topic {@code edges}
 * one by one. A lease is an edge's exclusive claim to its id, which the edge renews with heartbeats.
 *
 * <p>The Kafka topic has one partition, so all readers see the same order of events. All times are Kafka's log append
 * times, so the clocks of the hosts need not agree. Not thread-safe.
 */
public final class EdgeRegistry {

    /**
     * The lease of an edge, as of its last heartbeat.
     *
     * @param run identifies the run of the process that sent the heartbeat; a restart changes it
     * @param http the {@code host:port} of the edge's HTTP endpoint, or an empty string while the edge has none
     * @param generation the generation to which the edge writes publications
     * @param ready the generation in which all interests of the edge are active
     * @param rulesVersion the version of the rules that the edge uses; 0 for none
     * @param rulesRefusal the reason why the edge has refused newer rules, or an empty string
     * @param stopped whether the edge has shut down in order, and keeps the lease only for its sessions
     * @param offset the offset of the heartbeat in the Kafka topic {@code edges}
     * @param appendedAt the log append time of the heartbeat, in epoch milliseconds
     */
    public record Lease(
            String run,
            String host,
            String http,
            int generation,
            int ready,
            long rulesVersion,
            String rulesRefusal,
            boolean stopped,
            long offset,
            long appendedAt) {

        /**
         * Returns the time since the last heartbeat, which is never negative.
         *
         * @param now the current time in epoch milliseconds, from a clock that roughly agrees with Kafka's clock
         */
        public Duration age(long now) {
            return Duration.ofMillis(Math.max(0, now - appendedAt));
        }
    }

    /**
     * The state of the removal of an edge that has begun and not yet ended.
     *
     * @param host the host on which the edge ran
     * @param offset the offset in the Kafka topic {@code edges} of the record that announced the phase
     * @param appendedAt the log append time of that record, in epoch milliseconds
     */
    public record Removal(RemovalPhase phase, String host, long offset, long appendedAt) {}

    private static final String UPTIME_KEY = "u|";
    private static final String ZONE_ERRORS_KEY = "z|";

    private final Map<EdgeId, Lease> leases = new HashMap<>();
    private final Map<EdgeId, Removal> removals = new HashMap<>();
    private List<UptimePeriod> uptime = List.of();
    private Map<String, Long> zoneErrors = Map.of();
    private long end;
    private long now;

    /**
     * Applies the next record of the Kafka topic {@code edges}.
     *
     * @return the event that the record represents; empty if the record is a probe (a test write), concerns no
     *     single edge, or cannot be decoded
     */
    public Optional<EdgeEvent> read(long offset, long appendedAt, byte[] key, byte @Nullable [] value) {
        end = offset + 1;
        now = appendedAt;
        if (Keys.isProbe(key)) {
            return Optional.empty();
        }
        String text = new String(key, StandardCharsets.UTF_8);
        try {
            if (text.equals(UPTIME_KEY)) {
                uptime = value == null
                        ? List.of()
                        : Framing.decode(value, UptimeCheckpoint.class).getPeriods();
                return Optional.empty();
            }
            if (text.equals(ZONE_ERRORS_KEY)) {
                Map<String, Long> errors = new HashMap<>();
                if (value != null) {
                    JsonMappers.PLAIN.readTree(value).forEachEntry((rule, error) -> errors.put(rule, error.asLong()));
                }
                zoneErrors = Map.copyOf(errors);
                return Optional.empty();
            }
            if (text.startsWith("?|")) {
                return Optional.of(new EdgeEvent(EdgeId.of(text.substring(2)), EdgeEvent.Kind.PING));
            }
            return Optional.of(
                    text.startsWith("x|")
                            ? removal(EdgeId.of(text.substring(2)), offset, appendedAt, value)
                            : lease(EdgeId.of(text), offset, appendedAt, value));
        } catch (IllegalArgumentException | IOException | UndecodableException e) {
            // The record is invalid, or is a removal or an uptime that only its own release can continue.
            return Optional.empty();
        }
    }

    private EdgeEvent removal(EdgeId edge, long offset, long appendedAt, byte @Nullable [] value)
            throws UndecodableException {
        if (value == null) {
            removals.remove(edge);
        } else {
            EdgeRemoval removal = Framing.decode(value, EdgeRemoval.class);
            removals.put(
                    edge, new Removal(RemovalPhase.valueOf(removal.getPhase()), removal.getHost(), offset, appendedAt));
        }
        return new EdgeEvent(edge, EdgeEvent.Kind.REMOVAL);
    }

    private EdgeEvent lease(EdgeId edge, long offset, long appendedAt, byte @Nullable [] value)
            throws UndecodableException {
        if (value == null) {
            leases.remove(edge);
            return new EdgeEvent(edge, EdgeEvent.Kind.LEASE_DELETED);
        }
        EdgeLease lease;
        try {
            lease = Framing.decode(value, EdgeLease.class);
        } catch (UnknownSchemaException e) {
            // The record still shows that the edge is alive, so its lease must not expire.
            lease = new EdgeLease("unknown", 0, 0, "", "", 0L, "its lease cannot be read: " + e.getMessage(), false);
        }
        leases.put(
                edge,
                new Lease(
                        lease.getRun(),
                        lease.getHost(),
                        lease.getHttp(),
                        lease.getGeneration(),
                        lease.getReady(),
                        lease.getRulesVersion(),
                        lease.getRulesRefusal(),
                        lease.getStopped(),
                        offset,
                        appendedAt));
        return new EdgeEvent(edge, EdgeEvent.Kind.HEARTBEAT);
    }

    void clear() {
        leases.clear();
        removals.clear();
        uptime = List.of();
        end = 0;
        now = 0;
    }

    /** Returns the offset after the last record that was applied. */
    public long end() {
        return end;
    }

    /** Returns the log append time of the last record that was applied, in epoch milliseconds. */
    public long now() {
        return now;
    }

    /** Returns the key under which trackers write an {@link UptimeCheckpoint}. */
    public static byte[] uptimeKey() {
        return UPTIME_KEY.getBytes(StandardCharsets.UTF_8);
    }

    /** Returns the periods of the last {@link UptimeCheckpoint}, in ascending order; empty if there is none. */
    public List<UptimePeriod> uptime() {
        return uptime;
    }

    /** Returns the key under which edges write the {@link #zoneErrors}, as a JSON object. */
    public static byte[] zoneErrorsKey() {
        return ZONE_ERRORS_KEY.getBytes(StandardCharsets.UTF_8);
    }

    /** Returns the milliseconds by which the local times of each publish rule are ahead, by a hash of the rule. */
    public Map<String, Long> zoneErrors() {
        return zoneErrors;
    }

    /** Returns a snapshot of the leases of all edges. */
    public Map<EdgeId, Lease> leases() {
        return Map.copyOf(leases);
    }

    public @Nullable Lease lease(EdgeId edge) {
        return leases.get(edge);
    }

    /** Returns the state of the removal of an edge, or null if the edge is not being removed. */
    public @Nullable Removal removal(EdgeId edge) {
        return removals.get(edge);
    }

    /** Returns the edges that are being removed. */
    public List<EdgeId> removals() {
        return List.copyOf(removals.keySet());
    }

    public boolean hasLeases() {
        return !leases.isEmpty();
    }

    /**
     * Returns the edges whose last heartbeat is at least {@code expiry} older than the newest record that was applied.
     */
    public List<EdgeId> expired(Duration expiry) {
        return leases.entrySet().stream()
                .filter(lease -> now - lease.getValue().appendedAt() >= expiry.toMillis())
                .map(Map.Entry::getKey)
                .toList();
    }
}
