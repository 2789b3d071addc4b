package io.hereabouts.bridge;

import io.hereabouts.bridge.config.EdgeConfig;
import io.hereabouts.bridge.delivery.DeliveryInterceptor;
import io.hereabouts.bridge.delivery.DeliveryLog;
import io.hereabouts.bridge.delivery.FanOut;
import io.hereabouts.bridge.location.ClientLocations;
import io.hereabouts.bridge.outbox.DeliveryDispatcher;
import io.hereabouts.bridge.outbox.Outboxes;
import io.hereabouts.bridge.runtime.ClientTable;
import io.hereabouts.bridge.runtime.CpuQuotas;
import io.hereabouts.bridge.runtime.EdgeLoop;
import io.hereabouts.bridge.runtime.EdgeMetrics;
import io.hereabouts.bridge.shared.SharedSubscriptions;
import io.hereabouts.bridge.subscription.Activations;
import io.hereabouts.bridge.subscription.Interests;
import io.hereabouts.bridge.subscription.SubscriptionTable;
import io.hereabouts.bridge.subscription.Subscriptions;
import java.util.List;
import java.util.function.BiFunction;
import java.util.stream.Stream;

/**
 * The subscribers of an edge: their subscriptions, the matching of deliveries against these subscriptions, and the
 * outboxes in which the copies wait. Subscribers ask for messages through {@link Interests}, and get them from a
 * {@link DeliveryLog}, so they work alike on Kafka and on a journal. The parts are confined to the edge loop.
 */
public final class Subscribers {

    final ClientTable clients;
    final Interests interests;
    final Subscriptions subscriptions;
    final Activations activations;
    final SharedSubscriptions shared;

    private final EdgeMetrics metrics;
    private final DeliveryLog log;
    private final FanOut fanOut;
    private final Outboxes outboxes;

    /**
     * Wires the parts, and registers their timer and their gauges.
     *
     * @param sharing creates the shared subscriptions, which only an ordinary edge can reroute
     */
    public Subscribers(
            EdgeConfig config,
            EdgeLoop loop,
            EdgeMetrics metrics,
            Interests interests,
            DeliveryLog log,
            BiFunction<Subscriptions, FanOut, SharedSubscriptions> sharing) {
        this.metrics = metrics;
        this.interests = interests;
        this.log = log;
        this.clients =
                new ClientTable(new ClientLocations(config.edgeSettings().locationMaxAge()), config.sessionBytes());
        this.subscriptions = new Subscriptions(interests, clients);
        this.activations = new Activations(interests, subscriptions, clients);
        this.fanOut = new FanOut(subscriptions.table(), clients, metrics, new CpuQuotas(), config.names());
        this.shared = sharing.apply(subscriptions, fanOut);
        this.outboxes = new Outboxes(config, metrics, loop.clock(), log, clients, fanOut, shared);

        loop.every(EdgeLoop.TICK, outboxes::retry);
        metrics.gauge("hereabouts.edge.session.bytes", clients.memory()::used);
        metrics.gauge("hereabouts.edge.session.limit.bytes", config::sessionBytes);
        metrics.sampledGauge(loop, "hereabouts.edge.in.flight", outboxes::inFlight);
        metrics.sampledGauge(loop, "hereabouts.edge.queued", outboxes::waiting);
        metrics.sampledGauge(loop, "hereabouts.edge.pending.bytes", outboxes::bufferedBytes);
        metrics.sampledGauge(loop, "hereabouts.edge.tracks.bytes", fanOut.events()::bytes);
    }

    /**
     * Creates the dispatcher that passes the log's deliveries to these subscribers. Call this method only once.
     *
     * @param interceptors act on each delivery before the shared subscriptions do
     */
    public DeliveryDispatcher dispatchFrom(DeliveryDispatcher.Start start, List<DeliveryInterceptor> interceptors) {
        var all = Stream.concat(interceptors.stream(), Stream.of(shared)).toList();
        return new DeliveryDispatcher(
                clients, subscriptions, activations, interests.routers(), fanOut, outboxes, metrics, log, all, start);
    }

    public SubscriptionTable table() {
        return subscriptions.table();
    }

    public ClientTable clients() {
        return clients;
    }

    public FanOut fanOut() {
        return fanOut;
    }

    public Outboxes outboxes() {
        return outboxes;
    }
}
