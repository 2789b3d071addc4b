package io.hereabouts.cluster.session;

import io.hereabouts.schemas.avro.SessionClaim;
import io.hereabouts.schemas.avro.SessionCursor;
import io.hereabouts.schemas.avro.StoredAdmission;
import io.hereabouts.schemas.avro.StoredQueue;
import io.hereabouts.schemas.avro.Will;
import io.hereabouts.schemas.kafka.SessionKey;
import io.hereabouts.schemas.record.Framing;
import io.hereabouts.schemas.record.UndecodableException;
import io.hereabouts.schemas.record.UnknownSchemaException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.stream.Collectors;
import org.apache.avro.specific.SpecificRecord;
import org.jspecify.annotations.Nullable;

/**
 * One claim of a client id in the Kafka topic {@code sessions}, and the session that is stored under that claim. An
 * edge writes a claim to become the owner of a client id. It then stores the session as named <i>parts</i>, such as the
 * cursor, the subscriptions and the wills, each in its own record.
 *
 * <p>The parts are kept as encoded bytes to save memory. Only the thread that uses the enclosing {@link StoredSessions}
 * may access a claim.
 */
public final class StoredClaim {

    private final String client;
    private final String id;
    private byte @Nullable [] cursor;

    /** The log append time of the cursor, in epoch milliseconds. */
    long cursorAppendedAt;

    /** The parts other than the claim and the cursor, if there are any and {@link Parts} can pack them. */
    private byte @Nullable [] packed;

    /** The parts that are too large to be {@link #packed}. */
    private @Nullable Map<String, byte[]> unpacked;

    private @Nullable SessionClaim claim;
    private Map<String, Long> needs = Map.of();

    StoredClaim(String client, String id) {
        this.client = client;
        this.id = id;
    }

    /**
     * Sets a part of the session, or deletes the part if the value is null. If the value cannot be decoded, this object
     * stays unchanged.
     */
    void apply(String part, byte @Nullable [] value) throws UndecodableException {
        if (part.equals(SessionKey.CLAIM)) {
            claim = value == null ? null : decodeClaim(value);
            return;
        }
        if (part.equals(SessionKey.CURSOR)) {
            StoredQueue queue = value == null ? null : decodeCursor(value).getQueue();
            needs = queue == null
                    ? Map.of()
                    : queue.getNeeds().entrySet().stream()
                            .collect(Collectors.toUnmodifiableMap(
                                    need -> need.getKey().intern(), Map.Entry::getValue));
            cursor = value;
            return;
        }
        if (value != null) {
            requireKnownSchemas(part, value);
        }
        Map<String, byte[]> parts = otherParts();
        if (value == null) {
            parts.remove(part);
        } else {
            parts.put(part, value);
        }
        packed = Parts.pack(parts);
        unpacked = packed == null ? parts : null;
    }

    /** Decodes a cursor, and checks the schemas of the records that it contains. */
    private static SessionCursor decodeCursor(byte[] value) throws UndecodableException {
        SessionCursor read = Framing.decode(value, SessionCursor.class);
        if (read.getQueue() != null) {
            Framing.requireKnownSchema(read.getQueue().getFront());
            Framing.requireKnownSchema(read.getQueue().getBack());
        }
        if (read.getEvents() != null) {
            Framing.requireKnownSchema(read.getEvents().getRecent());
        }
        return read;
    }

    private static void requireKnownSchemas(String part, byte[] value) throws UnknownSchemaException {
        Framing.requireKnownSchema(ByteBuffer.wrap(value));
        Optional<Will> will = part.startsWith(SessionKey.WILL_PREFIX) ? decode(value, Will.class) : Optional.empty();
        if (will.isPresent()) {
            Framing.requireKnownSchema(will.get().getPublication());
        }
    }

    /** Decodes a claim, without a copy of the edge id, or of a user name that equals the client id. */
    private SessionClaim decodeClaim(byte[] value) throws UndecodableException {
        SessionClaim read = Framing.decode(value, SessionClaim.class);
        String user = client.equals(read.getUser()) ? client : read.getUser();
        return new SessionClaim(read.getEdge().intern(), user, read.getCleanStart(), read.getAdopts());
    }

    private Map<String, byte[]> otherParts() {
        return unpacked == null ? Parts.unpack(packed) : unpacked;
    }

    /**
     * Returns whether the claim record has been deleted while other parts of the session remain. A zombie, which is an
     * edge that had already lost the session, has then written those parts.
     */
    public boolean isOrphan() {
        return claim == null;
    }

    boolean isEmpty() {
        return isOrphan() && !hasCursor() && otherParts().isEmpty();
    }

    public String client() {
        return client;
    }

    public String id() {
        return id;
    }

    /**
     * Returns the claim record. Must not be called if {@link #isOrphan} is true, because that record is then missing.
     */
    public SessionClaim claim() {
        return Objects.requireNonNull(claim);
    }

    /** Returns the id of the edge that made the claim. Must not be called if {@link #isOrphan} is true. */
    public String edge() {
        return claim().getEdge();
    }

    /**
     * Returns whether a session is stored under this claim. A session is stored only if its cursor is present, which is
     * the part with its offset, queue and packet ids. Without the cursor, the other parts must be ignored.
     */
    public boolean hasCursor() {
        return cursor != null;
    }

    /** Decodes the cursor. Must be called only if {@link #hasCursor} is true. */
    public SessionCursor cursor() {
        return decode(part(SessionKey.CURSOR), SessionCursor.class).orElseThrow();
    }

    /**
     * Returns the record of how the client was last authenticated. Returns null if the session was stored by an edge
     * without a security file.
     */
    public @Nullable StoredAdmission admission() {
        return decode(part(SessionKey.ADMISSION), StoredAdmission.class).orElse(null);
    }

    /**
     * Returns, for each Kafka topic of deliveries, the lowest offset that the session's queue still needs and that
     * Kafka must therefore keep. Offsets that the checkpoint of the session's edge already covers are not included.
     */
    public Map<String, Long> needs() {
        return needs;
    }

    /**
     * Returns the encoded value of the session's part with this name, or null if there is no such part. The caller must
     * not modify the array.
     */
    public byte @Nullable [] part(String name) {
        return name.equals(SessionKey.CURSOR) ? cursor : otherParts().get(name);
    }

    /** Decodes the part with this name. Returns empty if the part is missing or cannot be decoded. */
    public <T extends SpecificRecord> Optional<T> part(String name, Class<T> type) {
        return decode(part(name), type);
    }

    /**
     * Returns the encoded values of the {@code count} parts that are named {@code prefix} followed by a number,
     * starting at the number {@code first}. The result is keyed by that number, and omits missing parts.
     */
    public Map<Long, byte[]> pages(String prefix, long first, int count) {
        Map<Long, byte[]> pages = new LinkedHashMap<>();
        for (long number = first; number < first + count; number++) {
            pages.computeIfAbsent(number, each -> part(prefix + each));
        }
        return pages;
    }

    /** Decodes the parts whose names begin with the prefix. Skips parts that cannot be decoded. */
    public <T extends SpecificRecord> List<T> parts(String prefix, Class<T> type) {
        return otherParts().entrySet().stream()
                .filter(part -> part.getKey().startsWith(prefix))
                .flatMap(part -> decode(part.getValue(), type).stream())
                .toList();
    }

    /**
     * Returns the keys of all Kafka records of this claim, in the order in which they must be deleted: the cursor first
     * and the claim record last. An interrupted deletion then never leaves an incomplete session that looks valid.
     */
    public List<SessionKey> keys() {
        List<SessionKey> keys = new ArrayList<>();
        if (hasCursor()) {
            keys.add(new SessionKey(client, id, SessionKey.CURSOR));
        }
        otherParts().keySet().forEach(part -> keys.add(new SessionKey(client, id, part)));
        if (!isOrphan()) {
            keys.add(new SessionKey(client, id, SessionKey.CLAIM));
        }
        return keys;
    }

    private static <T extends SpecificRecord> Optional<T> decode(byte @Nullable [] value, Class<T> type) {
        try {
            return value == null ? Optional.empty() : Optional.of(Framing.decode(value, type));
        } catch (UndecodableException e) {
            return Optional.empty();
        }
    }
}
