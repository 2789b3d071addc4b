package io.hereabouts.bridge.subscription;

import io.hereabouts.model.index.Deadlines;
import io.hereabouts.model.interest.EdgeId;
import io.hereabouts.model.interest.Interest;
import io.hereabouts.model.neighborhood.NeighborhoodId;
import io.hereabouts.schemas.mqtt.ReasonCode;
import io.hereabouts.schemas.mqtt.SystemTopics;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * Requests and withdraws the interests of this edge, by reference counting. A <em>holder</em> is a subscription, or
 * another user of an interest, that has called {@link #acquire}. The first holder causes a request to the resolvers.
 * When the last holder calls {@link #release}, the interest is withdrawn.
 *
 * <p>A request is retried until the interest is <em>active</em>: the resolver of each generation has answered, and
 * routers have applied every position in that answer. When a router advances, only the interests that wait for that
 * router are examined. Times are passed as arguments, in milliseconds. Confined to the edge loop.
 */
public final class Interests {

    /**
     * Sends requests for interests, and their withdrawals, to the resolvers. An implementation must keep their order
     * for each interest, and retry failed writes.
     */
    public interface Requests {
        /**
         * Asks the resolvers to activate an interest.
         *
         * @param user the user whose SUBSCRIBE has caused the request; null if there is none
         */
        void request(Interest interest, String descriptor, long requestId, @Nullable String user);

        /** Reports that a request needs no further answer, because its interest is active or no longer wanted. */
        default void ended(Interest interest, long requestId) {}

        void withdraw(Interest interest);
    }

    /** A callback that is called once, when an interest becomes active or is refused. It may call {@link Interests}. */
    interface Waiter {
        /** Returns the user whose subscription waits for the interest; null without a security file. */
        @Nullable
        String user();

        void active();

        void refused(ReasonCode reasonCode, String reason);
    }

    /** The maximum backoff between retries of a request for which no SUBSCRIBE is waiting. */
    private static final long LONGEST_PAUSE_MILLIS = 60_000;

    /** A partition of the Kafka topic {@code filters}, and an offset in it. */
    private record Position(int partition, long offset) {}

    private static final class State {
        final Interest interest;
        final String descriptor;
        final Set<Waiter> waiters = new LinkedHashSet<>(2);

        /** The tasks to run when the interest becomes active or is refused; see {@link #whenSettled}. */
        final Set<Runnable> watchers = new LinkedHashSet<>(2);

        int holders;
        long requestId;
        long sentAt;
        long pauseMillis;
        boolean refused;

        /**
         * The user against whose {@linkplain RequestWindows limit of requests in flight} the request for this interest
         * counts; null if there is none.
         */
        @Nullable
        String user;

        /**
         * The resolvers' answers by generation: the positions in {@code filters} that routers must apply. An answer is
         * removed when the interest is active in its generation.
         */
        final Map<Integer, List<Position>> answers = new HashMap<>(2);

        /** The generations in which the interest is active. */
        final Set<Integer> active = new HashSet<>(2);

        State(Interest interest, String descriptor) {
            this.interest = interest;
            this.descriptor = descriptor;
        }
    }

    private final EdgeId edge;
    private final Requests requests;
    private final AppliedPositions applied = new AppliedPositions();
    private final long retryMillis;
    private final Map<Interest, State> states = new HashMap<>();
    private final Map<Long, State> requested = new HashMap<>();
    private final Deadlines<State> retries = new Deadlines<>();

    /** For each partition of {@code filters}, the interests that wait for a router, ordered by the awaited offset. */
    private final Map<AppliedPositions.Partition, Deadlines<State>> unapplied = new LinkedHashMap<>();

    private final Map<NeighborhoodId, Integer> interestsByNeighborhood = new HashMap<>();
    private final KnownGroups groups = new KnownGroups();
    private final RequestWindows windows = new RequestWindows();

    /**
     * The requests that have been waiting for space in their user's {@linkplain RequestWindows window}, and may now be
     * sent.
     */
    private final List<Interest> admitted = new ArrayList<>();

    private List<Integer> generations;
    private long lastRequestId;

    /** The time of the last tick or request. Methods without a time parameter use it as the current time. */
    private long lastTime;

    /**
     * @param generations the generations in which an interest has to be active
     * @param retryMillis the time after which an unanswered request is sent again
     * @param firstRequestId the number after which request ids start. The ids must differ from those that the edge used
     *     before a restart.
     */
    public Interests(EdgeId edge, Requests requests, List<Integer> generations, long retryMillis, long firstRequestId) {
        this.edge = edge;
        this.requests = requests;
        this.generations = List.copyOf(generations);
        this.retryMillis = retryMillis;
        this.lastRequestId = firstRequestId;
    }

    public EdgeId edge() {
        return edge;
    }

    /** Returns how far the routers have applied {@code filters}. Call {@link #appliedMoved} after advancing it. */
    public AppliedPositions routers() {
        return applied;
    }

    public KnownGroups groups() {
        return groups;
    }

    /**
     * Returns the interest that makes a resolver resolve a neighborhood or an area for this edge. No publication
     * matches this interest.
     */
    public Interest toResolve(NeighborhoodId id) {
        return new Interest(id, SystemTopics.ACCESS, edge);
    }

    /** Adds a holder that does not wait for the interest. The first holder causes a request. */
    public void acquire(Interest interest, String descriptor, long now) {
        acquire(interest, descriptor, now, null);
    }

    /**
     * Adds a holder to an interest, and requests the interest if this is its first holder.
     *
     * @param waiter is notified when the interest is active or refused, possibly during this call; may be null
     */
    void acquire(Interest interest, String descriptor, long now, @Nullable Waiter waiter) {
        State state = states.computeIfAbsent(interest, i -> new State(interest, descriptor));
        if (state.holders == 0) {
            interestsByNeighborhood.merge(interest.neighborhood(), 1, Integer::sum);
        }
        if (state.holders++ == 0 && interest.isShared()) {
            groups.join(interest.group());
        }
        if (isActive(state)) {
            if (waiter != null) {
                waiter.active();
            }
            return;
        }
        if (waiter != null) {
            state.waiters.add(waiter);
            if (retries.contains(state)) {
                retries.put(state, state.sentAt + retryMillis);
            }
        }
        lastTime = now;
        String user = waiter == null ? null : waiter.user();
        // If the interest's request is still waiting for space in another user's window (see RequestWindows), it moves
        // to the window of this holder's user. It then does not wait behind the other user's requests.
        if (state.holders == 1 || (state.requestId == 0 && !Objects.equals(user, state.user))) {
            leaveWindow(state);
            state.user = user;
            if (user == null || windows.add(user, interest)) {
                send(state, now);
            }
        }
    }

    /**
     * Sends the requests for interests that were waiting for their user's {@linkplain RequestWindows window}, and have
     * got space in it since the last call. {@link #leaveWindow} does not send them itself, because it would then send
     * the waiting requests of a client that is just being removed.
     */
    private void sendAdmitted() {
        for (Interest interest : admitted) {
            State state = states.get(interest);
            if (state != null && state.requestId == 0) {
                send(state, lastTime);
            }
        }
        admitted.clear();
    }

    private void leaveWindow(State state) {
        if (state.user != null) {
            windows.remove(state.user, state.interest).ifPresent(admitted::add);
            state.user = null;
        }
    }

    /** Removes a holder. The interest is withdrawn when its last holder is removed. */
    public void release(Interest interest) {
        release(interest, null);
    }

    void release(Interest interest, @Nullable Waiter waiter) {
        State state = states.get(interest);
        if (state == null) {
            throw new IllegalStateException("nobody holds " + interest);
        }
        if (waiter != null) {
            state.waiters.remove(waiter);
        }
        if (--state.holders == 0) {
            states.remove(interest);
            interestsByNeighborhood.computeIfPresent(
                    interest.neighborhood(), (id, count) -> count == 1 ? null : count - 1);
            if (interest.isShared()) {
                groups.leave(interest.group());
            }
            endRequest(state);
            notifyWatchers(state);
            requests.withdraw(interest);
            leaveWindow(state);
        }
    }

    /** Requests an interest again that another process has withdrawn. Returns false if the interest has no holder. */
    boolean renew(Interest interest, long now) {
        State state = states.get(interest);
        if (state == null) {
            return false;
        }
        endRequest(state);
        state.requestId = 0;
        state.answers.clear();
        state.active.clear();
        send(state, now);
        return true;
    }

    /** Sets the generations in which interests must be active. Requests each interest that is not active in all. */
    public void generations(List<Integer> wanted, long now) {
        generations = List.copyOf(wanted);
        applied.retain(generations);
        unapplied.keySet().removeIf(partition -> !generations.contains(partition.generation()));
        states.forEach((interest, state) -> {
            state.answers.keySet().retainAll(generations);
            state.active.retainAll(generations);
            state.pauseMillis = retryMillis;
            if (!isActive(state) && !requested.containsKey(state.requestId)) {
                state.requestId = 0;
                send(state, now);
            }
        });
        for (State state : List.copyOf(requested.values())) {
            if (retries.contains(state)) {
                retries.put(state, state.sentAt + retryMillis);
                activateIfApplied(state);
            }
        }
        sendAdmitted();
    }

    /**
     * Returns whether a new generation has caught up with the others: every interest that is active in all other
     * generations is also active in this one.
     */
    public boolean areActiveIn(int generation) {
        return states.values().stream()
                .allMatch(state -> state.active.contains(generation)
                        || !generations.stream().allMatch(g -> g == generation || state.active.contains(g)));
    }

    /**
     * Processes a resolver's answer to a request. After a success, the interest becomes active in that generation when
     * routers have applied all the positions. After a refusal, the waiters are notified. The refusal Server
     * unavailable does not {@linkplain #isSettled settle} the interest, because a restored session that went on without
     * its area would lose messages.
     *
     * @param offsets for each partition of {@code filters}, the offset that a router must apply
     */
    public void resolved(
            long requestId, int generation, ReasonCode reasonCode, String reason, Map<Integer, Long> offsets) {
        State state = requested.get(requestId);
        if (state == null || !generations.contains(generation)) {
            return;
        }
        boolean isTemporary = reasonCode == ReasonCode.SERVER_UNAVAILABLE;
        state.refused = reasonCode != ReasonCode.SUCCESS && !isTemporary;
        if (state.refused) {
            notifyWatchers(state);
        }
        if (reasonCode != ReasonCode.SUCCESS) {
            leaveWindow(state);
            List<Waiter> waiters = List.copyOf(state.waiters);
            state.waiters.clear();
            // A SUBACK cannot have the reason code Server unavailable.
            waiters.forEach(w -> w.refused(isTemporary ? ReasonCode.QUOTA_EXCEEDED : reasonCode, reason));
            return;
        }
        List<Position> positions = offsets.entrySet().stream()
                .map(each -> new Position(each.getKey(), each.getValue()))
                .toList();
        // If a retry for a direct interest gets a second answer, the first answer is kept. Each answer names a barrier
        // at a later offset of "filters", and a lagging router might never reach the latest one.
        state.answers.merge(
                generation,
                positions,
                (earlier, later) ->
                        state.interest.isDirect() && sumOfOffsets(earlier) < sumOfOffsets(later) ? earlier : later);
        activateIfApplied(state);
    }

    private static long sumOfOffsets(List<Position> positions) {
        return positions.stream().mapToLong(Position::offset).sum();
    }

    /** Activates the interests that routers have now applied. Call it after {@link AppliedPositions} has advanced. */
    public void appliedMoved() {
        for (var waiting : List.copyOf(unapplied.entrySet())) {
            AppliedPositions.Partition partition = waiting.getKey();
            waiting.getValue()
                    .takeDue(applied.offset(partition.generation(), partition.number()), this::activateIfApplied);
        }
        sendAdmitted();
    }

    /**
     * Retries the requests that are overdue. A request for which no SUBSCRIBE waits backs off exponentially. Otherwise
     * the retries would pile up in front of a resolver that is slow or unavailable.
     */
    public void tick(long now) {
        lastTime = now;
        sendAdmitted();
        retries.takeDue(now, state -> {
            state.pauseMillis =
                    state.waiters.isEmpty() ? Math.min(2 * state.pauseMillis, LONGEST_PAUSE_MILLIS) : retryMillis;
            send(state, now);
        });
    }

    /** Describes why an interest is not active yet. Returns "nothing" if it is active. */
    String waitingFor(Interest interest) {
        State state = states.get(interest);
        if (state == null || isActive(state)) {
            return "nothing";
        }
        return generations.stream()
                .filter(generation -> !state.active.contains(generation))
                .map(generation -> waitingFor(generation, state.answers.get(generation)))
                .collect(Collectors.joining("; "));
    }

    private String waitingFor(int generation, @Nullable List<Position> positions) {
        String of = generations.size() == 1 ? "" : " of generation " + generation;
        if (positions == null) {
            return "the resolver" + of + " has not answered";
        }
        List<Integer> missing = new ArrayList<>();
        for (Position position : positions) {
            if (!applied.covers(generation, position.partition(), position.offset())) {
                missing.add(position.partition());
            }
        }
        return "the router" + of + " has not applied partitions " + missing;
    }

    /**
     * Returns the neighborhood for which the edge has requested an interest under this request id; null if the request
     * is no longer open.
     */
    public @Nullable NeighborhoodId requested(long requestId) {
        State state = requested.get(requestId);
        return state == null ? null : state.interest.neighborhood();
    }

    /** Returns the neighborhoods of all interests, whether they are active or not. */
    public Set<NeighborhoodId> neighborhoods() {
        return Set.copyOf(interestsByNeighborhood.keySet());
    }

    boolean hasAnyIn(NeighborhoodId neighborhood) {
        return interestsByNeighborhood.containsKey(neighborhood);
    }

    /** Returns whether there is nothing to wait for, because the interest is active, refused or without a holder. */
    boolean isSettled(Interest interest) {
        State state = states.get(interest);
        return state == null || state.refused || isActive(state);
    }

    /**
     * Runs the task once, when an interest that is not {@linkplain #isSettled settled} yet becomes settled. A task that
     * equals an already registered task is ignored.
     */
    void whenSettled(Interest interest, Runnable task) {
        Objects.requireNonNull(states.get(interest)).watchers.add(task);
    }

    private static void notifyWatchers(State state) {
        state.watchers.forEach(Runnable::run);
        state.watchers.clear();
    }

    boolean contains(Interest interest) {
        return states.containsKey(interest);
    }

    public int size() {
        return states.size();
    }

    /** Returns the number of requested interests that a resolver or a router has not confirmed yet. */
    int waiting() {
        return requested.size();
    }

    private boolean isActive(State state) {
        return state.active.containsAll(generations);
    }

    private void send(State state, long now) {
        // A retried request for an interest keeps its id. Otherwise every answer of a slow resolver would refer to an
        // outdated id.
        if (state.requestId == 0) {
            state.requestId = ++lastRequestId;
            state.pauseMillis = retryMillis;
            requested.put(state.requestId, state);
        }
        state.sentAt = now;
        retries.put(state, now + state.pauseMillis);
        requests.request(state.interest, state.descriptor, state.requestId, state.user);
    }

    private void endRequest(State state) {
        if (requested.remove(state.requestId) != null) {
            retries.remove(state);
            unapplied.values().forEach(waiting -> waiting.remove(state));
            requests.ended(state.interest, state.requestId);
        }
    }

    private void activateIfApplied(State state) {
        state.answers.forEach((generation, positions) -> {
            if (areAppliedOrWatch(state, generation, positions)) {
                state.active.add(generation);
            }
        });
        state.answers.keySet().removeAll(state.active);
        if (isActive(state)) {
            endRequest(state);
            leaveWindow(state);
            notifyWatchers(state);
            List<Waiter> waiters = List.copyOf(state.waiters);
            state.waiters.clear();
            waiters.forEach(Waiter::active);
        }
    }

    /**
     * Returns whether routers have applied all the positions. If not, registers the interest to be examined again when
     * the first missing position is applied.
     */
    private boolean areAppliedOrWatch(State state, int generation, List<Position> positions) {
        for (Position position : positions) {
            if (!applied.covers(generation, position.partition(), position.offset())) {
                unapplied
                        .computeIfAbsent(
                                new AppliedPositions.Partition(generation, position.partition()),
                                absent -> new Deadlines<>())
                        .put(state, position.offset());
                return false;
            }
        }
        return true;
    }
}
