package io.hereabouts.resolver.importing;

import java.io.IOException;
import java.util.List;

/** A file of physical entities, or something else to read them from, together with the rules to read it by. */
public interface WorldFile {

    /** Its name in messages to people. */
    String name();

    /** The prefixes of its ids: each id begins with one of them. Empty if nothing is known about ids. */
    List<String> idPrefixes();

    /**
     * Begins to read at the file's start.
     *
     * @throws IOException if there is no such file or it cannot be read; the message names it
     */
    FeatureReader open(ReadProgress progress) throws IOException;

    /** The same without a progress listener. */
    default FeatureReader open() throws IOException {
        return open(ReadProgress.NONE);
    }
}
