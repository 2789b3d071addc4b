package io.hereabouts.console.state;

import io.hereabouts.console.world.EntitySearch;
import java.util.function.Predicate;

/**
 * The text that a user has typed into the search field of the console's start view. Immutable.
 *
 * @param words tests whether a text contains all words of the search, ignoring case and diacritics
 * @param whole tests whether a text is equal to the search, ignoring case and diacritics
 */
record TextSearch(String text, Predicate<String> words, Predicate<String> whole) {

    static TextSearch of(String text) {
        return new TextSearch(text.strip(), EntitySearch.matcher(text), EntitySearch.exactMatcher(text));
    }
}
