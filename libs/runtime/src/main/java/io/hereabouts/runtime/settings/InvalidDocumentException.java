package io.hereabouts.runtime.settings;

import java.util.List;

/**
 * Thrown when a document, such as a YAML or JSON file, is invalid. The message lists all problems, ordered by line
 * number.
 */
public final class InvalidDocumentException extends Exception {
    private static final long serialVersionUID = 1L;

    private final transient List<String> problems;

    public InvalidDocumentException(String problem) {
        this(List.of(problem));
    }

    InvalidDocumentException(List<String> problems) {
        super(
                problems.size() == 1
                        ? problems.get(0)
                        : problems.size() + " problems:\n  " + String.join("\n  ", problems),
                null,
                false,
                false);
        this.problems = problems;
    }

    /** Returns one message for each problem, such as {@code line 3: time.zone: is missing}. The list is never empty. */
    public List<String> problems() {
        return problems;
    }
}
