package io.hereabouts.bridge.config;

import io.hereabouts.model.interest.EdgeId;
import io.hereabouts.runtime.ops.Directories;
import io.hereabouts.runtime.ops.PrivateFiles;
import io.hereabouts.runtime.settings.StackSettings;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.StandardOpenOption;
import java.util.UUID;

/** Determines the id of an edge, either from the settings or from a file that is generated at the first start. */
final class EdgeIds {

    private EdgeIds() {}

    /**
     * Returns the setting {@code edge.id}, or else the id in the file {@code edge-id}. Generates a missing file.
     *
     * @param directory the directory of that file; created if it is missing
     */
    static EdgeId of(StackSettings settings, Path directory) throws IOException {
        if (settings.edge().id().isPresent()) {
            return EdgeId.of(settings.edge().id().get());
        }
        Path file = directory.resolve("edge-id");
        if (!Files.exists(file)) {
            try {
                PrivateFiles.createDirectory(directory);
                // The file is written under another name and then moved, so that a crash cannot leave an empty id.
                Path fresh = Files.createTempFile(directory, "edge-id", null);
                Files.writeString(fresh, "edge-" + UUID.randomUUID(), StandardOpenOption.SYNC);
                Files.move(fresh, file, StandardCopyOption.ATOMIC_MOVE);
                Directories.sync(directory);
            } catch (IOException e) {
                throw new IOException(
                        "cannot write " + file.toAbsolutePath() + ": " + e
                                + "; set edge.id, or another 'data' directory",
                        e);
            }
        }
        try {
            return EdgeId.of(Files.readString(file, StandardCharsets.ISO_8859_1).strip());
        } catch (IllegalArgumentException e) {
            throw new IOException(
                    file.toAbsolutePath() + " is damaged: it holds no valid edge id. Restore the file, or delete it"
                            + " so that the edge gets a new id",
                    e);
        }
    }
}
