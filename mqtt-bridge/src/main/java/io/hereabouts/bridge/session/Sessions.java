package io.hereabouts.bridge.session;

import io.hereabouts.bridge.config.EdgeConfig;
import io.hereabouts.bridge.event.Events;
import io.hereabouts.bridge.outbox.DeliveryDispatcher;
import io.hereabouts.bridge.outbox.Outboxes;
import io.hereabouts.bridge.outbox.Parking;
import io.hereabouts.bridge.publish.PublicationLookup;
import io.hereabouts.bridge.runtime.ClientTable;
import io.hereabouts.bridge.runtime.EdgeLoop;
import io.hereabouts.bridge.runtime.EdgeMetrics;
import io.hereabouts.bridge.runtime.Peers;
import io.hereabouts.bridge.runtime.SessionListener;
import io.hereabouts.bridge.shared.SharedSubscriptions;
import io.hereabouts.bridge.subscription.Subscriptions;
import io.hereabouts.bridge.will.Wills;
import io.hereabouts.cluster.session.StoredSessions;
import java.time.Duration;
import java.time.InstantSource;
import java.util.List;
import java.util.concurrent.Executor;

/**
 * The session handling of one edge, without its threads and timers. Performs no I/O of its own, so
 * {@link SessionService} and a simulation run the same wiring. Confined to the edge loop once it is constructed.
 */
public final class Sessions {

    final OwnClaims claims;
    final Wills wills;
    final SessionWriter writer;
    final SessionTransfer transfer;
    final SessionCoordinator coordinator;
    final Rounds rounds;
    final SessionReader reader;
    final SessionStorage storage;
    final ClientDirectory directory;

    private final DeliveryDispatcher deliveries;

    /**
     * Wires the parts, each after the parts that it calls.
     *
     * @param loop runs tasks on the edge loop
     * @param clock the wall clock, for the times that are stored with sessions
     * @param monotonic the clock for timeouts
     * @param listeners are notified in this order
     */
    public Sessions(
            EdgeConfig config,
            Executor loop,
            InstantSource clock,
            InstantSource monotonic,
            EdgeMetrics metrics,
            SessionStore store,
            ClientTable table,
            Subscriptions subscriptions,
            DeliveryDispatcher deliveries,
            Outboxes outboxes,
            Events events,
            SharedSubscriptions shared,
            Wills.Publisher willPublisher,
            PublicationLookup lookup,
            List<SessionListener> listeners) {
        Peers peers = store.peers();
        StoredSessions registry = peers.registry();
        this.deliveries = deliveries;
        this.claims = new OwnClaims(peers, store.run(), clock);
        this.wills = new Wills(willPublisher, metrics, table.memory());
        var budget = new SessionBudget(peers.self(), table.memory());
        var held = new HeldInterests(peers, monotonic, subscriptions);
        var orphans = new OrphanedPages(peers.self(), store.run(), outboxes.orphans());
        var checkpoints = new Checkpoints(peers, store.run(), deliveries, outboxes, shared);
        var encoder = new SessionEncoder(table, subscriptions, deliveries, events, wills, registry);
        this.writer = new SessionWriter(
                loop, clock, store.openWriter(), claims, encoder, deliveries, outboxes, checkpoints, orphans, held);
        var lifecycle = new SessionLifecycle(
                peers,
                loop,
                clock,
                monotonic,
                metrics,
                table,
                subscriptions,
                deliveries,
                events,
                listeners,
                wills,
                lookup,
                writer,
                budget,
                config.maxExpirySeconds());
        var handOver = new HandOver(peers, monotonic, metrics, claims, lifecycle, wills, held, writer);
        Duration timeout = config.edgeSettings().publishTimeout();
        var connects = new Connects(
                claims,
                handOver,
                lifecycle,
                wills,
                budget,
                writer,
                registry,
                subscriptions,
                clock,
                monotonic,
                timeout,
                store::isDown);
        this.transfer = new SessionTransfer(registry, claims, writer, subscriptions.table(), deliveries, events);
        this.coordinator =
                new SessionCoordinator(claims, lifecycle, handOver, connects, transfer, orphans, table, metrics);
        var adoption = new Adoption(peers, clock, config.tuning().adoptAfter());
        var parking = new Parking(peers, deliveries, outboxes, writer::store);
        this.rounds = new Rounds(
                peers,
                coordinator,
                writer,
                checkpoints,
                adoption,
                parking,
                config.tuning().cleanUp());
        this.reader = new SessionReader(peers, claims, coordinator, writer, rounds, held, transfer, budget);
        this.storage = new SessionStorage(claims, table, wills, writer);
        this.directory = lifecycle.directory();
    }

    /** Handles timeouts, and lets restored sessions catch up. Must be called every {@link EdgeLoop#TICK}. */
    void tick() {
        coordinator.tick();
        deliveries.catchUp();
        deliveries.releaseWaitingFixes();
    }
}
