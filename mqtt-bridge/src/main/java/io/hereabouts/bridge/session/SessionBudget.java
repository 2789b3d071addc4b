package io.hereabouts.bridge.session;

import io.hereabouts.bridge.subscription.SubscriptionTable;
import io.hereabouts.bridge.will.ClientWill;
import io.hereabouts.cluster.session.StoredClaim;
import io.hereabouts.cluster.session.StoredSessions;
import io.hereabouts.model.interest.EdgeId;
import io.hereabouts.runtime.ops.SharedBudget;
import io.hereabouts.schemas.avro.StoredAdmission;
import io.hereabouts.schemas.avro.StoredSubscription;
import io.hereabouts.schemas.avro.Will;
import io.hereabouts.schemas.kafka.SessionKey;
import io.hereabouts.schemas.subscription.Subscription;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * Charges sessions to {@code edge.session-bytes}, and decides whether another persistent session fits.
 *
 * <p>The sessions of other edges count as much as if this edge served them, so that the last running edge can adopt all
 * sessions. Their memory is estimated from their records in the Kafka topic {@code sessions}. The subscriptions and
 * wills of this edge are charged by the features that hold them. Every edge also keeps the records of all
 * sessions with their queues, so these records are charged here. A long queue on another edge thus never displaces a
 * message on this edge. A stored session is always loaded, even beyond the budget. Confined to the edge loop.
 */
final class SessionBudget implements StoredSessions.Observer {

    /** The estimated memory of an offline session without subscriptions, apart from its stored records. */
    private static final long SESSION_BYTES = 1_150;

    private static final long CLIENT_ID_CHARACTER_BYTES = 2;

    /** The estimated memory of a decoded admission, and of the budget entry of a user who has no other session. */
    private static final long ADMISSION_BYTES = 230;

    /** The estimated memory for keeping track of a page, or of the offset that a stored queue needs. */
    private static final long INDEX_BYTES = 150;

    /** The estimated memory of a QoS 2 PUBLISH for which the client has not sent the PUBREL. */
    private static final long UNRELEASED_BYTES = 250;

    /**
     * New persistent sessions are refused at seven eighths of the limit. Existing sessions and clients without a
     * persistent session can then still subscribe and set wills.
     */
    private static final int HEADROOM_DIVISOR = 7;

    /** The part of the limit that stays free even if each session has a user of its own. */
    private static final int MIN_HEADROOM_DIVISOR = 50;

    private final String edge;
    private final SharedBudget memory;

    SessionBudget(EdgeId edge, SharedBudget memory) {
        this.edge = edge.value();
        this.memory = memory;
    }

    /** Returns whether the user may begin another persistent session. The user is null without a security file. */
    boolean admits(String client, @Nullable String user) {
        long headroom = Math.max(memory.usedBy(user) / HEADROOM_DIVISOR, memory.limit() / MIN_HEADROOM_DIVISOR);
        return sessionBytes(client) + headroom <= memory.available(user);
    }

    /** Charges the current size of a session of this edge, in place of its earlier size. */
    void charge(String client, @Nullable String user, Session session) {
        refund(user, session);
        session.chargedBytes = sessionBytes(client)
                + UNRELEASED_BYTES * session.received.toList().size();
        memory.add(user, session.chargedBytes);
    }

    void refund(@Nullable String user, Session session) {
        memory.add(user, -session.chargedBytes);
    }

    @Override
    public void count(StoredClaim claim, String part, int sign) {
        if (claim.isOrphan()) {
            return;
        }
        // These two parts determine the user, so a change of either moves the whole charge.
        long bytes = part.equals(SessionKey.CLAIM) || part.equals(SessionKey.ADMISSION)
                ? claim.keys().stream()
                        .mapToLong(key -> partBytes(claim, key.part()))
                        .sum()
                : partBytes(claim, part);
        if (bytes != 0) {
            memory.add(userOf(claim), sign * bytes);
        }
    }

    /** Returns the user of a stored session. An unknown user counts as anonymous. */
    private static String userOf(StoredClaim claim) {
        String owner = claim.claim().getUser();
        StoredAdmission admission = owner == null ? claim.admission() : null;
        return admission == null ? Objects.toString(owner, "") : admission.getUser();
    }

    private long partBytes(StoredClaim claim, String part) {
        return recordBytes(claim, part) + (claim.edge().equals(edge) ? 0 : adoptedBytes(claim, part));
    }

    /** Returns the memory of a stored record. The size of a will already includes its record. */
    private static long recordBytes(StoredClaim claim, String part) {
        byte[] value = claim.part(part);
        if (value == null || part.startsWith(SessionKey.WILL_PREFIX)) {
            return 0;
        }
        return value.length
                + switch (part) {
                    case SessionKey.CURSOR -> INDEX_BYTES * claim.needs().size();
                    case SessionKey.ADMISSION -> ADMISSION_BYTES;
                    default -> part.startsWith(SessionKey.SUBSCRIPTION_PREFIX) ? part.length() : INDEX_BYTES;
                };
    }

    /** Returns the further memory that a part of another edge's session would need on this edge. */
    private static long adoptedBytes(StoredClaim claim, String part) {
        if (part.startsWith(SessionKey.SUBSCRIPTION_PREFIX)) {
            return claim.part(part, StoredSubscription.class)
                    .map(stored -> SubscriptionTable.ENTRY_BYTES + Subscription.bytes(stored))
                    .orElse(0L);
        }
        if (part.startsWith(SessionKey.WILL_PREFIX)) {
            return claim.part(part, Will.class)
                    .flatMap(ClientWill::decode)
                    .map(ClientWill::bytes)
                    .orElse(0L);
        }
        return part.equals(SessionKey.CLAIM) ? sessionBytes(claim.client()) : 0;
    }

    private static long sessionBytes(String client) {
        return SESSION_BYTES + CLIENT_ID_CHARACTER_BYTES * client.length();
    }
}
