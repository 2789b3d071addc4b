package io.hereabouts.world.importing;

import java.io.IOException;
import java.util.List;

/**
 * A source of entities for an import, together with its import rules. The source is usually a file, but can also be a
 * database query.
 */
public interface WorldFile {

    /** Returns the name by which messages refer to this source. */
    String name();

    /**
     * Returns prefixes such that every entity id from this source begins with one of them, or an empty list if the ids
     * have no known prefix.
     */
    List<String> idPrefixes();

    /**
     * Opens a reader at the beginning of the source. The caller must close the reader.
     *
     * @throws IOException if the source does not exist or cannot be read; the message names the source
     */
    FeatureReader open(ReadProgress progress) throws IOException;

    /** Opens a reader at the beginning of the source, without reporting progress. */
    default FeatureReader open() throws IOException {
        return open(ReadProgress.NONE);
    }
}
