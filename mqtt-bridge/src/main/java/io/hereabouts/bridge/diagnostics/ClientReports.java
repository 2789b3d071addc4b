package io.hereabouts.bridge.diagnostics;

import io.hereabouts.bridge.delivery.Outboxes;
import io.hereabouts.bridge.runtime.EdgeLoop;
import io.hereabouts.bridge.runtime.Futures;
import io.hereabouts.bridge.runtime.SessionTable;
import io.hereabouts.bridge.subscription.Subscription;
import io.hereabouts.bridge.subscription.Subscriptions;
import java.time.Duration;
import java.util.List;
import java.util.Optional;

/** Reports what an edge knows of its clients. Thread-safe. */
public final class ClientReports {

    private static final Duration TIMEOUT = Duration.ofSeconds(5);

    private final EdgeLoop loop;
    private final SessionTable sessions;
    private final Subscriptions subscriptions;
    private final Outboxes outboxes;

    public ClientReports(EdgeLoop loop, SessionTable sessions, Subscriptions subscriptions, Outboxes outboxes) {
        this.loop = loop;
        this.sessions = sessions;
        this.subscriptions = subscriptions;
        this.outboxes = outboxes;
    }

    /**
     * The report on a client; empty if it is not connected here and has no subscription.
     *
     * @throws IllegalStateException if the edge's thread does not answer within 5 s
     */
    public Optional<ClientReport> of(String client) {
        return Futures.await(loop.submit(() -> report(client)), TIMEOUT, "look up a client");
    }

    /** The checks of a publication for each of the client's subscriptions, named as {@link Explanation} does. */
    List<Explanation.Path> check(String client, Probe probe) {
        return Futures.await(
                loop.submit(() -> subscriptions.table().ofClient(client).stream()
                        .filter(Subscription::isRouted)
                        .map(each -> new Explanation.Path(
                                Explanation.name(each, subscriptions.edge()),
                                probe.check(
                                        each,
                                        subscriptions.table(),
                                        outboxes.fanOut().events())))
                        .toList()),
                TIMEOUT,
                "check a publication");
    }

    private Optional<ClientReport> report(String client) {
        List<ClientReport.Served> served = subscriptions.table().ofClient(client).stream()
                .map(s -> new ClientReport.Served(s, subscriptions.waitingFor(s)))
                .toList();
        boolean connected = sessions.isConnected(client);
        return served.isEmpty() && !connected
                ? Optional.empty()
                : Optional.of(new ClientReport(
                        client, connected, served, outboxes.backlog(client), outboxes.lastDrop(client)));
    }
}
