package io.hereabouts.cluster.session;

import io.hereabouts.runtime.kafka.KafkaConnection;
import io.hereabouts.runtime.kafka.TopicReader;
import io.hereabouts.schemas.avro.EdgeCheckpoint;
import io.hereabouts.schemas.avro.SessionClaim;
import io.hereabouts.schemas.avro.SessionCursor;
import io.hereabouts.schemas.avro.UploadWatermark;
import io.hereabouts.schemas.kafka.SessionKey;
import io.hereabouts.schemas.kafka.TopicCatalogue;
import io.hereabouts.schemas.record.Framing;
import io.hereabouts.schemas.record.UndecodableException;
import io.hereabouts.schemas.record.UnknownSchemaException;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Objects;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Predicate;
import java.util.function.UnaryOperator;
import java.util.stream.Stream;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * An in-memory copy of the Kafka topic {@code sessions}: the claims of client ids, the sessions stored under the
 * claims, and the checkpoints of edges. An edge writes a claim to become the owner of a client id, and the last valid
 * claim wins.
 *
 * <p>The Kafka topic has one partition, so all readers see the claims in the same order and agree on the owner of each
 * session (see docs/design/edge.md). Not thread-safe, unless a method says otherwise.
 */
public final class StoredSessions {

    /**
     * The last checkpoint of an edge, from which the edge resumes its deliveries after a restart.
     *
     * @param appendedAt the log append time of the checkpoint, in epoch milliseconds
     */
    public record Checkpoint(EdgeCheckpoint value, long appendedAt) {}

    /** Keeps a sum over the stored claims up to date. */
    public interface Observer {
        /** Called with the sign -1 before a part of the claim is written or deleted, and with +1 afterwards. */
        void count(StoredClaim claim, String part, int sign);
    }

    private record Upload(long sequence, long appendedAt) {}

    private static final Logger LOG = LoggerFactory.getLogger(StoredSessions.class);

    private final Map<String, List<StoredClaim>> byClient = new HashMap<>();
    private final Map<String, Set<String>> clientsByOwner = new HashMap<>();

    /**
     * For each Kafka topic and offset, the number of sessions for which that offset is the lowest that they still
     * {@linkplain StoredClaim#needs need}.
     */
    private final Map<String, NavigableMap<Long, Integer>> needed = new HashMap<>();

    private final Map<String, Checkpoint> checkpoints = new HashMap<>();
    private final Map<SessionKey, Upload> uploads = new ConcurrentHashMap<>();

    /** The records that only another release can read, by client id. Checkpoints have the empty client id. */
    private final Map<String, Map<SessionKey, UnknownSchemaException>> unreadable = new HashMap<>();

    /**
     * Reads the Kafka topic {@code sessions} once to its end. The result contains all checkpoints, but only the
     * sessions whose client id the predicate accepts.
     *
     * @throws org.apache.kafka.common.KafkaException if Kafka does not answer
     */
    public static StoredSessions read(KafkaConnection kafka, TopicCatalogue topics, Predicate<String> clients) {
        StoredSessions registry = new StoredSessions();
        TopicReader.readAll(kafka, topics.sessions(), record -> {
            String client = SessionKey.clientOf(record.key());
            if (client.isEmpty() || clients.test(client)) {
                registry.apply(record);
            }
        });
        return registry;
    }

    /**
     * Applies the next record of the Kafka topic {@code sessions}, and returns its parsed key. Returns empty if the
     * record cannot be decoded, or if it is the {@linkplain #uploaded upload watermark} of a field edge.
     */
    public Optional<SessionKey> apply(ConsumerRecord<byte[], byte[]> record) {
        return apply(record, UnaryOperator.identity(), (claim, part, sign) -> {});
    }

    /**
     * Applies a record like {@link #apply(ConsumerRecord)}, and notifies the observer if the record is about a claim.
     *
     * @param deduplicate returns an equal key, with the strings that the caller already keeps in memory
     */
    public Optional<SessionKey> apply(
            ConsumerRecord<byte[], byte[]> record, UnaryOperator<SessionKey> deduplicate, Observer observer) {
        try {
            SessionKey key = SessionKey.parse(record.key());
            if (key.isUpload()) {
                applyUpload(key, record);
                return Optional.empty();
            }
            return applyOrSetAside(key, record, deduplicate, observer) ? Optional.of(key) : Optional.empty();
        } catch (UndecodableException e) {
            LOG.warn("Skipping the record of {} at offset {}: {}", record.topic(), record.offset(), e.getMessage());
            return Optional.empty();
        }
    }

    /** Applies a record of a claim or a checkpoint. Returns false if it is set aside as {@link #unreadable}. */
    private boolean applyOrSetAside(
            SessionKey key,
            ConsumerRecord<byte[], byte[]> record,
            UnaryOperator<SessionKey> deduplicate,
            Observer observer)
            throws UndecodableException {
        try {
            if (!key.isCheckpoint()) {
                apply(deduplicate.apply(key), record, observer);
            } else if (record.value() == null) {
                checkpoints.remove(key.claim());
            } else {
                EdgeCheckpoint value = Framing.decode(record.value(), EdgeCheckpoint.class);
                checkpoints.put(key.claim(), new Checkpoint(value, record.timestamp()));
            }
        } catch (UnknownSchemaException e) {
            unreadable.computeIfAbsent(key.client(), _ -> new HashMap<>()).put(key, e);
            return false;
        }
        unreadable.computeIfPresent(key.client(), (_, all) -> all.remove(key) != null && all.isEmpty() ? null : all);
        return true;
    }

    /**
     * Returns why only another release can read the session of a client id, or the checkpoint that the session depends
     * on. The other methods then describe the session wrongly, so nobody may restore it, or delete any of its records.
     */
    public Optional<UnknownSchemaException> unreadable(String client) {
        if (unreadable.isEmpty() || client.isEmpty()) {
            return Optional.empty();
        }
        return unreadable.getOrDefault(client, Map.of()).values().stream()
                .findFirst()
                .or(() -> claims(client).stream()
                        .flatMap(claim -> unreadableCheckpoint(claim.edge()).stream())
                        .findFirst());
    }

    /** Returns the keys of all records of a client id. The {@link #unreadable} ones come last. */
    public List<SessionKey> keys(String client) {
        Set<SessionKey> unknown = unreadable.getOrDefault(client, Map.of()).keySet();
        return Stream.concat(
                        records(client).stream()
                                .flatMap(claim -> claim.keys().stream())
                                .filter(key -> !unknown.contains(key)),
                        unknown.stream())
                .toList();
    }

    /** Returns why only another release can read the last checkpoint of the edge with this id. */
    public Optional<UnknownSchemaException> unreadableCheckpoint(String edge) {
        SessionKey key = SessionKey.checkpoint(edge);
        return Optional.ofNullable(
                unreadable.getOrDefault(key.client(), Map.of()).get(key));
    }

    /** Returns whether any session or checkpoint is {@link #unreadable}, and so may need any edge's deliveries. */
    public boolean hasUnreadable() {
        return !unreadable.isEmpty();
    }

    private void apply(SessionKey key, ConsumerRecord<byte[], byte[]> record, Observer observer)
            throws UndecodableException {
        String client = deduplicate(key.client());
        boolean isClaim = key.part().equals(SessionKey.CLAIM);
        String ownerBefore = isClaim ? ownerEdge(client) : null;
        StoredClaim claim = find(client, key.claim()).orElseGet(() -> new StoredClaim(client, key.claim()));
        boolean wasEmpty = claim.isEmpty();
        Map<String, Long> neededBefore = claim.needs();
        observer.count(claim, key.part(), -1);
        try {
            claim.apply(key.part(), record.value());
        } finally {
            observer.count(claim, key.part(), 1);
        }
        if (key.part().equals(SessionKey.CURSOR)) {
            claim.cursorAppendedAt = record.timestamp();
        }
        if (!neededBefore.equals(claim.needs())) {
            countNeeds(neededBefore, -1);
            countNeeds(claim.needs(), 1);
        }
        if (wasEmpty != claim.isEmpty()) {
            List<StoredClaim> claims = new ArrayList<>(records(client));
            claims.add(claim);
            claims.removeIf(StoredClaim::isEmpty);
            byClient.compute(client, (same, before) -> claims.isEmpty() ? null : List.copyOf(claims));
        }
        if (isClaim) {
            changeOwner(client, ownerBefore, ownerEdge(client));
        }
    }

    private @Nullable String ownerEdge(String client) {
        return owner(client).map(StoredClaim::edge).orElse(null);
    }

    private void changeOwner(String client, @Nullable String from, @Nullable String to) {
        if (from != null) {
            clientsByOwner.computeIfPresent(from, (edge, all) -> all.remove(client) && all.isEmpty() ? null : all);
        }
        if (to != null) {
            clientsByOwner.computeIfAbsent(to, edge -> new HashSet<>()).add(client);
        }
    }

    private void countNeeds(Map<String, Long> needs, int change) {
        needs.forEach((topic, offset) -> {
            NavigableMap<Long, Integer> offsets = needed.computeIfAbsent(topic, absent -> new TreeMap<>());
            offsets.merge(offset, change, (count, more) -> count + more == 0 ? null : count + more);
            if (offsets.isEmpty()) {
                needed.remove(topic);
            }
        });
    }

    private void applyUpload(SessionKey key, ConsumerRecord<byte[], byte[]> record) throws UndecodableException {
        if (record.value() == null) {
            uploads.remove(key);
        } else {
            long sequence =
                    Framing.decode(record.value(), UploadWatermark.class).getSequence();
            uploads.put(key, new Upload(Math.max(sequence, uploaded(key)), record.timestamp()));
        }
    }

    /**
     * Returns an upload watermark: the highest sequence number that a field edge has uploaded from its journal, or 0 if
     * none is stored. An uplink uses it to drop duplicate uploads. Thread-safe.
     *
     * @param key a key from {@link SessionKey#upload}
     */
    public long uploaded(SessionKey key) {
        Upload upload = uploads.get(key);
        return upload == null ? 0 : upload.sequence;
    }

    /**
     * Returns the key of each {@linkplain #uploaded upload watermark}, with the time of its last write in epoch
     * milliseconds. Thread-safe.
     */
    public Stream<Map.Entry<SessionKey, Long>> uploadTimes() {
        return uploads.entrySet().stream().map(each -> Map.entry(each.getKey(), each.getValue().appendedAt));
    }

    /** Returns an unmodifiable live view of the client ids for which any record is stored. */
    public Set<String> clients() {
        return Collections.unmodifiableSet(byClient.keySet());
    }

    /**
     * Returns an unmodifiable live view of the ids of the edges that {@linkplain #owner own} at least one client id.
     */
    public Set<String> owningEdges() {
        return Collections.unmodifiableSet(clientsByOwner.keySet());
    }

    /** Returns a copy of the client ids that an edge owns. */
    public List<String> clientsOf(String edge) {
        return List.copyOf(clientsByOwner.getOrDefault(edge, Set.of()));
    }

    /**
     * Returns all stored claims of a client id, oldest first. Unlike {@link #claims}, the result includes void claims,
     * and claims whose claim record has been deleted.
     */
    public List<StoredClaim> records(String client) {
        return byClient.getOrDefault(client, List.of());
    }

    /** Returns an equal client id, which takes no further memory if a record of the client is stored. */
    public String deduplicate(String client) {
        List<StoredClaim> records = records(client);
        return records.isEmpty() ? client : records.get(0).client();
    }

    /** Returns the stored claim of a client id that has the given claim id, even if that claim is void. */
    public Optional<StoredClaim> find(String client, String id) {
        for (StoredClaim claim : records(client)) {
            if (claim.id().equals(id)) {
                return Optional.of(claim);
            }
        }
        return Optional.empty();
    }

    /**
     * Returns the valid claims of a client id, oldest first. A claim is void, and is left out, if the preceding valid
     * claim belongs to another user. A claim that adopts the session of a failed edge is void if another claim for that
     * session came first.
     */
    public List<StoredClaim> claims(String client) {
        List<StoredClaim> records = records(client);
        if (records.size() == 1 && !records.get(0).isOrphan()) {
            return records;
        }
        List<StoredClaim> valid = new ArrayList<>(2);
        for (StoredClaim next : records) {
            if (!next.isOrphan() && (valid.isEmpty() || maySucceed(valid.getLast(), next.claim()))) {
                valid.add(next);
            }
        }
        return valid;
    }

    private static boolean maySucceed(StoredClaim before, SessionClaim next) {
        return next.getAdopts() == null
                ? !areDifferentUsers(before.claim().getUser(), next.getUser())
                : next.getAdopts().equals(before.id());
    }

    /**
     * Returns whether both user names are known and differ. In that case, one user must not take over the client id of
     * the other. A null user name conflicts with no user.
     */
    public static boolean areDifferentUsers(@Nullable String one, @Nullable String other) {
        return one != null && other != null && !one.equals(other);
    }

    /** Returns the claim that currently owns a client id, which is its last valid claim. */
    public Optional<StoredClaim> owner(String client) {
        List<StoredClaim> claims = claims(client);
        return claims.isEmpty() ? Optional.empty() : Optional.of(claims.getLast());
    }

    /**
     * Returns the claim under which the session of a client is stored: the last valid claim that has a cursor. Returns
     * empty if there is no such claim, or if a later claim with Clean Start has discarded the session.
     *
     * @param before a claim id. Only the valid claims before that claim are considered, or all of them if no claim has
     *     that id.
     */
    public Optional<StoredClaim> session(String client, String before) {
        StoredClaim found = null;
        for (StoredClaim claim : claims(client)) {
            if (claim.id().equals(before)) {
                break;
            }
            if (claim.hasCursor() || claim.claim().getCleanStart()) {
                found = claim.hasCursor() ? claim : null;
            }
        }
        return Optional.ofNullable(found);
    }

    /**
     * Returns the last valid claim of a client that has a cursor, even if a later claim with Clean Start has discarded
     * the session. The client's wills are stored under that claim.
     *
     * @param before a claim id. Only the valid claims before that claim are considered, or all of them if no claim has
     *     that id.
     */
    public Optional<StoredClaim> lastWithCursor(String client, String before) {
        StoredClaim found = null;
        for (StoredClaim claim : claims(client)) {
            if (claim.id().equals(before)) {
                break;
            }
            if (claim.hasCursor()) {
                found = claim;
            }
        }
        return Optional.ofNullable(found);
    }

    /**
     * Returns the time at which the client of a stored session disconnected, in epoch milliseconds. If the client was
     * still connected when the session was stored, the connection counts as lost at the last checkpoint of its edge.
     */
    public long disconnectedAt(StoredClaim stored, SessionCursor cursor, long now) {
        Checkpoint last = checkpoints.get(stored.edge());
        return Objects.requireNonNullElse(
                cursor.getDisconnectedAt(), last == null ? now : Math.min(now, last.appendedAt()));
    }

    /**
     * Returns for how many milliseconds an edge has kept serving a session after it wrote the session's cursor, by
     * Kafka's clock. That is the time until the edge's last checkpoint, or 0 if the edge has released the session.
     */
    public long servedSinceCursor(StoredClaim stored) {
        Checkpoint last = checkpoints.get(stored.edge());
        return last == null || stored.cursor().getReleased()
                ? 0
                : Math.max(0, last.appendedAt() - stored.cursorAppendedAt);
    }

    /** Returns an unmodifiable live view of the last checkpoint of each edge, keyed by edge id. */
    public Map<String, Checkpoint> checkpoints() {
        return Collections.unmodifiableMap(checkpoints);
    }

    /**
     * Returns the lowest offset in a Kafka topic of deliveries that any stored session still
     * {@linkplain StoredClaim#needs needs}, or empty if no session needs one. An {@link #unreadable} session may need
     * every offset.
     */
    public OptionalLong lowestNeeded(String kafkaTopic) {
        if (hasUnreadable()) {
            return OptionalLong.of(0);
        }
        NavigableMap<Long, Integer> offsets = needed.get(kafkaTopic);
        return offsets == null ? OptionalLong.empty() : OptionalLong.of(offsets.firstKey());
    }
}
