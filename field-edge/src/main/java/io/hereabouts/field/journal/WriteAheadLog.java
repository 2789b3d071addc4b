package io.hereabouts.field.journal;

import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.RandomAccessFile;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.zip.CRC32C;
import org.jspecify.annotations.Nullable;

/**
 * Reads the intact write batches of a RocksDB write-ahead log. At a bad checksum, RocksDB's own reader either stops or
 * drops the rest of a 32 KiB block, which can hold a hundred messages. This reader continues with the next record.
 *
 * <p>A record has a masked CRC-32C (4 bytes), a length (2 bytes), a type (1 byte) and data. No record crosses the end
 * of a block, so a batch can have several fragments (RocksDB wiki, "Write Ahead Log File Format").
 */
final class WriteAheadLog {
    private static final int BLOCK_BYTES = 32 << 10;
    private static final int LENGTH_AT = 4;
    private static final int TYPE_AT = 6;
    private static final int HEADER_BYTES = 7;
    private static final int CRC_MASK = 0xA282_EAD8;
    private static final int FULL = 1;
    private static final int FIRST = 2;
    private static final int LAST = 4;

    /** A serialized RocksDB write batch, with the sequence numbers of its first and last change. */
    @SuppressWarnings("ArrayRecordComponent") // never compared
    record Batch(long first, long last, byte[] bytes) {}

    private final List<Batch> batches = new ArrayList<>();

    /** The fragments of the current batch; null between batches, and after a damaged fragment. */
    private @Nullable ByteArrayOutputStream fragments;

    private WriteAheadLog() {}

    /**
     * Returns the intact batches of a log file, in order. Blocks that the disk cannot read are skipped.
     *
     * @throws IOException if the file cannot be opened
     */
    static List<Batch> read(Path path) throws IOException {
        WriteAheadLog log = new WriteAheadLog();
        try (RandomAccessFile file = new RandomAccessFile(path.toFile(), "r")) {
            for (long start = 0; start < file.length(); start += BLOCK_BYTES) {
                byte[] block = new byte[(int) Math.min(BLOCK_BYTES, file.length() - start)];
                try {
                    file.seek(start);
                    file.readFully(block);
                    log.readBlock(ByteBuffer.wrap(block).order(ByteOrder.LITTLE_ENDIAN));
                } catch (IOException badSector) {
                    log.fragments = null;
                }
            }
        }
        return log.batches;
    }

    /**
     * Reads the records of one block. A damaged record with a plausible header is skipped as a whole, and only a
     * destroyed header starts a byte-by-byte search for the next record. The search is avoided because a publisher can
     * craft a payload that looks like a record, and any power loss can tear the record that contains it.
     */
    private void readBlock(ByteBuffer block) {
        boolean searching = false;
        for (int at = 0; at + HEADER_BYTES <= block.limit(); ) {
            int type = block.get(at + TYPE_AT);
            int claimedEnd = at + HEADER_BYTES + block.getChar(at + LENGTH_AT);
            boolean isPlausible = type >= FULL && type <= LAST && claimedEnd <= BLOCK_BYTES;
            int end = isPlausible && isIntact(block, at, claimedEnd) ? claimedEnd : -1;
            if (end < 0 && !searching) {
                end = findEndByChecksum(block, at);
            }
            if (end >= 0) {
                addFragment(type, block.slice(at + HEADER_BYTES, end - at - HEADER_BYTES));
                searching = false;
                at = end;
            } else {
                fragments = null;
                searching |= !isPlausible;
                at = searching ? at + 1 : claimedEnd;
            }
        }
    }

    private static boolean isIntact(ByteBuffer block, int at, int end) {
        if (end > block.limit()) {
            return false;
        }
        CRC32C crc = new CRC32C();
        crc.update(block.slice(at + TYPE_AT, end - at - TYPE_AT));
        return masked(crc) == block.getInt(at);
    }

    /**
     * Finds the end of a record whose length field is damaged, by testing its checksum at every possible length.
     * Returns -1 if no length matches.
     */
    private static int findEndByChecksum(ByteBuffer block, int at) {
        CRC32C crc = new CRC32C();
        for (int i = at + TYPE_AT; i < block.limit(); i++) {
            crc.update(block.get(i));
            if (masked(crc) == block.getInt(at)) {
                return i + 1;
            }
        }
        return -1;
    }

    private static int masked(CRC32C crc) {
        return Integer.rotateRight((int) crc.getValue(), 15) + CRC_MASK;
    }

    private void addFragment(int type, ByteBuffer data) {
        if (type == FULL || type == FIRST) {
            fragments = new ByteArrayOutputStream();
        }
        if (fragments == null) {
            return;
        }
        fragments.write(data.array(), data.arrayOffset(), data.limit());
        if (type == FULL || type == LAST) {
            ByteBuffer batch = ByteBuffer.wrap(fragments.toByteArray()).order(ByteOrder.LITTLE_ENDIAN);
            fragments = null;
            // A batch begins with its first sequence number and the count of its changes.
            if (batch.limit() > Long.BYTES + Integer.BYTES) {
                long first = batch.getLong();
                batches.add(new Batch(first, first + batch.getInt() - 1, batch.array()));
            }
        }
    }
}
