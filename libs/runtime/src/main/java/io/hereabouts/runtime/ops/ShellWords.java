package io.hereabouts.runtime.ops;

/** Formats the words of a command that the user can paste into a POSIX shell. Stateless. */
public final class ShellWords {

    private ShellWords() {}

    /** Returns the word in single quotes, unless a shell would pass it on unchanged as an argument. */
    public static String quote(String word) {
        return word.matches("[\\w/.,:=-]+") ? word : "'" + word.replace("'", "'\\''") + "'";
    }
}
