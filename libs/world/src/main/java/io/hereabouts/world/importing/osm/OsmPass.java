package io.hereabouts.world.importing.osm;

import com.google.protobuf.ByteString;
import com.google.protobuf.DiscardUnknownFieldsParser;
import com.google.protobuf.InvalidProtocolBufferException;
import crosby.binary.Osmformat;
import io.hereabouts.world.importing.ReadProgress;
import java.io.IOException;
import java.util.BitSet;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * An iterator over the blocks of an OpenStreetMap PBF file that supports several passes. The first pass records which
 * blocks contain nodes and which contain ways, so that later passes can skip the other blocks. Not thread-safe.
 */
final class OsmPass {

    /**
     * The PBF format features that this reader supports. A file whose header requires any other feature is rejected.
     */
    private static final Set<String> UNDERSTOOD = Set.of("OsmSchema-V0.6", "DenseNodes");

    private final BlobReader blobs;
    private final ReadProgress progress;
    private final int passes;
    private final BitSet withNodes = new BitSet();
    private final BitSet withWays = new BitSet();

    private int pass = -1;
    private @Nullable BitSet wanted;

    /**
     * Creates an iterator that is positioned before the first pass.
     *
     * @param passes the total number of passes, which is used only to report progress
     */
    OsmPass(BlobReader blobs, ReadProgress progress, int passes) {
        this.blobs = blobs;
        this.progress = progress;
        this.passes = passes;
    }

    /** Starts a pass over all blocks. This must be the first pass. */
    void overAll() {
        begin(null);
    }

    /** Starts a pass over the blocks that contain nodes. */
    void overNodes() {
        begin(withNodes);
    }

    /** Starts a pass over the blocks that contain ways. */
    void overWays() {
        begin(withWays);
    }

    private void begin(@Nullable BitSet of) {
        wanted = of;
        pass++;
        blobs.rewind();
    }

    /** Returns the next block of the current pass, or null at the end of the pass. */
    @Nullable
    OsmBlock next() throws IOException {
        while (blobs.next()) {
            reportProgress();
            if (wanted != null && !wanted.get(blobs.number())) {
                continue;
            }
            switch (blobs.type()) {
                case "OSMHeader" -> check(header());
                case "OSMData" -> {
                    return noted(new OsmBlock(block()));
                }
                default -> {
                    // The PBF format requires readers to skip blobs of unknown types.
                }
            }
        }
        return null;
    }

    /** Reports the current position to the listener, which may stop the reading by throwing an exception. */
    void reportProgress() {
        progress.read(pass * blobs.size() + blobs.end(), passes * blobs.size());
    }

    private OsmBlock noted(OsmBlock block) {
        if (wanted == null) {
            withNodes.set(blobs.number(), block.hasNodes());
            withWays.set(blobs.number(), block.hasWays());
        }
        return block;
    }

    /** Returns the position of the current block for use in messages, such as {@code block 12}. */
    String position() {
        return "block " + blobs.number();
    }

    private void check(Osmformat.HeaderBlock header) throws IOException {
        for (String feature : header.getRequiredFeaturesList()) {
            if (!UNDERSTOOD.contains(feature)) {
                throw blobs.malformed("the file needs the unsupported feature '" + feature + "'");
            }
        }
    }

    private Osmformat.HeaderBlock header() throws IOException {
        ByteString content = blobs.content();
        try {
            return DiscardUnknownFieldsParser.wrap(Osmformat.HeaderBlock.parser())
                    .parseFrom(content);
        } catch (InvalidProtocolBufferException e) {
            throw blobs.malformed("not PBF: " + e.getMessage());
        }
    }

    private Osmformat.PrimitiveBlock block() throws IOException {
        ByteString content = blobs.content();
        try {
            // An unknown field of two bytes would take hundreds of bytes of heap.
            return DiscardUnknownFieldsParser.wrap(Osmformat.PrimitiveBlock.parser())
                    .parseFrom(content);
        } catch (InvalidProtocolBufferException e) {
            throw blobs.malformed("not PBF: " + e.getMessage());
        }
    }

    /**
     * Converts an exception from decoding the current block to an {@link IOException} that reports the file as
     * malformed.
     */
    IOException malformed(RuntimeException e) {
        return blobs.malformed("not PBF: " + e);
    }
}
