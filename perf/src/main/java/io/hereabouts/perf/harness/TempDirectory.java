package io.hereabouts.perf.harness;

import io.hereabouts.runtime.ops.Directories;
import io.hereabouts.runtime.ops.TemporaryFiles;
import java.io.IOException;
import java.nio.file.Path;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** A temporary directory for the data of one benchmark run. Closing it deletes the directory and its content. */
public final class TempDirectory implements AutoCloseable {

    private static final Logger LOG = LoggerFactory.getLogger(TempDirectory.class);

    private final Path path;

    private TempDirectory(Path path) {
        this.path = path;
    }

    public static TempDirectory create() throws MeasurementException {
        try {
            return new TempDirectory(TemporaryFiles.createDirectory("perf"));
        } catch (IOException e) {
            throw new MeasurementException("cannot create a temporary directory", e);
        }
    }

    public Path path() {
        return path;
    }

    /** Deletes a directory recursively. */
    public static void delete(Path directory) throws IOException {
        Directories.delete(directory);
    }

    @Override
    public void close() {
        try {
            delete(path);
        } catch (IOException e) {
            LOG.warn("Cannot delete the temporary directory {}: {}", path, e.toString());
        }
    }
}
