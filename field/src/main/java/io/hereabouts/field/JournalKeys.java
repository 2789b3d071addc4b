package io.hereabouts.field;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.nio.ByteBuffer;
import org.rocksdb.RocksDB;
import org.rocksdb.RocksDBException;
import org.rocksdb.RocksIterator;

/** The keys of a journal in RocksDB. The first byte of a key is its kind. Stateless. */
final class JournalKeys {
    /** Maps an offset to a row. */
    static final byte LOG = 'L';

    /** Maps a run and a counter to an offset, and to the bytes of the run up to that entry. */
    static final byte BY_RUN = 'R';

    /** Maps a {@code publication-id} to an offset. */
    static final byte BY_ID = 'I';

    /** Maps the key of some state, or of a retained message, to the offset of its present value. */
    static final byte PINS = 'P';

    /** Maps a run to its counters. */
    static final byte RUNS = 'V';

    /** Maps a name to a value that is no entry, such as a part of a session. */
    static final byte VALUES = 'K';

    static final byte TOTALS = 'T';

    interface Visitor {
        void visit(byte[] key, byte[] value) throws RocksDBException;
    }

    private JournalKeys() {}

    /** Visits all keys of a kind in order, as they were at the time of the call. */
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
