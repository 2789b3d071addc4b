package io.hereabouts.replay;

import java.io.IOException;
import org.jspecify.annotations.Nullable;

/** The rows of a file, each as one line of bytes. Not thread-safe. */
interface Lines extends AutoCloseable {

    /** The next line, a fresh array, or null at the end of the file. */
    byte @Nullable [] next() throws IOException;

    /** Where the line that was read last is in the file, from 1; 0 before the first. */
    long number();

    /** True if the line that was read last was cut off at {@link ByteLines#MAX_BYTES}. */
    boolean tooLong();

    @Override
    void close() throws IOException;
}
