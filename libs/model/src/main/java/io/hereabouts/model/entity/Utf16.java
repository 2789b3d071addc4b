package io.hereabouts.model.entity;

/** Finds characters in Java strings that cannot be encoded in UTF-8 or should not be sent in MQTT. Stateless. */
public final class Utf16 {

    private Utf16() {}

    /**
     * Returns whether a code point is a Unicode noncharacter: U+FDD0 to U+FDEF, or one of the last two code points of a
     * plane. MQTT 5.0 §1.5.4 allows a receiver to treat a packet with such a character as malformed.
     */
    public static boolean isNoncharacter(int codePoint) {
        return (codePoint >= 0xFDD0 && codePoint <= 0xFDEF) || (codePoint & 0xFFFE) == 0xFFFE;
    }

    /** Returns the index of the first surrogate that is not part of a surrogate pair, or -1 if there is none. */
    public static int unpairedSurrogate(CharSequence text) {
        for (int i = 0; i < text.length(); i++) {
            char c = text.charAt(i);
            if (Character.isSurrogate(c)) {
                boolean paired = Character.isHighSurrogate(c)
                        && i + 1 < text.length()
                        && Character.isLowSurrogate(text.charAt(i + 1));
                if (!paired) {
                    return i;
                }
                i++;
            }
        }
        return -1;
    }
}
