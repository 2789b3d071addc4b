package io.hereabouts.bridge.session;

import io.hereabouts.bridge.runtime.ClientTable;
import io.hereabouts.bridge.subscription.SubscriptionService;
import io.hereabouts.bridge.will.Wills;
import java.util.concurrent.CompletableFuture;

/** Lets subscriptions query and store the sessions that they belong to. Confined to the edge loop. */
final class SessionStorage implements SubscriptionService.Storage {

    private final OwnClaims claims;
    private final ClientTable table;
    private final Wills wills;
    private final SessionWriter writer;

    SessionStorage(OwnClaims claims, ClientTable table, Wills wills, SessionWriter writer) {
        this.claims = claims;
        this.table = table;
        this.wills = wills;
        this.writer = writer;
    }

    @Override
    public boolean isCurrent(String client, long connection) {
        return table.of(client).isCurrent(connection);
    }

    @Override
    public boolean isPersistent(String client) {
        return claims.session(client).filter(Session::isPersistent).isPresent()
                || !wills.of(client).isEmpty();
    }

    @Override
    public CompletableFuture<Void> store(String client) {
        OwnClaim own = claims.get(client);
        if (own == null) {
            return CompletableFuture.completedFuture(null);
        }
        writer.changed(own);
        return own.written.nextWrite();
    }
}
