package io.hereabouts.bridge.diagnostics;

import io.hereabouts.bridge.delivery.Outboxes;
import io.hereabouts.bridge.subscription.Subscription;
import java.util.List;
import java.util.Optional;

/**
 * What an edge knows of a client.
 *
 * @param subscriptions that it serves
 * @param lastDrop the last copy for it that this run of the edge has dropped
 */
public record ClientReport(
        String client,
        boolean connected,
        List<Served> subscriptions,
        Outboxes.Backlog backlog,
        Optional<Outboxes.Drop> lastDrop) {

    /**
     * One of its subscriptions.
     *
     * @param waitingFor what has to happen before routers send everything for it, in words; "nothing" if they do
     */
    public record Served(Subscription subscription, String waitingFor) {}
}
