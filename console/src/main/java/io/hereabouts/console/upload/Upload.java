package io.hereabouts.console.upload;

import io.hereabouts.model.text.Excerpt;
import io.hereabouts.model.text.Printable;
import io.hereabouts.runtime.http.HttpStatusException;
import io.hereabouts.runtime.ops.TemporaryFiles;
import io.hereabouts.world.StoredEntities;
import io.hereabouts.world.WorldModel;
import io.hereabouts.world.importing.CountedFile;
import io.hereabouts.world.importing.GtfsFeed;
import io.hereabouts.world.importing.ReadProgress;
import io.hereabouts.world.importing.osm.OsmPbfFile;
import io.hereabouts.world.importing.osm.OsmXmlFile;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.lang.management.ManagementFactory;
import java.lang.management.ThreadMXBean;
import java.nio.charset.Charset;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.StandardOpenOption;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A file that a user uploads in parts, stored in a temporary file. The file name that the user supplies never becomes
 * part of a path. Thread-safe.
 */
final class Upload {

    /** The maximum size of an uploaded file, both as it is sent and after decompression. */
    static final int MAX_BYTES = 128 << 20;

    static final String USE_THE_COMMAND = "Import it with the command 'hereabouts world import'.";

    private static final Logger LOG = LoggerFactory.getLogger(Upload.class);
    private static final int MAX_MESSAGE_LENGTH = 2_000;

    /**
     * The maximum size of one feature or row in the file. A parser holds a whole feature in memory, where it can be
     * forty times as large.
     */
    private static final long MAX_FEATURE_BYTES =
            Math.clamp(Runtime.getRuntime().maxMemory() / (200 << 20), 1L, 8L) << 20;

    /** The most features whose ids are guessed. It allows for the most entities, and as many rejected features. */
    private static final int MAX_HELD_FEATURES = 2 * UploadedEntities.MAX_ENTITIES;

    // A pass may take this much processor time. The limit grows with the size as sent, so that a small file cannot keep
    // a processor busy for long, however well it compresses.
    private static final Duration MIN_CPU_TIME = Duration.ofSeconds(10);
    private static final Duration MAX_CPU_TIME = Duration.ofMinutes(5);
    private static final int BYTES_PER_CPU_SECOND = 100_000;
    private static final ThreadMXBean THREADS = ManagementFactory.getThreadMXBean();

    /**
     * The maximum decompressed size of an OpenStreetMap PBF file. The reader keeps relations and their ways on the
     * heap, which can take eight times their size in the file.
     */
    private static final long MAX_PBF_BYTES =
            Math.min(MAX_BYTES, Runtime.getRuntime().maxMemory() / 32);

    /**
     * The maximum size of an OpenStreetMap XML file. It can be higher than for PBF, because a reference to a node or
     * way takes more bytes in XML than on the reader's heap.
     */
    private static final long MAX_OSM_XML_BYTES =
            Math.min(MAX_BYTES, Runtime.getRuntime().maxMemory() / 4);

    /**
     * The progress of an upload, for the page's progress bar.
     *
     * @param step {@code receiving}, {@code reading} or {@code writing}
     * @param done the completed fraction of that step, from 0 to 1
     * @param busy whether a preview or an import is running, or is waiting for its turn
     */
    record Progress(String step, double done, boolean busy) {}

    private final String owner;
    private final String name;
    private final long size;
    private final Path file = TemporaryFiles.createFile(TemporaryFiles.DIRECTORY, "upload");
    private final AtomicReference<Object> currentReading = new AtomicReference<>(new Object());
    private volatile Progress progress = new Progress("receiving", 0, /* busy= */ false);
    private volatile @Nullable Charset declaredCharset;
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

    /** Returns the character set that the {@code Content-Type} of a part has declared. */
    Optional<Charset> declaredCharset() {
        return Optional.ofNullable(declaredCharset);
    }

    void declare(Charset charset) {
        declaredCharset = charset;
    }

    /**
     * Appends the next part to the file.
     *
     * @param offset the position of the part in the file, in bytes
     * @throws HttpStatusException 409 if the part does not directly follow the previous part, 413 if it exceeds the
     *     announced size
     */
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
            // The upload cannot be continued, because some bytes of this part may have been written.
            delete();
            throw e;
        }
        received += part.length;
        progress = new Progress("receiving", (double) received / size, /* busy= */ false);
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
                requireOsmWithin(OsmPbfFile.unpackedSize(file, MAX_PBF_BYTES), MAX_PBF_BYTES);
            } else if (OsmXmlFile.isOsmXml(file)) {
                requireOsmWithin(Files.size(file), MAX_OSM_XML_BYTES);
            } else {
                requireWithinLimit(GtfsFeed.unpackedSize(file));
            }
            unpacked = true;
        }
        return file;
    }

    private void gunzip() throws IOException {
        Path plain = TemporaryFiles.createFile(TemporaryFiles.DIRECTORY, "upload");
        try {
            try (InputStream in = CountedFile.open(file, ReadProgress.NONE);
                    OutputStream out = Files.newOutputStream(plain)) {
                byte[] buffer = new byte[1 << 16];
                long total = 0;
                for (int n = in.read(buffer); n >= 0; n = in.read(buffer)) {
                    total += n;
                    requireWithinLimit(total);
                    out.write(buffer, 0, n);
                }
            }
            // A file that is still compressed is rejected, because the readers would decompress it without a size
            // limit.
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

    /**
     * Checks a file size against {@link #MAX_BYTES}.
     *
     * @throws HttpStatusException 413 if the size exceeds the limit
     */
    static void requireWithinLimit(long bytes) {
        if (bytes > MAX_BYTES) {
            throw new HttpStatusException(
                    413,
                    "The file, or its decompressed content, is larger than " + (MAX_BYTES >> 20) + " MiB. "
                            + USE_THE_COMMAND);
        }
    }

    /**
     * Checks the size of decompressed OpenStreetMap data.
     *
     * @throws HttpStatusException 413 if the size exceeds the limit
     */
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

    /**
     * Returns the message of a read error for the user, with the user's file name in place of the temporary file's
     * path.
     */
    String explain(IOException e) {
        String message = e.getMessage() == null ? "the file is truncated or damaged" : e.getMessage();
        return shorten(
                message.contains(file.toString()) ? message.replace(file.toString(), name) : name + ": " + message);
    }

    /** Shortens a message, which may quote any amount of the file. */
    static String shorten(String message) {
        return Printable.of(Excerpt.of(message, MAX_MESSAGE_LENGTH));
    }

    /**
     * Starts a new pass through the file on the calling thread. Any earlier pass is canceled, because the user no
     * longer waits for its result.
     */
    Reading newReading() {
        return newReading(THREADS::getCurrentThreadCpuTime);
    }

    /** Starts a pass whose processor time is measured by the given clock, in nanoseconds. */
    Reading newReading(LongSupplier cpuTime) {
        Reading reading = new Reading(cpuTime);
        currentReading.set(reading);
        progress = new Progress("reading", 0, /* busy= */ true);
        return reading;
    }

    /** Cancels any pass through the file, and deletes the file. */
    synchronized void delete() {
        deleted = true;
        currentReading.set(new Object());
        try {
            Files.deleteIfExists(file);
        } catch (IOException e) {
            LOG.warn("Failed to delete the uploaded file {}", file, e);
        }
    }

    /**
     * One pass through the uploaded file, for a preview or an import. It records the progress, and aborts the reader
     * with an {@link HttpStatusException} if the pass was canceled or takes too long, or if a feature is too large. Not
     * thread-safe.
     */
    final class Reading implements ReadProgress {

        private final LongSupplier cpuTime;
        private final long maxSeconds =
                Math.min(MAX_CPU_TIME.toSeconds(), MIN_CPU_TIME.toSeconds() + size / BYTES_PER_CPU_SECOND);
        private long cpuTimeAtStart;
        private long position;
        private long endOfLastFeature;
        private boolean limitsFeatures = true;

        private Reading(LongSupplier cpuTime) {
            this.cpuTime = cpuTime;
            this.cpuTimeAtStart = cpuTime.getAsLong();
        }

        @Override
        public void read(long bytes, long of) {
            requireCurrent();
            requireTimeLeft();
            position = bytes;
            // The position starts again at 0 after the sample for the guess has been read.
            endOfLastFeature = Math.min(endOfLastFeature, position);
            progress = new Progress("reading", (double) bytes / Math.max(1, of), /* busy= */ true);
            if (limitsFeatures && position - endOfLastFeature > MAX_FEATURE_BYTES) {
                throw new HttpStatusException(
                        413,
                        "The file has a feature or row of more than " + (MAX_FEATURE_BYTES >> 20) + " MiB. "
                                + USE_THE_COMMAND);
            }
        }

        @Override
        public void featureEnded() {
            requireCurrent();
            requireTimeLeft();
            endOfLastFeature = position;
        }

        @Override
        public void featuresHeld(int count) {
            if (count > MAX_HELD_FEATURES) {
                throw new HttpStatusException(
                        413, "The file has more entities than the console can import at once. " + USE_THE_COMMAND);
            }
        }

        /**
         * Turns off the limit on the bytes read for one feature. The readers of OpenStreetMap and GTFS need this,
         * because they read most of the file before they return the first feature.
         */
        void disableFeatureSizeLimit() {
            limitsFeatures = false;
        }

        /** Returns the time that GDAL may take. It is generous, because it includes waiting for a processor. */
        Duration gdalTimeout() {
            return Duration.ofSeconds(2 * maxSeconds);
        }

        /** Returns the stored entities. Reading them does not count toward the time limit, which is for the file. */
        StoredEntities untimed(WorldModel world) {
            return each -> {
                long before = cpuTime.getAsLong();
                try {
                    world.scan(entity -> {
                        requireCurrent();
                        each.accept(entity);
                    });
                } finally {
                    cpuTimeAtStart += cpuTime.getAsLong() - before;
                }
            };
        }

        void beginWriting() {
            requireCurrent();
            progress = new Progress("writing", 0, /* busy= */ true);
        }

        /** Reports that the pass is over, so that a client whose answer was lost can stop waiting. */
        void end() {
            if (equals(currentReading.get())) {
                progress = new Progress(progress.step(), progress.done(), /* busy= */ false);
            }
        }

        private void requireTimeLeft() {
            if (TimeUnit.NANOSECONDS.toSeconds(cpuTime.getAsLong() - cpuTimeAtStart) >= maxSeconds) {
                throw new HttpStatusException(
                        413,
                        "Reading the file takes more than " + maxSeconds + " s, which is too long for its size. "
                                + USE_THE_COMMAND);
            }
        }

        void requireCurrent() {
            if (!equals(currentReading.get())) {
                throw new HttpStatusException(409, "The upload was deleted, or a later request is reading it.");
            }
        }
    }
}
