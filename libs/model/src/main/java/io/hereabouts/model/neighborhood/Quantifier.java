package io.hereabouts.model.neighborhood;

import java.util.Arrays;
import java.util.Optional;

/** The {@code match} of a stage: for how many of the stage's references a candidate must satisfy the condition. */
public enum Quantifier {
    /** The whole condition must be true for at least one reference. */
    ANY("any"),
    /** The condition must be true for every reference, and there must be at least one reference. */
    ALL("all"),
    /** The condition must be false for every reference (an anti-join), and at least one must have a geometry. */
    NONE("none");

    private final String word;

    Quantifier(String word) {
        this.word = word;
    }

    /** Returns the quantifier's name in a descriptor, such as {@code any}. */
    public String word() {
        return word;
    }

    /** Returns the quantifier with exactly this {@link #word}, or empty if there is none. */
    public static Optional<Quantifier> byWord(String text) {
        return Arrays.stream(values()).filter(q -> q.word.equals(text)).findFirst();
    }
}
