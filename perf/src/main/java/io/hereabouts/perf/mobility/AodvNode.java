package io.hereabouts.perf.mobility;

import java.util.ArrayList;
import java.util.BitSet;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * A simulated node that routes by AODV (RFC 3561), which is the baseline in the MFT-PubSub paper. There are no brokers:
 * each publisher knows all subscriptions, and sends a separate copy to each subscriber.
 *
 * <p>The node uses the RFC's default parameters, and link-layer feedback in place of HELLO messages. It implements
 * neither expanding ring search nor local repair.
 */
final class AodvNode extends Station {
    private static final double ACTIVE_ROUTE_SECONDS = 3;
    private static final double NET_TRAVERSAL_SECONDS = 2.8;
    private static final double JITTER_SECONDS = 0.01;
    private static final int RREQ_RETRIES = 2;
    private static final int RREQ_RATE_LIMIT = 10;
    private static final int NET_DIAMETER = 35;
    private static final int RREQ_BYTES = 24;
    private static final int RREP_BYTES = 20;
    private static final int ADDRESS_BYTES = 8;

    /**
     * A route request (RREQ). The origin increments its sequence number for each request, so that number also serves as
     * the RREQ ID.
     */
    private record Request(int origin, int originSequence, int destination, int destinationSequence, int hops) {}

    private record Reply(int origin, int destination, int sequence, int hops) {}

    private record RouteError(Map<Integer, Integer> sequences) {}

    private record Data(int destination, int publication, int hops) {}

    private static final class Route {
        int next;
        int hops;
        int sequence;
        double validUntil;

        /** True if a neighbor uses this route through this node, and so needs a route error when the route breaks. */
        boolean hasPrecursor;
    }

    private final Map<Integer, Route> routes = new TreeMap<>();
    private final Map<Integer, BitSet> seenRequests = new HashMap<>();

    /** The data packets that wait for a route discovery to finish, by destination. */
    private final Map<Integer, List<Data>> waiting = new HashMap<>();

    private int sequence;
    private double requestAt;

    AodvNode(int number, Simulation simulation) {
        super(number, simulation);
        simulation.subscribed(number);
    }

    @Override
    void publish(int publication) {
        simulation
                .setup
                .subscribers()
                .filter(each -> simulation.wants(each, publication))
                .forEach(each -> originate(new Data(each, publication, 0)));
    }

    private void originate(Data data) {
        if (isValid(route(data.destination))) {
            forward(data);
        } else if (waiting.containsKey(data.destination)) {
            waiting.get(data.destination).add(data);
        } else {
            List<Data> queue = new ArrayList<>(List.of(data));
            waiting.put(data.destination, queue);
            discover(data.destination, queue, 0);
        }
    }

    @SuppressWarnings("ReferenceEquality") // the same discovery
    private void discover(int destination, List<Data> queue, int retries) {
        if (waiting.get(destination) != queue) {
            return;
        }
        if (retries > RREQ_RETRIES) {
            waiting.remove(destination);
            return;
        }
        requestAt = Math.max(now(), requestAt + 1.0 / RREQ_RATE_LIMIT);
        simulation.schedule.after(requestAt - now(), () -> {
            broadcast(new Request(number, ++sequence, destination, route(destination).sequence, 0), RREQ_BYTES);
            simulation.schedule.after(
                    NET_TRAVERSAL_SECONDS * (1 << retries), () -> discover(destination, queue, retries + 1));
        });
    }

    @Override
    void received(int from, Object message, double milliwatts) {
        switch (message) {
            case Request request -> requested(from, request);
            case Reply reply -> {
                learn(reply.destination, from, reply.hops + 1, reply.sequence);
                if (reply.origin != number && reply.hops < NET_DIAMETER && isValid(route(reply.origin))) {
                    route(reply.destination).hasPrecursor = true;
                    send(
                            route(reply.origin).next,
                            new Reply(reply.origin, reply.destination, reply.sequence, reply.hops + 1),
                            RREP_BYTES);
                }
            }
            case RouteError error -> invalidate(from, error.sequences::get);
            case Data data when data.destination == number -> simulation.delivered(number, data.publication);
            case Data data
            when isValid(route(data.destination)) -> {
                route(data.destination).hasPrecursor = true;
                forward(data);
            }
            case Data data ->
                broadcast(
                        new RouteError(Map.of(data.destination, route(data.destination).sequence)), 2 * ADDRESS_BYTES);
            default -> {}
        }
    }

    private void requested(int from, Request request) {
        BitSet seen = seenRequests.computeIfAbsent(request.origin, none -> new BitSet());
        if (request.origin == number || seen.get(request.originSequence)) {
            return;
        }
        seen.set(request.originSequence);
        learn(request.origin, from, request.hops + 1, request.originSequence);
        Route known = route(request.destination);
        if (request.destination == number) {
            sequence = Math.max(sequence, request.destinationSequence);
            send(from, new Reply(request.origin, number, sequence, 0), RREP_BYTES);
        } else if (isValid(known) && known.sequence >= request.destinationSequence && known.next != from) {
            known.hasPrecursor = true;
            send(from, new Reply(request.origin, request.destination, known.sequence, known.hops), RREP_BYTES);
        } else {
            Request further = new Request(
                    request.origin,
                    request.originSequence,
                    request.destination,
                    Math.max(known.sequence, request.destinationSequence),
                    request.hops + 1);
            simulation.schedule.after(
                    simulation.schedule.random.nextDouble(JITTER_SECONDS), () -> broadcast(further, RREQ_BYTES));
        }
    }

    private void learn(int destination, int next, int hops, int newSequence) {
        Route route = route(destination);
        if (newSequence > route.sequence || (newSequence == route.sequence && (!isValid(route) || hops < route.hops))) {
            route.next = next;
            route.hops = hops;
            route.sequence = newSequence;
            route.validUntil = now() + 2 * ACTIVE_ROUTE_SECONDS;
            Objects.requireNonNullElse(waiting.remove(destination), List.<Data>of())
                    .forEach(this::forward);
        }
    }

    private void forward(Data data) {
        Route route = route(data.destination);
        route.validUntil = Math.max(route.validUntil, now() + ACTIVE_ROUTE_SECONDS);
        if (data.hops < NET_DIAMETER) {
            send(
                    route.next,
                    new Data(data.destination, data.publication, data.hops + 1),
                    ADDRESS_BYTES + Setup.PAYLOAD_BYTES);
        }
    }

    /**
     * Invalidates the routes through the unreachable neighbor. A publisher retries its own packets on a new route, but
     * packets that this node was only forwarding are lost.
     */
    @Override
    void failed(int to, List<Object> unconfirmed) {
        invalidate(to, destination -> route(destination).sequence + 1);
        for (Object message : unconfirmed) {
            if (message instanceof Data data && data.hops == 1) {
                originate(new Data(data.destination, data.publication, 0));
            }
        }
    }

    /**
     * Invalidates the routes through a neighbor, and broadcasts a route error for those that other nodes use.
     *
     * @param sequences maps a destination to its new sequence number, or to null if it is still reachable
     */
    private void invalidate(int next, Function<Integer, @Nullable Integer> sequences) {
        Map<Integer, Integer> lost = new TreeMap<>();
        routes.forEach((destination, route) -> {
            Integer newSequence = isValid(route) && route.next == next ? sequences.apply(destination) : null;
            if (newSequence != null) {
                route.validUntil = 0;
                route.sequence = Math.max(route.sequence, newSequence);
                if (route.hasPrecursor) {
                    lost.put(destination, route.sequence);
                }
                route.hasPrecursor = false;
            }
        });
        if (!lost.isEmpty()) {
            broadcast(new RouteError(lost), (1 + lost.size()) * ADDRESS_BYTES);
        }
    }

    private Route route(int destination) {
        return routes.computeIfAbsent(destination, none -> new Route());
    }

    private boolean isValid(Route route) {
        return route.validUntil > now();
    }

    private double now() {
        return simulation.schedule.now();
    }
}
