package io.hereabouts.perf.route.index;

import java.nio.file.Path;

/** The ways to keep the pairs, each with the name that its figures have. */
enum IndexKind {
    INDEX("FilterIndex"),
    MAP("HashMap"),
    STORE("in-memory store"),
    ROCKS("RocksDB store");

    private final String title;

    IndexKind(String title) {
        this.title = title;
    }

    String title() {
        return title;
    }

    /** An empty one, with its files, if it has any, in this directory. */
    IndexCandidate open(Path directory) {
        return switch (this) {
            case INDEX -> new FilterIndexCandidate();
            case MAP -> new MapCandidate();
            case STORE -> StoreCandidate.inMemory(directory);
            case ROCKS -> StoreCandidate.rocksDb(directory);
        };
    }
}
