package io.hereabouts.bridge.session;

import io.hereabouts.bridge.outbox.OrphanedCopies;
import io.hereabouts.bridge.runtime.RunId;
import io.hereabouts.model.interest.EdgeId;
import io.hereabouts.schemas.avro.SessionClaim;
import io.hereabouts.schemas.avro.SessionCursor;
import io.hereabouts.schemas.kafka.SessionKey;
import io.hereabouts.schemas.kafka.TopicCatalogue;
import io.hereabouts.schemas.record.Framing;
import java.util.ArrayList;
import java.util.List;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Stores the pages of {@link OrphanedCopies} in the Kafka topic {@code sessions} until their copies have been passed to
 * other members of their groups, so that a crash loses none.
 *
 * <p>A page is stored as a claim and a cursor under a client id that begins with {@code $orphaned/}. The cursor has a
 * Session Expiry Interval of 0, so pages need no recovery of their own: the edge that recovers or adopts the claim ends
 * it like an expired session, and so passes the copies on. Confined to the edge loop.
 */
final class OrphanedPages {

    private static final Logger LOG = LoggerFactory.getLogger(OrphanedPages.class);

    private final EdgeId edge;
    private final String run;
    private final OrphanedCopies copies;

    OrphanedPages(EdgeId edge, RunId run, OrphanedCopies copies) {
        this.edge = edge;
        this.run = run.value();
        this.copies = copies;
    }

    /**
     * Returns the records of the pages that are new since the last call. In a commit, they must come before the
     * tombstones of the session that the copies came from.
     */
    List<SessionLog.Entry> takeRecords() {
        List<SessionLog.Entry> records = new ArrayList<>();
        copies.takeUnstored(edge).forEach((number, queue) -> {
            byte[] claim = Framing.encode(new SessionClaim(edge.value(), null, false, null));
            byte[] cursor = Framing.encode(new SessionCursor(0L, 0L, "", false, List.of(), null, queue, null));
            // A page from a session that was too large to be stored may exceed Kafka's record size limit too.
            if (cursor.length <= TopicCatalogue.MAX_VALUE_BYTES) {
                records.add(new SessionLog.Entry(key(number, SessionKey.CLAIM), claim));
                records.add(new SessionLog.Entry(key(number, SessionKey.CURSOR), cursor));
            } else {
                LOG.warn(
                        "Cannot store a page of {} bytes of messages for a shared subscription; a"
                                + " crash would lose these messages",
                        cursor.length);
            }
        });
        return records;
    }

    /**
     * Returns the tombstones of the pages whose copies have all been passed on since the last call. In a commit, they
     * must come after the cursors of the members that now list the copies. A crash in between then loses no copy.
     */
    List<SessionLog.Entry> takeTombstones() {
        List<SessionLog.Entry> tombstones = new ArrayList<>();
        for (long number : copies.takeFinished()) {
            tombstones.add(new SessionLog.Entry(key(number, SessionKey.CURSOR), null));
            tombstones.add(new SessionLog.Entry(key(number, SessionKey.CLAIM), null));
        }
        return tombstones;
    }

    /** Returns whether all copies have been passed on. */
    boolean isEmpty() {
        return copies.isEmpty();
    }

    private SessionKey key(long number, String part) {
        return new SessionKey("$orphaned/" + run + "/" + number, run, part);
    }
}
