package io.hereabouts.tracker.store;

import io.hereabouts.runtime.ops.Directories;
import io.hereabouts.schemas.kafka.TopicCatalogue;
import java.io.IOException;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;
import org.apache.kafka.streams.errors.ProcessorStateException;
import org.rocksdb.ColumnFamilyDescriptor;
import org.rocksdb.ColumnFamilyHandle;
import org.rocksdb.ColumnFamilyOptions;
import org.rocksdb.DBOptions;
import org.rocksdb.Options;
import org.rocksdb.RocksDB;
import org.rocksdb.RocksDBException;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Deletes the damaged state stores on this machine, so that Kafka Streams rebuilds them from the changelog. Kafka
 * Streams itself fails at every start if it cannot open a store. It also takes a damaged block for the end of the
 * store, so that entities would silently lose their timers. Stateless.
 */
public final class DamagedStores {

    private static final Logger LOG = LoggerFactory.getLogger(DamagedStores.class);

    /** This file exists while Kafka Streams has the stores open, and therefore also after a crash. */
    private static final String OPEN = "stores-open";

    static {
        RocksDB.loadLibrary();
    }

    private DamagedStores() {}

    /**
     * Verifies the checksums of all stores of an application, and deletes the directory of each task whose store cannot
     * be read. The caller must hold Kafka Streams' lock on the directory, and no store may be open.
     *
     * <p>Deletes all stores unless {@link #markClosed} has followed the previous call. After a crash, Kafka Streams
     * would keep the stores of standby tasks, although a power cut can have truncated their changelog. After a failure
     * of Kafka Streams, the cause may be a damaged file of its own, which this class cannot verify.
     *
     * @throws ProcessorStateException if a directory cannot be listed or deleted
     */
    public static void deleteIn(Path application) {
        try (DirectoryStream<Path> tasks = Files.newDirectoryStream(application, "[0-9]*_[0-9]*")) {
            boolean hasCrashed = !application.resolve(OPEN).toFile().createNewFile();
            Directories.sync(application);
            for (Path task : tasks) {
                Path store = task.resolve("rocksdb").resolve(TopicCatalogue.TRACKER_STORE);
                // Without its store, a task must not keep the offset up to which it has applied the changelog.
                if (hasCrashed || !Files.exists(store)) {
                    Directories.delete(task);
                    continue;
                }
                try {
                    verify(store);
                } catch (RocksDBException | IOException e) {
                    LOG.warn(
                            "The state store in {} is unreadable, so the tracker rebuilds it from its changelog: {}",
                            task,
                            e.toString());
                    Directories.delete(task);
                }
            }
        } catch (IOException e) {
            throw new ProcessorStateException("Failed to delete the damaged state stores in " + application, e);
        }
    }

    /**
     * Notes that Kafka Streams has stopped without a failure. If that fails, the next start only rebuilds the stores.
     */
    public static void markClosed(Path application) {
        var _ = application.resolve(OPEN).toFile().delete();
    }

    private static void verify(Path store) throws RocksDBException, IOException {
        try (Options options = new Options();
                DBOptions databaseOptions = new DBOptions();
                ColumnFamilyOptions familyOptions = new ColumnFamilyOptions()) {
            List<ColumnFamilyDescriptor> families = RocksDB.listColumnFamilies(options, store.toString()).stream()
                    .map(name -> new ColumnFamilyDescriptor(name, familyOptions))
                    .toList();
            if (families.isEmpty()) {
                throw new IOException("the file CURRENT names no readable MANIFEST");
            }
            if (families.size() > 1) {
                throw new IOException("a newer Kafka Streams has added a column family, as in Hereabouts 3.0.0");
            }
            List<ColumnFamilyHandle> handles = new ArrayList<>();
            try (RocksDB database = RocksDB.openReadOnly(databaseOptions, store.toString(), families, handles);
                    Stream<Path> files = Files.list(store)) {
                database.verifyChecksum();
                // RocksDB accepts a truncated MANIFEST, but the store is then older than Kafka Streams assumes.
                long tables =
                        files.filter(file -> file.toString().endsWith(".sst")).count();
                if (tables > database.getLiveFilesMetaData().size()) {
                    throw new IOException("the MANIFEST does not list all SST files");
                }
            }
        }
    }
}
