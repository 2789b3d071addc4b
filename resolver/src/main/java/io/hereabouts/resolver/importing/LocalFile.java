package io.hereabouts.resolver.importing;

import java.nio.file.Path;
import java.util.List;

/** A {@link WorldFile} in the file system. */
public interface LocalFile extends WorldFile {

    /** Where it is. */
    Path file();

    /** How its features become entities. */
    ImportRules rules();

    @Override
    default String name() {
        return String.valueOf(file().getFileName());
    }

    @Override
    default List<String> idPrefixes() {
        return rules().ids().prefixes();
    }
}
