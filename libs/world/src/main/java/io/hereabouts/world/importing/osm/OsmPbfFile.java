package io.hereabouts.world.importing.osm;

import io.hereabouts.world.importing.FeatureReader;
import io.hereabouts.world.importing.ImportRules;
import io.hereabouts.world.importing.LocalFile;
import io.hereabouts.world.importing.ReadProgress;
import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;

/**
 * An OpenStreetMap file to import, in the PBF format. Its features are the tagged nodes, the tagged ways, and the
 * multipolygon and boundary relations. Their ids have the form {@code node/1}, {@code way/2} and {@code relation/3},
 * and their properties are their tags. The file is read in four passes; see {@link OsmFeatures}.
 *
 * @param rules the rules that turn features into entities
 */
public record OsmPbfFile(Path file, ImportRules rules) implements LocalFile {

    /**
     * The bytes that follow the 4-byte length at the start of a PBF file: the protobuf encoding of the blob type
     * {@code OSMHeader}.
     */
    private static final byte[] MAGIC = "\n\tOSMHeader".getBytes(StandardCharsets.US_ASCII);

    /** The maximum size of a block if the rules limit complexity. A parsed block can be forty times as large. */
    private static final int MAX_LIMITED_BLOCK_BYTES = 8 << 20;

    /** The size that is counted for a smaller block, because even an empty block takes time to read. */
    private static final int MIN_BLOCK_BYTES = 8 << 10;

    /** Returns true if the file exists and begins with a PBF header. */
    public static boolean isPbf(Path file) throws IOException {
        if (!Files.isRegularFile(file)) {
            return false;
        }
        try (InputStream in = Files.newInputStream(file)) {
            byte[] first = in.readNBytes(Integer.BYTES + MAGIC.length);
            return first.length == Integer.BYTES + MAGIC.length
                    && Arrays.equals(first, Integer.BYTES, first.length, MAGIC, 0, MAGIC.length);
        }
    }

    /**
     * Returns the total size in bytes of the blocks of a PBF file after decompression. Each block counts as at least
     * 8 KiB.
     *
     * @param limit the size beyond which counting stops
     */
    public static long unpackedSize(Path file, long limit) throws IOException {
        try (BlobReader blobs = new BlobReader(file, BlobReader.MAX_BYTES)) {
            long size = 0;
            while (size <= limit && blobs.next()) {
                size += Math.max(MIN_BLOCK_BYTES, blobs.contentSize());
            }
            return size;
        }
    }

    /**
     * Returns {@code node/}, {@code way/} and {@code relation/}, each after the configured prefix. If the ids are
     * numbered or come from a tag, only the configured prefix is returned.
     */
    @Override
    public List<String> idPrefixes() {
        String prefix = rules.ids().prefix();
        return !rules.ids().takesFeatureId()
                ? rules.ids().prefixes()
                : List.of(prefix + "node/", prefix + "way/", prefix + "relation/");
    }

    @Override
    public FeatureReader open(ReadProgress progress) throws IOException {
        BlobReader blobs =
                new BlobReader(file, rules.limitComplexity() ? MAX_LIMITED_BLOCK_BYTES : BlobReader.MAX_BYTES);
        try {
            return new FeatureReader(new OsmFeatures(blobs, rules, progress), rules);
        } catch (IOException e) {
            blobs.close();
            throw e;
        }
    }
}
