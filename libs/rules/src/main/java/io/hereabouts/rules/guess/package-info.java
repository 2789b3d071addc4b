/**
 * Guesses publish rules from messages that have no entity, and shows what a rule reads from a message. The meaning of a
 * payload's fields is guessed by the same code as that of a file's columns. Start reading at
 * {@link io.hereabouts.rules.guess.RuleGuess}.
 */
@NullMarked
package io.hereabouts.rules.guess;

import org.jspecify.annotations.NullMarked;
