package io.hereabouts.bridge.publish;

import java.io.IOException;
import java.io.RandomAccessFile;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.BitSet;
import java.util.HashMap;
import java.util.Map;
import java.util.UUID;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Keeps on disk the {@code publication-id} of each QoS 2 PUBLISH, from before it goes to Kafka until its PUBREL. A
 * publisher that has no PUBREC sends the PUBLISH again (MQTT 5 §4.4). An edge that has started since cannot know whether
 * Kafka has it, and so takes it again: under the same id, by which subscribers tell the repeat.
 *
 * <p>The file is a table of slots, each used again when it is free. It is never forced to disk: it outlives the process,
 * and perhaps not the machine. Where it cannot be written, publishing goes on without it. Thread-safe.
 */
public final class UnreleasedIds implements AutoCloseable {

    /** Nothing tells of a session that expires. After so long, a start takes its publisher for gone. */
    static final Duration KEPT = Duration.ofDays(30);

    private static final Logger LOG = LoggerFactory.getLogger(UnreleasedIds.class);

    /** Time (8; 0 if free) · hash of the client id (16) · packet id (4) · checksum (4) · publication-id (32). */
    private static final int SLOT_BYTES = 64;

    private record Entry(int slot, int checksum, String publicationId) {}

    private final RandomAccessFile file;
    private final Map<UUID, Map<Integer, Entry>> byClient = new HashMap<>();
    private final BitSet used = new BitSet();
    private boolean failing;

    private UnreleasedIds(RandomAccessFile file) {
        this.file = file;
    }

    /**
     * Reads what an earlier process has left in this folder, if anything.
     *
     * @param now milliseconds since 1970
     * @throws UncheckedIOException if the file cannot be made or read
     */
    public static UnreleasedIds open(Path folder, long now) {
        Path path = folder.resolve("hereabouts-unreleased");
        try {
            Files.createDirectories(folder);
            byte[] slots = Files.exists(path) ? Files.readAllBytes(path) : new byte[0];
            UnreleasedIds ids = new UnreleasedIds(new RandomAccessFile(path.toFile(), "rw"));
            for (int slot = 0; slot < slots.length / SLOT_BYTES; slot++) {
                ids.restore(slot, ByteBuffer.wrap(slots, slot * SLOT_BYTES, SLOT_BYTES), now);
            }
            return ids;
        } catch (IOException e) {
            throw new UncheckedIOException("cannot open " + path + ": " + e, e);
        }
    }

    private void restore(int slot, ByteBuffer in, long now) {
        long taken = in.getLong();
        if (taken != 0 && now - taken < KEPT.toMillis()) {
            UUID client = new UUID(in.getLong(), in.getLong());
            int packetId = in.getInt();
            int checksum = in.getInt();
            put(
                    client,
                    packetId,
                    new Entry(
                            slot, checksum, StandardCharsets.US_ASCII.decode(in).toString()));
        }
    }

    /**
     * The id for a PUBLISH: the one that it had if it was taken before, else the fresh one, which is kept.
     *
     * @param checksum of the message: a release may be lost with the machine, and another message must not get the id then
     * @param fresh 32 hex digits
     * @param now milliseconds since 1970
     */
    public synchronized String idOf(String clientId, int packetId, int checksum, String fresh, long now) {
        UUID client = hash(clientId);
        Entry before = byClient.getOrDefault(client, Map.of()).get(packetId);
        if (before != null && before.checksum == checksum) {
            return before.publicationId;
        }
        Entry entry = new Entry(used.nextClearBit(0), checksum, fresh);
        put(client, packetId, entry);
        write(
                entry.slot,
                ByteBuffer.allocate(SLOT_BYTES)
                        .putLong(now)
                        .putLong(client.getMostSignificantBits())
                        .putLong(client.getLeastSignificantBits())
                        .putInt(packetId)
                        .putInt(checksum)
                        .put(fresh.getBytes(StandardCharsets.US_ASCII))
                        .array());
        return fresh;
    }

    /** The client is done with a packet id. To be called before it is told so. */
    public synchronized void released(String client, int packetId) {
        byClient.computeIfPresent(hash(client), (key, entries) -> {
            free(entries.remove(packetId));
            return entries.isEmpty() ? null : entries;
        });
    }

    /** The client's session has ended. */
    public synchronized void forget(String client) {
        Map<Integer, Entry> entries = byClient.remove(hash(client));
        if (entries != null) {
            entries.values().forEach(this::free);
        }
    }

    private void put(UUID client, int packetId, Entry entry) {
        used.set(entry.slot);
        free(byClient.computeIfAbsent(client, key -> new HashMap<>()).put(packetId, entry));
    }

    private void free(@Nullable Entry entry) {
        if (entry != null) {
            write(entry.slot, new byte[SLOT_BYTES]);
            used.clear(entry.slot);
        }
    }

    private void write(int slot, byte[] bytes) {
        try {
            file.seek((long) slot * SLOT_BYTES);
            file.write(bytes);
            failing = false;
        } catch (IOException e) {
            if (!failing) {
                LOG.warn("after a restart, repeats of QoS 2 may have another publication-id: {}", e.toString());
            }
            failing = true;
        }
    }

    private static UUID hash(String client) {
        return UUID.nameUUIDFromBytes(client.getBytes(StandardCharsets.UTF_8));
    }

    @Override
    public synchronized void close() throws IOException {
        file.close();
    }
}
