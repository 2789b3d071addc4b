package io.hereabouts.console.upload;

import io.hereabouts.resolver.importing.CountedFile;
import io.hereabouts.resolver.importing.ReadProgress;
import io.hereabouts.resolver.importing.osm.OsmPbfFile;
import io.hereabouts.resolver.importing.osm.OsmXmlFile;
import io.hereabouts.runtime.ops.HttpStatusException;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.StandardOpenOption;
import java.util.concurrent.atomic.AtomicReference;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A file that a user sends in parts, kept in a temporary file. The user's name for it is only shown, and never becomes
 * part of a path. Thread-safe.
 */
final class Upload {

    /** The limit for the file as it is sent, and again for its decompressed content. */
    static final int MAX_BYTES = 128 << 20;

    static final String USE_THE_COMMAND = "Import it with the command 'hereabouts world import'.";

    private static final Logger LOG = LoggerFactory.getLogger(Upload.class);

    /** A parser holds one feature in memory, which can take thirty times the feature's size in the file. */
    private static final int MAX_FEATURE_BYTES = 8 << 20;

    /** The OpenStreetMap reader keeps relations and their ways on the heap, where one byte of PBF can become eight. */
    private static final long MAX_PBF_BYTES =
            Math.min(MAX_BYTES, Runtime.getRuntime().maxMemory() / 32);

    /** XML needs more bytes for a reference than the reader does. */
    private static final long MAX_OSM_XML_BYTES =
            Math.min(MAX_BYTES, Runtime.getRuntime().maxMemory() / 4);

    /**
     * How far the work on an upload has come.
     *
     * @param step {@code receiving}, {@code reading} or {@code writing}
     * @param done the share of the step, from 0 to 1
     */
    record Progress(String step, double done) {}

    private final String owner;
    private final String name;
    private final long size;
    private final Path file = Files.createTempFile("hereabouts-upload-", "");
    private final AtomicReference<Object> currentReading = new AtomicReference<>(new Object());
    private volatile Progress progress = new Progress("receiving", 0);
    private long received;
    private boolean unpacked;
    private boolean deleted;

    Upload(String owner, String name, long size) throws IOException {
        this.owner = owner;
        this.name = name;
        this.size = size;
    }

    String owner() {
        return owner;
    }

    String name() {
        return name;
    }

    Progress progress() {
        return progress;
    }

    /** @throws HttpStatusException 409 unless the part follows the previous one, 413 if it exceeds the announced size */
    synchronized void append(long offset, byte[] part) throws IOException {
        requireExists();
        if (offset != received) {
            throw new HttpStatusException(409, "offset: is " + offset + ", expected " + received);
        }
        if (received + part.length > size) {
            throw new HttpStatusException(413, "body: exceeds the announced size of " + size + " bytes");
        }
        try {
            Files.write(file, part, StandardOpenOption.APPEND);
        } catch (IOException e) {
            // the file may end with some of the part
            delete();
            throw e;
        }
        received += part.length;
        progress = new Progress("receiving", (double) received / size);
    }

    /**
     * Returns the complete file, decompressed.
     *
     * @throws HttpStatusException 409 if parts are missing, 413 if the content is too large
     * @throws IOException if the compressed data is damaged
     */
    synchronized Path content() throws IOException {
        requireExists();
        if (received < size) {
            throw new HttpStatusException(409, "Only " + received + " of " + size + " bytes have been uploaded.");
        }
        if (!unpacked) {
            if (isGzip(file)) {
                gunzip();
            }
            if (OsmPbfFile.isPbf(file)) {
                requireOsmWithin(OsmPbfFile.unpackedSize(file), MAX_PBF_BYTES);
            } else if (OsmXmlFile.isOsmXml(file)) {
                requireOsmWithin(Files.size(file), MAX_OSM_XML_BYTES);
            }
            unpacked = true;
        }
        return file;
    }

    private void gunzip() throws IOException {
        Path plain = Files.createTempFile("hereabouts-upload-", "");
        try {
            try (InputStream in = new CountedFile(file, ReadProgress.NONE).content();
                    OutputStream out = Files.newOutputStream(plain)) {
                byte[] buffer = new byte[1 << 16];
                long total = 0;
                for (int n = in.read(buffer); n >= 0; n = in.read(buffer)) {
                    total += n;
                    requireWithinLimit(total);
                    out.write(buffer, 0, n);
                }
            }
            // the readers would decompress it again, without a limit
            if (isGzip(plain)) {
                throw new IOException("the file is compressed twice");
            }
            Files.move(plain, file, StandardCopyOption.REPLACE_EXISTING);
        } finally {
            Files.deleteIfExists(plain);
        }
    }

    private static boolean isGzip(Path path) throws IOException {
        try (InputStream in = Files.newInputStream(path)) {
            return in.read() == 0x1f && in.read() == 0x8b;
        }
    }

    /** @throws HttpStatusException 413 if a file of this size cannot be uploaded */
    static void requireWithinLimit(long bytes) {
        if (bytes > MAX_BYTES) {
            throw new HttpStatusException(
                    413,
                    "The file, or its decompressed content, is larger than " + (MAX_BYTES >> 20) + " MiB. "
                            + USE_THE_COMMAND);
        }
    }

    /** @throws HttpStatusException 413 if the decompressed OpenStreetMap data exceeds the limit */
    static void requireOsmWithin(long bytes, long limit) {
        if (bytes > limit) {
            throw new HttpStatusException(
                    413,
                    "The decompressed OpenStreetMap data is larger than the " + (limit >> 20)
                            + " MiB that this console can read. " + USE_THE_COMMAND);
        }
    }

    private void requireExists() {
        if (deleted) {
            throw Uploads.unknown();
        }
    }

    /** Replaces the path of the temporary file, which a reader's message has, by the user's name for the file. */
    String explain(IOException e) {
        String message = e.getMessage() == null ? "the file breaks off or is damaged" : e.getMessage();
        return message.contains(file.toString()) ? message.replace(file.toString(), name) : name + ": " + message;
    }

    /** Begins to read the file, and stops an earlier reading, whose result the user no longer waits for. */
    Reading newReading() {
        Reading reading = new Reading();
        currentReading.set(reading);
        progress = new Progress("reading", 0);
        return reading;
    }

    /** Stops any reading and removes the file. */
    synchronized void delete() {
        deleted = true;
        currentReading.set(new Object());
        try {
            Files.deleteIfExists(file);
        } catch (IOException e) {
            LOG.warn("Failed to delete the uploaded file {}", file, e);
        }
    }

    /** Follows one pass through the file, and ends it by an {@link HttpStatusException}. For one thread. */
    final class Reading implements ReadProgress {

        private long position;
        private long endOfLastFeature;
        private boolean limitsFeatures = true;

        @Override
        public void read(long bytes, long of) {
            requireCurrent();
            position = bytes;
            progress = new Progress("reading", (double) bytes / Math.max(1, of));
            if (limitsFeatures && position - endOfLastFeature > MAX_FEATURE_BYTES) {
                throw new HttpStatusException(
                        413,
                        "The file has a feature or row of more than " + (MAX_FEATURE_BYTES >> 20) + " MiB. "
                                + USE_THE_COMMAND);
            }
        }

        void featureEnded() {
            requireCurrent();
            endOfLastFeature = position;
        }

        /** For OpenStreetMap, whose reader goes through the whole file before it returns a feature. */
        void allowLongGaps() {
            limitsFeatures = false;
        }

        void beginWriting() {
            requireCurrent();
            progress = new Progress("writing", 0);
        }

        private void requireCurrent() {
            if (!equals(currentReading.get())) {
                throw new HttpStatusException(409, "The upload was deleted, or a later request is reading it.");
            }
        }
    }
}
