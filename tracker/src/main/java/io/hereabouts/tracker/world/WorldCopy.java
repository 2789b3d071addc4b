package io.hereabouts.tracker.world;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.hereabouts.runtime.ops.Directories;
import io.hereabouts.tracker.store.SharedRocksDbMemory;
import io.hereabouts.world.WorldModel;
import io.hereabouts.world.WorldUnavailableException;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.concurrent.CancellationException;
import java.util.function.BooleanSupplier;
import org.rocksdb.Options;
import org.rocksdb.RocksDB;
import org.rocksdb.RocksDBException;
import org.rocksdb.WriteOptions;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The {@link WorldFacts} of all entities in RocksDB, because the world model can be larger than the heap. The files
 * last only as long as this object. If the disk fails, the methods throw an {@link UncheckedIOException}. Thread-safe,
 * except that {@link #close} must not run at the same time as another method.
 */
final class WorldCopy implements AutoCloseable {

    private static final Logger LOG = LoggerFactory.getLogger(WorldCopy.class);
    private static final int LOG_INTERVAL = 1_000_000;

    /** The buffer is small, because it is rarely flushed, and takes its memory from those of the state stores. */
    private static final int WRITE_BUFFER_BYTES = 4 << 20;

    private final Path directory;
    private final Options options =
            SharedRocksDbMemory.newOptions().setCreateIfMissing(true).setWriteBufferSize(WRITE_BUFFER_BYTES);
    private final WriteOptions withoutLog = new WriteOptions().setDisableWAL(true);
    private final RocksDB database;
    private long entities;

    private WorldCopy(Path parent) {
        try {
            directory = Files.createTempDirectory(Files.createDirectories(parent), "copy");
            database = RocksDB.open(options, directory.toString());
        } catch (IOException | RocksDBException e) {
            throw new UncheckedIOException("Cannot create a copy of the world model in " + parent, new IOException(e));
        }
    }

    /**
     * Copies the newest version of the world model into a new directory below {@code parent}.
     *
     * @throws CancellationException as soon as {@code isCanceled} is true
     */
    static WorldCopy of(WorldModel world, Path parent, BooleanSupplier isCanceled) throws WorldUnavailableException {
        WorldCopy copy = new WorldCopy(parent);
        try {
            world.scan(entity -> {
                if (isCanceled.getAsBoolean()) {
                    throw new CancellationException();
                }
                copy.put(entity.id().value(), WorldFacts.of(entity));
                if (++copy.entities % LOG_INTERVAL == 0) {
                    LOG.info("Still copying the world model: {} entities so far", copy.entities);
                }
            });
        } catch (WorldUnavailableException | RuntimeException e) {
            copy.close();
            throw e;
        }
        LOG.info("Copied {} entities of the world model, so that alarms go on if PostGIS is down", copy.entities);
        return copy;
    }

    WorldFacts get(String entity) {
        try {
            byte[] encoded = database.get(entity.getBytes(UTF_8));
            return encoded == null ? WorldFacts.NONE : WorldFacts.decode(encoded);
        } catch (RocksDBException e) {
            throw new UncheckedIOException(
                    "Cannot read the copy of the world model in " + directory, new IOException(e));
        }
    }

    void put(String entity, WorldFacts facts) {
        try {
            database.put(withoutLog, entity.getBytes(UTF_8), facts.encode());
        } catch (RocksDBException e) {
            throw new UncheckedIOException(
                    "Cannot write the copy of the world model in " + directory, new IOException(e));
        }
    }

    /** Deletes the files. */
    @Override
    public void close() {
        database.close();
        withoutLog.close();
        options.close();
        delete(directory);
    }

    static void delete(Path directory) {
        try {
            Directories.delete(directory);
        } catch (IOException e) {
            LOG.warn("Cannot delete {}: {}", directory, e.toString());
        }
    }
}
