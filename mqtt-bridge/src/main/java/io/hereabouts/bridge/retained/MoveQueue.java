package io.hereabouts.bridge.retained;

import io.hereabouts.bridge.runtime.EdgeLoop;
import io.hereabouts.schemas.subscription.Subscription;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;

/**
 * The moves of one client that have not been searched yet. The moves of each subscription are merged, so the queue does
 * not grow while it waits. Confined to the edge loop.
 */
final class MoveQueue {

    /** The number of origins that are kept for the waiting moves of a subscription: the first ones, and the last. */
    private static final int MAX_ORIGINS = 8;

    /**
     * The moves of one subscription that have not been searched yet.
     *
     * @param origins the places that the subscription has left
     * @param copies the {@link RecentCopies#count} at the last move
     * @param isJitter whether all moves are so short that the subscriber may only have seemed to be elsewhere
     */
    record Trail(List<Move.Place> origins, long copies, boolean isJitter) {

        Trail followedBy(Trail next) {
            List<Move.Place> all = Stream.concat(origins.stream().limit(MAX_ORIGINS - 1), next.origins.stream())
                    .limit(MAX_ORIGINS)
                    .toList();
            return new Trail(all, Math.max(copies, next.copies), isJitter && next.isJitter);
        }
    }

    /**
     * @param isAssumed whether a restored session may or may not have made the moves. Their messages may have matched
     *     all along, so the session must not skip the older versions. These moves therefore wait until it has caught up.
     */
    private record Entry(Subscription.Key subscription, boolean isAssumed) {

        boolean isDue(boolean isCatchingUp) {
            return !(isAssumed && isCatchingUp);
        }
    }

    private final Map<Entry, Trail> trails = new LinkedHashMap<>(2);
    private int unfinishedSteps;

    void add(Subscription.Key subscription, Trail trail, boolean isAssumed) {
        trails.merge(new Entry(subscription, isAssumed), trail, Trail::followedBy);
    }

    /** Makes all moves wait for a step of the client's last search. The step must complete on the edge loop. */
    void waitFor(CompletableFuture<Void> step) {
        unfinishedSteps++;
        EdgeLoop.watch(step.thenRun(() -> unfinishedSteps--));
    }

    boolean hasDueMoves(boolean isCatchingUp) {
        return unfinishedSteps == 0 && trails.keySet().stream().anyMatch(entry -> entry.isDue(isCatchingUp));
    }

    Map<Subscription.Key, Trail> takeDueMoves(boolean isCatchingUp) {
        Map<Subscription.Key, Trail> due = new LinkedHashMap<>();
        trails.forEach((entry, trail) -> {
            if (entry.isDue(isCatchingUp)) {
                due.merge(entry.subscription(), trail, Trail::followedBy);
            }
        });
        trails.keySet().removeIf(entry -> entry.isDue(isCatchingUp));
        return due;
    }

    boolean isIdle() {
        return unfinishedSteps == 0 && trails.isEmpty();
    }
}
