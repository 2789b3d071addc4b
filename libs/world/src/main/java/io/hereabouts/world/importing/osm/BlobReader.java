package io.hereabouts.world.importing.osm;

import com.google.protobuf.ByteString;
import com.google.protobuf.DiscardUnknownFieldsParser;
import com.google.protobuf.InvalidProtocolBufferException;
import crosby.binary.Fileformat;
import java.io.Closeable;
import java.io.EOFException;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.zip.DataFormatException;
import java.util.zip.Inflater;

/**
 * A cursor over the blobs (the compressed blocks) of an OpenStreetMap PBF file, which can be rewound for another pass.
 * The content of a blob is read only on request, so skipping a blob is cheap. Not thread-safe.
 */
final class BlobReader implements Closeable {

    private static final int MAX_HEADER_BYTES = 64 << 10;

    /** The maximum size of a blob that the PBF format allows, both compressed and decompressed. */
    static final int MAX_BYTES = 32 << 20;

    private final Path file;
    private final FileChannel channel;
    private final long size;
    private final int maxBytes;

    private int number = -1;
    private long begin;
    private long next;
    private int dataSize;
    private String type = "";

    BlobReader(Path file, int maxBytes) throws IOException {
        if (!Files.isRegularFile(file)) {
            throw new NoSuchFileException(file.toString(), null, "no such file");
        }
        this.file = file;
        this.maxBytes = maxBytes;
        this.channel = FileChannel.open(file, StandardOpenOption.READ);
        this.size = channel.size();
    }

    /** Moves the cursor to before the first blob. */
    void rewind() {
        number = -1;
        begin = 0;
        next = 0;
    }

    /** Moves the cursor to the next blob, and returns false at the end of the file. */
    boolean next() throws IOException {
        begin = next;
        number++;
        if (begin == size) {
            return false;
        }
        int headerSize = bytes(begin, Integer.BYTES).getInt();
        if (headerSize <= 0 || headerSize > MAX_HEADER_BYTES) {
            throw malformed("not PBF: a header of " + headerSize + " bytes");
        }
        try {
            Fileformat.BlobHeader header = Fileformat.BlobHeader.parseFrom(bytes(begin + Integer.BYTES, headerSize));
            type = header.getType();
            dataSize = header.getDatasize();
        } catch (InvalidProtocolBufferException e) {
            throw malformed("not PBF: " + e.getMessage());
        }
        if (dataSize < 0 || dataSize > maxBytes) {
            throw malformed("a blob of " + dataSize + " bytes, the limit is " + maxBytes);
        }
        next = begin + Integer.BYTES + headerSize + dataSize;
        if (next > size) {
            throw malformed("the file is truncated");
        }
        return true;
    }

    /** Returns the index of the current blob in the file, counted from 0. */
    int number() {
        return number;
    }

    /** Returns the type of the current blob, such as {@code OSMHeader} or {@code OSMData}. */
    String type() {
        return type;
    }

    /** Returns the byte offset in the file at which the current blob ends. */
    long end() {
        return next;
    }

    long size() {
        return size;
    }

    /** Reads and decompresses the content of the current blob. */
    ByteString content() throws IOException {
        try {
            Fileformat.Blob blob = blob();
            return switch (blob.getDataCase()) {
                case RAW -> blob.getRaw();
                case ZLIB_DATA -> inflated(blob.getZlibData(), blob.getRawSize());
                default -> throw malformed("compressed as " + blob.getDataCase() + ", expected zlib or none");
            };
        } catch (InvalidProtocolBufferException e) {
            throw malformed("not PBF: " + e.getMessage());
        }
    }

    /**
     * Returns the decompressed size of the current blob in bytes, as the blob declares it, without decompressing the
     * blob.
     */
    long contentSize() throws IOException {
        try {
            return Math.max(dataSize, blob().getRawSize());
        } catch (InvalidProtocolBufferException e) {
            throw malformed("not PBF: " + e.getMessage());
        }
    }

    private Fileformat.Blob blob() throws IOException {
        return DiscardUnknownFieldsParser.wrap(Fileformat.Blob.parser()).parseFrom(bytes(next - dataSize, dataSize));
    }

    private ByteString inflated(ByteString packed, int rawSize) throws IOException {
        if (rawSize < 0 || rawSize > maxBytes) {
            throw malformed("a blob of " + rawSize + " bytes, the limit is " + maxBytes);
        }
        try (Inflater inflater = new Inflater()) {
            inflater.setInput(packed.asReadOnlyByteBuffer());
            byte[] raw = new byte[rawSize];
            int length = 0;
            while (length < rawSize) {
                int n = inflater.inflate(raw, length, rawSize - length);
                if (n == 0) {
                    throw malformed("unpacked to " + length + " bytes, expected " + rawSize);
                }
                length += n;
            }
            return ByteString.copyFrom(raw);
        } catch (DataFormatException e) {
            throw malformed("cannot be unpacked: " + e.getMessage());
        }
    }

    private ByteBuffer bytes(long position, int length) throws IOException {
        ByteBuffer buffer = ByteBuffer.allocate(length);
        while (buffer.hasRemaining()) {
            if (channel.read(buffer, position + buffer.position()) < 0) {
                throw new EOFException(where() + ": the file is truncated");
            }
        }
        return buffer.flip();
    }

    private String where() {
        return file + ", block " + number + " (byte " + begin + ")";
    }

    /** Returns an exception whose message names the file, the current blob and the problem. */
    IOException malformed(String problem) {
        return new IOException(where() + ": " + problem);
    }

    @Override
    public void close() throws IOException {
        channel.close();
    }
}
