package io.hereabouts.connectors.replay;

import java.io.IOException;
import org.jspecify.annotations.Nullable;

/** Reads a file as a sequence of lines, each as bytes. Not thread-safe. */
interface Lines extends AutoCloseable {

    /** Returns the next line in a new array, or null at the end of the file. */
    byte @Nullable [] next() throws IOException;

    /** Returns the number of the last line read, starting at 1. Returns 0 before the first line is read. */
    long number();

    /** Returns whether the last line read was truncated at {@link ByteLines#MAX_BYTES}. */
    boolean tooLong();

    @Override
    void close() throws IOException;
}
