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
 * take the least memory. Owned by the thread of its {@link SessionRegistry}.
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

    /** A value that cannot be read changes nothing. */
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

    /** Whether the claim itself is deleted: what is left under it was written by a zombie. */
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

    /** Not for an orphan. */
    public SessionClaim claim() {
        return Objects.requireNonNull(claim);
    }

    /** The edge that made the claim; not for an orphan. */
    public String edge() {
        return claim().getEdge();
    }

    /** Whether a session is stored. Its other parts count only together with its cursor. */
    public boolean hasCursor() {
        return parts.containsKey(SessionKey.CURSOR);
    }

    /** Only if it {@link #hasCursor}; decoded at each call. */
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

    /** The value of a part; null if there is none. Not to be changed. */
    public byte @Nullable [] part(String name) {
        return parts.get(name);
    }

    /** The values of consecutively numbered parts, by their numbers; those that are missing are left out. */
    public Map<Long, byte[]> pages(String prefix, long first, int count) {
        Map<Long, byte[]> pages = new LinkedHashMap<>();
        for (long number = first; number < first + count; number++) {
            pages.computeIfAbsent(number, each -> parts.get(prefix + each));
        }
        return pages;
    }

    /** The parts whose names begin with the prefix; those that cannot be read are left out. */
    public <T extends SpecificRecord> List<T> parts(String prefix, Class<T> type) {
        return parts.entrySet().stream()
                .filter(part -> part.getKey().startsWith(prefix))
                .flatMap(part -> decode(part.getValue(), type).stream())
                .toList();
    }

    /** All its keys, in the order in which they are to be deleted: the cursor first and the claim last. */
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
