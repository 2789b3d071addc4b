package io.hereabouts.connectors.replay;

import com.fasterxml.jackson.databind.JsonNode;
import io.hereabouts.table.DialectException;
import java.io.Closeable;
import java.io.IOException;
import java.util.List;

/** A cursor over the rows of a file, which gives each row as JSON. Not thread-safe. */
interface Rows extends Closeable {

    /** A file that can be read several times. */
    interface Source {

        /**
         * Begins to read. The caller must close the cursor.
         *
         * @throws DamagedFileException if not even the first line or track point can be read
         */
        Rows open() throws IOException;

        /**
         * Reads as much of the file as it takes to rule out that a number is ambiguous.
         *
         * @throws DialectException if the file does not show how to read a number that the mapping uses
         */
        default void checkNumbers() throws IOException {}
    }

    /**
     * Moves to the next row that is not empty. Returns false at the end of the file.
     *
     * @throws IOException if the rest of the file cannot be read
     */
    boolean advance() throws IOException;

    /** Returns the number of the current row's first line, starting at 1. */
    long line();

    /** Returns the number of the last line that has been read, or 0 before the first. */
    long lastLine();

    /** Returns how many lines have been read, including headers and empty lines. A track point counts as one line. */
    long linesRead();

    /** Returns the lines of the units, notes and totals that have been skipped in a table. */
    default List<Long> noteLines() {
        return List.of();
    }

    /** Returns the current row as it is written in the file, without its line end. */
    String text();

    /**
     * Returns the values of the current row, in a new object.
     *
     * @throws BadLineException if the row is malformed
     * @throws IOException if the file does not show how to read a number of the row
     */
    JsonNode json() throws BadLineException, IOException;
}
