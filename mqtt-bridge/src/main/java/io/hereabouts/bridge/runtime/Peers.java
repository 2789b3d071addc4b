package io.hereabouts.bridge.runtime;

import io.hereabouts.model.interest.EdgeId;
import io.hereabouts.model.share.Rendezvous;
import io.hereabouts.runtime.session.StoredSessions;
import io.hereabouts.schemas.avro.EdgeCheckpoint;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Predicate;

/**
 * Which edges are alive, judged by their checkpoints, which each writes every second. Silence is counted in this edge's
 * own rounds as Kafka confirms them, so neither clocks nor an outage of Kafka make an edge look dead. Owned by the
 * edge's thread.
 */
public final class Peers {

    /** The longest interval between two checkpoints of an edge. */
    public static final Duration ROUND = Duration.ofSeconds(1);

    private static final Duration UNRESPONSIVE = Duration.ofSeconds(3);

    private final EdgeId self;
    private final StoredSessions registry;
    private final Map<String, Long> heardIn = new HashMap<>();
    private long round;

    public Peers(EdgeId self, StoredSessions registry) {
        this.self = self;
        this.registry = registry;
    }

    public EdgeId self() {
        return self;
    }

    /** The current content of the Kafka topic {@code sessions}. */
    public StoredSessions registry() {
        return registry;
    }

    /** The last checkpoint of an edge. */
    public Optional<EdgeCheckpoint> checkpoint(String edge) {
        return Optional.ofNullable(registry.checkpoints().get(edge)).map(StoredSessions.Checkpoint::value);
    }

    /** Records that a checkpoint of that edge was read. */
    public void heard(String edge) {
        heardIn.put(edge, round);
    }

    /** Records that this edge has read back the checkpoint that ends one of its rounds. */
    public void nextRound() {
        round++;
        heardIn.keySet().retainAll(registry.checkpoints().keySet());
    }

    /** Whether another edge has written no checkpoint for this time. Time before this edge's start does not count. */
    public boolean isSilent(String edge, Duration time) {
        return !edge.equals(self.value())
                && round - heardIn.getOrDefault(edge, 0L) > time.toMillis() / ROUND.toMillis();
    }

    /** Whether another edge has shut down cleanly, or has been {@linkplain #isSilent silent} for this time. */
    public boolean isDown(String edge, Duration time) {
        return isSilent(edge, time)
                || (!edge.equals(self.value())
                        && checkpoint(edge).map(EdgeCheckpoint::getStopped).orElse(false));
    }

    /** Whether that edge has written a checkpoint within the last 3 s, so that its answer is worth waiting for. */
    public boolean isResponsive(String edge) {
        return !isDown(edge, UNRESPONSIVE);
    }

    /**
     * Whether rendezvous hashing assigns a task to this edge. The other candidates are the responsive edges whose last
     * checkpoints pass the test.
     */
    public boolean isChosen(long task, Predicate<EdgeCheckpoint> can) {
        List<String> edges = new ArrayList<>(List.of(self.value()));
        registry.checkpoints().forEach((edge, checkpoint) -> {
            if (isResponsive(edge) && can.test(checkpoint.value())) {
                edges.add(edge);
            }
        });
        return self.value().equals(Rendezvous.choose(edges, task, Rendezvous::hash, edge -> true));
    }
}
