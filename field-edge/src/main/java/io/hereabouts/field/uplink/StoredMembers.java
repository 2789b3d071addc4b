package io.hereabouts.field.uplink;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.hereabouts.field.journal.FieldJournal;
import io.hereabouts.field.journal.JournalSchemas;
import io.hereabouts.model.neighborhood.NeighborhoodId;
import io.hereabouts.schemas.avro.Members;
import io.hereabouts.schemas.avro.NeighborhoodStatus;
import io.hereabouts.schemas.record.Framing;
import io.hereabouts.schemas.record.SliceIds;
import io.hereabouts.schemas.record.UndecodableException;
import io.hereabouts.schemas.record.UnknownSchemaException;
import java.nio.ByteBuffer;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import org.jspecify.annotations.Nullable;

/**
 * The members (entity ids) of neighborhoods, as an uplink last sent them to this edge or to a gateway of its group.
 * They are kept after the last subscriber leaves, so that clients can subscribe again without an uplink. Thread-safe,
 * unless a method says otherwise.
 */
public final class StoredMembers {
    private static final String PREFIX = "members/";

    /** The number of stored neighborhoods above which those that are no longer needed are deleted. */
    private static final int MAX_STORED = 256;

    /** The status and the members of one neighborhood. The entity ids are decoded on first use. */
    public static final class Known {
        final String digest;
        public final NeighborhoodStatus status;
        private final @Nullable ByteBuffer packed;
        private @Nullable Set<String> ids;

        private Known(Members members) throws UndecodableException {
            this.digest = members.getDigest();
            this.status = Framing.decode(members.getStatus(), NeighborhoodStatus.class);
            this.packed = members.getIds();
        }

        public boolean isTooLarge() {
            return packed == null;
        }

        private synchronized boolean contains(String entity) {
            if (ids == null) {
                ids = unpack();
            }
            return ids.contains(entity);
        }

        private Set<String> unpack() {
            Set<String> all = new HashSet<>();
            try {
                if (packed != null) {
                    byte[] bytes = new byte[packed.remaining()];
                    packed.duplicate().get(bytes);
                    SliceIds.decode(bytes, status.getEntityCount(), id -> all.add(new String(id, UTF_8)));
                }
                return all;
            } catch (UndecodableException e) {
                return Set.of();
            }
        }
    }

    private final FieldJournal journal;
    private final Map<NeighborhoodId, Known> known = new ConcurrentHashMap<>();

    /** The records whose schema has not reached the journal yet. */
    private final Map<NeighborhoodId, byte[]> unreadable = new ConcurrentHashMap<>();

    private final List<Runnable> listeners = new CopyOnWriteArrayList<>();

    public StoredMembers(FieldJournal journal) {
        this.journal = journal;
        journal.followState(PREFIX, (id, body) -> changed(NeighborhoodId.of(id), body));
        JournalSchemas.afterLearning(journal, () -> Map.copyOf(unreadable).forEach(this::changed));
    }

    private void changed(NeighborhoodId neighborhood, byte[] body) {
        unreadable.remove(neighborhood);
        try {
            if (body.length == 0) {
                known.remove(neighborhood);
            } else {
                known.put(neighborhood, new Known(Framing.decode(body, Members.class)));
            }
        } catch (UnknownSchemaException e) {
            // The members that the record has replaced are outdated.
            known.remove(neighborhood);
            unreadable.put(neighborhood, body);
        } catch (UndecodableException e) {
            throw new IllegalArgumentException(e.getMessage(), e);
        }
        listeners.forEach(Runnable::run);
    }

    /** Registers a listener that runs on the journal thread whenever the members of a neighborhood change. */
    public void onChange(Runnable listener) {
        listeners.add(listener);
    }

    /**
     * Stores the members that the uplink has sent. If too many neighborhoods are stored, deletes some that are not in
     * {@code wanted}. Call on the journal thread.
     */
    void put(Members members, Set<NeighborhoodId> wanted) throws UndecodableException {
        journal.put(PREFIX + new Known(members).status.getNeighborhood(), Framing.encode(members));
        List.copyOf(known.keySet()).stream()
                .filter(neighborhood -> !wanted.contains(neighborhood))
                .limit(Math.max(0, known.size() - MAX_STORED))
                .forEach(neighborhood -> journal.put(PREFIX + neighborhood, new byte[0]));
    }

    public Optional<Known> of(NeighborhoodId neighborhood) {
        return Optional.ofNullable(known.get(neighborhood));
    }

    public boolean contains(NeighborhoodId neighborhood, String entity) {
        Known members = known.get(neighborhood);
        return members != null && members.contains(entity);
    }

    public int size() {
        return known.size();
    }
}
