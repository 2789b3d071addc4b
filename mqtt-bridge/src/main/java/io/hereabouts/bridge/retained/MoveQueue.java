package io.hereabouts.bridge.retained;

import io.hereabouts.bridge.runtime.EdgeLoop;
import io.hereabouts.schemas.subscription.Constraint;
import io.hereabouts.schemas.subscription.Subscription;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The moves of one client that have not been searched yet. Each move keeps its destination, so that the client gets the
 * messages of the places that it has passed. Beyond a few moves of a subscription, the last ones are merged, so the
 * queue does not grow while it waits. Confined to the edge loop.
 */
final class MoveQueue {

    private static final int MAX_TRAILS = 16;

    /** The number of origins that are kept for merged moves: the first ones, and the last. */
    private static final int MAX_ORIGINS = 8;

    /**
     * A move of one subscription, or several merged moves.
     *
     * @param constraint the constraint that the subscription had, to which the places belong
     * @param origins the places that the subscription has left
     * @param destination null for the place at which the subscription is when it is searched
     * @param copies the {@link RecentCopies#count} at the last move
     * @param isJitter whether all moves are so short that the subscriber may only have seemed to be elsewhere
     */
    record Trail(
            Constraint constraint,
            List<Move.Place> origins,
            Move.@Nullable Place destination,
            long copies,
            boolean isJitter) {

        Trail followedBy(Trail next) {
            List<Move.Place> all = Stream.concat(origins.stream().limit(MAX_ORIGINS - 1), next.origins.stream())
                    .limit(MAX_ORIGINS)
                    .toList();
            // The moves may have become due in another order than they were made, so neither destination is the last.
            return new Trail(
                    next.constraint,
                    all,
                    /* destination= */ null,
                    Math.max(copies, next.copies),
                    isJitter && next.isJitter);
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

    private final Map<Entry, List<Trail>> trails = new LinkedHashMap<>(2);
    private int unfinishedSteps;
    private int unfinishedSendings;

    void add(Subscription.Key subscription, Trail trail, boolean isAssumed) {
        List<Trail> earlier = trails.computeIfAbsent(new Entry(subscription, isAssumed), first -> new ArrayList<>(1));
        earlier.add(earlier.size() < MAX_TRAILS ? trail : earlier.removeLast().followedBy(trail));
    }

    /** Makes all moves wait for a step of the client's last search. The step must complete on the edge loop. */
    void waitFor(CompletableFuture<Void> step) {
        unfinishedSteps++;
        EdgeLoop.watch(step.thenRun(() -> unfinishedSteps--));
    }

    /** Makes all moves wait for the messages behind a placeholder, whose progress is stored with the session. */
    void waitForSending(CompletableFuture<Void> sent) {
        unfinishedSendings++;
        waitFor(sent.thenRun(() -> unfinishedSendings--));
    }

    boolean hasUnsearchedMoves() {
        return unfinishedSteps > unfinishedSendings || !trails.isEmpty();
    }

    boolean hasDueMoves(boolean isCatchingUp) {
        return unfinishedSteps == 0 && trails.keySet().stream().anyMatch(entry -> entry.isDue(isCatchingUp));
    }

    /** Removes and returns the oldest due move of each subscription. */
    Map<Subscription.Key, Trail> takeDueMoves(boolean isCatchingUp) {
        Map<Subscription.Key, Trail> due = new LinkedHashMap<>();
        trails.forEach((entry, ofEntry) -> {
            if (entry.isDue(isCatchingUp)) {
                due.computeIfAbsent(entry.subscription(), first -> ofEntry.removeFirst());
            }
        });
        trails.values().removeIf(List::isEmpty);
        return due;
    }

    boolean isIdle() {
        return unfinishedSteps == 0 && trails.isEmpty();
    }
}
