package io.hereabouts.bridge.publish;

import java.io.IOException;
import java.io.RandomAccessFile;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.BitSet;
import java.util.HashMap;
import java.util.Map;
import java.util.UUID;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Keeps on disk the {@code publication-id} of each QoS 2 PUBLISH, from before it goes to Kafka until its PUBREL. A
 * publisher that has no PUBREC sends the PUBLISH again (MQTT 5 §4.4). An edge that has started since cannot know
 * whether Kafka has it, and so accepts it again: under the same id, by which subscribers detect the duplicate.
 *
 * <p>The file is a table of slots, each reused when it is free. It is never forced to disk: it outlives the process,
 * and perhaps not the machine. Where it cannot be written, publishing goes on without it. Thread-safe.
 */
final class UnreleasedIds implements AutoCloseable {

    /** Session expiry is not reported, so what an expired session has left stays until its slots are needed. */
    static final int SLOTS = 1 << 17;

    private static final Logger LOG = LoggerFactory.getLogger(UnreleasedIds.class);

    /** Packet id (4; 0 if free) · hash of the client id (16) · checksum (4) · publication-id (32) · nothing. */
    private static final int SLOT_BYTES = 64;

    private static final int ID_BYTES = 32;

    private record Entry(int slot, UUID client, int packetId, int checksum, String publicationId) {}

    private final RandomAccessFile file;
    private final Map<UUID, Map<Integer, Entry>> byClient = new HashMap<>();
    private final BitSet used = new BitSet();
    private final Entry[] bySlot = new Entry[SLOTS];
    private int nextEvicted;
    private boolean failing;

    private UnreleasedIds(RandomAccessFile file) {
        this.file = file;
    }

    /**
     * Reads what an earlier process has left in this directory, if anything.
     *
     * @throws UncheckedIOException if the file cannot be made or read
     */
    static UnreleasedIds open(Path directory) {
        Path path = directory.resolve("hereabouts-unreleased");
        try {
            Files.createDirectories(directory);
            byte[] slots = Files.exists(path) ? Files.readAllBytes(path) : new byte[0];
            UnreleasedIds ids = new UnreleasedIds(new RandomAccessFile(path.toFile(), "rw"));
            for (int slot = 0; slot < Math.min(SLOTS, slots.length / SLOT_BYTES); slot++) {
                ids.restore(slot, ByteBuffer.wrap(slots, slot * SLOT_BYTES, SLOT_BYTES));
            }
            return ids;
        } catch (IOException e) {
            throw new UncheckedIOException("Cannot open " + path + ": " + e, e);
        }
    }

    private void restore(int slot, ByteBuffer in) {
        int packetId = in.getInt();
        if (packetId != 0) {
            UUID client = new UUID(in.getLong(), in.getLong());
            int checksum = in.getInt();
            String id = new String(in.array(), in.arrayOffset() + in.position(), ID_BYTES, StandardCharsets.US_ASCII);
            put(new Entry(slot, client, packetId, checksum, id));
        }
    }

    /**
     * The id for a PUBLISH: the one that it had if it was taken before, else the fresh one, which is kept.
     *
     * @param checksum of the message: a release may be lost with the machine, and another message must not get the id
     *     then
     * @param fresh 32 hex digits
     */
    public synchronized String idOf(String clientId, int packetId, int checksum, String fresh) {
        UUID client = hash(clientId);
        Entry before = byClient.getOrDefault(client, Map.of()).get(packetId);
        if (before != null && before.checksum == checksum) {
            return before.publicationId;
        }
        Entry entry = new Entry(freeSlot(), client, packetId, checksum, fresh);
        put(entry);
        ByteBuffer bytes = ByteBuffer.allocate(SLOT_BYTES)
                .putInt(packetId)
                .putLong(client.getMostSignificantBits())
                .putLong(client.getLeastSignificantBits())
                .putInt(checksum)
                .put(fresh.getBytes(StandardCharsets.US_ASCII));
        write(entry.slot, bytes.array());
        return fresh;
    }

    private int freeSlot() {
        int free = used.nextClearBit(0);
        if (free < SLOTS) {
            return free;
        }
        Entry evicted = bySlot[nextEvicted];
        nextEvicted = (nextEvicted + 1) % SLOTS;
        remove(evicted.client, evicted.packetId);
        return evicted.slot;
    }

    /** The client is done with a packet id. To be called before that is acknowledged. */
    public synchronized void released(String client, int packetId) {
        remove(hash(client), packetId);
    }

    private void remove(UUID client, int packetId) {
        byClient.computeIfPresent(client, (key, entries) -> {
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

    private void put(Entry entry) {
        bySlot[entry.slot] = entry;
        used.set(entry.slot);
        free(byClient.computeIfAbsent(entry.client, key -> new HashMap<>()).put(entry.packetId, entry));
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
                LOG.warn(
                        "Failed to persist a QoS 2 publication-id; after a restart, duplicates may get a new one: {}",
                        e.toString());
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
