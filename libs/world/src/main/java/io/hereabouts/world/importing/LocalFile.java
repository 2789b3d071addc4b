package io.hereabouts.world.importing;

import java.nio.file.Path;
import java.util.List;

public interface LocalFile extends WorldFile {

    Path file();

    /** Returns the rules that turn the file's features into entities. */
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
