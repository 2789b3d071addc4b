package io.hereabouts.runtime.settings;

import java.util.List;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * Thrown when a document, such as a YAML or JSON file, is invalid. The message lists all problems, ordered by line
 * number.
 */
public final class InvalidDocumentException extends Exception {
    private static final long serialVersionUID = 1L;

    /**
     * One problem of a document.
     *
     * @param line counted from 1; null if the problem is not in one line
     * @param path the key at fault, such as {@code time.zone}; empty if there is none
     * @param reason the message without the line, such as {@code time.zone: is missing}
     */
    public record DocumentProblem(@Nullable Integer line, String path, String reason) {
        @Override
        public String toString() {
            return line == null ? reason : "line " + line + ": " + reason;
        }
    }

    private final transient List<DocumentProblem> problems;

    public InvalidDocumentException(String reason) {
        this(null, reason);
    }

    public InvalidDocumentException(@Nullable Integer line, String reason) {
        this(List.of(new DocumentProblem(line, "", reason)));
    }

    InvalidDocumentException(List<DocumentProblem> problems) {
        super(describe(problems), null, false, false);
        this.problems = problems;
    }

    /** Returns the message for a list of problems, with each problem on its own line. */
    public static String describe(List<DocumentProblem> problems) {
        String all = problems.stream().map(DocumentProblem::toString).collect(Collectors.joining("\n  "));
        return problems.size() == 1 ? all : problems.size() + " problems:\n  " + all;
    }

    /** Returns the problems, of which there is at least one. */
    public List<DocumentProblem> problems() {
        return problems;
    }
}
