package io.hereabouts.bridge.subscription;

import io.hereabouts.model.index.Deadlines;
import io.hereabouts.model.interest.EdgeId;
import io.hereabouts.model.interest.Interest;
import io.hereabouts.model.neighborhood.NeighborhoodId;
import io.hereabouts.model.topic.TopicFilter;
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
 *
 * <p>After a restart or for a new generation, plain interests that Kafka already has are not written again. They share
 * one {@linkplain #requestBarrier request for a barrier}.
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

    /** An interest that has holders. An edge can have a million of these, and nearly all are active. */
    private static final class State {
        final String descriptor;
        int holders;

        /** The interest's own request, or a shared request for a barrier. Null means that the interest is active. */
        @Nullable
        Request request;

        State(String descriptor) {
            this.descriptor = descriptor;
        }
    }

    /** The progress of an interest toward being active. */
    private static final class Request {
        final Interest interest;
        final String descriptor;
        final Set<Waiter> waiters = new LinkedHashSet<>(2);

        /** The tasks to run when the interest becomes active or is refused; see {@link #whenSettled}. */
        final Set<Runnable> watchers = new LinkedHashSet<>(2);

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

        Request(Interest interest, String descriptor) {
            this.interest = interest;
            this.descriptor = descriptor;
        }
    }

    private final EdgeId edge;
    private final Requests requests;
    private final AppliedPositions applied = new AppliedPositions();
    private final long retryMillis;
    private final Map<Interest, State> states = new HashMap<>();
    private final Map<Long, Request> requested = new HashMap<>();
    private final Deadlines<Request> retries = new Deadlines<>();

    /** For each partition of {@code filters}, the interests that wait for a router, ordered by the awaited offset. */
    private final Map<AppliedPositions.Partition, Deadlines<Request>> unapplied = new LinkedHashMap<>();

    private final Map<NeighborhoodId, Integer> interestsByNeighborhood = new HashMap<>();
    private final KnownGroups groups = new KnownGroups();
    private final RequestWindows windows = new RequestWindows();

    /**
     * The requests that have been waiting for space in their user's {@linkplain RequestWindows window}, and may now be
     * sent.
     */
    private final List<Interest> admitted = new ArrayList<>();

    /** The interests that an earlier run of this edge has left in Kafka, and that have had no holder in this run. */
    private Set<Interest> inherited = new HashSet<>();

    private @Nullable Request barrierOfInherited;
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

    /** Takes ownership of the set of this edge's interests in Kafka. Must be called before any interest is acquired. */
    void inherit(Set<Interest> stored) {
        inherited = stored;
    }

    /**
     * Withdraws the {@linkplain #inherit inherited} interests that no restored session needs. Otherwise routers would
     * keep choosing this edge for shared subscription groups that have no member here.
     */
    public void withdrawStale() {
        for (Interest interest : inherited) {
            if (interest.isShared()) {
                // The group is remembered, because routers may keep choosing this edge for a while, and those
                // deliveries must be rerouted.
                groups.leave(interest.group());
            }
            requests.withdraw(interest);
        }
        inherited = new HashSet<>();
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
        State state = states.computeIfAbsent(interest, i -> new State(descriptor));
        if (state.holders++ == 0) {
            interestsByNeighborhood.merge(interest.neighborhood(), 1, Integer::sum);
            if (interest.isShared()) {
                groups.join(interest.group());
            }
            state.request = inherited.remove(interest) && isPlain(interest)
                    ? barrierOfInherited(now)
                    : new Request(interest, descriptor);
        }
        Request request = openRequest(interest);
        if (waiter != null && request != null && !request.interest.equals(interest)) {
            // A waiter never joins a shared request, where a later renewal of its interest would leave it behind.
            renew(interest, now);
            request = openRequest(interest);
        }
        if (request == null) {
            if (waiter != null) {
                waiter.active();
            }
            return;
        }
        if (waiter != null) {
            request.waiters.add(waiter);
            if (retries.contains(request)) {
                retries.put(request, request.sentAt + retryMillis);
            }
        }
        lastTime = now;
        String user = waiter == null ? null : waiter.user();
        // If the interest's request is still waiting for space in another user's window (see RequestWindows), it moves
        // to the window of this holder's user. It then does not wait behind the other user's requests.
        if (request.requestId == 0 && (state.holders == 1 || !Objects.equals(user, request.user))) {
            leaveWindow(request);
            request.user = user;
            if (user == null || windows.add(user, interest)) {
                send(request, now);
            }
        }
    }

    private static boolean isPlain(Interest interest) {
        return interest.isDirect() && interest.neighborhood().isEverywhere();
    }

    private Request barrierOfInherited(long now) {
        if (barrierOfInherited == null) {
            barrierOfInherited = requestBarrier(now);
        }
        return barrierOfInherited;
    }

    /**
     * Requests a temporary plain interest that no publication matches. All plain interests are in one partition of
     * {@code interests}, so when the temporary interest is active, all plain interests before it are active too.
     */
    private Request requestBarrier(long now) {
        TopicFilter unique = TopicFilter.parse(SystemTopics.ACCESS + "/" + lastRequestId);
        Request barrier = new Request(new Interest(NeighborhoodId.EVERYWHERE, unique, edge), "");
        send(barrier, now);
        return barrier;
    }

    /** Returns the request that an interest waits for; null if the interest is active or has no holder. */
    private @Nullable Request openRequest(Interest interest) {
        State state = states.get(interest);
        return state == null || state.request == null || isActive(state.request) ? null : state.request;
    }

    /**
     * Sends the requests for interests that were waiting for their user's {@linkplain RequestWindows window}, and have
     * got space in it since the last call. {@link #leaveWindow} does not send them itself, because it would then send
     * the waiting requests of a client that is just being removed.
     */
    private void sendAdmitted() {
        for (Interest interest : admitted) {
            Request request = openRequest(interest);
            if (request != null && request.requestId == 0) {
                send(request, lastTime);
            }
        }
        admitted.clear();
    }

    private void leaveWindow(Request request) {
        if (request.user != null) {
            windows.remove(request.user, request.interest).ifPresent(admitted::add);
            request.user = null;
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
        Request request = state.request;
        if (request != null && waiter != null) {
            request.waiters.remove(waiter);
        }
        if (--state.holders == 0) {
            states.remove(interest);
            interestsByNeighborhood.computeIfPresent(
                    interest.neighborhood(), (id, count) -> count == 1 ? null : count - 1);
            if (interest.isShared()) {
                groups.leave(interest.group());
            }
            if (request != null && request.interest.equals(interest)) {
                endRequest(request);
                notifyWatchers(request);
                leaveWindow(request);
            }
            requests.withdraw(interest);
        }
    }

    /** Requests an interest again, and discards the earlier answers. Does nothing if the interest has no holder. */
    void renew(Interest interest, long now) {
        State state = states.get(interest);
        if (state == null) {
            return;
        }
        if (state.request == null || !state.request.interest.equals(interest)) {
            state.request = new Request(interest, state.descriptor);
        }
        Request request = state.request;
        endRequest(request);
        request.requestId = 0;
        request.answers.clear();
        request.active.clear();
        send(request, now);
    }

    /** Sets the generations in which interests must be active. Requests each interest that is not active in all. */
    public void generations(List<Integer> wanted, long now) {
        if (!generations.containsAll(wanted)) {
            requestActiveInterests(now);
        }
        generations = List.copyOf(wanted);
        applied.retain(generations);
        unapplied.keySet().removeIf(partition -> !generations.contains(partition.generation()));
        for (Request request : List.copyOf(requested.values())) {
            request.answers.keySet().retainAll(generations);
            request.active.retainAll(generations);
            request.pauseMillis = retryMillis;
            if (retries.contains(request)) {
                retries.put(request, request.sentAt + retryMillis);
                activateIfApplied(request);
            }
        }
        sendAdmitted();
    }

    /** Requests the active interests again, because a generation is about to be added. */
    private void requestActiveInterests(long now) {
        barrierOfInherited = null;
        Request barrier = null;
        for (Map.Entry<Interest, State> each : states.entrySet()) {
            State state = each.getValue();
            if (state.request != null && !isActive(state.request)) {
                continue;
            }
            if (isPlain(each.getKey())) {
                barrier = barrier == null ? requestBarrier(now) : barrier;
                state.request = barrier;
            } else {
                state.request = new Request(each.getKey(), state.descriptor);
                send(state.request, now);
            }
            state.request.active.addAll(generations);
        }
    }

    /**
     * Returns whether a new generation has caught up with the others: every interest that is active in all other
     * generations is also active in this one.
     */
    public boolean areActiveIn(int generation) {
        return generations.contains(generation)
                && requested.values().stream()
                        .allMatch(request -> request.active.contains(generation)
                                || !generations.stream().allMatch(g -> g == generation || request.active.contains(g)));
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
        Request request = requested.get(requestId);
        if (request == null || !generations.contains(generation)) {
            return;
        }
        boolean isTemporary = reasonCode == ReasonCode.SERVER_UNAVAILABLE;
        request.refused = reasonCode != ReasonCode.SUCCESS && !isTemporary;
        if (request.refused) {
            notifyWatchers(request);
        }
        if (reasonCode != ReasonCode.SUCCESS) {
            leaveWindow(request);
            List<Waiter> waiters = List.copyOf(request.waiters);
            request.waiters.clear();
            // A SUBACK cannot have the reason code Server unavailable.
            waiters.forEach(w -> w.refused(isTemporary ? ReasonCode.QUOTA_EXCEEDED : reasonCode, reason));
            return;
        }
        List<Position> positions = offsets.entrySet().stream()
                .map(each -> new Position(each.getKey(), each.getValue()))
                .toList();
        // If a retry for a direct interest gets a second answer, the first answer is kept. Each answer names a barrier
        // at a later offset of "filters", and a lagging router might never reach the latest one.
        request.answers.merge(
                generation,
                positions,
                (earlier, later) ->
                        request.interest.isDirect() && sumOfOffsets(earlier) < sumOfOffsets(later) ? earlier : later);
        activateIfApplied(request);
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
        retries.takeDue(now, request -> {
            request.pauseMillis =
                    request.waiters.isEmpty() ? Math.min(2 * request.pauseMillis, LONGEST_PAUSE_MILLIS) : retryMillis;
            send(request, now);
        });
    }

    /** Describes why an interest is not active yet. Returns "nothing" if it is active. */
    String waitingFor(Interest interest) {
        Request request = openRequest(interest);
        if (request == null) {
            return "nothing";
        }
        return generations.stream()
                .filter(generation -> !request.active.contains(generation))
                .map(generation -> waitingFor(generation, request.answers.get(generation)))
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
        Request request = requested.get(requestId);
        return request == null ? null : request.interest.neighborhood();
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
        Request request = openRequest(interest);
        return request == null || request.refused;
    }

    /**
     * Runs the task once, when an interest that is not {@linkplain #isSettled settled} yet becomes settled. A task that
     * equals an already registered task is ignored.
     */
    void whenSettled(Interest interest, Runnable task) {
        Objects.requireNonNull(openRequest(interest)).watchers.add(task);
    }

    private static void notifyWatchers(Request request) {
        request.watchers.forEach(Runnable::run);
        request.watchers.clear();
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

    boolean isActive(Interest interest) {
        return contains(interest) && openRequest(interest) == null;
    }

    private boolean isActive(Request request) {
        return request.active.containsAll(generations);
    }

    private void send(Request request, long now) {
        // A retried request for an interest keeps its id. Otherwise every answer of a slow resolver would refer to an
        // outdated id.
        if (request.requestId == 0) {
            request.requestId = ++lastRequestId;
            request.pauseMillis = retryMillis;
            requested.put(request.requestId, request);
        }
        request.sentAt = now;
        retries.put(request, now + request.pauseMillis);
        requests.request(request.interest, request.descriptor, request.requestId, request.user);
    }

    private void endRequest(Request request) {
        if (requested.remove(request.requestId) != null) {
            retries.remove(request);
            unapplied.values().forEach(waiting -> waiting.remove(request));
            requests.ended(request.interest, request.requestId);
        }
    }

    private void activateIfApplied(Request request) {
        request.answers.forEach((generation, positions) -> {
            if (areAppliedOrWatch(request, generation, positions)) {
                request.active.add(generation);
            }
        });
        request.answers.keySet().removeAll(request.active);
        if (isActive(request)) {
            endRequest(request);
            State state = states.get(request.interest);
            if (state == null) {
                // Only the temporary interest of a barrier has no holder.
                requests.withdraw(request.interest);
            } else {
                state.request = null;
            }
            leaveWindow(request);
            notifyWatchers(request);
            List<Waiter> waiters = List.copyOf(request.waiters);
            request.waiters.clear();
            waiters.forEach(Waiter::active);
        }
    }

    /**
     * Returns whether routers have applied all the positions. If not, registers the interest to be examined again when
     * the first missing position is applied.
     */
    private boolean areAppliedOrWatch(Request request, int generation, List<Position> positions) {
        for (Position position : positions) {
            if (!applied.covers(generation, position.partition(), position.offset())) {
                unapplied
                        .computeIfAbsent(
                                new AppliedPositions.Partition(generation, position.partition()),
                                absent -> new Deadlines<>())
                        .put(request, position.offset());
                return false;
            }
        }
        return true;
    }
}
