package io.hereabouts.bridge.session;

import io.hereabouts.bridge.event.Events;
import io.hereabouts.bridge.location.LastLocation;
import io.hereabouts.bridge.outbox.DeliveryDispatcher;
import io.hereabouts.bridge.outbox.StoredOutbox;
import io.hereabouts.bridge.runtime.ClientTable;
import io.hereabouts.bridge.session.WrittenSession.Cursor;
import io.hereabouts.bridge.subscription.Subscriptions;
import io.hereabouts.bridge.will.ClientWill;
import io.hereabouts.bridge.will.Wills;
import io.hereabouts.cluster.session.StoredClaim;
import io.hereabouts.cluster.session.StoredSessions;
import io.hereabouts.cluster.session.SubscriptionCodec;
import io.hereabouts.schemas.avro.SessionCursor;
import io.hereabouts.schemas.avro.StoredAdmission;
import io.hereabouts.schemas.avro.StoredEvents;
import io.hereabouts.schemas.avro.StoredLocation;
import io.hereabouts.schemas.avro.StoredQueue;
import io.hereabouts.schemas.kafka.SessionKey;
import io.hereabouts.schemas.record.Framing;
import io.hereabouts.schemas.subscription.Subscription;
import io.hereabouts.security.Admission;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Comparator;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Encodes the changes of a session since its last write as records for the Kafka topic {@code sessions}. Confined to
 * the edge loop.
 */
final class SessionEncoder {

    private static final String USER_PREFIX = "user:";

    private final ClientTable sessions;
    private final Subscriptions subscriptions;
    private final DeliveryDispatcher deliveries;
    private final Events events;
    private final Wills wills;
    private final StoredSessions registry;

    /**
     * The records of subscriptions and admissions that are written but not yet read back, by the name of their part.
     * All earlier records are in the {@link #registry}, so no session needs a second copy of them. An empty array
     * stands for a tombstone.
     */
    private final Map<OwnClaim, Map<String, byte[]>> unconfirmed = new HashMap<>();

    SessionEncoder(
            ClientTable sessions,
            Subscriptions subscriptions,
            DeliveryDispatcher deliveries,
            Events events,
            Wills wills,
            StoredSessions registry) {
        this.sessions = sessions;
        this.subscriptions = subscriptions;
        this.deliveries = deliveries;
        this.events = events;
        this.wills = wills;
        this.registry = registry;
    }

    /** Initializes the {@link WrittenSession} of a claim from the records that the edge wrote before its restart. */
    static void loadWritten(OwnClaim own, StoredClaim stored, @Nullable SessionCursor cursor) {
        WrittenSession written = own.written;
        written.claim = stored.claim();
        if (cursor != null) {
            written.cursor = cursor.getQueue() == null ? Cursor.WILLS_ONLY : Cursor.EMPTY_QUEUE;
        }
        Map<String, Object> parts = new HashMap<>();
        for (SessionKey key : stored.keys()) {
            byte[] value = isComparedInMemory(key.part()) ? stored.part(key.part()) : null;
            if (value != null) {
                parts.put(key.part(), value);
            }
        }
        written.parts = Map.copyOf(parts);
    }

    /** Returns whether {@link WrittenSession#parts} has this kind of part, which can be large or slow to encode. */
    private static boolean isComparedInMemory(String part) {
        return part.startsWith(SessionKey.PAGE_PREFIX)
                || part.startsWith(SessionKey.TRACKS_PREFIX)
                || part.startsWith(SessionKey.WILL_PREFIX)
                || part.startsWith(SessionKey.CHECKPOINT_PREFIX);
    }

    /**
     * Appends the records for a session's changes to {@code out}: first the new parts, then the cursor, then the
     * tombstones. In this order, a crash after any record leaves a complete session. A session without a cursor is
     * never restored, so its subscriptions are stored only for diagnostics.
     *
     * @param lagging whether the listed copies stay valid after a later checkpoint; see {@link StoredOutbox#of}
     */
    void encode(OwnClaim own, boolean lagging, long now, List<SessionLog.Entry> out) {
        WrittenSession written = own.written;
        if (!own.claim.equals(written.claim)) {
            written.claim = own.claim;
            out.add(new SessionLog.Entry(own.key(SessionKey.CLAIM), Framing.encode(own.claim)));
        }
        if (written.session != null && own.session != null && !written.session.equals(own.session)) {
            // The ended session is deleted first, so that a crash cannot mix its parts with those of a new session.
            encode(own, null, lagging, now, out);
        }
        encode(own, own.session, lagging, now, out);
        if (own.state().isOwned() && !written.state.isOwned()) {
            deleteEarlier(own, out);
        }
        written.session = own.session;
        written.state = own.state();
    }

    private void encode(
            OwnClaim own, @Nullable Session session, boolean lagging, long now, List<SessionLog.Entry> out) {
        WrittenSession written = own.written;
        Map<String, Object> parts = new LinkedHashMap<>();
        wills.of(own.client).forEach(will -> parts.put(will.part(), will));
        // A session that is not persistent still stores its queue while it catches up. The edge that the session came
        // from keeps the session's interests and deliveries only as long as a stored cursor refers to them.
        boolean hasQueue = session != null && (session.isPersistent() || session.outbox.hasRestoredBacklog());
        boolean hasCursor = hasQueue || !parts.isEmpty();
        boolean hadCursor = written.cursor != Cursor.NONE;
        written.cursor = hasCursor ? Cursor.WILLS_ONLY : Cursor.NONE;

        List<SessionLog.Entry> tombstones = new ArrayList<>(0);
        admissionToStore(own.client)
                .filter(admission -> hasCursor)
                .ifPresentOrElse(
                        admission -> put(own, SessionKey.ADMISSION, Framing.encode(admission), out),
                        () -> put(own, SessionKey.ADMISSION, null, tombstones));
        StoredQueue queue = null;
        StoredEvents storedEvents = null;
        if (session == null) {
            writtenSubscriptions(own).forEach(part -> put(own, part, null, tombstones));
        } else {
            encodeSubscriptions(own, out, tombstones);
        }
        if (session != null && hasQueue) {
            StoredOutbox outbox =
                    deliveries.encode(session.outbox, lagging, own.state().isFinal());
            outbox.pages().forEach((number, page) -> parts.put(SessionKey.PAGE_PREFIX + number, page));
            queue = outbox.queue();
            Events.Stored state = events.encode(own.client).orElse(null);
            if (state != null) {
                state.pages().forEach((number, page) -> parts.put(SessionKey.TRACKS_PREFIX + number, page));
                storedEvents = state.cursor();
            }
            Cursor current = session.outbox.isEmpty() ? Cursor.EMPTY_QUEUE : Cursor.CURRENT_QUEUE;
            Cursor behind = queue.getFollowsCheckpoint() ? Cursor.LISTED_QUEUE : Cursor.OWN_OFFSET;
            written.cursor = lagging ? behind : current;
            written.offset = deliveries.position().offset();
            written.at = now;
        }
        parts.forEach((part, value) -> addIfChanged(own.key(part), written.parts.get(part), value, out));
        written.parts.keySet().stream()
                .filter(part -> !parts.containsKey(part))
                .sorted()
                .forEach(part -> tombstones.add(new SessionLog.Entry(own.key(part), null)));
        written.parts = Map.copyOf(parts);
        LastLocation last = sessions.locations().last(own.client);
        boolean releases = hasCursor && own.state() == SessionState.GONE && Objects.equals(session, own.session);
        if (hasCursor || hadCursor) {
            out.add(new SessionLog.Entry(
                    own.key(SessionKey.CURSOR),
                    hasCursor
                            ? Framing.encode(
                                    cursor(session, releases && tombstones.isEmpty(), queue, storedEvents, last))
                            : null));
        }
        out.addAll(tombstones);
        if (releases && !tombstones.isEmpty()) {
            // The new owner proceeds as soon as it reads a released cursor, so that cursor must be the last record.
            out.add(new SessionLog.Entry(
                    own.key(SessionKey.CURSOR),
                    Framing.encode(cursor(session, /* released= */ true, queue, storedEvents, last))));
        }
    }

    /**
     * Returns the admission to store. The edge that publishes a will has to authorize it, even if the session has
     * ended, and only the will's own admission has the hashes for that.
     */
    private Optional<StoredAdmission> admissionToStore(String client) {
        StoredAdmission ofSession = sessions.of(client).admission();
        return wills.of(client).stream()
                .flatMap(will -> Stream.ofNullable(will.admission()))
                .filter(ofWill -> ofSession == null || ofSession.equals(Admission.withoutHashes(ofWill)))
                .reduce((earlier, later) -> later)
                .or(() -> Optional.ofNullable(ofSession));
    }

    /**
     * Returns the user of a stored session that has no admission, such as a session from another field edge. Returns
     * null if the session began without a security file.
     */
    static @Nullable String userOf(StoredClaim stored, SessionCursor cursor) {
        String text = cursor.getAclDigest();
        if (text.startsWith(USER_PREFIX)) {
            return text.substring(USER_PREFIX.length());
        }
        // Version 3.0.0 stored a hash, which is the name of no user.
        return text.isEmpty() ? null : Objects.requireNonNullElse(stored.claim().getUser(), text);
    }

    private void encodeSubscriptions(OwnClaim own, List<SessionLog.Entry> out, List<SessionLog.Entry> tombstones) {
        for (Subscription.Key key : subscriptions.takeChanged(own.client)) {
            Subscription subscription = subscriptions.table().get(key);
            if (subscription == null) {
                put(own, SubscriptionCodec.part(key), null, tombstones);
            } else {
                put(own, SubscriptionCodec.part(key), SubscriptionCodec.encode(subscription), out);
            }
        }
    }

    private Set<String> writtenSubscriptions(OwnClaim own) {
        Set<String> parts =
                new LinkedHashSet<>(unconfirmed.getOrDefault(own, Map.of()).keySet());
        registry.find(own.client, own.id).ifPresent(stored -> stored.keys().forEach(key -> parts.add(key.part())));
        parts.removeIf(part -> !part.startsWith(SessionKey.SUBSCRIPTION_PREFIX));
        return parts;
    }

    /** Appends the record of a subscription or an admission, or its tombstone, unless that would change nothing. */
    private void put(OwnClaim own, String part, byte @Nullable [] value, List<SessionLog.Entry> out) {
        byte[] before = Optional.ofNullable(
                        unconfirmed.getOrDefault(own, Map.of()).get(part))
                .or(() -> registry.find(own.client, own.id).map(stored -> stored.part(part)))
                .orElse(new byte[0]);
        // Each tombstone has an array of its own, so that an earlier commit cannot confirm a later tombstone.
        byte[] after = value == null ? new byte[0] : value;
        if (!Arrays.equals(before, after)) {
            out.add(new SessionLog.Entry(own.key(part), value));
            Map<String, byte[]> entries = unconfirmed.computeIfAbsent(own, first -> new HashMap<>());
            entries.put(part, after);
            own.written.addWaiter(() -> {
                if (entries.remove(part, after) && entries.isEmpty()) {
                    unconfirmed.remove(own);
                }
            });
        }
    }

    private static void addIfChanged(
            SessionKey key, @Nullable Object before, Object value, List<SessionLog.Entry> out) {
        if (before instanceof byte[] bytes ? !Arrays.equals(bytes, bytes(value)) : !value.equals(before)) {
            out.add(new SessionLog.Entry(key, bytes(value)));
        }
    }

    static SessionCursor cursor(
            @Nullable Session session,
            boolean released,
            @Nullable StoredQueue queue,
            @Nullable StoredEvents events,
            @Nullable LastLocation last) {
        StoredLocation location = last == null ? null : last.toRecord();
        if (session == null) {
            return new SessionCursor(0L, 0L, "", released, List.of(), location, null, null);
        }
        Long disconnectedAt = session.connection == null ? session.disconnectedAt : null;
        return new SessionCursor(
                session.expirySeconds,
                disconnectedAt,
                session.user == null ? "" : USER_PREFIX + session.user,
                released,
                session.received.toList(),
                location,
                queue,
                events);
    }

    private static byte[] bytes(Object part) {
        return part instanceof ClientWill will ? will.encode() : (byte[]) part;
    }

    /**
     * Appends tombstones for all earlier claims of the client id. Void claims, which were never valid, are deleted
     * first. Such a claim would become valid if the competing claim that made it void were deleted before it.
     */
    private void deleteEarlier(OwnClaim own, List<SessionLog.Entry> out) {
        List<StoredClaim> valid = registry.claims(own.client);
        registry.records(own.client).stream()
                .takeWhile(claim -> !claim.id().equals(own.id))
                .sorted(Comparator.comparing(valid::contains))
                .flatMap(claim -> claim.keys().stream())
                .forEach(key -> out.add(new SessionLog.Entry(key, null)));
    }
}
