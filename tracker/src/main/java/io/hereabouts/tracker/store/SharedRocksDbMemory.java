package io.hereabouts.tracker.store;

import java.util.Map;
import org.apache.kafka.streams.state.RocksDBConfigSetter;
import org.rocksdb.BlockBasedTableConfig;
import org.rocksdb.Cache;
import org.rocksdb.LRUCache;
import org.rocksdb.Options;
import org.rocksdb.RocksDB;
import org.rocksdb.WriteBufferManager;

/**
 * Limits the native memory of all state stores in a process to about 192 MiB, or proportionally less if the heap is
 * smaller than 1 GiB. By default, the store of each partition would take up to 100 MiB.
 */
public final class SharedRocksDbMemory implements RocksDBConfigSetter {

    static {
        RocksDB.loadLibrary();
    }

    private static final long BYTES = Math.min(192L << 20, Runtime.getRuntime().maxMemory() * 3 / 16);
    private static final Cache CACHE = new LRUCache(BYTES);
    private static final WriteBufferManager WRITE_BUFFERS = new WriteBufferManager(BYTES / 2, CACHE);

    /** Returns the options for a database that does not belong to Kafka Streams. The caller must close them. */
    public static Options newOptions() {
        return share(new Options(), new BlockBasedTableConfig());
    }

    @Override
    public void setConfig(String storeName, Options options, Map<String, Object> settings) {
        var _ = share(options, (BlockBasedTableConfig) options.tableFormatConfig());
    }

    private static Options share(Options options, BlockBasedTableConfig table) {
        return options.setTableFormatConfig(table.setBlockCache(CACHE).setCacheIndexAndFilterBlocks(true))
                .setWriteBufferManager(WRITE_BUFFERS);
    }

    @Override
    public void close(String storeName, Options options) {
        // Nothing is closed, because the other stores of the process still use the cache and the write buffers.
    }
}
