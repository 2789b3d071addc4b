package io.hereabouts.connectors.replay;

import java.nio.file.Path;

/** Thrown when a file is empty, truncated or malformed. A replay skips the rest of that file, and continues. */
final class DamagedFileException extends InvalidFileException {

    private static final long serialVersionUID = 1L;

    private final String problem;

    DamagedFileException(Path file, String problem) {
        super(file, problem);
        this.problem = problem;
    }

    /** Returns the message without the name of the file. */
    String problem() {
        return problem;
    }
}
