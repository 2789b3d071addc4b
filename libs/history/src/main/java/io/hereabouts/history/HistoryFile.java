package io.hereabouts.history;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.SQLException;
import java.util.List;
import org.sqlite.SQLiteConfig;

/** Copies and deletes the SQLite file of a history. Stateless. */
public final class HistoryFile {

    private HistoryFile() {}

    /**
     * Writes the state of one transaction, without the free pages, in which erased rows can remain. It neither migrates
     * the source nor blocks its recorder.
     *
     * @param target must be missing or empty
     */
    public static void copy(Path source, Path target) throws IOException {
        SQLiteConfig config = new SQLiteConfig();
        config.setReadOnly(true);
        try (Connection connection = config.createConnection("jdbc:sqlite:" + source.toUri());
                PreparedStatement vacuum = connection.prepareStatement("VACUUM INTO ?")) {
            vacuum.setString(1, target.toAbsolutePath().toString());
            vacuum.execute();
        } catch (SQLException e) {
            throw new IOException("cannot copy " + source + " to " + target + ": " + e.getMessage(), e);
        }
    }

    /** Deletes the file and its write-ahead log, if they exist. No process may use them. */
    public static void delete(Path file) throws IOException {
        for (String suffix : List.of("-wal", "-shm", "")) {
            Files.deleteIfExists(file.resolveSibling(file.getFileName() + suffix));
        }
    }
}
