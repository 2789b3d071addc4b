package io.hereabouts.bridge.publish;

import io.hereabouts.schemas.avro.ReceivedPublish;
import java.util.ArrayList;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The QoS 2 PUBLISH packets that a session has received, and for which the client has not yet sent a PUBREL (MQTT 5.0
 * §4.3.3). They are needed to recognize duplicates.
 *
 * <p>A persistent session stores the packet id and the {@code publication-id} before the publication is written. It
 * stores their removal before the PUBCOMP is sent. An edge that stops or hands the session over also stores which
 * publications Kafka has acknowledged. After a crash or a failed write, a publication is <em>in doubt</em>: it may or
 * may not be in Kafka. {@link #lookUp} must then find out, before the client may send the PUBLISH again. Thread-safe.
 */
public final class ReceivedPublishes {

    /** The session that has received the packets. Its methods are called on any thread. */
    public interface Owner {
        /** Runs the task after Kafka has stored the present state of the session. Tasks run in order. */
        void whenStored(Runnable task);

        /** Returns a recent log append time, in milliseconds since 1970. */
        long kafkaTime();

        /** Returns whether memory for sessions is left. */
        boolean hasMemory();
    }

    private static final CompletableFuture<Void> DONE = CompletableFuture.completedFuture(null);

    private static final class Entry {
        final String publicationId;
        final int checksum;

        /** A log append time from before the write began, in milliseconds since 1970. */
        final long notBefore;

        /** The key under which the publication may be in Kafka; empty after a lookup has not found it. */
        String key;

        /** The result of writing the publication to Kafka; null if no write of this edge is known. */
        @Nullable
        CompletableFuture<Void> written;

        boolean isBeingLookedUp;
        boolean isRestored;

        Entry(
                String publicationId,
                int checksum,
                String key,
                long notBefore,
                @Nullable CompletableFuture<Void> written) {
            this.publicationId = publicationId;
            this.checksum = checksum;
            this.key = key;
            this.notBefore = notBefore;
            this.written = written;
        }

        boolean isWritten() {
            return written != null && written.isDone() && !written.isCompletedExceptionally();
        }

        boolean isInDoubt() {
            return !key.isEmpty() && (written == null || written.isCompletedExceptionally());
        }

        ReceivedPublish toRecord(int packetId) {
            return isWritten()
                    ? new ReceivedPublish(packetId, publicationId, true, "", 0L, checksum)
                    : new ReceivedPublish(packetId, publicationId, false, key, notBefore, checksum);
        }
    }

    /** The number of packet ids that a session may keep even if the memory for sessions is full. */
    private static final int GUARANTEED_PACKET_IDS = 4;

    private final Owner owner;
    private Map<Integer, Entry> byPacketId = Collections.emptyMap();
    private CompletableFuture<Void> lastRelease = DONE;
    private boolean persistent;
    private boolean frozen;
    private int writing;

    /**
     * @param stored the result of {@link #toList} when the session was last stored
     */
    public ReceivedPublishes(List<ReceivedPublish> stored, Owner owner) {
        this.owner = owner;
        stored.forEach(each -> put(
                each.getPacketId(),
                new Entry(
                        each.getPublicationId(),
                        each.getChecksum(),
                        each.getKey(),
                        each.getNotBefore(),
                        each.getWritten() ? DONE : null)));
        byPacketId.values().forEach(entry -> entry.isRestored = true);
    }

    private void put(int packetId, Entry entry) {
        if (byPacketId.isEmpty()) {
            byPacketId = new LinkedHashMap<>(2);
        }
        byPacketId.put(packetId, entry);
    }

    /**
     * Frees the packet ids that were restored from Kafka, after Kafka has lost records. The client may have released
     * such an id long ago, so that its next message with that id would be acknowledged as a duplicate and never
     * published.
     */
    public synchronized void forgetRestored() {
        byPacketId.values().removeIf(entry -> entry.isRestored);
    }

    /** Returns whether the session may keep this packet id. The ids of a persistent session outlive the connection. */
    synchronized boolean hasMemoryFor(int packetId) {
        return !persistent
                || byPacketId.size() < GUARANTEED_PACKET_IDS
                || byPacketId.containsKey(packetId)
                || owner.hasMemory();
    }

    /** Returns whether any publication is in doubt, so that a resent PUBLISH could not be answered correctly. */
    public synchronized boolean isInDoubt() {
        return byPacketId.values().stream().anyMatch(Entry::isInDoubt);
    }

    /**
     * Starts a lookup for each publication that is in doubt and has no lookup under way.
     *
     * @param decided runs on any thread after each lookup. The caller should then store the session.
     */
    public synchronized void lookUp(Function<ReceivedPublish, CompletableFuture<Boolean>> isStored, Runnable decided) {
        byPacketId.forEach((packetId, entry) -> {
            if (entry.isInDoubt() && !entry.isBeingLookedUp) {
                entry.isBeingLookedUp = true;
                var _ = isStored.apply(entry.toRecord(packetId))
                        .thenAccept(stored -> decide(entry, stored))
                        .thenRun(decided);
            }
        });
    }

    private synchronized void decide(Entry entry, boolean isStored) {
        entry.key = "";
        entry.written = isStored ? DONE : null;
    }

    /** Sets whether the session outlives its connection. */
    public synchronized void persistent(boolean is) {
        persistent = is;
    }

    /**
     * Frees a restored packet id if the client now uses it for a message with another checksum. The session was then
     * restored from a backup or after a power cut, and has missed the PUBREL, although no truncation may be evident.
     */
    public synchronized void forgetIfReused(int packetId, int checksum) {
        Entry entry = byPacketId.get(packetId);
        if (entry != null && entry.isRestored && entry.checksum != 0 && entry.checksum != checksum) {
            byPacketId.remove(packetId);
        }
    }

    /**
     * Checks whether a PUBLISH with this packet id is a duplicate. If so, returns the write of the original PUBLISH,
     * for which the PUBREC must wait. Returns empty if the PUBLISH has to be written.
     */
    public synchronized Optional<CompletableFuture<Void>> duplicate(int packetId) {
        return Optional.ofNullable(byPacketId.get(packetId))
                .map(entry -> entry.written)
                .filter(written -> !written.isCompletedExceptionally());
    }

    /**
     * Records the packet id of a PUBLISH, and writes its publication. In a persistent session, the write waits until
     * the packet id is stored. The result completes when Kafka has stored the publication.
     *
     * @param checksum identifies the content of the PUBLISH for {@link #forgetIfReused}
     * @param key the key of the publication in Kafka
     * @param freshId the {@code publication-id} to use, unless an earlier attempt has already assigned one
     * @param write writes the publication with the given {@code publication-id}
     */
    public synchronized CompletableFuture<Void> accept(
            int packetId, int checksum, String key, String freshId, Function<String, CompletableFuture<Void>> write) {
        Entry before = byPacketId.get(packetId);
        String id = before == null ? freshId : before.publicationId;
        CompletableFuture<Void> written = new CompletableFuture<>();
        put(packetId, new Entry(id, checksum, key, owner.kafkaTime(), written));
        if (persistent) {
            owner.whenStored(() -> write(() -> write.apply(id), written));
        } else {
            write(() -> write.apply(id), written);
        }
        return written;
    }

    private synchronized void write(Supplier<CompletableFuture<Void>> write, CompletableFuture<Void> written) {
        if (frozen) {
            written.cancel(false);
            return;
        }
        writing++;
        var _ = write.get().whenComplete((done, failure) -> {
            if (failure == null) {
                written.complete(null);
            } else {
                written.completeExceptionally(failure);
            }
            finished();
        });
    }

    private synchronized void finished() {
        writing--;
    }

    /**
     * Frees a packet id after a PUBREL, or after the PUBLISH was refused. The result completes when the answer may be
     * sent to the client. In a persistent session, that is when the removal of the packet id is stored.
     */
    public synchronized CompletableFuture<Void> release(int packetId) {
        Entry entry = byPacketId.remove(packetId);
        if (byPacketId.isEmpty()) {
            byPacketId = Collections.emptyMap();
        }
        if (entry == null) {
            // An unknown packet id may come from a duplicate PUBREL. Its PUBCOMP must wait until the session is stored
            // without that id, just like the first PUBCOMP.
            return lastRelease;
        }
        if (!persistent) {
            return DONE;
        }
        CompletableFuture<Void> stored = new CompletableFuture<>();
        lastRelease = stored;
        owner.whenStored(() -> released(stored));
        return stored;
    }

    private synchronized void released(CompletableFuture<Void> stored) {
        if (frozen) {
            stored.cancel(false);
        } else {
            stored.complete(null);
        }
    }

    /**
     * Cancels every write and release that would run from now on. Call this method before the edge stores the session
     * for the last time, so that the stored state stays correct.
     */
    public synchronized void freeze() {
        frozen = true;
    }

    /** Returns whether no publication of this session is being written to Kafka. */
    public synchronized boolean isSettled() {
        return writing == 0;
    }

    /** Returns a future that completes when all publications that were accepted so far are written or have failed. */
    public synchronized CompletableFuture<?> writesEnded() {
        return CompletableFuture.allOf(byPacketId.values().stream()
                        .flatMap(entry -> Stream.ofNullable(entry.written))
                        .toArray(CompletableFuture<?>[]::new))
                .exceptionally(failure -> null);
    }

    /** Returns the state to store with the session. */
    public synchronized List<ReceivedPublish> toList() {
        List<ReceivedPublish> stored = new ArrayList<>();
        byPacketId.forEach((packetId, entry) -> stored.add(entry.toRecord(packetId)));
        return stored;
    }
}
