package io.hereabouts.bridge.session;

import io.hereabouts.bridge.runtime.Peers;
import io.hereabouts.cluster.session.StoredClaim;
import io.hereabouts.schemas.kafka.SessionKey;
import java.util.List;
import java.util.concurrent.Executor;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Applies the records of the Kafka topic {@code sessions}. A checkpoint of this edge completes a commit, and a record
 * about a client may allow the next step for that client. Performs no I/O. Confined to the edge loop.
 */
final class SessionReader {

    private static final Logger LOG = LoggerFactory.getLogger(SessionReader.class);
    private static final int CLIENTS_PER_TASK = 50_000;

    private final Peers peers;
    private final OwnClaims claims;
    private final SessionCoordinator coordinator;
    private final SessionWriter writer;
    private final Rounds rounds;
    private final HeldInterests held;
    private final SessionTransfer transfer;
    private final SessionBudget budget;

    SessionReader(
            Peers peers,
            OwnClaims claims,
            SessionCoordinator coordinator,
            SessionWriter writer,
            Rounds rounds,
            HeldInterests held,
            SessionTransfer transfer,
            SessionBudget budget) {
        this.peers = peers;
        this.claims = claims;
        this.coordinator = coordinator;
        this.writer = writer;
        this.rounds = rounds;
        this.held = held;
        this.transfer = transfer;
        this.budget = budget;
    }

    /**
     * Restores the sessions that this edge had before its restart. Must be called before any client connects and before
     * {@link #read}, and after the {@link SessionStore} has been read to its end.
     *
     * @param loop runs the batches of sessions in order, so that a large edge does not appear to be stuck
     */
    void recover(Executor loop) {
        List<String> clients = List.copyOf(peers.registry().clients());
        for (int from = 0; from < clients.size(); from += CLIENTS_PER_TASK) {
            int to = Math.min(clients.size(), from + CLIENTS_PER_TASK);
            List<String> batch = clients.subList(from, to);
            loop.execute(() -> {
                batch.forEach(this::recover);
                if (clients.size() > CLIENTS_PER_TASK) {
                    LOG.info("Loaded {} of {} stored sessions", to, clients.size());
                }
            });
        }
        writer.schedule();
    }

    private void recover(String client) {
        peers.registry().records(client).forEach(claim -> budget.count(claim, SessionKey.CLAIM, 1));
        coordinator.recover(client);
    }

    void read(ConsumerRecord<byte[], byte[]> record) {
        SessionKey key =
                peers.registry().apply(record, claims::deduplicate, budget).orElse(null);
        if (key == null) {
            return;
        }
        if (key.isCheckpoint()) {
            peers.heard(key.claim());
            if (key.claim().equals(peers.self().value())) {
                writer.confirmed(peers.checkpoint(peers.self().value()).orElse(null), rounds::ended);
            } else if (!peers.isResponsive(key.claim())) {
                coordinator.advanceAcquiring();
            }
            return;
        }
        // A zombie edge may have written parts of a session after the new owner deleted the zombie's claim. Nobody else
        // would delete these records, so they are deleted here.
        if ((record.value() != null || key.part().equals(SessionKey.CLAIM))
                && peers.registry().unreadable(key.client()).isEmpty()) {
            peers.registry()
                    .find(key.client(), key.claim())
                    .filter(StoredClaim::isOrphan)
                    .ifPresent(
                            orphan -> (record.value() == null ? orphan.keys() : List.of(key)).forEach(writer::delete));
        }
        coordinator.advance(key.client());
        held.update(key.client());
        transfer.changed(key.client());
    }
}
