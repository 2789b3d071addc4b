package io.hereabouts.bridge.runtime;

import io.hereabouts.cluster.session.StoredSessions;
import io.hereabouts.model.interest.EdgeId;
import io.hereabouts.model.share.Rendezvous;
import io.hereabouts.schemas.avro.EdgeCheckpoint;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Predicate;

/**
 * Tracks which other edges are alive. Every edge writes a checkpoint to the Kafka topic {@code sessions} once a second,
 * and an edge whose checkpoints stop is <em>silent</em>. Silence is measured by counting this edge's own checkpoints
 * that it has read back from Kafka. So neither a wrong clock nor an outage of Kafka makes an edge look dead. Confined
 * to the edge loop.
 */
public final class Peers {

    /** The length of a round, which is the longest interval between two checkpoints of an edge. */
    public static final Duration ROUND = Duration.ofSeconds(1);

    private static final Duration UNRESPONSIVE = Duration.ofSeconds(3);

    private final EdgeId self;
    private final StoredSessions registry;
    private final Map<String, Long> lastCheckpointRound = new HashMap<>();
    private long round;
    private volatile long kafkaTime;

    public Peers(EdgeId self, StoredSessions registry) {
        this.self = self;
        this.registry = registry;
    }

    /**
     * Checks that this edge can continue from its last checkpoint. Call it when the stored sessions have been read.
     *
     * @throws IllegalStateException if only another release can read that checkpoint
     */
    public void requireReadableCheckpoint() {
        registry.unreadableCheckpoint(self.value()).ifPresent(unknown -> {
            throw unknown.stop("the checkpoint of edge " + self);
        });
    }

    public EdgeId self() {
        return self;
    }

    /** Returns the current content of the Kafka topic {@code sessions}. */
    public StoredSessions registry() {
        return registry;
    }

    /** Returns the last checkpoint of the edge with this id. */
    public Optional<EdgeCheckpoint> checkpoint(String edge) {
        return Optional.ofNullable(registry.checkpoints().get(edge)).map(StoredSessions.Checkpoint::value);
    }

    /** Records that a checkpoint of the given edge has just been read, which shows that the edge is alive. */
    public void heard(String edge) {
        lastCheckpointRound.put(edge, round);
        StoredSessions.Checkpoint checkpoint = registry.checkpoints().get(edge);
        if (checkpoint != null) {
            kafkaTime = checkpoint.appendedAt();
        }
    }

    /**
     * Returns the log append time of the checkpoint that was last {@linkplain #heard heard}, in milliseconds since
     * 1970. This is a recent time by Kafka's clock, whatever the edge's own clock says. Thread-safe.
     */
    public long kafkaTime() {
        return kafkaTime;
    }

    /** Counts one round. Called when this edge has read back the checkpoint that ends one of its own rounds. */
    public void nextRound() {
        round++;
        lastCheckpointRound.keySet().retainAll(registry.checkpoints().keySet());
    }

    /**
     * Returns whether another edge has written no checkpoint for the given time. Time before this edge started does not
     * count.
     */
    public boolean isSilent(String edge, Duration time) {
        return !edge.equals(self.value())
                && round - lastCheckpointRound.getOrDefault(edge, 0L) > time.toMillis() / ROUND.toMillis();
    }

    /** Returns whether another edge has shut down cleanly, or has been {@linkplain #isSilent silent} for this time. */
    public boolean isDown(String edge, Duration time) {
        return isSilent(edge, time)
                || (!edge.equals(self.value())
                        && checkpoint(edge).map(EdgeCheckpoint::getStopped).orElse(false));
    }

    /** Returns whether an edge is running and has written a checkpoint within the last 3 s. */
    public boolean isResponsive(String edge) {
        return !isDown(edge, UNRESPONSIVE);
    }

    public boolean isAnyOtherResponsive() {
        return registry.checkpoints().keySet().stream()
                .anyMatch(edge -> !edge.equals(self.value()) && isResponsive(edge));
    }

    /**
     * Returns whether rendezvous hashing assigns a task to this edge. The choice is made among this edge and the other
     * responsive edges that are eligible.
     *
     * @param task a hash that identifies the task
     * @param isEligible tests by its last checkpoint whether another edge is eligible
     */
    public boolean isChosen(long task, Predicate<EdgeCheckpoint> isEligible) {
        List<String> edges = new ArrayList<>(List.of(self.value()));
        registry.checkpoints().forEach((edge, checkpoint) -> {
            if (isResponsive(edge) && isEligible.test(checkpoint.value())) {
                edges.add(edge);
            }
        });
        return self.value().equals(Rendezvous.choose(edges, task, Rendezvous::hash, edge -> true));
    }
}
