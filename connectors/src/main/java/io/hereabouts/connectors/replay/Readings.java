package io.hereabouts.connectors.replay;

import java.io.IOException;
import org.jspecify.annotations.Nullable;

/** A stream of readings. Not thread-safe. */
interface Readings extends AutoCloseable {

    Readings NONE = new Readings() {
        @Override
        public @Nullable ReplayedReading next() {
            return null;
        }

        @Override
        public void close() {}
    };

    /** Returns the next reading, or null at the end of the stream. */
    @Nullable
    ReplayedReading next() throws IOException;

    @Override
    void close() throws IOException;
}
