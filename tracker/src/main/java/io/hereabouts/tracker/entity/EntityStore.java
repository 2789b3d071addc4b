package io.hereabouts.tracker.entity;

import io.hereabouts.schemas.avro.AppliedReplay;
import io.hereabouts.schemas.avro.TrackedEntity;
import io.hereabouts.schemas.record.Framing;
import io.hereabouts.schemas.record.TrackedEntityBytes;
import io.hereabouts.schemas.record.UndecodableException;
import io.hereabouts.schemas.record.UnknownSchemaException;
import io.hereabouts.tracker.entity.EntityQuota.Usage;
import io.hereabouts.tracker.message.ForgetRequest;
import io.hereabouts.tracker.message.Report;
import io.hereabouts.tracker.message.StateBudget;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.function.BiConsumer;
import java.util.function.BiFunction;
import org.apache.kafka.streams.KeyValue;
import org.apache.kafka.streams.state.KeyValueIterator;
import org.apache.kafka.streams.state.KeyValueStore;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Reads and writes the state of entities in the Kafka Streams state store of one task. It encodes the states, caches
 * the recently written ones, counts the entities for the {@link EntityQuota}, and carries out {@link ForgetRequest}s.
 * The owner must call {@link #flush} before each commit. Confined to the task's stream thread.
 */
public final class EntityStore implements AutoCloseable {

    private static final Logger LOG = LoggerFactory.getLogger(EntityStore.class);

    /** Kafka's default limit for a record is 1 MiB, and a larger record would stop all tasks at every start. */
    private static final int MAX_RECORD_BYTES = 1_040_000;

    private static final int PAGE_ENTITIES = 500;
    private static final int PAGE_BYTES = 4 << 20;

    /**
     * The pages of forgotten entities that may be deleted to admit new entities, between two calls of
     * {@link #continueForgetting}. More pages could make a transaction time out.
     */
    private static final int MAX_EARLY_PAGES = 20;

    /** The lower bound of all entity ids, which excludes the keys of {@link ForgetRequest}s. */
    private static final String FIRST_ID = " ";

    /** Is notified of each entity that is deleted, for whichever reason. */
    public interface DeletionListener {
        /**
         * Is called after the deletion.
         *
         * @param last the last state of the entity; null if there was none, or if it cannot be read
         * @param isErased whether the history of the entity is erased too
         */
        void onDelete(String entity, @Nullable TrackedEntity last, boolean isErased);
    }

    private final KeyValueStore<String, byte[]> store;
    private final EntityCache cache;
    private final EntityQuota quota;
    private final DeletionListener listener;
    private final BiFunction<String, TrackedEntity, TrackedEntity> onUndo;
    private final Map<String, Usage> usageByOwner = new HashMap<>();

    /** The incomplete requests to forget entities, each with the id at which it continues. */
    private final Map<ForgetRequest, String> forgetting = new LinkedHashMap<>();

    private int earlyPages;

    /**
     * Wraps a state store, and counts the entities in it. Counting takes about a second per million entities.
     *
     * @param cacheBytes the maximum heap in bytes for the decoded entities of all stores that share the quota
     * @param onUndo receives each entity that remains after the undo of a replay, and returns the state to store
     */
    public EntityStore(
            KeyValueStore<String, byte[]> store,
            EntityQuota quota,
            long cacheBytes,
            DeletionListener listener,
            BiFunction<String, TrackedEntity, TrackedEntity> onUndo) {
        this.onUndo = onUndo;
        this.store = store;
        this.cache = new EntityCache(() -> cacheBytes / Math.max(1, quota.tasks()), store::putAll);
        this.quota = quota;
        this.listener = listener;
        quota.addTasks(1);
        try (KeyValueIterator<String, byte[]> all = store.all()) {
            all.forEachRemaining(entry -> {
                if (entry.key.startsWith(ForgetRequest.KEY_PREFIX)) {
                    ForgetRequest request = ForgetRequest.ofStored(entry.key, entry.value);
                    forgetting.put(request, request.scope());
                } else {
                    count(ownerOf(entry.value), Usage.of(entry.key));
                }
            });
        }
    }

    /**
     * Returns the state of an entity; null if there is none. The caller must not change the result.
     *
     * @throws UnknownSchemaException if only another release can read the state, which must then not be replaced
     */
    public @Nullable TrackedEntity get(String entity) throws UnknownSchemaException {
        TrackedEntity cached = cache.get(entity);
        if (cached != null) {
            return unlessForgotten(entity, cached);
        }
        byte[] bytes = store.get(entity);
        return bytes == null ? null : decode(entity, bytes);
    }

    /** Returns the state like {@link #get}, but also null if only another release can read it. */
    public @Nullable TrackedEntity getIfReadable(String entity) {
        try {
            return get(entity);
        } catch (UnknownSchemaException e) {
            return null;
        }
    }

    private @Nullable TrackedEntity decode(String entity, byte[] bytes) throws UnknownSchemaException {
        try {
            return unlessForgotten(entity, Framing.decode(bytes, TrackedEntity.class));
        } catch (UnknownSchemaException e) {
            throw e;
        } catch (UndecodableException e) {
            LOG.error("Deleting the state of {}, because it is damaged: {}", entity, e.getMessage());
            delete(entity, null, /* isErased= */ false);
            return null;
        }
    }

    /** Returns the state, unless an incomplete {@link ForgetRequest} covers it. In that case the entity is deleted. */
    private @Nullable TrackedEntity unlessForgotten(String entity, TrackedEntity state) {
        for (ForgetRequest request : forgetting.keySet()) {
            if (request.covers(entity, state)) {
                boolean isErased = forgetting.keySet().stream()
                        .anyMatch(each -> each.erasesHistory() && each.covers(entity, state));
                delete(entity, state, isErased);
                return null;
            }
            AppliedReplay undone = request.undoneIn(state);
            if (undone != null) {
                return undo(entity, undone, state);
            }
        }
        return state;
    }

    private @Nullable TrackedEntity undo(String entity, AppliedReplay replay, TrackedEntity state) {
        TrackedEntity rest = ReplayUndo.without(replay, state);
        if (rest == null) {
            // The deletion must not report the replay to the history again.
            delete(entity, TrackedEntity.newBuilder(state).setReplays(List.of()).build(), /* isErased= */ false);
            return null;
        }
        rest = onUndo.apply(entity, rest);
        var _ = put(entity, rest, /* isNew= */ false);
        return unlessForgotten(entity, rest);
    }

    /**
     * Returns whether the quota allows a new entity. Entities that are forgotten but not yet deleted make room for it.
     */
    public boolean admits(String entity, String owner, boolean isReplayed) {
        while (!forgetting.isEmpty() && earlyPages < MAX_EARLY_PAGES && !quota.admits(entity, owner, isReplayed)) {
            earlyPages++;
            forgetPage(forgetting.keySet().iterator().next());
        }
        return quota.admits(entity, owner, isReplayed);
    }

    /**
     * Stores the state of an entity, which its {@link StateBudget} has kept small enough.
     *
     * @return false if the state is too large nevertheless, so that the previous state remains
     */
    public boolean put(String entity, TrackedEntity state, boolean isNew) {
        byte[] bytes = Framing.encode(state);
        if (bytes.length > MAX_RECORD_BYTES) {
            LOG.error("The state of {} has {} bytes, and is not stored; please report this bug", entity, bytes.length);
            return false;
        }
        cache.put(entity, state, bytes);
        if (isNew) {
            count(state.getOwner(), Usage.of(entity));
        }
        return true;
    }

    /** Writes the cached changes to the state store, and thereby to its changelog. */
    public void flush() {
        cache.flush();
    }

    /**
     * Deletes the state of an entity.
     *
     * @param last that state; null if there is none
     * @param isErased whether the history of the entity is erased too
     */
    public void delete(String entity, @Nullable TrackedEntity last, boolean isErased) {
        cache.evict(entity);
        byte[] deleted = store.delete(entity);
        if (deleted != null) {
            count(ownerOf(deleted), Usage.of(entity).negated());
        }
        listener.onDelete(entity, last, isErased);
    }

    private static String ownerOf(byte[] state) {
        try {
            return TrackedEntityBytes.owner(state);
        } catch (UndecodableException e) {
            return Report.NO_USER;
        }
    }

    private void count(String owner, Usage change) {
        usageByOwner.merge(owner, change, Usage::plus);
        quota.add(owner, change);
    }

    /**
     * Forgets the entities that a request covers: from now on, no method returns them. The first page of them is
     * deleted at once, and the others by {@link #continueForgetting}.
     */
    public void forget(ForgetRequest request) {
        store.put(request.key(), request.value());
        forgetting.put(request, request.scope());
        forgetPage(request);
    }

    /**
     * Deletes forgotten entities until none is left or the deadline has passed.
     *
     * @param deadline a value of {@link System#nanoTime}
     */
    public void continueForgetting(long deadline) {
        earlyPages = 0;
        while (!forgetting.isEmpty()) {
            forgetPage(forgetting.keySet().iterator().next());
            if (System.nanoTime() - deadline > 0) {
                return;
            }
        }
    }

    /** Returns whether a request to forget entities is incomplete. */
    public boolean isForgetting() {
        return !forgetting.isEmpty();
    }

    private void forgetPage(ForgetRequest request) {
        // The scan deletes each forgotten entity that it reads.
        String next = scan(Objects.requireNonNull(forgetting.get(request)), request.scope(), (entity, state) -> {});
        if (next == null) {
            forgetting.remove(request);
            store.delete(request.key());
        } else {
            forgetting.put(request, next);
        }
    }

    /**
     * Passes the next page of entities to a visitor, in the order of their ids. A page ends after 500 entities or
     * 4 MiB. The visitor may update or delete the entity that it is given.
     *
     * @param from the first id to visit, or an empty string for the first page
     * @return the id with which the next page begins; null after the last page
     */
    public @Nullable String scan(String from, BiConsumer<String, TrackedEntity> visitor) {
        return scan(from, "", visitor);
    }

    private @Nullable String scan(String from, String prefix, BiConsumer<String, TrackedEntity> visitor) {
        cache.flush();
        // The page is read first, because an open iterator can return outdated values after the store has changed.
        List<KeyValue<String, byte[]>> page = new ArrayList<>();
        String next = null;
        int bytes = 0;
        try (KeyValueIterator<String, byte[]> rest =
                store.range(from.compareTo(FIRST_ID) < 0 ? FIRST_ID : from, null)) {
            while (next == null && rest.hasNext() && rest.peekNextKey().startsWith(prefix)) {
                if (page.size() < PAGE_ENTITIES && bytes < PAGE_BYTES) {
                    KeyValue<String, byte[]> entry = rest.next();
                    page.add(entry);
                    bytes += entry.value.length;
                } else {
                    next = rest.peekNextKey();
                }
            }
        }
        for (KeyValue<String, byte[]> entry : page) {
            try {
                TrackedEntity state = decode(entry.key, entry.value);
                if (state != null) {
                    visitor.accept(entry.key, state);
                }
            } catch (UnknownSchemaException e) {
                // This tracker has applied no publication to the state, so it is older than any request to forget.
                List<ForgetRequest> requests = forgetting.keySet().stream()
                        .filter(request -> entry.key.startsWith(request.prefix()))
                        .toList();
                if (!requests.isEmpty()) {
                    delete(entry.key, null, requests.stream().anyMatch(ForgetRequest::erasesHistory));
                }
            }
        }
        return next;
    }

    /** Also flushes the cache, because Kafka Streams can commit a task after it has closed its processors. */
    @Override
    public void close() {
        usageByOwner.forEach((owner, usage) -> quota.add(owner, usage.negated()));
        quota.addTasks(-1);
        flush();
    }
}
