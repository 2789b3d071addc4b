package io.hereabouts.model.text;

/** Shortens texts that users have chosen, so that the size of an answer does not depend on these texts. Stateless. */
public final class Excerpt {

    private Excerpt() {}

    /** Returns the text, or its first {@code maxLength} characters and an ellipsis. Splits no surrogate pair. */
    public static String of(String text, int maxLength) {
        if (text.length() <= maxLength) {
            return text;
        }
        return text.substring(0, Character.isLowSurrogate(text.charAt(maxLength)) ? maxLength - 1 : maxLength) + "…";
    }
}
