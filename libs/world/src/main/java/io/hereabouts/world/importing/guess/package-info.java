/**
 * Guesses the options of an import from the content of the file. The command line and the console both use this
 * package, so the same file and options produce the same entities in both. Start reading at
 * {@link io.hereabouts.world.importing.guess.ImportGuess}.
 */
@NullMarked
package io.hereabouts.world.importing.guess;

import org.jspecify.annotations.NullMarked;
