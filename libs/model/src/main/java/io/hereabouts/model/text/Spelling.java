package io.hereabouts.model.text;

import java.util.Collection;
import java.util.Comparator;
import java.util.Locale;
import java.util.Optional;

/** Finds the word that a misspelled word was meant to be, for "did you mean" in error messages. Stateless. */
public final class Spelling {

    private Spelling() {}

    /** Returns the candidate that is nearest to the word, within the {@linkplain #maxEdits usual number of edits}. */
    public static Optional<String> nearest(String word, Collection<String> candidates) {
        return nearest(word, candidates, maxEdits(word));
    }

    /**
     * Returns the candidate that the fewest edits turn into the word, ignoring case. An edit inserts, deletes or
     * replaces a character, or swaps two adjacent characters (optimal string alignment distance). In a tie, the first
     * candidate wins.
     *
     * @return empty if every candidate needs more than {@code maxEdits} edits
     */
    public static Optional<String> nearest(String word, Collection<String> candidates, int maxEdits) {
        return candidates.stream()
                .filter(candidate -> Math.abs(candidate.length() - word.length()) <= maxEdits)
                .filter(candidate -> distance(word, candidate) <= maxEdits)
                .min(Comparator.comparingInt(candidate -> distance(word, candidate)));
    }

    /** Returns how many edits still count as a typing error: one for a word of up to five characters, otherwise two. */
    public static int maxEdits(String word) {
        return word.length() <= 5 ? 1 : 2;
    }

    /** Returns a suffix for a message, such as {@code " (did you mean 'world'?)"}, or an empty string. */
    public static String didYouMean(Optional<String> suggestion) {
        return suggestion.map(meant -> " (did you mean '" + meant + "'?)").orElse("");
    }

    private static int distance(String first, String second) {
        String a = first.toLowerCase(Locale.ROOT);
        String b = second.toLowerCase(Locale.ROOT);
        int[][] rows = new int[3][b.length() + 1];
        for (int i = 0; i <= a.length(); i++) {
            int[] row = rows[i % 3];
            int[] above = rows[(i + 2) % 3];
            int[] twoAbove = rows[(i + 1) % 3];
            row[0] = i;
            for (int j = 1; j <= b.length(); j++) {
                if (i == 0) {
                    row[j] = j;
                    continue;
                }
                int replaced = above[j - 1] + (a.charAt(i - 1) == b.charAt(j - 1) ? 0 : 1);
                row[j] = Math.min(replaced, Math.min(above[j], row[j - 1]) + 1);
                if (i > 1 && j > 1 && a.charAt(i - 1) == b.charAt(j - 2) && a.charAt(i - 2) == b.charAt(j - 1)) {
                    row[j] = Math.min(row[j], twoAbove[j - 2] + 1);
                }
            }
        }
        return rows[a.length() % 3][b.length()];
    }
}
