package io.hereabouts.model.text;

import java.util.Collection;
import java.util.Comparator;
import java.util.Locale;
import java.util.Optional;

/** Finds what a misspelled word was meant to be. Stateless. */
public final class Spelling {

    private Spelling() {}

    /**
     * The candidate with the least Levenshtein distance from the word, ignoring case; the first of several.
     *
     * @param maxEdits the most insertions, deletions and substitutions that a candidate may take
     * @return empty if every candidate takes more
     */
    public static Optional<String> nearest(String word, Collection<String> candidates, int maxEdits) {
        return candidates.stream()
                .filter(candidate -> Math.abs(candidate.length() - word.length()) <= maxEdits)
                .filter(candidate -> distance(word, candidate) <= maxEdits)
                .min(Comparator.comparingInt(candidate -> distance(word, candidate)));
    }

    private static int distance(String first, String second) {
        String a = first.toLowerCase(Locale.ROOT);
        String b = second.toLowerCase(Locale.ROOT);
        int[] row = new int[b.length() + 1];
        for (int i = 0; i <= a.length(); i++) {
            int diagonal = 0;
            for (int j = 0; j <= b.length(); j++) {
                int above = row[j];
                row[j] = i == 0 || j == 0
                        ? i + j
                        : Math.min(
                                diagonal + (a.charAt(i - 1) == b.charAt(j - 1) ? 0 : 1),
                                Math.min(above, row[j - 1]) + 1);
                diagonal = above;
            }
        }
        return row[b.length()];
    }
}
