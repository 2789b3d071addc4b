package io.hereabouts.runtime.session;

import io.hereabouts.schemas.avro.SessionClaim;
import io.hereabouts.schemas.avro.SessionCursor;
import io.hereabouts.schemas.avro.StoredAdmission;
import io.hereabouts.schemas.avro.StoredQueue;
import io.hereabouts.schemas.kafka.SessionKey;
import io.hereabouts.schemas.record.Framing;
import io.hereabouts.schemas.record.UndecodableException;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import org.apache.avro.specific.SpecificRecord;
import org.jspecify.annotations.Nullable;

/**
 * A claim in the Kafka topic {@code sessions}, and the session that is stored under it. Values are kept as bytes, which
 * take the least memory. Owned by the thread of its {@link StoredSessions}.
 */
public final class StoredClaim {

    private final String client;
    private final String id;
    private final Map<String, byte[]> parts = new LinkedHashMap<>(4);
    private @Nullable SessionClaim claim;
    private Map<String, Long> needs = Map.of();

    StoredClaim(String client, String id) {
        this.client = client;
        this.id = id;
    }

    /** Sets a part, or deletes it if the value is null. An undecodable value leaves the claim unchanged. */
    void apply(String part, byte @Nullable [] value) throws UndecodableException {
        if (part.equals(SessionKey.CLAIM)) {
            claim = value == null ? null : Framing.decode(value, SessionClaim.class);
            return;
        }
        if (part.equals(SessionKey.CURSOR)) {
            StoredQueue queue = value == null
                    ? null
                    : Framing.decode(value, SessionCursor.class).getQueue();
            needs = queue == null ? Map.of() : Map.copyOf(queue.getNeeds());
        }
        if (value == null) {
            parts.remove(part);
        } else {
            parts.put(part, value);
        }
    }

    /** Whether the claim record has been deleted. The remaining parts were then written by a zombie. */
    public boolean isOrphan() {
        return claim == null;
    }

    boolean isEmpty() {
        return isOrphan() && parts.isEmpty();
    }

    public String client() {
        return client;
    }

    public String id() {
        return id;
    }

    /** Returns the claim record. Must not be called on an {@linkplain #isOrphan orphan}. */
    public SessionClaim claim() {
        return Objects.requireNonNull(claim);
    }

    /** Returns the id of the edge that made the claim. Must not be called on an orphan. */
    public String edge() {
        return claim().getEdge();
    }

    /** Whether a session is stored. Its other parts count only together with its cursor. */
    public boolean hasCursor() {
        return parts.containsKey(SessionKey.CURSOR);
    }

    /** Decodes the cursor. Must be called only if {@link #hasCursor} is true. */
    public SessionCursor cursor() {
        return decode(parts.get(SessionKey.CURSOR), SessionCursor.class).orElseThrow();
    }

    /** How the client was last authenticated; null if it was stored without a security file, or by version 1.0. */
    public @Nullable StoredAdmission admission() {
        return decode(parts.get(SessionKey.ADMISSION), StoredAdmission.class).orElse(null);
    }

    /** By Kafka topic, the lowest offset that the session needs besides what its edge's checkpoint covers. */
    public Map<String, Long> needs() {
        return needs;
    }

    /** Returns the value of a part, or null if there is none. The caller must not modify the array. */
    public byte @Nullable [] part(String name) {
        return parts.get(name);
    }

    /** Returns the values of consecutively numbered parts by number. Skips missing parts. */
    public Map<Long, byte[]> pages(String prefix, long first, int count) {
        Map<Long, byte[]> pages = new LinkedHashMap<>();
        for (long number = first; number < first + count; number++) {
            pages.computeIfAbsent(number, each -> parts.get(prefix + each));
        }
        return pages;
    }

    /** Decodes the parts whose names begin with the prefix. Skips parts that cannot be decoded. */
    public <T extends SpecificRecord> List<T> parts(String prefix, Class<T> type) {
        return parts.entrySet().stream()
                .filter(part -> part.getKey().startsWith(prefix))
                .flatMap(part -> decode(part.getValue(), type).stream())
                .toList();
    }

    /** Returns the keys of all records in the order for deleting them: the cursor first and the claim last. */
    public List<SessionKey> keys() {
        List<SessionKey> keys = new ArrayList<>();
        for (String part : parts.keySet()) {
            keys.add(part.equals(SessionKey.CURSOR) ? 0 : keys.size(), new SessionKey(client, id, part));
        }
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
