package io.hereabouts.field.uplink;

import static io.hereabouts.runtime.ops.MonotonicClock.MONOTONIC;

import io.hereabouts.bridge.subscription.SubscribeResult;
import io.hereabouts.field.journal.JournalThread;
import io.hereabouts.model.geofence.Region;
import io.hereabouts.model.neighborhood.NeighborhoodDescriptor;
import io.hereabouts.schemas.mqtt.SystemTopics;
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
 * The set of subscriptions that this edge needs at its uplink. It contains the interests of this edge and those of its
 * peers, because a gateway subscribes on behalf of its whole group.
 *
 * <p>Confined to the journal thread. {@link #add}, {@link #remove} and {@link #subscribed} are exceptions: the edge
 * loop calls them, and they pass their work to the journal thread.
 */
public final class Demands {
    /** The interval at which each edge announces its interests to its group again, to show that it still exists. */
    public static final Duration REFRESH = Duration.ofHours(1);

    private static final Duration GONE = Duration.ofDays(7);

    /**
     * The demands of another edge of the group, with the time at which they arrived. The time is recorded by two
     * clocks, because the wall clock of a field edge can jump.
     *
     * @param heardAt the time by the wall clock, in milliseconds since 1970
     * @param ticks the time by the monotonic clock, in milliseconds
     */
    private record OfPeer(Set<Demand> demands, long heardAt, long ticks) {}

    private final JournalThread thread;
    private final InstantSource clock;
    private final Map<Demand, Integer> own = new LinkedHashMap<>();
    private final Map<String, OfPeer> ofPeers = new HashMap<>();
    private final Map<Demand, List<CompletableFuture<SubscribeResult>>> awaited = new HashMap<>();
    private long ownChanges;
    private long changes;

    /**
     * Creates the set with one permanent demand for each neighborhood in {@code field.neighborhoods}.
     *
     * @param inAdvance the neighborhoods whose members are downloaded even if no client subscribes to them
     */
    public Demands(JournalThread thread, InstantSource clock, List<NeighborhoodDescriptor> inAdvance) {
        this.thread = thread;
        this.clock = clock;
        inAdvance.forEach(each -> own.put(new Demand(SystemTopics.ACCESS, each.id(), each.canonicalText()), 1));
    }

    /**
     * Adds a demand of this edge. Demands are counted, so a demand that is added twice must be removed twice.
     * Thread-safe.
     */
    public void add(Demand demand) {
        thread.execute(() -> count(demand, 1));
    }

    /** Undoes one call of {@link #add}. Thread-safe. */
    public void remove(Demand demand) {
        thread.execute(() -> count(demand, -1));
    }

    private void count(Demand demand, int change) {
        // The region NOWHERE contains no publication, so a subscription at the uplink would be useless.
        if (!demand.neighborhood().equals(Region.NOWHERE.id())) {
            own.merge(demand, change, (a, b) -> a + b == 0 ? null : a + b);
            ownChanges++;
            changes++;
        }
    }

    /**
     * Returns a future of the uplink's SUBACK for a demand that has been added. If there is no connection to the
     * uplink, or the demand has been removed, the future completes as granted. Thread-safe.
     */
    public CompletableFuture<SubscribeResult> subscribed(Demand demand) {
        CompletableFuture<SubscribeResult> answer = new CompletableFuture<>();
        thread.execute(
                () -> awaited.computeIfAbsent(demand, none -> new ArrayList<>()).add(answer));
        return answer;
    }

    /**
     * Completes those futures of {@link #subscribed} whose result is known.
     *
     * @param answers returns the uplink's answer to a demand, or null if the SUBACK has not arrived yet
     */
    void answer(Function<Demand, @Nullable SubscribeResult> answers) {
        awaited.entrySet().removeIf(each -> {
            SubscribeResult verdict =
                    own.containsKey(each.getKey()) ? answers.apply(each.getKey()) : SubscribeResult.GRANTED;
            if (verdict != null) {
                each.getValue().forEach(waiter -> waiter.complete(verdict));
            }
            return verdict != null;
        });
    }

    public void setPeerDemands(String edge, Set<Demand> demands, long heardAt) {
        ofPeers.put(edge, new OfPeer(demands, heardAt, MONOTONIC.millis()));
        changes++;
    }

    public void forgetGonePeers() {
        if (ofPeers.values()
                .removeIf(peer -> clock.millis() - peer.heardAt > GONE.toMillis()
                        && MONOTONIC.millis() - peer.ticks > 2 * REFRESH.toMillis())) {
            changes++;
        }
    }

    /** Returns a live view of this edge's demands, without those of its peers. */
    public Set<Demand> own() {
        return own.keySet();
    }

    Set<Demand> all() {
        Set<Demand> all = new LinkedHashSet<>(own.keySet());
        ofPeers.values().forEach(peer -> all.addAll(peer.demands));
        return all;
    }

    /** Returns a counter that increases whenever the result of {@link #own} may have changed. */
    public long ownChanges() {
        return ownChanges;
    }

    /** Returns a counter that increases whenever the result of {@link #all} may have changed. */
    long changes() {
        return changes;
    }
}
