package io.hereabouts.model.neighborhood;

import io.hereabouts.model.entity.Utf16;

/**
 * Signals an invalid neighborhood descriptor. The message gives the JSON path, the problem and what was expected. The
 * message is short and has no control characters, so it can be sent as a Reason String (MQTT 5.0 §3.9.2.1.2).
 */
public final class InvalidDescriptorException extends Exception {

    private static final long serialVersionUID = 1L;
    private static final int MAX_CHARACTERS = 300;

    private final String path;

    /**
     * Creates the exception for a problem at one place in the descriptor.
     *
     * @param path the JSON path, such as {@code $.stages[0].where.distance}
     * @param problem what is wrong and what was expected
     */
    public InvalidDescriptorException(String path, String problem) {
        super(path + ": " + printable(problem));
        this.path = path;
    }

    /** Truncates the problem text and replaces unprintable characters, because the text may quote untrusted input. */
    private static String printable(String problem) {
        StringBuilder out = new StringBuilder();
        for (int i = 0; i < problem.length(); ) {
            int c = problem.codePointAt(i);
            int chars = Character.charCount(c);
            boolean isUnpaired = chars == 1 && Character.isSurrogate((char) c);
            if (out.length() + chars > MAX_CHARACTERS) {
                return out.append("...").toString();
            }
            out.appendCodePoint(Character.isISOControl(c) || Utf16.isNoncharacter(c) || isUnpaired ? '?' : c);
            i += chars;
        }
        return out.toString();
    }

    /** Returns the JSON path of the invalid value, such as {@code $.stages[0].where.distance}. */
    public String path() {
        return path;
    }
}
