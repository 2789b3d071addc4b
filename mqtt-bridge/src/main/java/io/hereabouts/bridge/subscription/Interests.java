package io.hereabouts.bridge.subscription;

import io.hereabouts.model.interest.Group;
import io.hereabouts.model.interest.Interest;
import io.hereabouts.model.neighborhood.NeighborhoodId;
import io.hereabouts.schemas.mqtt.ReasonCode;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * Counts the holders of each interest of this edge. The first holder causes a request to the resolvers, and the release
 * by the last holder withdraws the interest.
 *
 * <p>A request is retried until the interest is active: the resolver of each generation has answered, and routers have
 * applied every position in that answer. Time is an argument in milliseconds. Confined to the edge loop.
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
        final String descriptor;
        final List<Waiter> waiters = new ArrayList<>();
        int holders;
        long requestId;
        long sentAt;
        long pauseMillis;
        boolean refused;

        /** The user whose window has the request; null if the request is in no window. */
        @Nullable
        String user;

        /** By generation, the positions at which its resolver has written the interest. */
        final Map<Integer, List<Position>> answers = new HashMap<>();

        /** The generations in which the interest is active. */
        final Set<Integer> active = new HashSet<>();

        State(String descriptor) {
            this.descriptor = descriptor;
        }
    }

    private final Subscriptions.Requests requests;
    private final AppliedPositions applied;
    private final long retryMillis;
    private final Map<Interest, State> states = new HashMap<>();
    private final Map<Long, Interest> requested = new LinkedHashMap<>();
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
        State state = states.computeIfAbsent(interest, i -> new State(descriptor));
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
        }
        lastTime = now;
        String user = waiter == null ? null : waiter.user();
        // An unsent request moves to this holder's window, so that it does not wait behind another user's requests.
        if (state.holders == 1 || (state.requestId == 0 && !Objects.equals(user, state.user))) {
            leaveWindow(interest, state);
            state.user = user;
            if (user == null || windows.add(user, interest)) {
                send(interest, state, now);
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
                send(interest, state, lastTime);
            }
        }
        admitted.clear();
    }

    private void leaveWindow(Interest interest, State state) {
        if (state.user != null) {
            windows.remove(state.user, interest).ifPresent(admitted::add);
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
            if (interest.isShared()) {
                groups.remove(interest.group().handle());
            }
            requested.remove(state.requestId);
            requests.withdraw(interest);
            leaveWindow(interest, state);
        }
    }

    /** Requests an interest again that another process has withdrawn. Returns false if the interest has no holder. */
    boolean renew(Interest interest, long now) {
        State state = states.get(interest);
        if (state == null) {
            return false;
        }
        requested.remove(state.requestId);
        state.requestId = 0;
        state.answers.clear();
        state.active.clear();
        send(interest, state, now);
        return true;
    }

    /** Sets the generations in which interests must be active, and requests the interests that are not. */
    void generations(List<Integer> wanted, long now) {
        generations = List.copyOf(wanted);
        applied.retain(generations);
        states.forEach((interest, state) -> {
            state.answers.keySet().retainAll(generations);
            state.active.retainAll(generations);
            state.pauseMillis = retryMillis;
            if (!isActive(state) && !requested.containsKey(state.requestId)) {
                state.requestId = 0;
                send(interest, state, now);
            }
        });
        appliedMoved();
    }

    /** Whether every interest that is active in all other generations is also active in this generation. */
    boolean areActiveIn(int generation) {
        return states.values().stream()
                .allMatch(state -> state.active.contains(generation)
                        || !generations.stream().allMatch(g -> g == generation || state.active.contains(g)));
    }

    /** Processes the answer from the resolver of a generation. */
    void resolved(long requestId, int generation, ReasonCode reasonCode, String reason, List<Position> positions) {
        Interest interest = requested.get(requestId);
        State state = interest == null ? null : states.get(interest);
        if (state == null || !generations.contains(generation)) {
            return;
        }
        state.refused = reasonCode != ReasonCode.SUCCESS;
        if (state.refused) {
            leaveWindow(Objects.requireNonNull(interest), state);
            List<Waiter> waiters = List.copyOf(state.waiters);
            state.waiters.clear();
            waiters.forEach(w -> w.refused(reasonCode, reason));
            return;
        }
        state.answers.put(generation, positions);
        activateIfApplied(requestId, state);
    }

    /** Activates the interests that routers have now applied. Call it after {@link AppliedPositions} has advanced. */
    void appliedMoved() {
        for (Map.Entry<Long, Interest> entry : List.copyOf(requested.entrySet())) {
            State state = states.get(entry.getValue());
            if (state != null) {
                activateIfApplied(entry.getKey(), state);
            }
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
        for (Interest interest : List.copyOf(requested.values())) {
            State state = states.get(interest);
            if (state == null) {
                continue;
            }
            if (!state.waiters.isEmpty()) {
                state.pauseMillis = retryMillis;
            }
            if (now - state.sentAt >= state.pauseMillis) {
                send(interest, state, now);
                state.pauseMillis = Math.min(2 * state.pauseMillis, LONGEST_PAUSE_MILLIS);
            }
        }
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
        Interest interest = requested.get(requestId);
        return interest == null ? null : interest.neighborhood();
    }

    /** The neighborhoods of all interests, active or not. */
    Set<NeighborhoodId> neighborhoods() {
        return states.keySet().stream().map(Interest::neighborhood).collect(Collectors.toSet());
    }

    /** Whether there is nothing to wait for: the interest is active, or the resolver refuses it. */
    boolean isSettled(Interest interest) {
        State state = states.get(interest);
        return state == null || state.refused || isActive(state);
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

    private void send(Interest interest, State state, long now) {
        // A retry keeps its request id. Otherwise every answer of a slow resolver would arrive for an outdated id.
        if (state.requestId == 0) {
            state.requestId = ++lastRequestId;
            state.pauseMillis = retryMillis;
            requested.put(state.requestId, interest);
        }
        state.sentAt = now;
        requests.request(interest, state.descriptor, state.requestId, state.user);
    }

    private void activateIfApplied(long requestId, State state) {
        state.answers.forEach((generation, positions) -> {
            if (positions.stream().allMatch(p -> applied.covers(generation, p.partition(), p.offset()))) {
                state.active.add(generation);
            }
        });
        if (!isActive(state)) {
            return;
        }
        Optional.ofNullable(requested.remove(requestId)).ifPresent(interest -> leaveWindow(interest, state));
        List<Waiter> waiters = List.copyOf(state.waiters);
        state.waiters.clear();
        waiters.forEach(Waiter::active);
    }
}
