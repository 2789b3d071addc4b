package io.hereabouts.field;

import io.hereabouts.bridge.subscription.SystemTopics;
import io.hereabouts.bridge.subscription.Verdict;
import io.hereabouts.model.geofence.Region;
import io.hereabouts.model.neighborhood.NeighborhoodDescriptor;
import java.time.Duration;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * What this edge's uplink is to subscribe to: the interests of this edge and, for a gateway, those of its group. Owned
 * by the journal's thread; the methods for the edge loop move there themselves.
 */
final class Demands {
    /** An edge of the group says its interests again so often, and counts as gone after a long silence. */
    static final Duration REFRESH = Duration.ofHours(1);

    private static final Duration GONE = Duration.ofDays(7);

    /** @param heardAt milliseconds since 1970, and {@code ticks} of the monotonic clock, since the former may leap */
    private record OfPeer(Set<Demand> demands, long heardAt, long ticks) {}

    private final JournalThread thread;
    private final InstantSource clock;
    private final Map<Demand, Integer> own = new LinkedHashMap<>();
    private final Map<String, OfPeer> ofPeers = new HashMap<>();
    private final Map<Demand, List<CompletableFuture<Verdict>>> awaited = new HashMap<>();
    private long ownChanges;
    private long changes;

    /** @param inAdvance neighborhoods whose members are wanted without a subscriber */
    Demands(JournalThread thread, InstantSource clock, List<NeighborhoodDescriptor> inAdvance) {
        this.thread = thread;
        this.clock = clock;
        inAdvance.forEach(each -> own.put(new Demand(SystemTopics.ACCESS, each.id(), each.canonicalText()), 1));
    }

    /** For the edge loop; a demand that is added twice has to be removed twice. */
    void add(Demand demand) {
        thread.execute(() -> count(demand, 1));
    }

    /** For the edge loop. */
    void remove(Demand demand) {
        thread.execute(() -> count(demand, -1));
    }

    private void count(Demand demand, int change) {
        // no publication is located there
        if (!demand.neighborhood().equals(Region.NOWHERE.id())) {
            own.merge(demand, change, (a, b) -> a + b == 0 ? null : a + b);
            ownChanges++;
            changes++;
        }
    }

    /** For the edge loop. Completes with the uplink's answer; as granted if there is none to wait for. */
    CompletableFuture<Verdict> subscribed(Demand demand) {
        CompletableFuture<Verdict> answer = new CompletableFuture<>();
        thread.execute(
                () -> awaited.computeIfAbsent(demand, none -> new ArrayList<>()).add(answer));
        return answer;
    }

    /** @param answers the uplink's answer to a demand of this edge; null while it is awaited */
    void answer(Function<Demand, @Nullable Verdict> answers) {
        awaited.entrySet().removeIf(each -> {
            Verdict verdict = own.containsKey(each.getKey()) ? answers.apply(each.getKey()) : Verdict.GRANTED;
            if (verdict != null) {
                each.getValue().forEach(waiter -> waiter.complete(verdict));
            }
            return verdict != null;
        });
    }

    void ofPeer(String edge, Set<Demand> demands, long heardAt) {
        ofPeers.put(edge, new OfPeer(demands, heardAt, JournalThread.ticks()));
        changes++;
    }

    void forgetGonePeers() {
        if (ofPeers.values()
                .removeIf(peer -> clock.millis() - peer.heardAt > GONE.toMillis()
                        && JournalThread.ticks() - peer.ticks > 2 * REFRESH.toMillis())) {
            changes++;
        }
    }

    /** A view. */
    Set<Demand> own() {
        return own.keySet();
    }

    Set<Demand> all() {
        Set<Demand> all = new LinkedHashSet<>(own.keySet());
        ofPeers.values().forEach(peer -> all.addAll(peer.demands));
        return all;
    }

    /** Grows when {@link #own} may have changed. */
    long ownChanges() {
        return ownChanges;
    }

    /** Grows when {@link #all} may have changed. */
    long changes() {
        return changes;
    }
}
