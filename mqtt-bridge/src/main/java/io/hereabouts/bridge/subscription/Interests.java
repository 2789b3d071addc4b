package io.hereabouts.bridge.subscription;

import io.hereabouts.model.index.Deadlines;
import io.hereabouts.model.interest.Group;
import io.hereabouts.model.interest.Interest;
import io.hereabouts.model.neighborhood.NeighborhoodId;
import io.hereabouts.schemas.mqtt.ReasonCode;
import java.util.ArrayList;
import java.util.Collections;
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
 * Counts the holders of each interest of this edge. The first holder causes a request to the resolvers, and the release
 * by the last holder withdraws the interest.
 *
 * <p>A request is retried until the interest is active: the resolver of each generation has answered, and routers have
 * applied every position in that answer. Progress of a router wakes only the interests that wait for it.
 * Time is an argument in milliseconds. Confined to the edge loop.
 */
final class Interests {

    /** Is notified once, when an interest is active or refused. It may call methods of {@link Interests}. */
    interface Waiter {
        /** The user who waits for the interest; null without a security file. */
        @Nullable
        String user();

        void active();

        void refused(ReasonCode reasonCode, String reason);
    }

    /** The maximum backoff between retries of a request for which no SUBSCRIBE is waiting. */
    private static final long LONGEST_PAUSE_MILLIS = 60_000;

    /** A partition of the filters and an offset in it. */
    record Position(int partition, long offset) {}

    private static final class State {
        final Interest interest;
        final String descriptor;
        final Set<Waiter> waiters = new LinkedHashSet<>(2);

        /** The tasks of {@link #whenSettled}. */
        final Set<Runnable> watchers = new LinkedHashSet<>(2);

        int holders;
        long requestId;
        long sentAt;
        long pauseMillis;
        boolean refused;

        /** The user whose window has the request; null if the request is in no window. */
        @Nullable
        String user;

        /** By generation, the positions of the interest in {@code filters}, until the interest is active there. */
        final Map<Integer, List<Position>> answers = new HashMap<>(2);

        /** The generations in which the interest is active. */
        final Set<Integer> active = new HashSet<>(2);

        State(Interest interest, String descriptor) {
            this.interest = interest;
            this.descriptor = descriptor;
        }
    }

    private final Subscriptions.Requests requests;
    private final AppliedPositions applied;
    private final long retryMillis;
    private final Map<Interest, State> states = new HashMap<>();
    private final Map<Long, State> requested = new HashMap<>();
    private final Deadlines<State> retries = new Deadlines<>();

    /** By partition of {@code filters}, the interests that wait for routers to apply an offset. */
    private final Map<AppliedPositions.Partition, Deadlines<State>> unapplied = new LinkedHashMap<>();

    private final Map<NeighborhoodId, Integer> interestsByNeighborhood = new HashMap<>();
    private final Map<Long, Group> groups = new HashMap<>();
    private final RequestWindows windows = new RequestWindows();

    /** The requests that have moved up into a window, and are not sent yet. */
    private final List<Interest> admitted = new ArrayList<>();

    private List<Integer> generations;
    private long lastRequestId;

    /** The time of the last tick or request, for the methods that are not told the time. */
    private long lastTime;

    /** @param firstRequestId the start of the request ids, which must differ from those of earlier runs */
    Interests(
            Subscriptions.Requests requests,
            AppliedPositions applied,
            List<Integer> generations,
            long retryMillis,
            long firstRequestId) {
        this.requests = requests;
        this.applied = applied;
        this.generations = List.copyOf(generations);
        this.retryMillis = retryMillis;
        this.lastRequestId = firstRequestId;
    }

    /** Adds a holder to an interest. The waiter, if any, is notified when the interest is active, possibly at once. */
    void acquire(Interest interest, String descriptor, long now, @Nullable Waiter waiter) {
        State state = states.computeIfAbsent(interest, i -> new State(interest, descriptor));
        if (state.holders == 0) {
            interestsByNeighborhood.merge(interest.neighborhood(), 1, Integer::sum);
        }
        if (state.holders++ == 0 && interest.isShared()) {
            groups.put(interest.group().handle(), interest.group());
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
        // An unsent request moves to this holder's window, so that it does not wait behind another user's requests.
        if (state.holders == 1 || (state.requestId == 0 && !Objects.equals(user, state.user))) {
            leaveWindow(state);
            state.user = user;
            if (user == null || windows.add(user, interest)) {
                send(state, now);
            }
        }
    }

    /**
     * Sends the requests that have moved up into a window. {@link #leaveWindow} does not send them itself, because it
     * would send a client's waiting requests while that client is being removed.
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

    /** Removes a holder and its waiter. The interest is withdrawn when its last holder is removed. */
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
                groups.remove(interest.group().handle());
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

    /** Sets the generations in which interests must be active, and requests the interests that are not. */
    void generations(List<Integer> wanted, long now) {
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

    /** Whether every interest that is active in all other generations is also active in this generation. */
    boolean areActiveIn(int generation) {
        return states.values().stream()
                .allMatch(state -> state.active.contains(generation)
                        || !generations.stream().allMatch(g -> g == generation || state.active.contains(g)));
    }

    /** Processes the answer from the resolver of a generation. */
    void resolved(long requestId, int generation, ReasonCode reasonCode, String reason, List<Position> positions) {
        State state = requested.get(requestId);
        if (state == null || !generations.contains(generation)) {
            return;
        }
        state.refused = reasonCode != ReasonCode.SUCCESS;
        if (state.refused) {
            leaveWindow(state);
            notifyWatchers(state);
            List<Waiter> waiters = List.copyOf(state.waiters);
            state.waiters.clear();
            waiters.forEach(w -> w.refused(reasonCode, reason));
            return;
        }
        // Each retry of a direct interest gets a later barrier, which a lagging router might never reach in time.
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
    void appliedMoved() {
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
    void tick(long now) {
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

    /** The neighborhood that a request is about, as long as the request is open. */
    @Nullable
    NeighborhoodId requested(long requestId) {
        State state = requested.get(requestId);
        return state == null ? null : state.interest.neighborhood();
    }

    /** The neighborhoods of all interests, active or not. */
    Set<NeighborhoodId> neighborhoods() {
        return Set.copyOf(interestsByNeighborhood.keySet());
    }

    /** Whether there is nothing to wait for: the interest is active, or the resolver refuses it. */
    boolean isSettled(Interest interest) {
        State state = states.get(interest);
        return state == null || state.refused || isActive(state);
    }

    /**
     * Runs the task once, when an unsettled interest has {@linkplain #isSettled settled}. Equal tasks run only once.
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

    /** The groups of the shared interests, by their handles; a view. */
    Map<Long, Group> groups() {
        return Collections.unmodifiableMap(groups);
    }

    int size() {
        return states.size();
    }

    int waiting() {
        return requested.size();
    }

    private boolean isActive(State state) {
        return state.active.containsAll(generations);
    }

    private void send(State state, long now) {
        // A retry keeps its request id. Otherwise every answer of a slow resolver would arrive for an outdated id.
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
        requested.remove(state.requestId);
        retries.remove(state);
        unapplied.values().forEach(waiting -> waiting.remove(state));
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

    /** Returns true if all positions are applied. Otherwise the interest waits for the first one that is not. */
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
