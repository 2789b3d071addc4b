package io.hereabouts.connectors.replay;

import java.util.List;

/** Thrown when a mapping is invalid. The message gives the line, the key and the reason of each problem. */
public final class InvalidMappingException extends Exception {

    private static final long serialVersionUID = 1L;

    private final transient List<String> problems;

    InvalidMappingException(List<String> problems) {
        super("invalid mapping:\n  " + String.join("\n  ", problems));
        this.problems = List.copyOf(problems);
    }

    /** Returns one line for each problem in the mapping. */
    public List<String> problems() {
        return problems;
    }
}
