package io.hereabouts.field.journal;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.nio.ByteBuffer;
import org.rocksdb.RocksDB;
import org.rocksdb.RocksDBException;
import org.rocksdb.RocksIterator;

/**
 * The layout of the journal's keys in RocksDB. The first byte of a key is one of the constants below, and identifies
 * the kind of key. Stateless.
 */
final class JournalKeys {
    /** The prefix of the keys that map an offset to its row. */
    static final byte LOG = 'L';

    /**
     * The prefix of the index that maps a run and a counter to the entry's offset, and to the total size of the run up
     * to that entry.
     */
    static final byte BY_RUN = 'R';

    /** The prefix of the index that maps a {@code publication-id} to an offset. */
    static final byte BY_ID = 'I';

    /**
     * The prefix of the index that maps a pin (the key of a retained message or of replicated state) to the offset of
     * the current value.
     */
    static final byte PINS = 'P';

    /** The prefix of the keys that map a run to its counters, a {@link JournalStore.Run}. */
    static final byte RUNS = 'V';

    /** The prefix of named values that are stored beside the entries and never replicated, such as session records. */
    static final byte VALUES = 'K';

    static final byte TOTALS = 'T';

    interface Visitor {
        void visit(byte[] key, byte[] value) throws RocksDBException;
    }

    private JournalKeys() {}

    /** Visits all keys with this first byte in ascending order. Changes made during the iteration are not visited. */
    static void forEach(RocksDB db, byte kind, Visitor visitor) throws RocksDBException {
        try (RocksIterator keys = db.newIterator()) {
            for (keys.seek(new byte[] {kind}); keys.isValid() && keys.key()[0] == kind; keys.next()) {
                visitor.visit(keys.key(), keys.value());
            }
            keys.status();
        }
    }

    static byte[] totals() {
        return new byte[] {TOTALS};
    }

    static byte[] countersKey(int run) {
        return ByteBuffer.allocate(1 + Integer.BYTES).put(RUNS).putInt(run).array();
    }

    static byte[] logKey(long offset) {
        return ByteBuffer.allocate(1 + Long.BYTES).put(LOG).putLong(offset).array();
    }

    static byte[] runKey(int run, long counter) {
        return ByteBuffer.allocate(1 + Integer.BYTES + Long.BYTES)
                .put(BY_RUN)
                .putInt(run)
                .putLong(counter)
                .array();
    }

    static byte[] key(byte kind, String name) {
        return ((char) kind + name).getBytes(UTF_8);
    }

    static byte[] longs(long... values) {
        ByteBuffer bytes = ByteBuffer.allocate(values.length * Long.BYTES);
        bytes.asLongBuffer().put(values);
        return bytes.array();
    }
}
